/** Goal: a certificate names the same user as in Apache Kafka. All expected values are those of Kafka 4.4 on Java 25. */
import { expect, test } from 'vitest';
import { principalMapping } from '../../../src/common/security/certificate-users/principal-mapping.ts';
import { x500Name } from '../../../src/common/security/certificate-users/x500-name.ts';
import { Der } from '../../../src/common/security/key-stores/der-reader.ts';

test.each([
  ['CN=alice,O=Shop', '301f310d300b060355040a130453686f70310e300c06035504030c05616c696365'],
  [
    'CN=a\\,b\\=c\\+d\\<e\\>f\\#g\\;h\\"i\\\\j/k',
    '3020311e301c06035504030c15612c623d632b643c653e6623673b6822695c6a2f6b',
  ],
  ['CN=\\ \\ a  b\\ ', '30123110300e06035504030c0720206120206220'],
  ['CN=\\#a\\00b\nc\\\r', '30123110300e06035504030c07236100620a630d'],
  ['CN=Jürgen', '30123110300e06035504030c074ac3bc7267656e'],
  ['CN=Jürgen', '3011310f300d060355040314064afc7267656e'],
  ['CN=Jü', '300f310d300b06035504031e04004a00fc'],
  ['CN=#1c040000004a', '300f310d300b06035504031c040000004a'],
  [
    '2.5.4.5=#130137,1.2.840.113549.1.9.1=#16056140622e63',
    '30223114301206092a864886f70d01090116056140622e63310a30080603550405130137',
  ],
  ['O=x+CN=y', '301631143008060355040a0c0178300806035504030c0179'],
  [
    'STREET=s,UID=u,DC=org',
    '303431133011060a0992268993f22c64011916036f72673111300f060a0992268993f22c6401010c0175310a300806035504090c0173',
  ],
  ['CN=\\ \\ ', '300d310b300906035504030c022020'],
  ['', '3000'],
])('a subject is printed as %j', (name, hex) => {
  expect(x500Name(new Der(Buffer.from(hex, 'hex')))).toBe(name);
});

const DUKE = 'CN=Duke,OU=JavaSoft,O=Sun Microsystems,C=US';

test.each([
  ['DEFAULT', DUKE],
  [',,DEFAULT', DUKE],
  ['', undefined],
  ['RULE:^CN=(.*?),OU=ServiceUsers.*$/$1/L, RULE:^CN=(.*?),OU=(.*?),.*$/$1@$2/U,DEFAULT', 'DUKE@JAVASOFT'],
  ['RULE:^cn=(.*?),.*$/$1/,DEFAULT', DUKE],
  ['RULE:^cn=(.*?),.*$/$1/', undefined],
  ['RULE:(?i)^cn=(\\p{Alpha}+),.*$/$1/L', 'duke'],
  ['RULE:.*/x/', 'xx'],
  ['RULE:^CN=(.*?),.*$/$1@$4$12\\/\\$/', 'Duke@$4Duke2/$'],
  [`RULE:^CN=(?<who>[^,]+)\\,.*$/\${who}/`, 'Duke'],
  ['RULE:^CN=(?!admin)([^,]+)\\,.*$/$1/', 'Duke'],
  ['RULE:CN=(.*?)/$1/', 'Duke,OU=JavaSoft,O=Sun Microsystems,C=US'],
])('the rules %j give the user %j', (rules, user) => {
  expect(principalMapping(rules)(DUKE)).toBe(user);
});

test.each(['RULE:^CN=(.*?),.*$/$1/l', 'RULE:^CN=(.*?),.*$/$1', 'DEFAULTS', 'RULE:(/x/', `RULE:(.*)/\${who}/`])(
  'the rule %j is rejected',
  (rules) => {
    expect(() => principalMapping(rules)).toThrow('ssl.principal.mapping.rules has an invalid rule');
  },
);
