/** The daily commands against a cluster at a round trip of 80 ms, beside kcat. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { alterConsumerGroupOffsets } from '../src/client/admin/groups/group-offsets.ts';
import { createTopics } from '../src/client/admin/topics/topic-changes.ts';
import { KafkaClient } from '../src/client/index.ts';
import { Producer } from '../src/client/producer/producer.ts';
import { unwrapResults } from '../src/client/results.ts';
import { TestCluster } from '../test/support/clusters.ts';
import { DelayingProxy } from '../test/support/delaying-proxy.ts';
import { createTempDir, removeTempDir, repository, run } from '../test/support/processes.ts';
import { isolatedInstancesEnv } from '../test/support/system.ts';
import { OTHER_CLONE } from './other-clone.ts';
import { median, type Row } from './support.ts';

const ROUND_TRIP_MS = 80;
const TOPIC_COUNT = 500;
const GROUP_COUNT = 200;
const RECORDS_PER_PARTITION = 10;

interface Job {
  readonly name: string;
  /** The arguments of each tool, for a shell in the directory of the input files. */
  readonly ottla: string;
  readonly kcat?: string;
}

const LISTS: readonly Job[] = [
  { name: '`topics`', ottla: 'topics', kcat: '-L' },
  { name: '`groups`', ottla: 'groups' },
];
const JOBS: readonly Job[] = [
  ...LISTS,
  { name: '`topics describe`', ottla: 'topics describe topic-0', kcat: '-L -t topic-0' },
  { name: '`doctor`', ottla: 'doctor' },
  { name: 'produce one record', ottla: 'produce sink < one', kcat: '-P -t sink < one' },
  { name: 'produce 20 MB', ottla: 'produce sink < many', kcat: '-P -t sink < many' },
  { name: '`consume --tail`', ottla: 'consume topic-0 --tail 5 --exit', kcat: '-C -t topic-0 -o -5 -e' },
];

const topicName = (index: number): string => `topic-${index % TOPIC_COUNT}`;
/** Every tenth topic has three partitions, and the others have one. */
const partitionsOf = (index: number): number[] => (index % 10 === 0 ? [0, 1, 2] : [0]);

async function addTopics(admin: KafkaClient, properties: Map<string, string>): Promise<void> {
  const indexes = Array.from({ length: TOPIC_COUNT }, (_, index) => index);
  const topics = indexes.map((index) => ({ name: topicName(index), numPartitions: partitionsOf(index).length }));
  const all = [...topics, { name: 'sink', numPartitions: 3 }].map((topic) => ({ ...topic, replicationFactor: 3 }));
  unwrapResults(await createTopics(admin, all));
  const producer = await Producer.create(properties);
  await Promise.all(topics.map(({ name }) => producer.connectTopic(name)));
  for (const index of indexes)
    for (const partition of partitionsOf(index))
      for (let i = 0; i < RECORDS_PER_PARTITION; i++)
        producer.send(topicName(index), { partition, key: null, value: Buffer.from(`record ${i}`) });
  await producer.close();
}

/** Each group has no members, and has committed half of one topic. */
async function addGroups(admin: KafkaClient, from: number, to: number): Promise<void> {
  for (let index = from; index < to; index++) {
    const offset = RECORDS_PER_PARTITION / 2;
    const offsets = partitionsOf(index).map((partition) => ({ topic: topicName(index), partition, offset }));
    unwrapResults(await alterConsumerGroupOffsets(admin, `group-${index}`, offsets));
  }
}

async function measure(job: Job, proxy: DelayingProxy, directory: string, runs: number): Promise<Row> {
  const commands = new Map([
    ['ottla', `'${repository}'/bin/ottla ${job.ottla}`],
    ...(OTHER_CLONE === undefined ? [] : [['other clone', `'${OTHER_CLONE}'/bin/ottla ${job.ottla}`] as const]),
    ...(job.kcat === undefined ? [] : [['kcat', `kcat ${job.kcat}`] as const]),
  ]);
  // With other directories the commands find no local instance, and treat the cluster as they treat Apache Kafka.
  const options = { cwd: directory, env: isolatedInstancesEnv(directory), timeoutMs: 300_000 };
  const samples: { tool: string; roundTrips: number; requests: number; seconds: number }[] = [];
  for (let round = 0; round < runs; round++) {
    for (const [tool, command] of commands) {
      const startMs = performance.now();
      const { code, stderr } = await run('sh', ['-c', `${command} -b ${proxy.bootstrap}`], options);
      const seconds = (performance.now() - startMs) / 1000;
      // The doctor exits with 1 when it has found a problem.
      if (code !== 0 && !(code === 1 && job.ottla === 'doctor')) throw new Error(`${command} failed: ${stderr}`);
      const { roundTrips, requests, trace } = proxy.takeTraffic();
      if (process.env['BENCH_TRACE'] !== undefined) process.stderr.write(`${command}\n${trace}\n`);
      samples.push({ tool, roundTrips, requests: Object.values(requests).reduce((a, b) => a + b, 0), seconds });
    }
  }
  const of = (tool: string, figure: 'roundTrips' | 'requests' | 'seconds'): number =>
    median(samples.flatMap((sample) => (sample.tool === tool ? sample[figure] : [])));
  const notes = [...commands.keys()].map(
    (tool) =>
      `${tool}: ${of(tool, 'roundTrips')} (${of(tool, 'requests')} requests, ${of(tool, 'seconds').toFixed(2)} s)`,
  );
  return { name: job.name, unit: 'round trips', ottla: of('ottla', 'roundTrips'), note: notes.join('; ') };
}

export async function distantCluster(runs: number): Promise<Row[]> {
  const directory = createTempDir();
  writeFileSync(join(directory, 'one'), 'one record\n');
  writeFileSync(join(directory, 'many'), `${'x'.repeat(99)}\n`.repeat(200_000));
  const cluster = await TestCluster.start(['--brokers', '3']);
  const properties = new Map([['bootstrap.servers', cluster.bootstrap]]);
  const admin = await KafkaClient.create('admin', properties);
  const proxy = await DelayingProxy.start(cluster.bootstrap, { roundTripMs: ROUND_TRIP_MS });
  try {
    await addTopics(admin, properties);
    await addGroups(admin, 0, GROUP_COUNT);
    const rows: Row[] = [];
    for (const job of JOBS) rows.push(await measure(job, proxy, directory, runs));
    await addGroups(admin, GROUP_COUNT, 10 * GROUP_COUNT);
    for (const job of LISTS)
      rows.push(await measure({ ...job, name: `${job.name}, ${10 * GROUP_COUNT} groups` }, proxy, directory, runs));
    return rows;
  } finally {
    admin.close();
    await proxy.close();
    await cluster.purge();
    removeTempDir(directory);
  }
}
