/** Goal: a client setting has its effect or gets a remark, and the tables that decide it say what the client's code does. */
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import type { ClientUse } from '../../../src/cli/framework/target-state.ts';
import { KAFKA_ONLY_SETTINGS, LIBRDKAFKA_ONLY_SETTINGS } from '../../../src/cli/targeting/settings/unimplemented.ts';
import { EFFECTIVE_NAMES, settingWarnings } from '../../../src/cli/targeting/settings/warnings.ts';
import { THIRD_PARTY_NAMES } from '../../../src/common/security/client-settings/aliases.ts';
import { clientProperties, librdkafkaProperties } from '../../../src/common/security/setup/client-settings.ts';
import { repository } from '../../support/processes.ts';

type Given = Record<string, string>;

const layer = (origin: string, given: Given) => ({
  origin,
  properties: new Map(Object.entries(given)),
  isShared: origin !== '-X',
});
const onFile = (given: Given) => settingWarnings([layer('app.conf', given)], ['admin']);
const onOption = (given: Given, ...uses: ClientUse[]) => settingWarnings([layer('-X', given)], uses);

/** The names that the code of a client asks its settings for. */
function namesRead(): Set<string> {
  const directories = ['client', 'common/network/sasl', 'common/network/tls', 'common/security/key-stores'];
  const paths = directories.flatMap((directory) =>
    readdirSync(join(repository, 'src', directory), { recursive: true, encoding: 'utf8' }).map((path) =>
      join(directory, path),
    ),
  );
  const code = [...paths, 'cli/kafka/console-consumer/command.ts']
    .filter((path) => path.endsWith('.ts') && !path.endsWith('timeout-defaults.ts'))
    .map((path) => readFileSync(join(repository, 'src', path), 'utf8'))
    .join('\n');
  const calls = /(?:(?:values|settings)\.(?:string|number|boolean|list|isSet)|properties\.(?:get|has))\('([\w.]+)'/g;
  const helpers = /(?:\b(?:configs|number|required|optional)\(|ENDPOINT = )'(\w+\.[\w.]+)'/g;
  const templates = [...code.matchAll(/`(\$\{kind\}\.\w+|compression\.\$\{codec\}\.level)`/g)].flatMap(
    ([, text = '']) =>
      (text.includes('kind') ? ['ssl.keystore', 'ssl.truststore'] : ['gzip', 'lz4', 'zstd']).map((filling) =>
        text.replace(/\$\{\w+\}/, filling),
      ),
  );
  const names = [...code.matchAll(calls), ...code.matchAll(helpers)].map(([, name = '']) => name);
  return new Set([...names, ...templates]);
}

test('the names that count as effective are exactly those that the client reads', () => {
  const users = (names: Iterable<string>) => [...new Set(names)].filter((name) => !name.startsWith('ottla.')).sort();
  expect(users(EFFECTIVE_NAMES)).toEqual(users(namesRead()));
  const effective = [...EFFECTIVE_NAMES, ...THIRD_PARTY_NAMES];
  expect([...KAFKA_ONLY_SETTINGS, ...LIBRDKAFKA_ONLY_SETTINGS].filter((name) => effective.includes(name))).toEqual([]);
  for (const name of THIRD_PARTY_NAMES)
    expect(onFile({ [name]: 'x' }).join()).not.toMatch(/no client setting|not implement/);
});

test('a setting without effect in any command is named with its file, and never with its value', () => {
  const given = {
    'compresion.type': 'hush',
    SASL_USERNAME: 'hush',
    password: 'hush',
    'spring.kafka.client-id': 'hush',
    colour: 'hush',
    'interceptor.classes': 'hush',
    'receive.buffer.bytes': '1',
    'ssl.crl.location': 'hush',
    'schema.registry.url': 'http://hush',
    'bearer.auth.token': 'hush',
    'sasl.username': 'hush',
    'ssl.ca.location': 'hush',
    partitioner: 'hush',
    'compression.type': 'gzip',
    'compression.codec': 'zstd',
    MIIEhush: '',
    'hush+hush': 'hush',
  };
  expect(onFile(given)).toEqual([
    'compression.codec in app.conf has no effect beside compression.type',
    'compresion.type in app.conf has no effect: no client setting has this name; did you mean compression.type?',
    'SASL_USERNAME in app.conf has no effect: no client setting has this name; did you mean sasl.username?',
    'password in app.conf has no effect: no client setting has this name; did you mean sasl.password?',
    'spring.kafka.client-id in app.conf has no effect: no client setting has this name; did you mean client.id?',
    'colour in app.conf has no effect: no client setting has this name',
    'interceptor.classes in app.conf has no effect: ottla does not implement this setting of Kafka',
    'receive.buffer.bytes in app.conf has no effect: ottla does not implement this setting of Kafka',
    'ssl.crl.location in app.conf has no effect: ottla does not implement this setting of librdkafka',
    "bearer.auth.token in app.conf has no effect: ottla does not implement this setting of Confluent's serializers",
    'sasl.username in app.conf has no effect without security.protocol=SASL_SSL or SASL_PLAINTEXT',
    'ssl.ca.location in app.conf has no effect without security.protocol=SSL or SASL_SSL',
    expect.stringMatching(/^partitioner in app.conf has no effect; it can be random, /),
    'a line in app.conf has no effect: it is not NAME=VALUE',
  ]);
});

test('a setting of -X must have an effect on this command, and one of a file on any', () => {
  const given = { 'compression.codec': 'gzip', 'fetch.wait.max.ms': '1', 'group.id': 'g', 'client.id': 'c' };
  expect(onOption({ 'sasl.password:hush': 'x' }).join()).toMatch(/^-X sasl.password:… has no effect/);
  expect(onFile(given)).toEqual([]);
  expect(onOption(given, 'producer', 'group')).toEqual([]);
  expect(onOption(given, 'admin')).toEqual([
    '-X compression.codec has no effect on this command: it is for writing records',
    '-X fetch.wait.max.ms has no effect on this command: it is for reading records',
    '-X group.id has no effect on this command: it is for reading in a group',
  ]);
});

test("ottla's own files and names get no warning, nor does a setting that says what ottla does anyway", () => {
  const access = { users: [{ name: 'a', password: 'b' }], tls: true, caFile: 'ca.pem' };
  for (const given of [clientProperties(access), librdkafkaProperties(access)]) {
    expect(onFile(given)).toEqual([]);
    expect(settingWarnings([layer('app.conf', given), layer('-X', { 'security.protocol': 'PLAINTEXT' })], [])).toEqual(
      [],
    );
  }
  const usual = {
    'ottla.anything': 'x',
    'client.dns.lookup': 'use_all_dns_ips',
    'api.version.request': 'true',
    'key.serializer': 'org.apache.kafka.common.serialization.StringSerializer',
  };
  expect(onOption(usual)).toEqual([]);
  expect(onOption({ user: 'a', pass: 'b', 'tls.ca': 'ca.pem', brokers: 'a' })).toEqual([]);
  expect(onOption({ 'key.serializer': 'io.confluent.kafka.serializers.KafkaAvroSerializer' })).toHaveLength(1);
});
