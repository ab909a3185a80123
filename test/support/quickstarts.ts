/** The steps of Apache Kafka's quickstarts, without Connect and Streams. Only the ports and /tmp are replaced, in the files and the lines. */
import { cpSync, readdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, onTestFinished } from 'vitest';
import { BackgroundProcess, createTempDir, freePort, removeTempDir, run } from './processes.ts';
import { LONG_TIMEOUT, until } from './wait.ts';

export type KafkaHome = Awaited<ReturnType<typeof kafkaHome>>;

/** A directory with the `bin` and `config` of a clone or an installed package, for one test. */
export async function kafkaHome(root: string) {
  const cwd = createTempDir();
  const [first, second] = [await freePort(), await freePort()];
  const ports = new Map(
    ['9092', '9093', '9094', '9095', '9096', '9097', '2181'].map((port, i) => [
      port,
      i < 4 ? first + i : second + i - 4,
    ]),
  );
  const remap = (text: string): string =>
    text.replaceAll(/\b(?:909\d|2181)\b|\/tmp(?=\/)/g, (found) => String(ports.get(found) ?? cwd));
  symlinkSync(join(root, 'bin'), join(cwd, 'bin'));
  cpSync(join(root, 'config'), join(cwd, 'config'), { recursive: true });
  for (const name of readdirSync(join(cwd, 'config'), { recursive: true, encoding: 'utf8' })) {
    const path = join(cwd, 'config', name);
    if (name.endsWith('.properties')) writeFileSync(path, remap(readFileSync(path, 'utf8')));
  }
  const options = { cwd, env: { TMPDIR: cwd, XDG_DATA_HOME: cwd, XDG_CONFIG_HOME: cwd } };
  const servers: BackgroundProcess[] = [];
  onTestFinished(async () => {
    await Promise.all(servers.map((server) => server.stop('SIGKILL')));
    removeTempDir(cwd);
  });
  return {
    /** Runs a line that must succeed, and returns its stdout. */
    async sh(line: string): Promise<string> {
      const { code, stdout, stderr } = await run('sh', ['-ec', remap(line)], options);
      expect(code, `${line}\n${stdout}${stderr}`).toBe(0);
      return stdout;
    },
    /** Starts the server of a file in `config`, as in another terminal. */
    async start(file: string): Promise<BackgroundProcess> {
      const script = join(cwd, `bin/${file.startsWith('zookeeper') ? 'zookeeper' : 'kafka'}-server-start.sh`);
      const server = new BackgroundProcess(script, [`config/${file}.properties`], options);
      const output = (): string => server.stdout + server.stderr;
      servers.push(server);
      await until(`${file} is ready`, () => server.exit !== undefined || /is ready|server started/i.test(output()));
      expect(server.exit, output()).toBeUndefined();
      expect(output()).not.toMatch(/has no effect|standalone/);
      return server;
    },
  };
}

const BROKER = '--bootstrap-server localhost:9092';

/** Returns the description of a new topic, after two records have gone in and out. */
export async function useTopic({ sh }: KafkaHome, topic: string, replicas = 1): Promise<string> {
  await sh(`bin/kafka-topics.sh --create --topic ${topic} --replication-factor ${replicas} ${BROKER}`);
  await sh(`printf 'one\\ntwo\\n' | bin/kafka-console-producer.sh --topic ${topic} ${BROKER}`);
  const consume = `bin/kafka-console-consumer.sh --topic ${topic} --from-beginning --max-messages 2 ${BROKER}`;
  expect(await sh(consume)).toBe('one\ntwo\n');
  return sh(`bin/kafka-topics.sh --describe --topic ${topic} ${BROKER}`);
}

export async function runKraftQuickstart(home: KafkaHome, file = 'server', mode = '--standalone'): Promise<void> {
  await home.sh(
    `bin/kafka-storage.sh format ${mode} -t "$(bin/kafka-storage.sh random-uuid)" -c config/${file}.properties`,
  );
  const server = await home.start(file);
  expect(await useTopic(home, 'events')).toMatch(/PartitionCount: 1\tReplicationFactor: 1.*Leader: 1/s);
  await server.stop('SIGINT');
  expect(await home.sh('rm -rf /tmp/kafka-logs /tmp/kraft-combined-logs; find . -name meta.properties')).toBe('');
}

/**
 * One copy of server.properties gets appended lines, and the other the sed edits that scripts apply to Apache Kafka's
 * file.
 */
export async function runZooKeeperQuickstart(home: KafkaHome): Promise<void> {
  const { sh, start } = home;
  await start('zookeeper');
  const servers = [await start('server')];
  expect(await useTopic(home, 'events')).toContain('Leader: 0');
  await sh(`cd config; cp server.properties server-1.properties
    printf '%s\\n' broker.id=1 listeners=PLAINTEXT://localhost:9093 log.dirs=/tmp/kafka-logs-1 >> server-1.properties
    sed 's/broker.id=0/broker.id=7/; s/9092/9094/; s/kafka-logs/kafka-logs-2/' server.properties > server-2.properties`);
  servers.push(await start('server-1'), await start('server-2'));
  await sh(`bin/kafka-topics.sh --create --topic copied --replica-assignment 1:7:0 --zookeeper localhost:2181/kafka`);
  await sh(
    'echo kept | bin/kafka-console-producer.sh --broker-list localhost:9092 --topic copied --producer.config config/producer.properties',
  );
  await servers[1]?.stop('SIGKILL');
  const describe = () => sh(`bin/kafka-topics.sh --describe --topic copied ${BROKER}`);
  await expect.poll(describe, { ...LONG_TIMEOUT, interval: 1000 }).toMatch(/Leader: 7\tReplicas: 1,7,0\tIsr: 7,0/);
  expect(await sh('bin/kafka-topics.sh --list --zookeeper localhost:2181 2>&1')).toMatch(
    /--bootstrap-server \w+:\d+,\w+:\d+[^,\d]/,
  );
  const consume = `bin/kafka-console-consumer.sh ${BROKER} --topic copied --from-beginning --max-messages 1`;
  expect(await sh(`${consume} --consumer.config config/consumer.properties`)).toMatch(/^kept$/m);
}
