/** Goal: JAAS configurations are read as Java reads them, wrong ones stop the start, and no error shows a password. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { afterAll, describe, expect, test } from 'vitest';
import { listTopics } from '../../../../src/client/admin/topics/list-topics.ts';
import { KafkaClient } from '../../../../src/client/client.ts';
import {
  jaasConfigText,
  OAUTH_BEARER_MODULE,
  PLAIN_MODULE,
  parseJaasConfig,
  parseJaasFile,
} from '../../../../src/common/security/sasl/jaas.ts';
import { Nodes } from './harness.ts';

const nodes = new Nodes();
afterAll(() => nodes.close());

test.each([
  [`x required username='a b' password="q\\"uote;//";`, { username: 'a b', password: 'q"uote;//' }],
  ['x REQUIRED /* a; b */\n  username=plain // c\n tokenauth = true ;', { username: 'plain', tokenauth: 'true' }],
  ['x optional "user_a@b"="\\t\\101\\\\" user_c-1.d="";', { 'user_a@b': '\tA\\', 'user_c-1.d': '' }],
])('%j is read, and can be written again', (text, options) => {
  const module = parseJaasConfig(text);
  expect(Object.fromEntries(module.options)).toEqual(options);
  expect(parseJaasConfig(jaasConfigText(module))).toEqual(module);
});

test.each([
  ['x required password="sword"', 'not terminated by semi-colon (sasl.jaas.config, at the end)'],
  ['x required\npassword=my sword;', 'with the quotes (sasl.jaas.config, line 2, column 18)'],
  ['x required password="a"sword";', 'Value not specified'],
  ['x required password=1sword;', 'Value not specified'],
  ['x sword;', 'control flag'],
  ['x required password=a;sword;', 'should be 1 module'],
])('%j is rejected without a part of the password', (text, message) => {
  expect(() => parseJaasConfig(text)).toThrow(message);
  expect(() => parseJaasConfig(text)).not.toThrow(/\bsword/);
});

test('a file must end its sections, and may use system properties', () => {
  const text = `A { x required password="$\{pw}"; }`;
  const properties = new Map([['pw', 'secret']]);
  expect(parseJaasFile(`${text};`, 'f', properties).sections.get('A')?.[0]?.options.get('password')).toBe('secret');
  expect(() => parseJaasFile(`${text};`, 'f')).toThrow('unknown system property');
  expect(() => parseJaasFile(text, 'f', properties)).toThrow('does not end with }; in JAAS config (f, at the end)');
});

test("a JAAS file serves broker and client, and a listener's own section has priority", async () => {
  const path = join(nodes.directory, 'jaas.conf');
  writeFileSync(
    path,
    `// For all listeners.
    KafkaServer { ${PLAIN_MODULE} required user_alice="common"; };
    login.KafkaServer { ${PLAIN_MODULE} required user_alice="own"; };
    Client { org.apache.zookeeper.server.auth.DigestLoginModule required; };
    KafkaClient { ${PLAIN_MODULE} required username="alice" password="$\{pw}"; };`,
  );
  // As in Kafka's scripts, a space ends the option.
  const location = path.includes(' ') ? pathToFileURL(path) : path;
  const javaOptions = (password: string) => `-Xmx1g -Djava.security.auth.login.config=${location} -Dpw=${password}`;
  const { login } = await nodes.start({ 'sasl.enabled.mechanisms': 'PLAIN' }, { javaOptions: javaOptions('') });
  const list = async (password: string) => {
    const settings = { 'bootstrap.servers': login, 'security.protocol': 'SASL_PLAINTEXT', 'sasl.mechanism': 'PLAIN' };
    const environment = { javaOptions: javaOptions(password) };
    const client = await KafkaClient.create('admin', new Map(Object.entries(settings)), environment);
    return listTopics(client).finally(() => client.close());
  };
  expect(await list('own')).toEqual([]);
  await expect(list('common')).rejects.toThrow('Invalid username or password');
});

describe('a broker does not start', () => {
  const JAAS = 'listener.name.login.plain.sasl.jaas.config';
  const plain = { 'sasl.enabled.mechanisms': 'PLAIN', [JAAS]: `${PLAIN_MODULE} required;` };
  const signed = {
    'sasl.enabled.mechanisms': 'OAUTHBEARER',
    'listener.name.login.oauthbearer.sasl.jaas.config': `${OAUTH_BEARER_MODULE} required;`,
    'listener.name.login.oauthbearer.sasl.server.callback.handler.class':
      'org.apache.kafka.common.security.oauthbearer.OAuthBearerValidatorCallbackHandler',
    'sasl.oauthbearer.jwks.endpoint.url': 'file:/no/such/file',
    'sasl.oauthbearer.expected.audience': 'kafka',
    'sasl.oauthbearer.allow.unverified.issuer': 'true',
  };
  test.each([
    ['names GSSAPI (Kerberos)', {}],
    ["Could not find a 'KafkaServer' or 'login.KafkaServer' entry", { ...plain, [JAAS]: undefined }],
    ['does not support GSSAPI', { ...plain, [JAAS]: 'com.sun.security.auth.module.Krb5LoginModule required;' }],
    [
      'cannot load Java classes',
      { ...plain, 'listener.name.login.plain.sasl.server.callback.handler.class': 'my.Ldap' },
    ],
    ['sasl.mechanism.inter.broker.protocol for listener LOGIN', { ...plain, 'inter.broker.listener.name': 'LOGIN' }],
    [
      'must be included in sasl.enabled.mechanisms',
      { ...plain, 'inter.broker.listener.name': 'LOGIN', 'sasl.mechanism.inter.broker.protocol': 'SCRAM-SHA-256' },
    ],
    [
      'needs the option unsecuredLoginStringClaim_sub',
      {
        'sasl.enabled.mechanisms': 'OAUTHBEARER',
        'listener.name.login.oauthbearer.sasl.jaas.config': `${OAUTH_BEARER_MODULE} required unsecuredValidatorRequiredScope=a;`,
      },
    ],
    ['sasl.oauthbearer.jwks.endpoint.url cannot be read', signed],
    ['need sasl.oauthbearer.jwks.endpoint.url', { ...signed, 'sasl.oauthbearer.jwks.endpoint.url': undefined }],
    ['need sasl.oauthbearer.expected.audience', { ...signed, 'sasl.oauthbearer.expected.audience': undefined }],
    ['need sasl.oauthbearer.expected.issuer', { ...signed, 'sasl.oauthbearer.allow.unverified.issuer': undefined }],
  ])(
    'and says: %s',
    async (message, configs) => {
      await expect(nodes.start(configs)).rejects.toThrow(message);
    },
    60_000,
  );
});
