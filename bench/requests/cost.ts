/**
 * Measures the broker's CPU time for small requests, beside the clone in BENCH_AGAINST, or else this clone again. The two take
 * turns in short blocks, so that the load of the machine hits both alike. Two processes of one build differ by several per cent, so each
 * run starts a new pair, and the result is the mean of the runs with its standard error.
 */
import { produceRequest, produceResponse } from '../../src/common/protocol/messages/00-produce.ts';
import { fetchRequest, fetchResponse } from '../../src/common/protocol/messages/01-fetch.ts';
import { offsetCommitRequest, offsetCommitResponse } from '../../src/common/protocol/messages/08-offset-commit.ts';
import {
  findCoordinatorRequest,
  findCoordinatorResponse,
} from '../../src/common/protocol/messages/10-find-coordinator.ts';
import { createTopicsRequest, createTopicsResponse } from '../../src/common/protocol/messages/19-create-topics.ts';
import { batchOf } from '../../test/support/batches.ts';
import { connectTo, type KafkaConnection } from '../../test/support/raw-client.ts';
import { until } from '../../test/support/wait.ts';
import { cpuSecondsDuring } from '../idle/idle-cpu.ts';
import { OTHER_CLONE } from '../other-clone.ts';
import { median, type Row, startBroker } from '../support.ts';

const WARM_UP_BLOCKS = 10;
const BLOCKS = 20;
const BLOCK_REQUESTS = 1000;
const IN_FLIGHT = 100;
const TOPIC = 'requests';

/** Sends request number `n`, and returns its error code. */
type Send = (connection: KafkaConnection, n: number) => Promise<number | undefined>;

interface Load {
  readonly send: Send;
  readonly inFlight: number;
}

const records = batchOf(['x'.repeat(100)], {}, Date.now());

async function produce(connection: KafkaConnection, name: string): Promise<number | undefined> {
  const body = { acks: 1, timeoutMs: 10_000, topicData: [{ name, partitionData: [{ index: 0, records }] }] };
  return (await connection.send(produceRequest, produceResponse, 9, body)).responses[0]?.partitionResponses[0]
    ?.errorCode;
}

const CASES: Readonly<Record<string, Send>> = {
  Produce: (connection) => produce(connection, TOPIC),
  async Fetch(connection, n) {
    const topics = [{ topic: TOPIC, partitions: [{ partition: 0, fetchOffset: n, partitionMaxBytes: 200 }] }];
    return (await connection.send(fetchRequest, fetchResponse, 12, { topics })).responses[0]?.partitions[0]?.errorCode;
  },
  async OffsetCommit(connection, n) {
    const body = { groupId: TOPIC, topics: [{ name: TOPIC, partitions: [{ partitionIndex: 0, committedOffset: n }] }] };
    return (await connection.send(offsetCommitRequest, offsetCommitResponse, 8, body)).topics[0]?.partitions[0]
      ?.errorCode;
  },
  // The broker then searches the client's other responses for the success that ends the error.
  async 'Produce after an error response'(connection, n) {
    if (n % BLOCK_REQUESTS === 0) await produce(connection, 'missing');
    return produce(connection, TOPIC);
  },
};

async function open(clone: string | undefined) {
  const broker = await startBroker('ottla', clone === undefined ? {} : { clone });
  const connection = await connectTo(broker.bootstrap);
  const topics = [{ name: TOPIC, numPartitions: 1, replicationFactor: 1 }];
  await connection.send(createTopicsRequest, createTopicsResponse, 5, { topics, timeoutMs: 10_000 });
  await until('the group takes commits', async () => {
    await connection.send(findCoordinatorRequest, findCoordinatorResponse, 2, { key: TOPIC });
    return (await CASES['OffsetCommit']?.(connection, 0)) === 0;
  });
  return { broker, connection };
}

type Side = Awaited<ReturnType<typeof open>>;

/** The CPU time for one request of a block, in microseconds. */
async function costOfBlock({ broker, connection }: Side, { send, inFlight }: Load, block: number): Promise<number> {
  const seconds = await cpuSecondsDuring(broker.pid, async () => {
    for (let n = block * BLOCK_REQUESTS; n < (block + 1) * BLOCK_REQUESTS; n += inFlight) {
      connection.socket.cork();
      const answers = Array.from({ length: inFlight }, (_, i) => send(connection, n + i));
      connection.socket.uncork();
      const failure = (await Promise.all(answers)).findIndex((errorCode) => errorCode !== 0);
      if (failure >= 0) throw new Error(`a request has failed with ${await answers[failure]}`);
    }
  });
  return (seconds * 1e6) / BLOCK_REQUESTS;
}

interface Figures {
  readonly today: number;
  readonly before: number;
  /** Today's cost divided by that of the other clone. */
  readonly ratio: number;
}

/** The machine changes its speed within seconds, so each block is compared only with its neighbour. */
async function compare(today: Side, before: Side, load: Load): Promise<Figures> {
  const pairs: { today: number; before: number }[] = [];
  for (let block = 0; block < WARM_UP_BLOCKS + BLOCKS; block++) {
    const early = block % 2 === 0 ? undefined : await costOfBlock(before, load, block);
    const pair = {
      today: await costOfBlock(today, load, block),
      before: early ?? (await costOfBlock(before, load, block)),
    };
    if (block >= WARM_UP_BLOCKS) pairs.push(pair);
  }
  return {
    today: median(pairs.map((pair) => pair.today)),
    before: median(pairs.map((pair) => pair.before)),
    ratio: median(pairs.map((pair) => pair.today / pair.before)),
  };
}

function requestRow(name: string, runs: readonly Figures[]): Row {
  const added = runs.map(({ ratio }) => (ratio - 1) * 100);
  const mean = added.reduce((sum, it) => sum + it) / added.length;
  const error = Math.sqrt(added.reduce((sum, it) => sum + (it - mean) ** 2, 0) / added.length / (added.length - 1));
  const share = `${mean.toFixed(1)} %${added.length > 1 ? ` ± ${error.toFixed(1)}` : ''}`;
  return {
    name: `broker CPU for a small request: ${name}`,
    unit: 'µs',
    ottla: median(runs.map(({ today }) => today)),
    note: `${OTHER_CLONE === undefined ? 'this clone again' : 'other clone'}: ${median(runs.map(({ before }) => before)).toFixed(2)}; difference: ${share}`,
  };
}

export async function costOfRequests(runs: number): Promise<Row[]> {
  const cases = Object.entries(CASES).flatMap(([name, send]) =>
    [IN_FLIGHT, 1].map((inFlight) => ({
      name: `${name}, ${inFlight} in flight`,
      send,
      inFlight,
      figures: [] as Figures[],
    })),
  );
  for (let run = 0; run < runs; run++) {
    const early = run % 2 === 0 ? undefined : await open(OTHER_CLONE);
    const [today, before] = [await open(undefined), early ?? (await open(OTHER_CLONE))];
    for (const load of cases) load.figures.push(await compare(today, before, load));
    for (const { broker, connection } of [today, before]) {
      connection.close();
      await broker.stop();
    }
  }
  return cases.map(({ name, figures }) => requestRow(name, figures));
}
