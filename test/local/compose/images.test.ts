/** Goal: variables and mounted files become the properties that the images make of them, and a missing file stops the start. */

import { mkdirSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { afterEach, beforeEach, describe, expect, test } from 'vitest';
import { seededRandom } from '../../../src/common/base/random.ts';
import { nodeFileSystem } from '../../../src/common/base/system/files/file-system.ts';
import type { ExistingCluster } from '../../../src/local/compose/planning/plan.ts';
import { selectServices } from '../../../src/local/compose/planning/selection.ts';
import { readComposeFile } from '../../../src/local/compose/project/file.ts';
import { createTempDir, freePort, removeTempDir } from '../../support/processes.ts';
import { planWithScripts } from '../../support/scripts.ts';

const PLAIN = 'org.apache.kafka.common.security.plain.PlainLoginModule required';
const JAAS = 'listener.name.sasl_plaintext.plain.sasl.jaas.config';
const JAAS_VARIABLE = 'KAFKA_LISTENER_NAME_SASL__PLAINTEXT_PLAIN_SASL_JAAS_CONFIG';
const BITNAMI = 'bitnami/kafka:3.7';
/** An open listener beside a protected one, so that closing the second would still leave a broker. */
const besideOpen = (protocol: string) => ({ KAFKA_LISTENERS: `${protocol}://:9092,PLAINTEXT://:9096` });
const SASL = besideOpen('SASL_PLAINTEXT');

let directory: string;
beforeEach(() => {
  directory = createTempDir();
});
afterEach(() => removeTempDir(directory));

function write(files: Readonly<Record<string, string | Buffer>>): void {
  for (const [name, text] of Object.entries(files)) {
    mkdirSync(dirname(join(directory, name)), { recursive: true });
    writeFileSync(join(directory, name), text);
  }
}

function planOf(document: object, existing: readonly ExistingCluster[] = [], names: string[] = []) {
  write({ 'compose.yml': JSON.stringify(document) });
  return planWithScripts(selectServices(readComposeFile([join(directory, 'compose.yml')], nodeFileSystem, {}), names), {
    random: seededRandom(1),
    existing,
    heldPorts: new Set(),
    resolvesToLoopback: async () => false,
    fileSystem: nodeFileSystem,
  });
}

async function plan(environment: Record<string, string>, more: object = {}, top: object = {}) {
  const kafka = { image: 'apache/kafka', ports: ['9092', '9096'], volumes: ['./s:/etc/kafka/secrets'], environment };
  const { clusters, warnings, topics } = await planOf({ services: { kafka: { ...kafka, ...more } }, ...top });
  return { properties: clusters[0]?.spec.nodes[0]?.overrides ?? {}, warnings, topics };
}

describe('a value is a line of a properties file', () => {
  test.each([
    [`${PLAIN} \\\n  user_a="b";\n`, `${PLAIN} user_a="b";`],
    [`${PLAIN} \\ user_a="b\\\\\\\\c";`, `${PLAIN}  user_a="b\\\\c";`],
    [` ${PLAIN} user_a="\\u00e4";`, `${PLAIN} user_a="ä";`],
  ])('%j is read as %j', async (written, value) => {
    expect(await plan({ ...SASL, [JAAS_VARIABLE]: written })).toMatchObject({
      properties: { [JAAS]: value },
      warnings: [],
    });
  });

  test.each([
    [`${PLAIN}\nuser_a="b";`, 'the image would read only the first'],
    [`${PLAIN} user_a="ä";`, 'is not ASCII'],
  ])('%j keeps its meaning, with a warning', async (value, why) => {
    const warnings = [expect.stringContaining(why)];
    expect(await plan({ ...SASL, [JAAS_VARIABLE]: value })).toMatchObject({ properties: { [JAAS]: value }, warnings });
  });

  test('a further line may be a further property; a broken escape stops the start', async () => {
    const { properties } = await plan({ KAFKA_NUM_PARTITIONS: '2\nlog.retention.ms=5' });
    expect(properties).toEqual({ 'num.partitions': '2', 'log.retention.ms': '5' });
    await expect(plan({ KAFKA_A: 'C:\\users' })).rejects.toThrow('KAFKA_A has a malformed');
  });

  test('a JAAS file takes the system properties of KAFKA_OPTS', async () => {
    write({ 'jaas.conf': `KafkaServer { ${PLAIN} user_app="\${APP_PASSWORD}"; };` });
    const KAFKA_OPTS = '-Djava.security.auth.login.config=/jaas.conf -DAPP_PASSWORD=one -DAPP_PASSWORD=two';
    const variables = { ...SASL, KAFKA_SASL_ENABLED_MECHANISMS: 'PLAIN', KAFKA_OPTS };
    const { properties } = await plan(variables, { volumes: ['./jaas.conf:/jaas.conf'] });
    expect(properties).toMatchObject({ [JAAS]: `${PLAIN} user_app="two";` });
  });

  test('--override may have quotes and spaces', async () => {
    const command = ['kafka-server-start.sh', 'a.properties', '--override', 'a.b-c=d "e"'];
    expect((await plan({}, { command })).properties).toEqual({ 'a.b-c': 'd "e"' });
    const inShell = ['sh', '-c', 'kafka-server-start.sh a.properties --override "a.b=1" --override c.d="2 3"'];
    expect((await plan({}, { command: inShell })).properties).toEqual({ 'a.b': '1', 'c.d': '2 3' });
  });
});

describe("bitnami's image", () => {
  const onlyPlain = { ...SASL, KAFKA_CFG_SASL_ENABLED_MECHANISMS: 'PLAIN' };

  test.each<[object, object]>([
    [{ file: './pw' }, { KAFKA_CLIENT_USERS: 'alice', KAFKA_CLIENT_PASSWORDS_FILE: '/run/secrets/pw' }],
    [{ file: './user' }, { KAFKA_CLIENT_USERS_FILE: '/run/secrets/pw', KAFKA_BROKER_PASSWORD: 'real' }],
  ])('reads users and passwords from files and aliases: %j', async (pw, variables) => {
    write({ pw: '\ufeffreal\r\n', user: 'alice\n' });
    const planned = await plan(
      { ...onlyPlain, ...variables },
      { image: BITNAMI, secrets: ['pw'] },
      { secrets: { pw } },
    );
    expect(planned).toMatchObject({ properties: { [JAAS]: `${PLAIN} user_alice="real";` }, warnings: [] });
  });

  test('an alias wins; a variable that the image does not know loses, and is named', async () => {
    const variables = { KAFKA_MAX_MESSAGE_BYTES: '5', KAFKA_CFG_MESSAGE_MAX_BYTES: '6', KAFKA_SEGMENT_BYTES: '7' };
    const retention = { KAFKA_CFG_LOG_RETENTION_MS: '1', KAFKA_LOG_RETENTION_MS: '2' };
    expect(await plan({ ...variables, ...retention }, { image: BITNAMI })).toMatchObject({
      properties: { 'message.max.bytes': '5', 'log.segment.bytes': '7', 'log.retention.ms': '1' },
      warnings: [expect.stringContaining('KAFKA_LOG_RETENTION_MS, but the image would not')],
    });
  });

  test('the public password is named, and stands in for nothing', async () => {
    const { warnings } = await plan({ ...onlyPlain, KAFKA_CLIENT_PASSWORDS: '' }, { image: BITNAMI });
    expect(warnings).toEqual([expect.stringContaining("the image's public one")]);
    const elsewhere = { ...onlyPlain, KAFKA_OPTS: '-Djava.security.auth.login.config=/my/jaas.conf' };
    expect((await plan(elsewhere, { image: BITNAMI })).properties).toEqual({});
    expect((await plan(onlyPlain)).properties).toEqual({});
  });
});

const passwordIn = (path: string) => ({ ...SASL, KAFKA_CLIENT_PASSWORDS_FILE: path });
const TLS = { ...besideOpen('SSL'), KAFKA_SSL_KEYSTORE_FILENAME: 'empty' };

test.each<[string, Record<string, string>, object?]>([
  ['no does not exist', passwordIn('/etc/kafka/secrets/no'), { image: BITNAMI }],
  ['/run/pw is not mounted', passwordIn('/run/pw'), { image: BITNAMI }],
  ['empty is empty', passwordIn('/etc/kafka/secrets/empty'), { image: BITNAMI }],
  ['is a directory', {}, { volumes: ['./s:/mnt/shared/config/server.properties'] }],
  ['server.properties does not exist', {}, { volumes: ['./server.properties:/etc/kafka/server.properties'] }],
  ['config does not exist', {}, { volumes: ['./config:/mnt/shared/config'] }],
  ['my.properties does not exist', {}, { command: 'kafka-server-start /etc/kafka/secrets/my.properties' }],
  ['a.conf does not exist', {}, { image: BITNAMI, volumes: ['./a.conf:/opt/bitnami/kafka/config/kafka_jaas.conf'] }],
  ['its JAAS file', { ...SASL, KAFKA_OPTS: '-Djava.security.auth.login.config=/etc/kafka/secrets/no' }],
  ['JAAS file cannot be read', { ...SASL, KAFKA_OPTS: '-Djava.security.auth.login.config=/etc/kafka/secrets/bad' }],
  ['its key store', { ...TLS, KAFKA_SSL_KEYSTORE_FILENAME: 'no.jks' }],
  ['its password file', { ...TLS, KAFKA_SSL_KEY_CREDENTIALS: 'no' }],
  ['its password file', { ...TLS, KAFKA_SSL_CLIENT_AUTH: 'required', KAFKA_SSL_TRUSTSTORE_CREDENTIALS: 'no' }],
  ['"SASL_SSL://:" in listeners', { KAFKA_LISTENERS: 'SASL_SSL://:' }],
  ['for the listener OUT', { KAFKA_LISTENERS: 'OUT://:9092', KAFKA_SASL_ENABLED_MECHANISMS: 'PLAIN' }],
])('the start stops: %s', async (why, variables, more) => {
  write({ 's/empty': '', 's/bad': 'KafkaServer {' });
  await expect(plan(variables, more)).rejects.toThrow(new RegExp(`^kafka cannot start: .*${why}`));
});

describe('mounted files', () => {
  test.each<BufferEncoding>(['utf8', 'utf16le'])('a server.properties in %s with a mark counts', async (encoding) => {
    const text = `\ufefflisteners=SASL_PLAINTEXT://:9092\r\n${JAAS}=${PLAIN} \\\r\n user_a="b";\r\nnum.partitions=3`;
    write({ 'c/server.properties': Buffer.from(text, encoding) });
    const { properties } = await plan({}, { volumes: ['./c:/mnt/shared/config'] });
    expect(properties).toMatchObject({ [JAAS]: `${PLAIN} user_a="b";`, 'num.partitions': '3' });
  });

  test('configs and scripts may be texts in the file; a script may have CRLF; a missing one is named', async () => {
    write({ 's/a.sh': '\ufeffkafka-topics --create \\\r\n --topic a\r\n' });
    const configs = { p: { content: 'num.partitions=4' }, b: { content: 'kafka-topics --create --topic b' } };
    const service = {
      configs: [
        { source: 'p', target: '/mnt/shared/config/server.properties' },
        { source: 'b', target: '/b.sh' },
      ],
      command: 'sh -c "/etc/kafka/secrets/a.sh; /b.sh; /etc/kafka/secrets/c.sh; /etc/kafka/docker/run"',
    };
    expect(await plan({}, service, { configs })).toMatchObject({
      properties: { 'num.partitions': '4' },
      topics: [{ name: 'a' }, { name: 'b' }],
      warnings: ['kafka: its script /etc/kafka/secrets/c.sh does not exist'],
    });
  });

  test('their ids and voters form the cluster, unless its data was made without them', async () => {
    const broker = (id: number, volumes = [`./${id}:/mnt/shared/config`]) => {
      write({
        [`${id}/server.properties`]: `node.id=${id}\ncontroller.quorum.voters=7@a:9093,8@b:9093\nnum.partitions=2`,
      });
      return { image: 'apache/kafka', volumes };
    };
    const idsOf = async (former: ExistingCluster[]) => {
      const { clusters } = await planOf({ services: { a: broker(7), b: broker(8) } }, former);
      return clusters.map(({ spec }) =>
        spec.nodes.map(({ id, overrides }) => [id, overrides?.['num.partitions']].join()),
      );
    };
    expect(await idsOf([])).toEqual([['7,2', '8,2']]);
    const { clusters } = await planOf({ services: { a: broker(7, []), b: broker(8, []) } });
    const former = clusters.map((cluster) => ({ ...cluster, joinableQuorumKeys: [], ignoresMountedQuorum: true }));
    expect(await idsOf(former)).toEqual([['1,2'], ['1,2']]);
  });
});

test('a broker takes the port that a proxy publishes for it, also when only the broker is named', async () => {
  const port = await freePort();
  const environment = { KAFKA_ADVERTISED_LISTENERS: `IN://kafka:9091,OUT://localhost:${port}` };
  const services = {
    kafka: { image: 'apache/kafka', environment },
    proxy: { image: 'toxiproxy', ports: [`${port}:1`] },
  };
  const { clusters, notices } = await planOf({ services }, [], ['kafka']);
  expect(clusters[0]?.spec.nodes[0]).toMatchObject({ port, extraPorts: [expect.any(Number)] });
  expect(notices).toEqual([`kafka listens on the port ${port} of proxy itself`]);
});

test("a service with ottla's own image is a broker, also without variables", async () => {
  const { clusters } = await planOf({ services: { kafka: { image: 'ottla:8.4.0' } } });
  expect(clusters.map(({ spec }) => spec.nodes.length)).toEqual([1]);
});
