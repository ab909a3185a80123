/** Goal: a person who is rejected reads only true sentences, and following them leads to a client that works. */

import { writeFileSync } from 'node:fs';
import { type AddressInfo, createServer } from 'node:net';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { createTopics } from '../../../src/client/admin/topics/topic-changes.ts';
import { setVariableLine, shellWord } from '../../../src/common/base/system/shell-word.ts';
import { type Broker, startBroker } from '../../../src/index.ts';
import { registerNode } from '../../../src/instances/running-nodes.ts';
import { BrokerServer } from '../../../src/server/broker/broker-server.ts';
import { certified, otherAuthority, serverKey, stores } from '../../server/broker/tls/harness.ts';
import { loadTool } from '../../support/commands.ts';
import { createTempDir, removeTempDir } from '../../support/processes.ts';
import { SecuredBroker } from '../../support/secured-broker.ts';
import { clientOf, settingsFile } from '../../support/secured-http.ts';
import { sharedSetup } from '../../support/shared-setup.ts';
import { isolatedInstancesEnv } from '../../support/system.ts';
import { type CapturedOptions, runCaptured } from '../../support/tool-io.ts';
import { wordsOf } from '../../support/words.ts';

async function runLine(line: string, options: CapturedOptions) {
  const [name = '', ...argv] = wordsOf(line);
  const module = await loadTool(name);
  if (module === undefined) throw new Error(`there is no tool ${name}`);
  const result = await runCaptured(module.tool, argv, { stdin: 'one\n', terminal: true, ...options });
  return { ...result, text: result.stdout + result.stderr };
}

describe('a broker with --user, --tls and --acls', () => {
  let broker: Broker;
  let directory: string;
  sharedSetup(async () => {
    directory = createTempDir();
    broker = await startBroker({
      users: { admin: 'secret', weak: 'secret', billing: 'secret', writer: 'secret' },
      tls: true,
      acls: true,
      keepAlive: true,
      config: { 'delegation.token.secret.key': 'x' },
    });
    const admin = await clientOf(broker.bootstrapServers, broker.clientOptions('admin').properties);
    const topics = ['orders', 'payroll'].map((name) => ({ name, numPartitions: 1, replicationFactor: 1 }));
    await createTopics(admin, topics);
    admin.close();
    await broker.produce('payroll', [{ value: Buffer.from([0, 0, 0, 0, 1, 2]) }]);
    return async () => {
      await broker.close();
      removeTempDir(directory);
    };
  });

  /** `@` stands for the address. */
  function run(user: string, line: string, options: CapturedOptions = {}) {
    const env = {
      OTTLA_COMMAND_CONFIG: settingsFile(directory, broker.clientOptions(user).properties),
      ...options.env,
    };
    return runLine(line.replace('@', `--bootstrap-server ${broker.bootstrapServers}`), { ...options, env });
  }

  test('a consumer without a group is advised a prefix, not its random group', async () => {
    await run('admin', 'kafka-acls @ --add --allow-principal User:billing --operation Read --topic payroll');
    const line = 'kafka-console-consumer @ --topic payroll --from-beginning --max-messages 1';
    const { stderr } = await run('billing', line);
    expect(stderr).toContain('--group NAME');
    const [grant] =
      /--allow-principal .* --group console-consumer- --resource-pattern-type prefixed$/m.exec(stderr) ?? [];
    await run('admin', `acls create @ ${grant}`);
    expect((await run('billing', line)).stderr).toContain('Processed a total of 1 messages');
  });

  test('the advice for a name grants no more than that name', async () => {
    const { stderr } = await run('weak', 'kafka-consumer-groups @ --describe --group bill*');
    expect(stderr).toMatch(/^ {2}ottla acls create .* --group .bill\*. --resource-pattern-type literal$/m);
    expect((await run('weak', 'kafka-topics @ --create --topic a,b')).stderr).not.toContain('acls create');
  });

  test.each(['', ' -X client.id=mine'])('a schema that may not be read is not said to be missing%s', async (more) => {
    await run('admin', 'kafka-acls @ --add --allow-principal User:billing --operation Read --topic payroll');
    const { stderr } = await run('billing', `consume @ payroll --exit${more}`);
    expect(stderr).toContain('schema 1 cannot be looked up: this user may not read _schemas');
    expect(stderr).toContain('--operation Read --topic _schemas');
    expect(stderr).not.toContain('Describe');
  });

  test.each([
    ['produce @ orders', '--producer --topic orders'],
    ['consume @ orders', '--operation Read --topic orders'],
  ])('ottla %s is advised all that it needs', async (line, grant) => {
    const { stderr } = await run('weak', line);
    expect(stderr).toContain(grant);
    expect(stderr).not.toContain('Describe');
  });

  test.each(['produce @ orders', 'kafka-console-producer @ --topic orders'])(
    '%s gets no advice when it may write',
    async (line) => {
      await run('admin', 'kafka-acls @ --add --allow-principal User:writer --producer --topic orders');
      const { code, stderr } = await run('writer', line);
      expect([code, stderr]).toEqual([0, expect.not.stringContaining('permission')]);
    },
  );

  test.each(['topics @', 'kafka-topics @ --list'])('%s does not say that hidden topics are missing', async (line) => {
    expect((await run('weak', line)).text).toContain('There are no topics, or none that you may see.');
  });

  test('a rejected consumer does not wait for a topic that is only hidden', async () => {
    const { stderr } = await run('weak', 'kafka-console-consumer @ --topic orders --group bill');
    expect(stderr).toContain('--operation Read');
    expect(stderr).not.toMatch(/no topic is named|unknown topic|Waiting/);
  });

  test.each([
    ['--topic orders*', 'did you mean --topic orders --resource-pattern-type prefixed?'],
    ['--group bill* --resource-pattern-type prefixed', 'did you mean --group bill --resource-pattern-type prefixed?'],
    ['--topic a --allow-principal user:bob', 'did you mean User:bob?'],
    ['--topic a --allow-host localhost', 'did you mean 127.0.0.1?'],
    ['--topic a --allow-host ::1', 'did you mean 0:0:0:0:0:0:0:1?'],
    ['--topic a --allow-host app.example.com', 'the host app.example.com never matches'],
  ])('an ACL with %s is added with a warning, for people only', async (options, warning) => {
    const line = `kafka-acls @ --add --allow-principal User:other --operation Read ${options}`;
    expect(await run('admin', line)).toMatchObject({ code: 0, stderr: expect.stringContaining(warning) });
    expect(await run('admin', line, { terminal: false })).toMatchObject({ code: 0, stderr: '' });
  });

  test('ACLs that can match get no warning', async () => {
    const hosts = ['*', '10.0.0.1', '10.0.0.0/8', '0:0:0:0:0:0:0:1'].map((host) => `--allow-host ${host}`).join(' ');
    const line = `kafka-acls @ --add --allow-principal User:other --operation Read --topic * ${hosts}`;
    expect(await run('admin', line)).toMatchObject({ code: 0, stderr: '' });
  });

  test("the advice names the local broker's file of settings", async () => {
    const commandConfig = settingsFile(directory, broker.clientOptions('admin').properties);
    const { nodeId, clusterId, bootstrapServers } = broker;
    const env = isolatedInstancesEnv(directory);
    registerNode(env, { nodeId, clusterId, bootstrapServers, roles: ['broker'], startedAtMs: 0, commandConfig });
    for (const command of ['kafka-topics --list', 'topics', 'consume orders', 'produce orders', 'doctor']) {
      const { text } = await runLine(`${command} --bootstrap-server localhost:${broker.port}`, { env, columns: 300 });
      expect(text, command).toContain(setVariableLine('OTTLA_COMMAND_CONFIG', commandConfig));
    }
    const { stderr } = await run('weak', 'kafka-acls @ --list', { env });
    expect(stderr).toContain(`--command-config ${shellWord(commandConfig)} --allow-principal`);
  });

  test('the settings that are printed for a new token work', async () => {
    const { stdout } = await run('admin', 'kafka-delegation-tokens @ --create --max-life-time-period -1');
    const file = join(directory, 'token.properties');
    writeFileSync(file, stdout.slice(stdout.indexOf('security.protocol=')));
    const listed = await run('admin', `kafka-topics @ --list --command-config ${file}`);
    expect(listed.text).toContain('orders');
  });

  test('kafka-producer-perf-test takes OTTLA_BOOTSTRAP_SERVERS when its file has no address', async () => {
    const { 'bootstrap.servers': _, ...settings } = broker.clientOptions('admin').properties;
    const options = `--num-records 1 --record-size 1 --throughput -1 --command-config ${settingsFile(directory, settings)}`;
    const env = { OTTLA_BOOTSTRAP_SERVERS: broker.bootstrapServers };
    const { stdout } = await runLine(`kafka-producer-perf-test --topic orders ${options}`, { env, terminal: false });
    expect(stdout).toContain('1 records sent');
  });
});

describe('a broker with client certificates', () => {
  let broker: SecuredBroker;
  sharedSetup(async () => {
    const settings = {
      ...stores(serverKey),
      'listener.name.mutual.ssl.client.auth': 'required',
      'super.users': 'User:admin',
    };
    broker = await SecuredBroker.start(settings, ['MUTUAL']);
    return () => broker.close();
  });

  function run(line: string, settings: Record<string, string>) {
    const env = { OTTLA_COMMAND_CONFIG: broker.settingsFile({ 'security.protocol': 'SSL', ...settings }) };
    return runLine(`${line} --bootstrap-server ${broker.address('MUTUAL')}`, { env });
  }

  test('a controller asks for Alter on the cluster', async () => {
    const line = `kafka-acls --bootstrap-controller ${broker.address('CONTROLLER')} --list`;
    expect((await runLine(line, {})).stderr).toContain('--operation Alter --cluster');
  });

  test.each(['topics', 'produce orders', 'consume orders', 'groups', 'ready'])(
    "ottla %s says that a controller's port is not a broker's",
    async (command) => {
      const { code, stderr } = await runLine(`${command} -b ${broker.address('CONTROLLER')}`, { terminal: false });
      expect([code, stderr]).toEqual([1, expect.stringContaining("is a controller's listener")]);
    },
  );

  test('the advice names the subject of the certificate', async () => {
    const { stderr } = await run('kafka-acls --list', stores(certified('CN=billing')));
    expect(stderr).toContain('--allow-principal User:CN=billing ');
  });

  test.each(['TLSv1.2', 'TLSv1.3'])('a certificate that is not trusted is named as the reason with %s', async (tls) => {
    const settings = { ...stores(certified('CN=stranger', {}, otherAuthority)), 'ssl.enabled.protocols': tls };
    expect((await run('kafka-topics --list', settings)).stderr).toContain('may not trust the certificate');
  });
});

test('a port that serves only HTTP is recognised at the first attempt', async () => {
  const directory = createTempDir();
  const properties = new Map(Object.entries({ 'log.dirs': directory, listeners: 'PLAINTEXT://localhost:0' }));
  const broker = await BrokerServer.start({ properties });
  let connections = 0;
  const registry = createServer({ pauseOnConnect: true }, (socket) => {
    connections++;
    broker.internals.listeners.acceptHttp('PLAINTEXT', socket);
  });
  try {
    await new Promise<void>((resolve) => registry.listen(0, '127.0.0.1', resolve));
    const { port } = registry.address() as AddressInfo;
    const { text } = await runLine(`kafka-topics --list --bootstrap-server 127.0.0.1:${port}`, { terminal: false });
    expect([text, connections]).toEqual([expect.stringContaining('it speaks HTTP'), 1]);
  } finally {
    registry.close();
    await broker.close();
    removeTempDir(directory);
  }
});
