/** Measures ottla with 100,000 partitions, once. Apache Kafka is not measured: it keeps a file open for each partition. */
import { setTimeout as sleep } from 'node:timers/promises';
import { produceRequest, produceResponse } from '../../src/common/protocol/messages/00-produce.ts';
import { listOffsetsRequest, listOffsetsResponse } from '../../src/common/protocol/messages/02-list-offsets.ts';
import { metadataRequest, metadataResponse } from '../../src/common/protocol/messages/03-metadata.ts';
import { apiVersionsRequest, apiVersionsResponse } from '../../src/common/protocol/messages/18-api-versions.ts';
import { createTopicsRequest, createTopicsResponse } from '../../src/common/protocol/messages/19-create-topics.ts';
import { deleteTopicsRequest, deleteTopicsResponse } from '../../src/common/protocol/messages/20-delete-topics.ts';
import { batchOf } from '../../test/support/batches.ts';
import { connectTo, type KafkaConnection } from '../../test/support/raw-client.ts';
import { until } from '../../test/support/wait.ts';
import { range, succeeded } from '../coordinators/harness.ts';
import { type Broker, median, type Row, startBroker } from '../support.ts';
import { IDLE_MS, idleCost } from './idle-cpu.ts';

const PARTITIONS = 100_000;
const TOPICS = range(100).map((i) => `huge-${i}`);
const PER_TOPIC = PARTITIONS / TOPICS.length;
const WITH_RECORDS = 10_000;
const SETTLE_MS = 10_000;

function rowOf(what: string, unit: string, value: number): Row {
  return { name: `${PARTITIONS} partitions: ${what}`, unit, ottla: value };
}

/** Does some work while another client asks for ApiVersions every 10 ms. Returns that client's longest wait. */
async function longestWait(broker: Broker, what: string, work: (admin: KafkaConnection) => Promise<unknown>) {
  const admin = await connectTo(broker.bootstrap);
  const bystander = await connectTo(broker.bootstrap);
  let isDone = false;
  let longestMs = 0;
  const ask = async (): Promise<void> => {
    while (!isDone) {
      const started = performance.now();
      await bystander.send(apiVersionsRequest, apiVersionsResponse, 2, {});
      longestMs = Math.max(longestMs, performance.now() - started);
      await sleep(10);
    }
  };
  try {
    await Promise.all([ask(), work(admin).finally(() => (isDone = true))]);
  } finally {
    admin.close();
    bystander.close();
  }
  return rowOf(`longest wait of another client during ${what}`, 'ms', longestMs);
}

async function createAll(admin: KafkaConnection): Promise<void> {
  for (const name of TOPICS) {
    const topics = [{ name, numPartitions: PER_TOPIC, replicationFactor: 1 }];
    succeeded(
      (await admin.send(createTopicsRequest, createTopicsResponse, 7, { topics, timeoutMs: 60_000 })).topics[0],
    );
    // The logs are created in the order of their numbers.
    const last = {
      replicaId: -1,
      topics: [{ name, partitions: [{ partitionIndex: PER_TOPIC - 1, timestamp: -1 }] }],
    };
    const isLed = async (): Promise<boolean> =>
      (await admin.send(listOffsetsRequest, listOffsetsResponse, 7, last)).topics[0]?.partitions[0]?.errorCode === 0;
    await until(`${name} has its logs`, isLed, 60_000);
  }
}

async function describeAll(admin: KafkaConnection): Promise<void> {
  const { topics } = await admin.send(metadataRequest, metadataResponse, 12, { topics: null });
  const count = topics.reduce((sum, topic) => sum + topic.partitions.length, 0);
  if (count !== PARTITIONS) throw new Error(`the broker has ${count} partitions`);
}

async function listAllOffsets(admin: KafkaConnection): Promise<void> {
  const partitions = range(PER_TOPIC).map((partitionIndex) => ({ partitionIndex, timestamp: -1 }));
  const request = { replicaId: -1, topics: TOPICS.map((name) => ({ name, partitions })) };
  const { topics } = await admin.send(listOffsetsRequest, listOffsetsResponse, 7, request);
  for (const topic of topics) topic.partitions.forEach(succeeded);
}

async function writeFirstRecords(admin: KafkaConnection): Promise<void> {
  for (const name of TOPICS.slice(-WITH_RECORDS / PER_TOPIC)) {
    const partitionData = range(PER_TOPIC).map((index) => ({ index, records: batchOf(['first']) }));
    const request = { acks: -1, timeoutMs: 120_000, topicData: [{ name, partitionData }] };
    const { responses } = await admin.send(produceRequest, produceResponse, 9, request);
    for (const topic of responses) topic.partitionResponses.forEach(succeeded);
  }
}

async function deleteAll(admin: KafkaConnection): Promise<void> {
  const request = { topicNames: TOPICS, timeoutMs: 120_000 };
  (await admin.send(deleteTopicsRequest, deleteTopicsResponse, 5, request)).responses.forEach(succeeded);
  // The directories are renamed after the response.
  await sleep(SETTLE_MS);
}

export async function hugeBroker(): Promise<Row[]> {
  let broker = await startBroker('ottla');
  const { directory } = broker;
  const restart = async (what: string, signal: NodeJS.Signals): Promise<Row> => {
    const started = performance.now();
    await broker.stop({ signal, keepDirectory: true });
    broker = await startBroker('ottla', { directory });
    return rowOf(what, 'ms', performance.now() - started);
  };
  try {
    const rows = [await longestWait(broker, 'their creation', createAll)];
    await sleep(SETTLE_MS);
    const percents: number[] = [];
    for (const _ of range(3)) percents.push(((await idleCost([broker.pid])).cpuSeconds * 100_000) / IDLE_MS);
    rows.push(rowOf('idle CPU, median of three windows', '% of a core', median(percents)));
    // One window has work that the creation has left.
    rows.push({ name: 'the busiest of those windows', unit: '% of a core', ottla: Math.max(...percents) });
    rows.push(await longestWait(broker, 'a Metadata of all topics', describeAll));
    rows.push(await longestWait(broker, 'a ListOffsets of all partitions', listAllOffsets));
    rows.push(rowOf('resident memory', 'MiB', broker.residentMiB()));
    rows.push(await restart('clean stop and start', 'SIGTERM'), await restart('kill -9 and start', 'SIGKILL'));
    rows.push(await longestWait(broker, `the first records of ${WITH_RECORDS}`, writeFirstRecords));
    rows.push(await restart('clean stop that syncs those records, and start', 'SIGTERM'));
    rows.push(await restart('next clean stop and start', 'SIGTERM'));
    rows.push(rowOf('resident memory after a start', 'MiB', broker.residentMiB()));
    rows.push(await longestWait(broker, 'their deletion', deleteAll));
    return rows;
  } finally {
    await broker.stop({ signal: 'SIGKILL' });
  }
}
