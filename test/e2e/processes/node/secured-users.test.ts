/** Goal: a replaced password stays replaced, a login goes only to its own broker, and the broker says whom it rejects. */
import { mkdirSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, onTestFinished, test } from 'vitest';
import { alterUserScramCredentials } from '../../../../src/client/admin/security/scram.ts';
import { readPropertiesFile } from '../../../../src/common/configs/properties.ts';
import { produceRequest, produceResponse } from '../../../../src/common/protocol/messages/00-produce.ts';
import { batchOf } from '../../../support/batches.ts';
import { ottla } from '../../../support/built-ottla.ts';
import { createKafka } from '../../../support/kafkajs.ts';
import {
  BackgroundProcess,
  createTempDir,
  freePort,
  removeTempDir,
  repository,
  serve,
} from '../../../support/processes.ts';
import { mechanismsOf, saslProperties, visibleTopics, withClient } from '../../../support/sasl-clients.ts';
import { until } from '../../../support/wait.ts';

let parent: string;
let directory: string;
beforeEach(() => {
  parent = createTempDir();
  directory = join(parent, 'data');
});
afterEach(() => removeTempDir(parent));

const OTTLA = join(repository, 'bin/ottla');
const USERS = ['--user', 'admin:a', '--user', 'billing:old'];
const PATIENCE = { timeout: 60_000 };
const RESET = 'billing had another password or none, and now has that of --user';

const adminProperties = () => Object.fromEntries(readPropertiesFile('client.properties', directory));
const isPrivate = (path: string): boolean => (statSync(path).mode & 0o077) === 0;

function changePassword(): Promise<unknown> {
  const credential = { user: 'billing', password: 'new', mechanism: 2, iterations: 4096 };
  return withClient(adminProperties(), (client) => alterUserScramCredentials(client, [credential], []));
}

async function served(args: string[], env: Record<string, string> = {}) {
  const broker = await serve(args, { dataDir: directory, env });
  onTestFinished(async () => void (await broker.stop()));
  return broker;
}

function background(program: string, ...args: string[]): BackgroundProcess {
  const started = new BackgroundProcess(program, args);
  onTestFinished(async () => void (await started.stop()));
  return started;
}

test('a changed password ends PLAIN, removed ones end HTTP, and serve says when --user brings them back', async () => {
  const broker = await served(USERS);
  const status = async (user: string): Promise<number> => {
    const headers = { authorization: `Basic ${btoa(user)}` };
    return (await fetch(`http://${broker.bootstrap}/metrics`, { headers })).status;
  };
  expect(await status('admin:a')).toBe(200);
  await changePassword();
  await expect.poll(() => mechanismsOf(adminProperties(), 'billing', 'old'), PATIENCE).toEqual(['SCRAM-SHA-256']);
  const deletion = { user: 'billing', mechanism: 1 };
  await withClient(adminProperties(), (client) => alterUserScramCredentials(client, [], [deletion]));
  await expect.poll(() => mechanismsOf(adminProperties(), 'billing', 'old'), PATIENCE).toEqual([]);
  expect(await status('billing:old')).toBe(401);
  await broker.stop();
  expect(broker.process.stderr).not.toContain('had another password');

  const again = await served(USERS);
  expect(await mechanismsOf(adminProperties(), 'billing', 'old')).toHaveLength(3);
  await again.stop();
  expect(again.process.stderr.match(/\w+ had another password.*/g)).toEqual([RESET]);
});

test('a cluster keeps a changed password until --user is given again', { timeout: 180_000 }, async () => {
  const cluster = async (...args: string[]): Promise<string> => {
    const { code, stderr } = await ottla('ottla', ['cluster', ...args, '--data-dir', directory], { timeoutMs: 90_000 });
    expect(code, stderr).toBe(0);
    return stderr;
  };
  try {
    expect(
      await cluster('start', '--detach', '--brokers', '2', '--port', `${await freePort()}`, ...USERS),
    ).not.toContain('another pass');
    if (process.platform !== 'win32') expect(isPrivate(directory)).toBe(true);
    await changePassword();
    await cluster('stop');
    await cluster('start', '--detach');
    for (const address of adminProperties()['bootstrap.servers']?.split(',') ?? ['']) {
      const atBroker = { ...adminProperties(), 'bootstrap.servers': address };
      expect(await mechanismsOf(atBroker, 'billing', 'old')).toEqual(['SCRAM-SHA-256']);
    }
    expect((await cluster('start', '--detach', ...USERS)).match(/\w+ had another password.*/g)).toEqual([RESET]);
    expect(await mechanismsOf(adminProperties(), 'billing', 'old')).toHaveLength(3);
  } finally {
    await cluster('purge', '--yes');
  }
});

test('the tools go to the broker that client.properties names, and not to a newer one', async () => {
  const env = { XDG_RUNTIME_DIR: parent };
  const broker = await served([...USERS, '--topic', 'orders'], env);
  const newer = await serve([], { env });
  onTestFinished(async () => void (await newer.stop()));
  const file = join(directory, 'client.properties');
  expect((await ottla('ottla', ['topics', '--list', '--command-config', file], { env })).stdout).toBe('orders\n');
  const ready = await ottla('ottla', ['ready'], { env: { ...env, OTTLA_COMMAND_CONFIG: file } });
  expect(ready.stdout).toBe(`ottla: ${broker.bootstrap} is ready\n`);
  await background(process.execPath, OTTLA, 'ui', '--port', '0', '--command-config', file).untilPrinted(
    /is on http:\S+ \(no authentication: every user of this machine can use it with your credentials/,
  );
});

test('serve ends the delegation tokens of a dropped user', async () => {
  const key = ['--override', 'delegation.token.secret.key=k'];
  const first = await served([...USERS, ...key]);
  const tokens = async (...args: string[]): Promise<string> => {
    const env = { OTTLA_COMMAND_CONFIG: join(directory, 'client.properties') };
    const { code, stdout, stderr } = await ottla('ottla', ['delegation-tokens', ...args], { env });
    expect(code, stderr).toBe(0);
    return stdout;
  };
  for (const owner of ['User:billing', 'User:admin'])
    await tokens('--create', '--max-life-time-period', '-1', '--owner-principal', owner);
  await first.stop();
  const second = await served(['--user', 'admin:a', ...key]);
  await expect.poll(() => second.process.stderr, PATIENCE).toContain('billing is no longer given with --user');
  const left = await tokens('--describe');
  expect([left.includes('User:admin'), left.includes('User:billing')]).toEqual([true, false]);
});

test('over TLS, a quota counts for the user who has authenticated, and for nobody else', async () => {
  await served([...USERS, '--tls', '--topic', 'orders']);
  const quota = ['--entity-type', 'users', '--entity-name', 'billing', '--add-config', 'producer_byte_rate=1000'];
  const env = { OTTLA_COMMAND_CONFIG: join(directory, 'client.properties') };
  expect((await ottla('ottla', ['configs', '--alter', ...quota], { env })).code).toBe(0);
  const pauseOf = (name: string, password: string): Promise<number> =>
    withClient({ ...adminProperties(), ...saslProperties(name, password) }, async (client) => {
      const topicData = [
        { name: 'orders', partitionData: [{ index: 0, records: batchOf(['x'.repeat(50_000)], {}, Date.now()) }] },
      ];
      const body = () => ({ acks: 1, timeoutMs: 10_000, topicData });
      const call = {
        name: 'produce',
        node: 1,
        request: produceRequest,
        response: produceResponse,
        maxVersion: 9,
        body,
      };
      return (await client.request(call)).throttleTimeMs;
    });
  expect(await pauseOf('admin', 'a')).toBe(0);
  expect(await pauseOf('billing', 'old')).toBeGreaterThan(30_000);
});

test.skipIf(process.platform !== 'linux')('a running tool shows no password in the process list', async () => {
  const broker = await served([]);
  const tool = background(
    ...[process.execPath, join(repository, 'bin/kafka-console-producer'), '--bootstrap-server', broker.bootstrap],
    ...['--topic', 'orders', '--command-property', 'ssl.key.password=hunter2'],
  );
  const commandLine = () => readFileSync(`/proc/${tool.child.pid}/cmdline`, 'utf8');
  await until('the password is hidden', () => commandLine().includes('ssl.key.password=*') || undefined);
  expect(commandLine()).not.toContain('hunter2');
});

test.skipIf(process.platform === 'win32')('--user makes a new directory private, and no other', async () => {
  await (await served(USERS)).stop();
  expect(isPrivate(directory)).toBe(true);

  directory = join(parent, 'mine');
  mkdirSync(directory);
  const { mode } = statSync(directory);
  await served(USERS);
  expect(statSync(directory).mode).toBe(mode);
});

test('each rejection is logged once without --verbose, and made-up names do not flood the log', async () => {
  const broker = await served([...USERS, '--acls']);
  const sasl = { mechanism: 'plain', username: 'billing', password: 'old' } as const;
  const admin = createKafka(broker.bootstrap, { sasl, retry: { retries: 0 } }).admin();
  onTestFinished(() => admin.disconnect());
  await admin.connect();
  await expect(admin.describeGroups(['invoices'])).rejects.toThrow();
  await expect(admin.describeGroups(['invoices'])).rejects.toThrow();
  await expect(admin.fetchTopicMetadata({ topics: Array.from({ length: 300 }, (_, i) => `t${i}`) })).rejects.toThrow();
  await broker.stop();
  const { stderr } = broker.process;
  expect(stderr.match(/"User:billing" may not DESCRIBE group "invoices"/g)).toHaveLength(1);
  expect(stderr.match(/ may not /g)?.length).toBeLessThan(100);
  expect(stderr).toContain('similar messages are suppressed');
});

test("the ready lines of a broker with the user's own SASL configs ask for a file of client settings", async () => {
  const config = join(parent, 'server.properties');
  const properties = [
    'listeners=SASL_PLAINTEXT://localhost:0',
    'inter.broker.listener.name=SASL_PLAINTEXT',
    'sasl.enabled.mechanisms=PLAIN',
    'sasl.mechanism.inter.broker.protocol=PLAIN',
    'listener.name.sasl_plaintext.plain.sasl.jaas.config=org.apache.kafka.common.security.plain.PlainLoginModule required username="a" password="a" user_a="a" user_b="b";',
  ];
  writeFileSync(config, properties.join('\n'));
  const broker = background(process.execPath, OTTLA, 'serve', '--config', config, '--data-dir', directory);
  const [, address = ''] = await broker.untilPrinted(/ready on (\S+)/);
  await until('the commands', () => broker.stderr.includes('Ctrl-C') || undefined);
  expect(broker.stderr).toContain('--command-config client.properties first-topic -p 3');
  const client = { 'bootstrap.servers': address, 'security.protocol': 'SASL_PLAINTEXT' };
  expect(await visibleTopics({ ...client, ...saslProperties('b', 'b') })).toEqual([]);
});
