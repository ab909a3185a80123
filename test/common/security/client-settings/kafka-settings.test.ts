/** Goal: the settings of librdkafka and rpk become Kafka's, a later layer wins in any spelling, and Java's settings stay as they are. */
import { createPrivateKey } from 'node:crypto';
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, describe, expect, test } from 'vitest';
import { KAFKA_ONLY_SETTINGS, LIBRDKAFKA_ONLY_SETTINGS } from '../../../../src/cli/targeting/settings/unimplemented.ts';
import { EFFECTIVE_NAMES } from '../../../../src/cli/targeting/settings/warnings.ts';
import { seededRandom } from '../../../../src/common/base/random.ts';
import { isSecretProperty, maskSecrets } from '../../../../src/common/base/text/secret-names.ts';
import {
  BOOTSTRAP_PROPERTY_NAMES,
  bootstrapServersIn,
  findSuspectedBootstrapProperty,
} from '../../../../src/common/security/client-settings/addresses.ts';
import { canonicalName, THIRD_PARTY_NAMES } from '../../../../src/common/security/client-settings/aliases.ts';
import { readClientConfigFile } from '../../../../src/common/security/client-settings/client-file.ts';
import { toKafkaSettings } from '../../../../src/common/security/client-settings/kafka-settings.ts';
import { readStores } from '../../../../src/common/security/key-stores/stores.ts';
import { parseJaasConfig } from '../../../../src/common/security/sasl/jaas.ts';
import { externalClusterSettings } from '../../../../src/services/test-api/external-cluster/external-run.ts';
import { createTempDir, removeTempDir } from '../../../support/processes.ts';
import { saslProperties } from '../../../support/sasl-clients.ts';
import { certificateOf, TEST_CA } from '../../../support/secured-http.ts';
import { seedOf } from '../../../support/seeds.ts';

type Given = Record<string, string>;

const directory = createTempDir();
afterAll(() => removeTempDir(directory));

function write(name: string, text: string | Buffer): string {
  writeFileSync(join(directory, name), text);
  return name;
}

const mapOf = (given: Given) => new Map(Object.entries(given));

function merged(...layers: Given[]): Given {
  const all = layers.map((given, i) => ({ origin: `file${i}`, properties: mapOf(given), isShared: true }));
  return Object.fromEntries(toKafkaSettings(all, directory));
}

const optionsOf = (settings: Given) => Object.fromEntries(parseJaasConfig(settings['sasl.jaas.config'] ?? '').options);
const SASL = { 'security.protocol': 'sasl_plaintext', 'sasl.mechanisms': 'PLAIN' };
const SSL = { 'security.protocol': 'ssl' };

describe('addresses', () => {
  test.each(BOOTSTRAP_PROPERTY_NAMES)('%s names the brokers', (name) => {
    const given = { [name]: 'a, b:1 [::1],SSL://c,10.0.0.1' };
    expect(bootstrapServersIn(mapOf(given))).toBe('a:9092,b:1,[::1]:9092,SSL://c:9092,10.0.0.1:9092');
    expect(findSuspectedBootstrapProperty(mapOf(given))).toBeUndefined();
    expect(merged({ 'bootstrap.servers': 'lower:1' }, { [name]: 'a:1' })).toEqual({ 'bootstrap.servers': 'a:1' });
  });

  test("Kafka's name wins in one layer, an empty address is not a missing one, and a number is no host", () => {
    const both = { brokers: 'a:1', 'bootstrap.servers': 'b:1', 'metadata.broker.list': 'c:1' };
    expect([bootstrapServersIn(mapOf(both)), merged(both)['bootstrap.servers']]).toEqual(['b:1', 'b:1']);
    expect([bootstrapServersIn(mapOf({ brokers: '' })), bootstrapServersIn(mapOf({ brokers: '9092' }))]).toEqual([
      '',
      '9092',
    ]);
  });

  test('every slip of one or two keys in the name of an address is doubtful, whatever its value', () => {
    const slipsOf = (name: string): string[] =>
      [...name].flatMap((letter, i) => {
        const [before, after] = [name.slice(0, i), name.slice(i + 1)];
        const swapped = before + after.slice(0, 1) + letter + after.slice(1);
        return [before + after, `${before}x${after}`, before + letter + letter + after, swapped];
      });
    const random = seededRandom(seedOf(1));
    const once = BOOTSTRAP_PROPERTY_NAMES.flatMap(slipsOf);
    const twice = once.filter((name) => name.length > 12).map((name) => slipsOf(name)[random.int(4 * name.length)]);
    const names = [...once, ...twice].filter((name) => name !== undefined && !BOOTSTRAP_PROPERTY_NAMES.includes(name));
    expect(
      names.filter((name = '') => findSuspectedBootstrapProperty(mapOf({ [name]: 'staging' })) === undefined),
    ).toEqual([]);
  });

  test('other words for an address are doubtful, and no real setting is', () => {
    const words = `BOOTSTRAP.SERVERS bootstrap_servers bootstrapServers bootstrap broker broker.list host hosts server address url
      spring.kafka.bootstrap-servers KAFKA_BROKERS seed_brokers zookeeper.connect bootstrap.controllers port admin.hosts`;
    for (const name of words.split(/\s+/))
      expect(findSuspectedBootstrapProperty(mapOf({ [name]: 'staging' }))).toBe(name);
    expect(findSuspectedBootstrapProperty(mapOf({ target: 'staging:9092' }))).toBe('target');
    expect(findSuspectedBootstrapProperty(mapOf({ 'staging.example.com': '9092' }))).toBe('staging.example.com');
    for (const value of ['a,brokers=staging', 'a bootstrap.servers=staging:9092'])
      expect(findSuspectedBootstrapProperty(mapOf({ 'client.id': value }))).toBe('client.id');
    const real = [...EFFECTIVE_NAMES, ...THIRD_PARTY_NAMES, ...KAFKA_ONLY_SETTINGS, ...LIBRDKAFKA_ONLY_SETTINGS];
    const usualValue = (name: string) => (/\.id$|^sasl/.test(name) ? 'app:1234' : name.endsWith('.ms') ? '9090' : '1');
    const doubted = real.filter(
      (name) => findSuspectedBootstrapProperty(mapOf({ [name]: usualValue(name) })) !== undefined,
    );
    expect(doubted).toEqual(['bootstrap.controllers']);
    for (const name of ['schema.registry.url', 'sasl.oauthbearer.token.endpoint.url', 'registry.hosts', 'pass'])
      expect(findSuspectedBootstrapProperty(mapOf({ [name]: 'http://other:8081' }))).toBeUndefined();
  });
});

test("a Java client's settings stay as they are, also wrong ones", () => {
  const java = {
    'bootstrap.servers': 'a b',
    'security.protocol': 'sasl_ssl ',
    ...saslProperties('alice', 'x', 'plain'),
    'enable.idempotence': '1',
    acks: 'ALL',
    'delivery.timeout.ms': '0',
    'ssl.truststore.location': 'missing.jks',
    'ssl.cipher.suites': 'NO_SUCH_SUITE',
    'topic.prefix': 'x',
    constructor: 'y',
  };
  expect(Object.entries(merged(java))).toEqual(Object.entries(java));
});

test.each<[Given, Given]>([
  [
    { 'compression.codec': 'GZIP', 'compression.level': '12' },
    { 'compression.type': 'gzip', 'compression.gzip.level': '9' },
  ],
  [{ 'compression.codec': 'lz4', 'topic.compression.codec': 'inherit' }, { 'compression.type': 'lz4' }],
  [{ 'topic.auto.offset.reset': 'largest' }, { 'auto.offset.reset': 'latest' }],
  [
    { 'auto.offset.reset': 'error', 'enable.auto.commit': '0' },
    { 'auto.offset.reset': 'none', 'enable.auto.commit': 'false' },
  ],
  [
    { 'request.required.acks': '-1', 'enable.idempotence': 't' },
    { acks: '-1', 'enable.idempotence': 'true' },
  ],
  [
    { 'queue.buffering.max.ms': '0.6', 'message.timeout.ms': '0' },
    { 'linger.ms': '1', 'delivery.timeout.ms': '2147483647' },
  ],
  [{ 'queue.buffering.max.kbytes': '2' }, { 'buffer.memory': '2048' }],
  [{ 'ssl.endpoint.identification.algorithm': 'none' }, { 'ssl.endpoint.identification.algorithm': '' }],
  [
    { 'tls.insecure_skip_verify': 'true' },
    { 'security.protocol': 'SSL', 'enable.ssl.certificate.verification': 'false' },
  ],
  [{ 'compression.type': 'zstd', 'compression.codec': 'gzip' }, { 'compression.type': 'zstd' }],
  [{ 'linger.ms': '0.5' }, { 'linger.ms': '1' }],
  [{ 'linger.ms': '1e2' }, { 'linger.ms': '100' }],
  [{ 'enable.idempotence': '1' }, { 'enable.idempotence': 'true' }],
  [{ 'check.crcs': 'F' }, { 'check.crcs': 'false' }],
  [{ acks: 'ALL' }, { acks: 'all' }],
  [{ 'auto.offset.reset': 'Earliest' }, { 'auto.offset.reset': 'earliest' }],
  [{ 'isolation.level': 'READ_COMMITTED' }, { 'isolation.level': 'read_committed' }],
  [{ 'batch.size': '0x400' }, { 'batch.size': '1024' }],
  [{ 'retry.backoff.ms': '250.9 # slow' }, { 'retry.backoff.ms': '250' }],
  [{ 'delivery.timeout.ms': '0' }, { 'delivery.timeout.ms': '2147483647' }],
  [{ 'request.timeout.ms': '30s' }, { 'request.timeout.ms': '30s' }],
  [
    { 'check.crcs': 'TRUE', 'connections.max.idle.ms': '0' },
    { 'check.crcs': 'TRUE', 'connections.max.idle.ms': '0' },
  ],
])('%o means %o', (given, expected) => expect(merged(given)).toEqual(expected));

describe('credentials', () => {
  const java = { 'security.protocol': 'SASL_SSL', ...saslProperties('alice', 'old', 'SCRAM-SHA-512') };

  test('any password arrives as it is', () => {
    const random = seededRandom(seedOf(2));
    const signs = [...'"\'\\;= #/*{}$\n\r\tu0ä😀“'];
    for (let i = 0; i < 300; i++) {
      const password = Array.from({ length: random.int(9) }, () => signs[random.int(signs.length)]).join('');
      const settings = merged({ ...SASL, 'sasl.username': password, 'sasl.password': password });
      expect(optionsOf(settings)).toEqual({ username: password, password });
    }
  });

  test('a later layer wins in any spelling', () => {
    expect(optionsOf(merged(java, { 'sasl.password': 'new' }))).toEqual({ username: 'alice', password: 'new' });
    expect(merged({ ...SASL, 'sasl.username': 'bob', 'sasl.password': 'b' }, java)).toEqual(java);
    expect(optionsOf(merged({ ...SASL, 'sasl.username': 'bob' }, { pass: 'b' }))).toEqual({
      username: 'bob',
      password: 'b',
    });
    expect(merged({ ...java, 'sasl.username': 'bob', 'sasl.password': 'b' })).toEqual(java);
  });

  test("rpk's settings imply the protocol and the mechanism", () => {
    const user = { user: 'bob', pass: 'b' };
    const chosen = (...layers: Given[]) =>
      ['security.protocol', 'sasl.mechanism'].map((name) => merged(...layers)[name]);
    expect(chosen(user)).toEqual(['SASL_PLAINTEXT', 'SCRAM-SHA-256']);
    expect(chosen({ ...user, 'tls.enabled': 'true', 'sasl.mechanism': 'plain' })).toEqual(['SASL_SSL', 'PLAIN']);
    expect(chosen(SSL, { 'kafka_api.sasl.user': 'bob', 'kafka_api.sasl.password': 'b' })[0]).toBe('SASL_SSL');
    expect(chosen(java, user)).toEqual(['SASL_SSL', 'SCRAM-SHA-512']);
    expect(chosen(java, { 'tls.enabled': 'false' })[0]).toBe('SASL_PLAINTEXT');
    expect(chosen({ 'tls.enabled': 'true' }, { 'security.protocol': 'PLAINTEXT' })[0]).toBe('PLAINTEXT');
  });

  test('a client of an identity provider gets its id, its secret and its extensions', () => {
    const settings = merged({
      ...SASL,
      'sasl.mechanisms': 'OAUTHBEARER',
      'sasl.oauthbearer.method': 'OIDC',
      'sasl.oauthbearer.client.id': 'app',
      'sasl.oauthbearer.client.secret': 's',
      'sasl.oauthbearer.token.endpoint.url': 'https://id.example/token',
      'sasl.oauthbearer.extensions': 'logicalCluster=a,pool=b',
    });
    expect(settings).toMatchObject({
      'sasl.oauthbearer.client.credentials.client.id': 'app',
      'sasl.oauthbearer.client.credentials.client.secret': 's',
    });
    expect(optionsOf(settings)).toEqual({ extension_logicalCluster: 'a', extension_pool: 'b' });
  });
});

describe('certificates', () => {
  const alice = certificateOf('CN=alice');
  const encrypted = createPrivateKey(alice.key).export({
    type: 'pkcs8',
    format: 'pem',
    cipher: 'aes-128-cbc',
    passphrase: 'hush',
  });
  const storesOf = (settings: Given) => readStores((name) => settings[name] ?? '');
  const pair = {
    'ssl.certificate.location': write('a.pem', alice.certificate),
    'ssl.key.location': write('a.key', alice.key),
  };

  test("they replace Java's stores of a lower layer with their passwords, and the reverse", () => {
    const java = Object.fromEntries(
      ['truststore', 'keystore'].flatMap((store) =>
        Object.entries({ type: 'JKS', location: 'x.jks', password: 'x' }).map(([name, value]) => [
          `ssl.${store}.${name}`,
          value,
        ]),
      ),
    );
    mkdirSync(join(directory, 'authorities'));
    write('authorities/ca.crt', TEST_CA.certificate);
    write('authorities/notes', Buffer.of(0, 1, 2));
    const files = { ...pair, 'ssl.ca.location': 'authorities' };
    const { identity, trusted } = storesOf(merged({ ...SSL, ...java }, files));
    expect([identity?.certificate.subject, trusted?.length]).toEqual(['CN=alice', 1]);
    expect(merged({ ...SSL, ...files, 'ssl.key.password': 'hush' }, java)).toEqual({ ...SSL, ...java });
  });

  test.each([' ', '', '\\n', '\r\n'])('an inline key may have %j for its line breaks', (lineBreak) => {
    const inline = (pem: string) => pem.replaceAll('\n', lineBreak);
    const given = { 'ssl.key.pem': inline(String(encrypted)), 'ssl.certificate.pem': inline(alice.certificate) };
    expect(storesOf(merged({ ...SSL, ...given, 'ssl.key.password': 'hush' })).identity?.certificate.subject).toBe(
      'CN=alice',
    );
  });

  test.each<[Given, string]>([
    [SASL, 'sasl.mechanisms in file0 needs credentials; set sasl.username and sasl.password, too'],
    [{ ...SASL, 'sasl.mechanisms': 'GSSAPI' }, 'asks for Kerberos'],
    [{ pass: 'hush' }, 'pass in file0 needs a user; set user, too'],
    [{ ...SASL, 'sasl.username': 'a' }, 'sasl.username in file0 needs a password; set sasl.password, too'],
    [{ 'security.protocol': 'sasl_ssl', 'sasl.username': 'a', 'sasl.password': 'hush' }, 'needs a mechanism'],
    [{ ...SASL, 'sasl.mechanisms': 'OAUTHBEARER', 'sasl.oauthbearer.method': 'oidc' }, 'needs the identity provider'],
    [{ 'tls.enabled': 'yes' }, 'tls.enabled in file0 must be true or false'],
    [{ 'tls.enabled': 'true', 'security.protocol': 'PLAINTEXT' }, 'contradicts security.protocol'],
    [{ 'tls.ca': 'absent.pem' }, 'tls.ca in file0 cannot be used: absent.pem'],
    [{ 'tls.ca': 'a.key' }, 'has no certificate in PEM'],
    [{ 'tls.cert': 'a.pem' }, 'needs its key; set tls.key, too'],
    [{ ...SSL, ...pair, 'ssl.key.location': 'a.pem' }, 'has no private key in PEM'],
    [{ ...SSL, ...pair, 'ssl.key.location': '-----BEGIN hush' }, 'must be the path of a file'],
    [{ ...SSL, ...pair, 'ssl.key.location': write('b.key', encrypted) }, 'has an encrypted key; set ssl.key.password'],
    [{ ...SSL, ...pair, 'ssl.key.location': 'b.key', 'ssl.key.password': 'hush!' }, 'does not open the key'],
  ])('%o is rejected without its secret', (given, text) => {
    expect(() => merged(given)).toThrow(text);
    expect(() => merged(given)).not.toThrow('hush');
  });
});

test("an application's own user in a file switches SASL on only with a password", () => {
  expect(merged({ user: 'bob', acks: 'all' })).toEqual({ acks: 'all' });
  expect(merged({ user: 'bob' }, { pass: 'hush' })['security.protocol']).toBe('SASL_PLAINTEXT');
});

test("a backslash is an escape in Java's file, and not in kcat's, also for OTTLA_USE", () => {
  const lines = 'security.protocol=sasl_plaintext\nsasl.mechanism=PLAIN\n';
  const path = write('kcat.conf', `# kcat\r\n${lines}sasl.username=a\\u\r\n  sasl.password=b\\\nclient.id=c\n`);
  const { properties } = externalClusterSettings({ OTTLA_USE: 'a:1', OTTLA_COMMAND_CONFIG: path }, directory);
  expect(optionsOf(Object.fromEntries(properties))).toEqual({ username: 'a\\u', password: 'b\\' });
  for (const more of ['', 'compression.codec=gzip\nssl.truststore.type=PEM\n'])
    expect(
      readClientConfigFile(write('java.properties', `${lines + more}client.id=a\\\\b\n`), directory).get('client.id'),
    ).toBe('a\\b');
});

test("kcat's file has the escapes of Java for : and =", () => {
  const path = write('escapes.conf', 'metadata.broker.list=a\\:1\nsasl.password=b\\=\\\\:\\n\n');
  expect([...readClientConfigFile(path, directory).values()]).toEqual(['a:1', 'b=:\\n']);
});

test('every spelling of a secret is hidden, and no other setting', () => {
  const isSecret = (name: string) =>
    /\.(?:password|secret|jaas\.config)$|^ssl\.key\.pem$|^ssl\.keystore\.key$/.test(canonicalName(name));
  for (const name of [...EFFECTIVE_NAMES, ...THIRD_PARTY_NAMES]) {
    expect(isSecretProperty(name), name).toBe(isSecret(name));
    for (const word of [`${name}=a=b`, `-X${name}=a=b`, `--command-property=${name}=a=b`])
      expect(maskSecrets(word, '*')).toBe(isSecret(name) ? word.replace('a=b', '*') : word);
  }
  expect(maskSecrets('sasl.pasword=x', '*')).toBe('sasl.pasword=*');
  expect(maskSecrets('https://bob:x@y@registry:8081/a', '*')).toBe('https://bob:*@registry:8081/a');
});
