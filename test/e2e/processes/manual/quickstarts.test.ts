/** Goal: Apache Kafka's quickstarts, and the usual edits for three brokers, run with the files in config/. */
import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { listOf, readPropertiesFile } from '../../../../src/common/configs/properties.ts';
import { withoutKraft } from '../../../../src/instances/options/zookeeper-files.ts';
import { IS_FULL_RUN } from '../../../support/full-run.ts';
import { ottla } from '../../../support/ottla.ts';
import { repository } from '../../../support/processes.ts';
import { kafkaHome, runKraftQuickstart, runZooKeeperQuickstart, useTopic } from '../../../support/quickstarts.ts';

const CONFIG = join(repository, 'config');
const FORMAT = 'bin/kafka-storage.sh format -t AAAAAAAAAAAAAAAAAAABAA';

test.each(IS_FULL_RUN ? ['kraft/server', 'server'] : ['kraft/server'])(
  'three copies of %s form one cluster',
  async (file) => {
    const home = await kafkaHome(repository);
    const voters = 'controller.quorum.voters=1@localhost:9093,2@localhost:9095,3@localhost:9097';
    const startCopy = async (id: number): Promise<void> => {
      const edits = `s/node.id=1/node.id=${id}/; s/9093/${9091 + 2 * id}/; s/9092/${9090 + 2 * id}/; s/-logs/-logs-${id}/; s/^controller.quorum.*/${voters}/`;
      await home.sh(
        `sed '${edits}' config/${file}.properties > config/${id}.properties; ${FORMAT} -c config/${id}.properties`,
      );
      await home.start(String(id));
    };
    await Promise.all([1, 2, 3].map(startCopy));
    expect(await useTopic(home, 'events', 3)).toContain('ReplicationFactor: 3');
  },
);

test('the data decides between KRaft and ZooKeeper at later starts', async () => {
  const { sh, start } = await kafkaHome(repository);
  const brokers = async () => (await sh('bin/kafka-broker-api-versions.sh --bootstrap-server :9092')).match(/id: \d+/g);
  await (await start('server')).stop();
  await start('zookeeper');
  const kraft = await start('server');
  expect([await brokers(), kraft.stdout + kraft.stderr]).toEqual([['id: 1'], expect.stringContaining('new log.dirs')]);
  await kraft.stop();
  await sh('rm -r /tmp/kafka-logs');
  await (await start('server')).stop();
  await start('server');
  expect(await brokers()).toEqual(['id: 0']);
});

test('a copy with one role does not join the ZooKeeper cluster', async () => {
  const { sh, start } = await kafkaHome(repository);
  await start('zookeeper');
  await sh(`sed 's/=broker,/=/; s/PLAINTEXT[^,]*,//' config/server.properties > config/copy.properties`);
  await start('copy');
  expect(await sh('cat /tmp/kafka-logs/meta.properties')).toContain('node.id=1\n');
});

test('a copy for ZooKeeper may set only the port', () => {
  const copy = readPropertiesFile('server.properties', CONFIG).set('port', '9094');
  expect(withoutKraft(copy).get('listeners')).toBe('PLAINTEXT://localhost:9094');
});

test('a copy for ZooKeeper names the missing controller, and a log.dir that has no effect', async () => {
  const { sh, start } = await kafkaHome(repository);
  await start('server');
  const startCopy = (directory: string) =>
    sh(`printf '%s\\n' listeners=PLAINTEXT://localhost:9094 ${directory} | cat config/server.properties - > config/copy.properties
      bin/kafka-server-start.sh -daemon config/copy.properties 2>&1 && bin/kafka-server-stop.sh config/copy.properties || true`);
  expect(await startCopy('log.dir=/tmp/copy')).toContain('log.dir has no effect');
  expect(await startCopy('log.dirs=/tmp/copy')).toContain('run zookeeper-server-start first');
});

if (IS_FULL_RUN) {
  // tarball.test.ts always runs these two, with the installed package.
  test('the quickstart of Kafka 4 works', async () => runKraftQuickstart(await kafkaHome(repository)));
  test('the quickstart of Kafka 2 works', async () => runZooKeeperQuickstart(await kafkaHome(repository)));
  test('the quickstart of Kafka 3 works', async () =>
    runKraftQuickstart(await kafkaHome(repository), 'kraft/server', ''));
  test('the quickstart of Kafka 3.9 works', async () =>
    runKraftQuickstart(await kafkaHome(repository), 'kraft/reconfig-server'));

  test.each([
    ['', '--standalone'],
    ['kraft/', ''],
  ])('the controller and the broker of config/%s serve a topic', async (directory, mode) => {
    const home = await kafkaHome(repository);
    await home.sh(
      `${FORMAT} ${mode} -c config/${directory}controller.properties; ${FORMAT} -c config/${directory}broker.properties`,
    );
    await home.start(`${directory}controller`);
    await home.start(`${directory}broker`);
    expect(await useTopic(home, 'events')).toContain('Leader: 2');
  });
}

test('all listeners are on loopback', () => {
  const names = readdirSync(CONFIG, { recursive: true, encoding: 'utf8' }).filter((name) =>
    /(?:server|broker|controller)\./.test(name),
  );
  const listeners = names.flatMap((name) => listOf(readPropertiesFile(name, CONFIG).get('listeners') ?? 'none'));
  expect(new Set(listeners)).toEqual(new Set(['PLAINTEXT://localhost:9092', 'CONTROLLER://localhost:9093']));
});

test.each([
  ['kafka-server-start config/server.properties', 'server'],
  ['kafka-server-start -daemon ../server-1.properties', 'server'],
  ['serve --config=config/server.properties', 'server'],
  ['zookeeper-server-start config/zookeeper.properties', 'zookeeper'],
  ['kafka-storage format -t id -c config/kraft/server.properties', 'kraft/server'],
  ['kafka-console-consumer --bootstrap-server :1 --topic t --consumer.config config/consumer.properties', 'consumer'],
  ['kafka-server-start mine.properties', undefined],
  ['kafka-storage format -t id -c server.properties', undefined],
])('%s names the shipped file %s', async (line, name) => {
  const { code, stderr } = await ottla(line, { cwd: CONFIG });
  const named = /such a file: (.*)\n.*ottla start\n/.exec(stderr)?.[1];
  expect([code, named]).toEqual([1, name && expect.stringContaining(join(CONFIG, `${name}.properties`))]);
});
