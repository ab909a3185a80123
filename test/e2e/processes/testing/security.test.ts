/** Goal: `users`, `tls` and `acls` protect the brokers of a test suite, whose helpers and clients get in without more work. */
import { existsSync, readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { alterUserScramCredentials } from '../../../../src/client/admin/security/scram.ts';
import { type StartBrokerOptions, type SuiteHelpers, startBroker, startCluster } from '../../../../src/index.ts';
import * as suite from '../../../../src/testing/setups/suite.ts';
import { createKafka } from '../../../support/kafkajs.ts';
import { createTempDir, removeTempDir } from '../../../support/processes.ts';
import { MECHANISMS, mechanismsOf, saslProperties, visibleTopics, withClient } from '../../../support/sasl-clients.ts';
import { IS_WINDOWS } from '../../../support/system.ts';

const ODD_PASSWORD = 'pä"ss\\ wo:r=d;#€';

async function started(options: StartBrokerOptions) {
  const broker = await startBroker(options);
  onTestFinished(() => broker.close());
  return broker;
}

function newDirectory(): string {
  const directory = createTempDir();
  onTestFinished(() => removeTempDir(directory));
  return directory;
}

test('kafkajs and the helpers get in with every protection, and a user without ACLs sees nothing', async () => {
  const users = { alice: 'secret', 'bob@example.com': ODD_PASSWORD };
  const broker = await started({ users, tls: true, acls: true, topics: [{ name: 'orders', records: ['one'] }] });
  const producer = createKafka(broker.clientOptions().kafkajs).producer();
  await producer.connect();
  await producer.send({ topic: 'orders', messages: [{ value: 'two' }] });
  await producer.disconnect();
  expect(await broker.records('orders')).toMatchObject([{ value: 'one' }, { value: 'two' }]);
  await broker.clear();
  expect(await broker.records('orders')).toEqual([]);

  const { properties } = broker.clientOptions('bob@example.com');
  expect(await visibleTopics(properties)).toEqual([]);
  expect(await mechanismsOf(properties, 'bob@example.com', ODD_PASSWORD)).toEqual(MECHANISMS);
  expect(await mechanismsOf(properties, 'alice', 'wrong')).toEqual([]);
  expect(() => broker.clientOptions('carol')).toThrow('there is no user "carol"');
  await broker.close();
  expect(existsSync(broker.dataDir)).toBe(false);
});

const BOB = { principal: 'User:bob', operation: 'Read' };

test('the rules of acls are in force when the start resolves', async () => {
  const acls = [
    { ...BOB, topic: 'shop-', group: 'shop-', prefixed: true },
    { ...BOB, operation: ['Describe', 'Write'], topic: 'shop-secret', deny: true },
    { ...BOB, topic: 'audit', host: '10.0.0.1' },
    { principal: 'User:*', operation: 'All', topic: 'news', cluster: true },
  ];
  const topics = ['audit', 'news', 'shop-orders', 'shop-secret'];
  const broker = await started({ users: { alice: 'a', bob: 'b' }, acls, topics });
  expect(await visibleTopics(broker.clientOptions('bob').properties)).toEqual(['news', 'shop-orders']);
});

/** Lets bob ask for a topic that he may not see, and log in with a wrong password. */
async function getRejected({ clientOptions }: SuiteHelpers): Promise<void> {
  const { kafkajs, properties } = clientOptions('bob');
  const producer = createKafka(kafkajs, { clientId: 'shop' }).producer();
  await producer.connect();
  await expect(producer.send({ topic: 'audit', messages: [{ value: 'x' }] })).rejects.toThrow(/authoriz/);
  await producer.disconnect();
  expect(await visibleTopics({ ...properties, ...saslProperties('bob', 'wrong') })).toBe('rejected');
}

async function expectRejectionsIn(wait: Promise<unknown>): Promise<void> {
  const error = await wait.catch(String);
  expect(error).toMatch(/lient "shop" .* "User:bob" may not DESCRIBE topic "audit"/);
  expect(error).toMatch(/lient .* password/);
}

test('a wait that fails names the clients that were rejected since clear', async () => {
  const broker = await started({ users: { alice: 'a', bob: 'b' }, acls: [] });
  await getRejected(broker);
  await expectRejectionsIn(broker.waitForRecords('audit', 1, { timeoutMs: 0 }));
  await expectRejectionsIn(broker.waitForGroup('shop', { timeoutMs: 0 }));
  await broker.clear();
  await expect(broker.waitForGroup('shop', { timeoutMs: 0 })).rejects.toThrow(/after 0 ms$/);
});

test.each([
  [{}, undefined],
  [{ tls: true }, 'SSL'],
  [{ users: { alice: 'a' } }, 'SASL_PLAINTEXT'],
])('the client options of a broker with %j fit it', async (options, protocol) => {
  const { properties } = (await started({ ...options, topics: ['orders'] })).clientOptions();
  expect(properties['security.protocol']).toBe(protocol);
  expect(await visibleTopics(properties)).toEqual(['orders']);
});

test('a new password and a dropped user count at the next start; users of kafka-configs and the authority stay', async () => {
  const dataDir = newDirectory();
  const first = await started({ dataDir, tls: true, users: { alice: 'old', bob: 'b' } });
  const before = first.clientOptions();
  const carol = { user: 'carol', password: 'c', mechanism: 1, iterations: 4096 };
  await withClient(before.properties, (client) => alterUserScramCredentials(client, [carol], []));
  await first.close();

  const { properties, ca } = (await started({ dataDir, tls: true, users: { alice: 'new' } })).clientOptions();
  expect(ca).toBe(before.ca);
  expect(await mechanismsOf(properties, 'alice', 'new')).toEqual(MECHANISMS);
  expect(await mechanismsOf(properties, 'alice', 'old')).toEqual([]);
  expect(await mechanismsOf(properties, 'bob', 'b')).toEqual([]);
  expect(await mechanismsOf(properties, 'carol', 'c')).toEqual(['SCRAM-SHA-256']);
});

test('a start on a directory in use does not change its users', async () => {
  const dataDir = newDirectory();
  await started({ dataDir, users: { alice: 'a' } });
  const files = () =>
    ['client.properties', 'ottla-security.json'].map((name) => readFileSync(join(dataDir, name), 'utf8'));
  const before = files();
  await expect(startBroker({ dataDir, users: { mallory: 'm' } })).rejects.toThrow(/lock/);
  expect(files()).toEqual(before);
});

test.skipIf(IS_WINDOWS)('only the owner can read the secrets and the metadata log', async () => {
  const { dataDir } = await started({ users: { alice: 'a' }, tls: true });
  const own = readdirSync(dataDir).filter((name) => (statSync(join(dataDir, name)).mode & 0o077) === 0);
  expect(own).toEqual(
    expect.arrayContaining([
      ...['__cluster_metadata-0', 'client.properties', 'kcat.conf', 'ottla-ca-key.pem', 'ottla-server.pem'],
      ...['ottla-security.json', 'ottla-security.properties'],
    ]),
  );
});

test("a client.properties of the user's is neither replaced nor removed", async () => {
  const dataDir = newDirectory();
  writeFileSync(join(dataDir, 'client.properties'), 'mine');
  await expect(startBroker({ dataDir, ephemeral: true, tls: true })).rejects.toThrow(
    "client.properties is not ottla's",
  );
  expect(readFileSync(join(dataDir, 'client.properties'), 'utf8')).toBe('mine');
});

test.each<[object, string]>([
  [{ acls: true }, 'ACLs need a user'],
  [{ acls: 'yes' }, 'acls must be true, false or a list'],
  [{ acls: [{ ...BOB, topic: 'a' }] }, 'ACLs need a user'],
  [{ acls: [BOB] }, 'an ACL needs a resource'],
  [{ acls: [{ ...BOB, topics: ['a'] }] }, 'did you mean topic?'],
  [{ acls: [{ ...BOB, topic: ['a'] }] }, 'must be one name'],
  [{ acls: [{ ...BOB, principal: 'bob', topic: 'a' }] }, "must be 'User:name'"],
  [{ acls: [{ ...BOB, operation: 'Write', group: 'a' }] }, 'the operations on a group are'],
  [{ tls: { passphrase: 'hunter2' } }, 'tls must be true or false, received a value of the type object'],
  [{ users: { alice: undefined } }, 'the password of alice must be a string'],
  [{ users: { alice: 'hunter2' }, noUsers: true }, 'noUsers cannot be used with users'],
  [{ users: {} }, 'users is empty'],
  [{ users: ['alice:hunter2'] }, 'users must be an object'],
  [{ users: { 'alice:hunter2': 'x' } }, 'the name of user 1 must begin with a letter'],
  [{ users: { alice: '' } }, 'the password of alice is empty'],
  [{ users: { 'ottla-node': 'hunter2' } }, 'is reserved'],
  [{ tls: true, config: { 'ssl.keystore.location': '/mine.pem' } }, '--tls sets ssl.keystore.location itself'],
])('%j is rejected without its password', async (options, text) => {
  const error = await startBroker(options).catch(String);
  expect(error).toContain(text);
  expect(error).not.toContain('hunter2');
});

test('the ready-made broker of a test runner is protected, too', async () => {
  const project = suite.registerOptions({
    users: { alice: 'a', bob: 'b' },
    tls: true,
    acls: [{ ...BOB, topic: 'orders' }],
  });
  onTestFinished(await suite.startRun());
  await suite.prepareFile(project);
  await suite.broker.produce('orders', ['one']);
  const { properties } = suite.broker.clientOptions('bob');
  expect(properties['security.protocol']).toBe('SASL_SSL');
  expect(await visibleTopics(properties)).toEqual(['orders']);
  expect(readFileSync(process.env['OTTLA_COMMAND_CONFIG'] ?? '', 'utf8')).toContain('"alice"');
  await getRejected(suite.broker);
  await expectRejectionsIn(suite.broker.waitForGroup('shop', { timeoutMs: 0 }));
});

test('a protected cluster replicates, and its controllers ask for authentication, too', {
  timeout: 120_000,
}, async () => {
  const topics = [{ name: 'orders', records: ['one'] }];
  const acls = [{ ...BOB, principal: 'User:carol', topic: 'orders' }];
  const users = { alice: 'a', bob: 'b', carol: 'c' };
  const cluster = await startCluster({ brokers: 2, users, tls: true, acls, topics });
  onTestFinished(() => cluster.close());
  const { properties } = cluster.clientOptions('carol');
  for (const address of cluster.bootstrapServers.split(','))
    expect(await visibleTopics({ ...properties, 'bootstrap.servers': address })).toEqual(['orders']);
  expect(await visibleTopics(cluster.clientOptions('bob').properties)).toEqual([]);
  expect(await cluster.records('orders')).toMatchObject([{ value: 'one' }]);
  await getRejected(cluster);
  // A busy machine may be too slow for the first diagnosis, which loads the doctor.
  await expect.poll(() => cluster.refusals()).toContainEqual(expect.stringContaining('password'));
  await expectRejectionsIn(cluster.waitForGroup('shop', { timeoutMs: 0 }));
  const atController = { ...properties, 'bootstrap.servers': cluster.controllerBootstrapServers };
  expect(await mechanismsOf(atController, 'alice', 'wrong')).toEqual([]);
});
