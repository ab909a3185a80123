/** Goal: the tutorials' set-up with zookeeper-server-start gives one cluster that loses no record, and never separate ones in silence. */
import { existsSync, mkdirSync, readdirSync, renameSync, rmSync } from 'node:fs';
import { hostname } from 'node:os';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { BackgroundProcess, freePort, repository } from '../../../../../support/processes.ts';
import { until } from '../../../../../support/wait.ts';
import { newMachine } from './machine.ts';

const TIMEOUT_MS = 240_000;

async function classicMachine() {
  const machine = newMachine();
  const zooKeeperPort = await freePort();
  const ports = [await freePort(), await freePort(), await freePort()];
  machine.write(
    'zookeeper.properties',
    '# the snapshots',
    'dataDir=zookeeper',
    `clientPort=${zooKeeperPort}`,
    'maxClientCnxns=0',
  );
  const common = ['num.partitions=2', 'min.insync.replicas=2', 'zookeeper.connection.timeout.ms=18000'];
  const own = [
    ['broker.id=0', `listeners=PLAINTEXT://:${ports[0]}`, `zookeeper.connect=localhost:${zooKeeperPort}/kafka`],
    ['broker.id=1', `port=${ports[1]}`, `zookeeper.connect=127.0.0.1:${zooKeeperPort}/kafka/`],
    [
      'broker.id=-1',
      `port=${ports[2]}`,
      `zookeeper.connect=${hostname()}:${zooKeeperPort},localhost:${await freePort()}/kafka`,
    ],
  ];
  for (const [i, lines] of own.entries())
    machine.write(`server-${i}.properties`, ...lines, `log.dir${i === 0 ? 's' : ''}=logs-${i}`, ...common);
  return {
    ...machine,
    zooKeeperPort,
    bootstrap: `--bootstrap-server ${ports.map((port) => `127.0.0.1:${port}`).join(',')}`,
    startBroker: (i: number) => machine.run(`kafka-server-start.sh -daemon server-${i}.properties`),
    startController: () => machine.run('zookeeper-server-start.sh -daemon zookeeper.properties'),
  };
}

test(
  'replication factor 3 keeps all acknowledged records through a killed leader and full restarts',
  async () => {
    const machine = await classicMachine();
    const { run, attempt, instances, bootstrap, startBroker, startController, zooKeeperPort, env, cwd } = machine;
    // A script starts everything with `&`, and waits for nothing.
    const script = [join(repository, 'bin', 'zookeeper-server-start.sh'), 'zookeeper.properties'];
    const controller = new BackgroundProcess(process.execPath, script, { env, cwd });
    await Promise.all([0, 1, 2].map(startBroker));
    await controller.untilPrinted(/a KRaft controller in ZooKeeper's place is ready/);
    expect(instances()).toMatchObject([{ kind: 'cluster', isRunning: true }]);
    const { name = '', nodes = [] } = instances()[0] ?? {};
    expect(nodes.map(({ id }) => id)).toEqual([2181, 0, 1, 1001]);

    await run(`kafka-topics.sh ${bootstrap} --create --topic orders --replication-factor 3`);
    const describe = async () => (await run(`kafka-topics ${bootstrap} --describe --topic orders`)).stdout;
    const untilInSync = () =>
      until(
        'all replicas are in sync',
        async () => (await describe()).match(/Isr: \d+,\d+,\d+/g)?.length === 2,
        60_000,
      );
    await untilInSync();
    expect(await describe()).toMatch(/PartitionCount: 2\tReplicationFactor: 3\tConfigs: min.insync.replicas=2/);
    const acknowledged: string[] = [];
    const produce = async (label: string): Promise<void> => {
      const values = Array.from({ length: 20 }, (_, i) => `${label}-${i}`);
      // The keys spread the records over both partitions.
      const input = values.map((value) => `${value}\t${value}\n`).join('');
      const settings = '--reader-property parse.key=true --command-property acks=all --message-send-max-retries 1000';
      await run(`kafka-console-producer.sh ${bootstrap} --topic orders ${settings}`, input);
      acknowledged.push(...values);
    };
    await produce('before');
    const leader = Number(/Leader: (\d+)/.exec(await describe())?.[1]);
    process.kill(nodes.find(({ id }) => id === leader)?.pid ?? Number.NaN, 'SIGKILL');
    await produce('after-kill');

    await run('kafka-server-stop.sh');
    expect(instances()[0]?.nodes.map(({ state }) => state !== 'stopped')).toEqual([true, false, false, false]);
    expect((await attempt(`ottla topics --profile ${name}`)).stderr).toContain(`run: ottla start ${name}`);
    await run('zookeeper-server-stop.sh');
    expect(instances()).toMatchObject([{ name, isRunning: false }]);
    const listTopics = `kafka-topics.sh --zookeeper localhost:${zooKeeperPort}/kafka --list`;
    expect(await attempt(listTopics)).toMatchObject({
      code: 1,
      stderr: expect.stringContaining(`ottla start ${name}`),
    });
    expect((await startBroker(2)).stderr).toContain('this broker waits for: zookeeper-server-start');
    await startController();
    await Promise.all([0, 1].map(startBroker));
    await untilInSync();
    await produce('after-restart');

    await run('zookeeper-server-stop.sh');
    await run(`ottla stop ${name}`);
    await run(`ottla start ${name}`);
    await untilInSync();
    const read = await run(
      `kafka-console-consumer.sh --profile ${name} --topic orders --from-beginning --max-messages ${acknowledged.length}`,
    );
    expect(read.stdout.trim().split(/\r?\n/).sort()).toEqual(acknowledged.sort());
    await run(`ottla restart ${name}`);
    await untilInSync();
    const { stdout: log } = await run(`ottla logs ${name} --tail all`);
    for (const id of [0, 1, 1001]) expect(log).toContain(`nodeId=${id}] Kafka Server started`);
    expect((await run(listTopics)).stdout).toContain('orders');
    await run(`ottla purge ${name} --yes`);
    expect(instances()).toEqual([]);
    expect(['logs-0', 'logs-1', 'logs-2', 'zookeeper/ottla'].filter((path) => existsSync(join(cwd, path)))).toEqual([]);
  },
  TIMEOUT_MS,
);

test(
  'without the controller a second new broker is rejected, and the fix works',
  async () => {
    const { run, attempt, instances, startBroker, startController, cwd } = await classicMachine();
    expect((await startBroker(0)).stderr).toContain('this broker is standalone');
    const second = 'kafka-server-start.sh -daemon server-1.properties';
    const rejected = await attempt(second);
    expect(rejected).toMatchObject({ code: 1, stderr: expect.stringContaining('they would be separate clusters') });
    await run('kafka-server-stop.sh');
    expect((await attempt(second)).code).toBe(1);
    expect(existsSync(join(cwd, 'logs-1'))).toBe(false);

    await startController();
    expect((await startBroker(0)).stderr).toMatch(/standalone: .* holds a cluster of its own/);
    await run(`${/ottla purge \S+/.exec(rejected.stderr)?.[0]} --yes`);
    for (const i of [0, 1]) await startBroker(i);
    expect(instances().map(({ nodes }) => nodes.length)).toEqual([3]);

    // A reboot empties /tmp, where the tutorials keep all data.
    const name = instances()[0]?.name;
    await run(`ottla stop ${name}`);
    for (const path of ['zookeeper', 'logs-0', 'logs-1']) rmSync(join(cwd, path), { recursive: true });
    await run(`ottla start ${name}`);
    expect(instances()).toMatchObject([{ name, nodes: Array(3).fill({ state: 'running', isMissing: false }) }]);
  },
  TIMEOUT_MS,
);

test(
  'the broker of another project starts with a warning, unless its file needs several brokers',
  async () => {
    const { run, attempt, startBroker, cwd } = await classicMachine();
    await startBroker(0);
    mkdirSync(join(cwd, 'other'));
    renameSync(join(cwd, 'server-1.properties'), join(cwd, 'other', 'server.properties'));
    const line = `kafka-server-start.sh -daemon other/server.properties --override listeners=PLAINTEXT://:${await freePort()}`;
    expect((await attempt(line)).stderr).toContain('they would be separate clusters');
    expect((await run(`${line} --override min.insync.replicas=1`)).stderr).toContain('is in a separate cluster');
  },
  TIMEOUT_MS,
);

test(
  "a broker that does not fit the controller's cluster is rejected before it writes",
  async () => {
    const { run, attempt, write, startBroker, startController, zooKeeperPort, cwd } = await classicMachine();
    mkdirSync(join(cwd, 'zookeeper', 'version-2'), { recursive: true });
    write('zookeeper/version-2/snapshot.0', 'real');
    expect((await startController()).stderr).toContain('a real ZooKeeper, which is neither read nor changed');
    await startBroker(0);
    for (const [override, cause] of [
      ['broker.id=0', 'broker.id 0 is already in use'],
      [`zookeeper.connect=localhost:${zooKeeperPort}/other`, 'one controller serves one cluster'],
      ['authorizer.class.name=kafka.security.authorizer.AclAuthorizer', 'cannot check ACLs'],
    ]) {
      const { code, stderr } = await attempt(`kafka-server-start.sh server-1.properties --override ${override}`);
      expect([code, stderr]).toEqual([1, expect.stringContaining(cause ?? '')]);
    }
    await run('zookeeper-server-stop.sh zookeeper.properties');
    expect(await attempt('zookeeper-server-stop.sh')).toMatchObject({
      code: 1,
      stdout: 'No zookeeper server to stop\n',
    });
    expect((await attempt('kafka-server-start.sh server-1.properties')).stderr).toContain('Start the controller first');
    expect(existsSync(join(cwd, 'logs-1'))).toBe(false);

    await run('kafka-server-stop.sh');
    rmSync(join(cwd, 'zookeeper', 'ottla'), { recursive: true });
    await startController();
    expect((await attempt('kafka-server-start.sh server-0.properties')).stderr).toMatch(
      /dataDir was deleted or changed.* delete .*logs-0 and any other log.dirs, which deletes all data/s,
    );
    rmSync(join(cwd, 'logs-0', 'meta.properties'));
    const { stderr } = await attempt('kafka-server-start.sh -daemon server-0.properties');
    expect(stderr).toContain('no meta.properties');
    expect(stderr).not.toContain('joins the cluster');
    expect(readdirSync(join(cwd, 'zookeeper', 'version-2'))).toEqual(['snapshot.0']);
  },
  TIMEOUT_MS,
);

test.each([
  [['dataDir=zookeeper', 'clientPort=1', 'server.1=a:2888:3888', 'server.2=b:2888:3888'], 'Remove the server.N lines'],
  [['clientPort=1'], 'dataDir is not set'],
  [['dataDir=zookeeper', 'clientPort=many'], 'invalid clientPort'],
  [['broker.id=0', 'zookeeper.connect=localhost:1'], 'Start it with kafka-server-start'],
])('zookeeper-server-start rejects %j', async (lines, text) => {
  const { write, attempt, cwd } = newMachine();
  write('zookeeper.properties', ...lines);
  const { code, stderr } = await attempt('ottla zookeeper-server-start -daemon zookeeper.properties');
  expect([code, stderr]).toEqual([1, expect.stringContaining(text)]);
  expect(existsSync(join(cwd, 'zookeeper'))).toBe(false);
});
