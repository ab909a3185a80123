/** Measures a clean stop and a start of a broker that has new records in each of many partitions. */
import { setTimeout as sleep } from 'node:timers/promises';
import { produceRequest, produceResponse } from '../src/common/protocol/messages/00-produce.ts';
import { listOffsetsRequest, listOffsetsResponse } from '../src/common/protocol/messages/02-list-offsets.ts';
import { createTopicsRequest, createTopicsResponse } from '../src/common/protocol/messages/19-create-topics.ts';
import { batchOf } from '../test/support/batches.ts';
import { repository } from '../test/support/processes.ts';
import { connectTo, type KafkaConnection } from '../test/support/raw-client.ts';
import { until } from '../test/support/wait.ts';
import { range, succeeded } from './coordinators/harness.ts';
import { againstOtherClone, OTHER_CLONE } from './other-clone.ts';
import { inTurns, type Row, type System, startBroker } from './support.ts';

const PER_TOPIC = 500;
const PATIENCE_MS = 900_000;
/** The records have old timestamps, so retention would roll every segment. */
const overrides = ['log.retention.ms=-1'];

/** Waits until the broker serves each partition of the topics, with this end offset. */
async function untilServed(admin: KafkaConnection, names: readonly string[], endOffset: number): Promise<void> {
  const partitions = range(PER_TOPIC).map((partitionIndex) => ({ partitionIndex, timestamp: -1 }));
  for (const name of names) {
    const isServed = async (): Promise<boolean> => {
      const request = { replicaId: -1, topics: [{ name, partitions }] };
      const { topics } = await admin.send(listOffsetsRequest, listOffsetsResponse, 7, request);
      if (topics[0]?.partitions.every(({ errorCode, offset }) => errorCode === 0 && offset === endOffset)) return true;
      // Frequent requests would slow the broker down.
      await sleep(50);
      return false;
    };
    await until(`${name} is served`, isServed, PATIENCE_MS);
  }
}

async function fill(admin: KafkaConnection, names: readonly string[]): Promise<void> {
  for (const name of names) {
    const topics = [{ name, numPartitions: PER_TOPIC, replicationFactor: 1 }];
    succeeded(
      (await admin.send(createTopicsRequest, createTopicsResponse, 7, { topics, timeoutMs: 60_000 })).topics[0],
    );
    await untilServed(admin, [name], 0);
  }
  for (const name of names) {
    const partitionData = range(PER_TOPIC).map((index) => ({ index, records: batchOf(['new']) }));
    const request = { acks: -1, timeoutMs: 120_000, topicData: [{ name, partitionData }] };
    const { responses } = await admin.send(produceRequest, produceResponse, 9, request);
    for (const topic of responses) topic.partitionResponses.forEach(succeeded);
  }
}

async function withAdmin(bootstrap: string, work: (admin: KafkaConnection) => Promise<void>): Promise<void> {
  const admin = await connectTo(bootstrap);
  await work(admin).finally(() => admin.close());
}

/** The times from SIGTERM to the end of the process, and from there until each partition is served again. */
async function restart(
  system: System,
  partitions: number,
  clone = repository,
): Promise<{ stopMs: number; startMs: number }> {
  const names = range(partitions / PER_TOPIC).map((i) => `restart-${i}`);
  let broker = await startBroker(system, { overrides, clone });
  try {
    await withAdmin(broker.bootstrap, (admin) => fill(admin, names));
    const told = performance.now();
    await broker.stop({ keepDirectory: true });
    const stopped = performance.now();
    broker = await startBroker(system, { directory: broker.directory, overrides, clone });
    await withAdmin(broker.bootstrap, (admin) => untilServed(admin, names, 1));
    return { stopMs: stopped - told, startMs: performance.now() - stopped };
  } finally {
    await broker.stop({ signal: 'SIGKILL' });
  }
}

export async function restartTimes(runs: number): Promise<Row[]> {
  if (OTHER_CLONE !== undefined) {
    const row = { name: 'stop and start with new records in each of 1000 partitions', unit: 'ms' };
    return againstOtherClone(OTHER_CLONE, runs, row, async (clone) => {
      const { stopMs, startMs } = await restart('ottla', 1000, clone);
      return stopMs + startMs;
    });
  }
  const rows: Row[] = [];
  for (const partitions of [1000, 10_000]) {
    const medians = await inTurns(runs, 0, (system) => restart(system, partitions));
    const what = `with new records in each of ${partitions} partitions`;
    rows.push(
      { name: `stop and start ${what}`, unit: 'ms', ...medians(({ stopMs, startMs }) => stopMs + startMs) },
      { name: `the stop alone, ${what}`, unit: 'ms', ...medians(({ stopMs }) => stopMs) },
    );
  }
  return rows;
}
