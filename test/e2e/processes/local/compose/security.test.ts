/** Goal: brokers of a compose file are protected as in its containers, and what ottla cannot provide stays closed. */

import { existsSync, mkdirSync, readdirSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { afterEach, beforeEach, describe, expect, test } from 'vitest';
import {
  commandConfigExportLine,
  findLocalClientConfig,
} from '../../../../../src/cli/connection/security/local-settings.ts';
import { seededRandom, systemRandom } from '../../../../../src/common/base/random.ts';
import { nodeFileSystem } from '../../../../../src/common/base/system/files/file-system.ts';
import { createCa, issueCertificate } from '../../../../../src/common/security/certificates/certificates.ts';
import { nodeProperties } from '../../../../../src/local/cluster/spec/server-properties.ts';
import { splitWords } from '../../../../../src/local/compose/document/command-words.ts';
import { readComposeFile } from '../../../../../src/local/compose/project/file.ts';
import { issue, rsaKeys } from '../../../../server/broker/tls/weak-certificates.ts';
import { ottla } from '../../../../support/built-ottla.ts';
import { createTempDir, freePort, removeTempDir } from '../../../../support/processes.ts';
import { saslProperties, visibleTopics } from '../../../../support/sasl-clients.ts';
import { planWithScripts } from '../../../../support/scripts.ts';

const PLAIN = 'org.apache.kafka.common.security.plain.PlainLoginModule required';

let directory: string;
beforeEach(() => {
  directory = createTempDir();
});
afterEach(async () => {
  for (const project of existsSync(join(directory, 'data')) ? readdirSync(join(directory, 'data')) : [])
    await ottla('ottla', ['cluster', 'purge', '--yes', '--data-dir', join(directory, 'data', project)]);
  removeTempDir(directory);
});

function write(files: Readonly<Record<string, string>>): void {
  for (const [name, text] of Object.entries(files)) {
    mkdirSync(dirname(join(directory, name)), { recursive: true });
    writeFileSync(join(directory, name), text);
  }
}

/** Plans a broker whose listener OUT is published; its directory `secrets` is mounted where the images look. */
async function plan(protocol: string, variables: Record<string, string>, more: object = {}) {
  const environment = {
    KAFKA_LISTENERS: 'OUT://:9092,IN://:9095,OPEN://:9096',
    KAFKA_LISTENER_SECURITY_PROTOCOL_MAP: `OUT:${protocol},IN:PLAINTEXT,OPEN:PLAINTEXT`,
    ...variables,
  };
  const volumes = ['./secrets:/etc/kafka/secrets', './secrets:/bitnami/kafka/config/certs'];
  const kafka = { image: 'apache/kafka', ports: ['9092'], volumes, environment, ...more };
  write({ 'compose.yml': JSON.stringify({ services: { kafka } }) });
  const planned = await planWithScripts(readComposeFile([join(directory, 'compose.yml')], nodeFileSystem, {}), {
    random: seededRandom(1),
    existing: [],
    heldPorts: new Set(),
    resolvesToLoopback: async (host) => host === 'here.example',
    fileSystem: nodeFileSystem,
  });
  const spec = planned.clusters[0]?.spec;
  const node = spec?.nodes[0];
  if (spec === undefined || node === undefined) throw new Error('no node');
  const properties = nodeProperties(spec, node, '/data');
  const ofListener = Object.entries(properties).flatMap(([name, value]) =>
    name.startsWith('listener.name.out.') ? [[name.slice('listener.name.out.'.length), value]] : [],
  );
  return { ...planned, properties, out: Object.fromEntries(ofListener) };
}

describe('the plan', () => {
  test('key stores and their passwords come from the files in /etc/kafka/secrets', async () => {
    write({ 'secrets/key.jks': '', 'secrets/trust.jks': '', 'secrets/creds': 'pass word\n' });
    const { out, properties } = await plan('SSL', {
      KAFKA_SSL_KEYSTORE_FILENAME: 'key.jks',
      KAFKA_SSL_KEYSTORE_CREDENTIALS: 'creds',
      KAFKA_SSL_TRUSTSTORE_FILENAME: 'trust.jks',
      KAFKA_SSL_CLIENT_AUTH: 'required',
    });
    expect(out).toEqual({
      'ssl.client.auth': 'required',
      'ssl.keystore.location': join(directory, 'secrets/key.jks'),
      'ssl.keystore.password': 'pass word',
      'ssl.truststore.location': join(directory, 'secrets/trust.jks'),
    });
    expect(properties['listener.security.protocol.map']).toBe('OUT:SSL,OTTLA:SASL_SSL,CONTROLLER:SASL_SSL');
  });

  test("bitnami's variables give users for all mechanisms, and its directory gives the certificate", async () => {
    write({ 'secrets/kafka.keystore.key': 'KEY', 'secrets/kafka.keystore.pem': 'CHAIN' });
    const variables = { KAFKA_CLIENT_USERS: 'alice,bob', KAFKA_CLIENT_PASSWORDS: 'a,b', KAFKA_TLS_TYPE: 'PEM' };
    const { out, grants } = await plan('SASL_SSL', variables, { image: 'bitnami/kafka' });
    expect(out).toMatchObject({
      'sasl.enabled.mechanisms': 'PLAIN,SCRAM-SHA-256,SCRAM-SHA-512',
      'plain.sasl.jaas.config': `${PLAIN} user_alice="a" user_bob="b";`,
      'ssl.keystore.key': 'KEY',
      'ssl.keystore.certificate.chain': 'CHAIN',
    });
    expect(out).not.toHaveProperty(['ssl.client.auth']);
    expect(grants[0]?.users).toContainEqual({ name: 'bob', password: 'b', mechanism: 'SCRAM-SHA-512' });
  });

  test('a listener gets its own section of a JAAS file, and a variable for it wins', async () => {
    const sections = `Client { ${PLAIN} user_zoo="z"; }; KafkaServer { ${PLAIN} user_all="x"; };`;
    write({ 'secrets/jaas.conf': `${sections} out.KafkaServer { ${PLAIN} user_alice="a"; /* user_old="o" */ };` });
    const variables = { KAFKA_OPTS: '-Djava.security.auth.login.config=/etc/kafka/secrets/jaas.conf' };
    expect((await plan('SASL_PLAINTEXT', variables)).out['plain.sasl.jaas.config']).toBe(`${PLAIN} user_alice="a";`);
    const own = { ...variables, KAFKA_LISTENER_NAME_OUT_PLAIN_SASL_JAAS_CONFIG: `${PLAIN} user_bob="b";` };
    expect((await plan('SASL_PLAINTEXT', own)).out['plain.sasl.jaas.config']).toBe(`${PLAIN} user_bob="b";`);
  });

  test('a mounted server.properties that protects the broker counts', async () => {
    write({ 'config/server.properties': 'listeners=SASL_PLAINTEXT://:9092\nsasl.enabled.mechanisms=SCRAM-SHA-256' });
    const { properties } = await plan('', {}, { environment: {}, volumes: ['./config:/mnt/shared/config'] });
    expect(properties['listener.security.protocol.map']).toMatch(/^SASL_PLAINTEXT:SASL_PLAINTEXT,/);
  });

  test('a TLS listener keeps its advertised host when that is this machine', async () => {
    write({ 'secrets/key.jks': '' });
    const withHost = (host: string) =>
      plan('SSL', { KAFKA_SSL_KEYSTORE_FILENAME: 'key.jks', KAFKA_ADVERTISED_LISTENERS: `OUT://${host}:9092` });
    expect((await withHost('here.example')).properties['advertised.listeners']).toContain('OUT://here.example:');
    expect((await withHost('kafka')).warnings).toEqual([
      expect.stringContaining('add "127.0.0.1 kafka" to /etc/hosts'),
    ]);
  });

  test.each<[string, Record<string, string>, string]>([
    ['SSL', {}, 'it has no key store'],
    ['SSL', { KAFKA_SSL_KEYSTORE_LOCATION: '/certs/key.jks' }, '/certs/key.jks is not mounted'],
    ['SASL_PLAINTEXT', {}, 'PLAIN has no JAAS configuration'],
    ['SASL_PLAINTEXT', { KAFKA_SASL_ENABLED_MECHANISMS: 'GSSAPI' }, 'ottla has no GSSAPI (Kerberos)'],
    [
      'SASL_PLAINTEXT',
      {
        KAFKA_SASL_ENABLED_MECHANISMS: 'OAUTHBEARER',
        KAFKA_LISTENER_NAME_OUT_OAUTHBEARER_SASL_SERVER_CALLBACK_HANDLER_CLASS: 'io.strimzi.Validator',
      },
      'checked by the Java class io.strimzi.Validator',
    ],
    ['SSL', { KAFKA_PRINCIPAL_BUILDER_CLASS: 'my.Builder' }, 'built by the Java class my.Builder'],
  ])('a %s listener with %j stays closed', async (protocol, variables, why) => {
    await expect(plan(protocol, variables)).rejects.toThrow(why);
    const { properties, warnings } = await plan(protocol, variables, { ports: ['9092', '9096'] });
    expect(properties['listeners']).toMatch(/^PLAINTEXT:\/\/localhost:\d+,CONTROLLER/);
    expect(warnings).toEqual([expect.stringContaining('kafka: the listener OUT stays closed, because')]);
  });

  test("an authorizer that is not Kafka's is rejected", async () => {
    await expect(plan('PLAINTEXT', { KAFKA_AUTHORIZER_CLASS_NAME: 'my.Authorizer' })).rejects.toThrow('my.Authorizer');
  });
});

test('two brokers serve TLS, users and ACLs of the file, although their certificate names a container', {
  timeout: 180_000,
}, async () => {
  const now = { nowMs: Date.now(), random: systemRandom };
  const authority = createCa({ ...now, subject: 'CN=shop' });
  const server = issueCertificate(authority, { ...now, subject: 'CN=kafka', hosts: ['kafka'] });
  const trusting = { 'security.protocol': 'SASL_SSL', 'ssl.truststore.type': 'PEM' };
  const ofBob = {
    ...trusting,
    'ssl.truststore.location': '/etc/kafka/secrets/ca.pem',
    ...saslProperties('bob', 'b', 'SCRAM-SHA-512'),
  };
  const port = await freePort();
  const broker = (id: number) => ({
    image: 'confluentinc/cp-kafka',
    ports: [`${port + id}:9092`],
    volumes: ['./secrets:/etc/kafka/secrets:ro'],
    environment: {
      KAFKA_BROKER_ID: id,
      KAFKA_ZOOKEEPER_CONNECT: 'zookeeper:2181',
      KAFKA_ADVERTISED_LISTENERS: `SASL_SSL://localhost:9092,PLAINTEXT://kafka${id}:29092`,
      KAFKA_SASL_ENABLED_MECHANISMS: 'PLAIN,SCRAM-SHA-512',
      KAFKA_SSL_KEYSTORE_FILENAME: 'server.pem',
      KAFKA_SSL_KEYSTORE_TYPE: 'PEM',
      KAFKA_OPTS: '-Djava.security.auth.login.config=/etc/kafka/secrets/jaas.conf',
      KAFKA_AUTHORIZER_CLASS_NAME: 'kafka.security.authorizer.AclAuthorizer',
      KAFKA_SUPER_USERS: 'User:admin',
    },
  });
  const at = '--bootstrap-server kafka1:29092';
  const script = `kafka-configs ${at} --alter --add-config 'SCRAM-SHA-512=[password=b]' --entity-type users --entity-name bob
    for t in orders hidden; do kafka-topics ${at} --create --topic $$t --replication-factor 2; done
    kafka-acls --authorizer-properties zookeeper.connect=zookeeper:2181 --add --allow-principal User:bob --producer --topic orders`;
  const registry = {
    image: 'confluentinc/cp-schema-registry',
    ports: [`${port}:8081`],
    environment: { SCHEMA_REGISTRY_SCHEMA_COMPATIBILITY_LEVEL: 'full' },
  };
  const init = { image: 'confluentinc/cp-kafka', command: ['bash', '-c', script] };
  write({
    'secrets/server.pem': server.key + server.certificate,
    'secrets/ca.pem': authority.certificate,
    'secrets/jaas.conf': `KafkaServer { ${PLAIN} user_admin="hunter2"; };`,
    'secrets/bob.properties': Object.entries(ofBob)
      .map((pair) => pair.join('='))
      .join('\n'),
    'compose.yml': JSON.stringify({ services: { kafka1: broker(1), kafka2: broker(2), init, registry } }),
  });
  const compose = (...args: string[]) =>
    ottla('ottla', ['compose', '--data-dir', join(directory, 'data'), ...args], { cwd: directory, timeoutMs: 90_000 });
  const up = await compose('up', '-d');
  expect(up.stderr).toBe('');
  expect(up.stdout).toContain(`kafka1 ready on localhost:${port + 1} with SASL_SSL`);
  expect(up.stdout).toContain(
    `registry ready on https://localhost:${port} with the credentials of the SASL_SSL listener of kafka1 (curl -u`,
  );

  const client = {
    ...trusting,
    'bootstrap.servers': `localhost:${port + 2}`,
    'ssl.truststore.location': join(directory, 'secrets/ca.pem'),
    'ssl.endpoint.identification.algorithm': '',
  };
  const asAdmin = { ...client, ...saslProperties('admin', 'hunter2') };
  await expect.poll(() => visibleTopics(asAdmin)).toEqual(['_schemas', 'hidden', 'orders']);
  expect(await visibleTopics({ ...client, ...saslProperties('admin', 'wrong') })).toBe('rejected');
  const list = ['exec', 'kafka1', 'kafka-topics', '--list', '--bootstrap-server'];
  const asBob = [...list, 'kafka1:9092', '--command-config', '/etc/kafka/secrets/bob.properties'];
  await expect.poll(async () => (await compose(...asBob)).stdout).toBe('orders\n');
  expect((await compose(...list, 'kafka1:29092')).stdout).toBe('_schemas\nhidden\norders\n');

  const [project = ''] = readdirSync(join(directory, 'data'));
  const status = await ottla('ottla', [
    'cluster',
    'status',
    '--output',
    'json',
    '--data-dir',
    join(directory, 'data', project),
  ]);
  expect(status.stdout).toContain('"problem":null');
  expect(status.stdout).not.toContain('hunter2');
});

describe('a file with users and an init script', { timeout: 180_000 }, () => {
  const writeFile = (port: number, users: string, script?: string) => {
    const environment = {
      KAFKA_CFG_LISTENERS: 'OUT://:9092',
      KAFKA_CFG_LISTENER_SECURITY_PROTOCOL_MAP: 'OUT:SASL_PLAINTEXT',
      KAFKA_CFG_AUTHORIZER_CLASS_NAME: 'kafka.security.authorizer.AclAuthorizer',
      KAFKA_CFG_SUPER_USERS: 'User:admin',
      KAFKA_CLIENT_USERS: users,
      KAFKA_CLIENT_PASSWORDS: users,
    };
    const kafka = { image: 'bitnami/kafka', ports: [`${port}:9092`], environment };
    const init = script && { image: 'bitnami/kafka', command: ['sh', '-c', script] };
    write({ 'compose.yml': JSON.stringify({ services: { kafka, init } }) });
  };
  const compose = (...args: string[]) =>
    ottla('ottla', ['compose', '--data-dir', join(directory, 'data'), ...args], { cwd: directory, timeoutMs: 90_000 });
  const client = (port: number, name: string) => ({
    'bootstrap.servers': `localhost:${port}`,
    'security.protocol': 'SASL_PLAINTEXT',
    ...saslProperties(name, name, 'SCRAM-SHA-512'),
  });
  const addUser = (name: string) =>
    `kafka-configs --alter --user ${name} --add-config SCRAM-SHA-512=[password=${name}]`;

  test('quotas are set, other commands are named, and the advice for an authorization failure works', async () => {
    const port = await freePort();
    writeFile(
      port,
      'admin,app',
      'kafka-configs --alter --user app --add-config producer_byte_rate=10000; kafka-topics --delete --topic a',
    );
    expect((await compose('up', '-d')).stderr).toContain('init: skipped: kafka-topics --delete;');
    const describe = [
      'exec',
      'kafka',
      'kafka-configs',
      '--bootstrap-server',
      'kafka:9092',
      '--describe',
      '--user',
      'app',
    ];
    await expect.poll(async () => (await compose(...describe)).stdout).toContain('byte_rate=10000');

    const authorization = `Basic ${btoa('app:app')}`;
    const metrics = () => fetch(`http://localhost:${port}/metrics`, { headers: { authorization } });
    const [, grant = ''] = /ottla (acls [^"\n]*)/.exec(await (await metrics()).text()) ?? [];
    expect(await ottla('ottla', splitWords(grant))).toMatchObject({ code: 0 });
    await expect.poll(async () => (await metrics()).status).toBe(200);
    const page = await fetch(`http://localhost:${port}/_/hello`, { headers: { authorization } });
    expect(await page.text()).toContain(`ottla ui --bootstrap-server localhost:${port} `);
    // The tools give the same advice, and do not offer the file for the published port.
    const local = findLocalClientConfig([`localhost:${port}`], process);
    expect(splitWords(grant).slice(1, 5)).toEqual([
      '--bootstrap-server',
      local?.address,
      '--command-config',
      local?.file,
    ]);
    expect(commandConfigExportLine([`localhost:${port}`], process)).toBeUndefined();
  });

  test('users that have left the file are removed, and all others stay', async () => {
    const port = await freePort();
    writeFile(port, 'admin,app', addUser('scripted'));
    await compose('up', '-d');
    await compose('exec', 'kafka', ...addUser('manual').split(' '), '--bootstrap-server', 'kafka:9092');
    const more = { image: 'bitnami/kafka', command: addUser('other') };
    write({ 'other.yml': JSON.stringify({ services: { more } }) });
    await compose('-f', 'other.yml', 'up', '-d');

    writeFile(port, 'admin', addUser('scripted'));
    expect((await compose('up', '-d', 'kafka')).stderr).toContain('the file no longer has them: app\n');
    writeFile(port, 'admin');
    expect((await compose('up', '-d')).stderr).toBe(
      'ottla compose: users removed, because the file no longer has them: scripted\n',
    );
    expect((await compose('up', '-d')).stderr).toBe('');
    const seen = ['app', 'scripted', 'admin', 'manual', 'other'].map((name) => visibleTopics(client(port, name)));
    expect(await Promise.all(seen)).toEqual(['rejected', 'rejected', [], [], []]);
  });
});

test('a registry that is open in the file stays open beside an open listener', { timeout: 120_000 }, async () => {
  const kafka = {
    image: 'apache/kafka',
    ports: ['9092', '9096'],
    environment: {
      KAFKA_LISTENERS: 'OUT://:9092,OPEN://:9096',
      KAFKA_LISTENER_SECURITY_PROTOCOL_MAP: 'OUT:SASL_PLAINTEXT,OPEN:PLAINTEXT',
      KAFKA_SASL_ENABLED_MECHANISMS: 'PLAIN',
      KAFKA_LISTENER_NAME_OUT_PLAIN_SASL_JAAS_CONFIG: `${PLAIN} user_bob="b";`,
    },
  };
  const open = { image: 'confluentinc/cp-schema-registry', ports: ['8081'] };
  const closed = { ...open, environment: { SCHEMA_REGISTRY_AUTHENTICATION_METHOD: 'BASIC' } };
  write({ 'compose.yml': JSON.stringify({ services: { kafka, open, closed } }) });
  const args = ['compose', '--data-dir', join(directory, 'data'), 'up', '-d'];
  const { stdout } = await ottla('ottla', args, { cwd: directory, timeoutMs: 90_000 });
  const status = async (line: RegExp) => (await fetch(`${line.exec(stdout)?.[1]}/subjects`)).status;
  expect(await status(/^open ready on (\S+)$/m)).toBe(200);
  expect(await status(/^closed ready on (\S+) with the credentials/m)).toBe(401);
});

test('data with authentication is not opened by a lost variable, and a restart names a changed JAAS file', async () => {
  const port = await freePort();
  const environment = {
    KAFKA_LISTENERS: `OUT://:${port}`,
    KAFKA_LISTENER_SECURITY_PROTOCOL_MAP: ['OUT:$', '{PROTOCOL:-PLAINTEXT}'].join(''),
    KAFKA_SASL_ENABLED_MECHANISMS: 'PLAIN',
    KAFKA_OPTS: '-Djava.security.auth.login.config=/jaas.conf',
  };
  const kafka = { image: 'apache/kafka', ports: [`${port}:${port}`], volumes: ['./jaas.conf:/jaas.conf'], environment };
  const jaas = (users: string) => ({ 'jaas.conf': `KafkaServer { ${PLAIN} ${users}; };` });
  write({
    'compose.yml': JSON.stringify({ services: { kafka } }),
    '.env': 'PROTOCOL=SASL_PLAINTEXT',
    ...jaas('user_a="p" user_b="q"'),
  });
  const compose = (...args: string[]) =>
    ottla('ottla', ['compose', '--data-dir', join(directory, 'data'), ...args], { cwd: directory, timeoutMs: 90_000 });
  expect((await compose('up', '-d')).code).toBe(0);
  expect(await compose('restart')).toMatchObject({ code: 0, stderr: '' });
  write(jaas('user_a="p"'));
  expect((await compose('restart')).stderr).toContain('a mounted file has changed');
  write({ '.env': '' });
  expect(await compose('up', '-d')).toMatchObject({
    code: 1,
    stderr: expect.stringMatching(/was served with authentication.*--no-users/),
  });
  expect((await compose('up', '-d', '--no-users')).code).toBe(0);
  expect(await visibleTopics({ 'bootstrap.servers': `localhost:${port}` })).toEqual([]);
}, 240_000);

test.each([{ env: 'kafka.env' }, { variables: ['A=1'] }, { settings: './kafka.env' }])(
  'the unknown key of %j stops a broker',
  async (more) => {
    await expect(plan('PLAINTEXT', {}, more)).rejects.toThrow('has the unknown key');
  },
);

test('up warns of SHA-1, and fails for a small key without naming the log that it has removed', async () => {
  const [port, root] = [await freePort(), issue('Root CA', 'sha256', undefined, rsaKeys())];
  const environment = {
    KAFKA_LISTENERS: `SSL://:${port},PLAINTEXT://:9095`,
    KAFKA_SSL_KEYSTORE_TYPE: 'PEM',
    KAFKA_SSL_KEYSTORE_LOCATION: '/secrets/key.pem',
  };
  const kafka = { image: 'apache/kafka', ports: [`${port}:${port}`], volumes: ['./secrets:/secrets'], environment };
  const up = (bits: number) => {
    const { key, certificate } = issue('old', 'sha1', root, rsaKeys(bits));
    write({ 'compose.yml': JSON.stringify({ services: { kafka } }), 'secrets/key.pem': key + certificate });
    return ottla('ottla', [
      'compose',
      '-f',
      join(directory, 'compose.yml'),
      '--data-dir',
      join(directory, 'data'),
      'up',
      '-d',
    ]);
  };
  const failed = await up(768);
  expect(failed).toMatchObject({ code: 1, stderr: expect.stringMatching(/ended: .*too weak/) });
  expect(failed.stderr).not.toContain('node.log');
  expect(await up(2048)).toMatchObject({
    code: 0,
    stderr: expect.stringContaining('WARNING: the certificate CN=old is signed with SHA-1'),
  });
});
