/** Measures transactions of 100 records, a read_committed reader, and the failover of a transaction coordinator. */

import { setTimeout as sleep } from 'node:timers/promises';
import { ErrorCode } from '../../src/common/protocol/error-codes.ts';
import { produceRequest, produceResponse } from '../../src/common/protocol/messages/00-produce.ts';
import { fetchRequest, fetchResponse } from '../../src/common/protocol/messages/01-fetch.ts';
import {
  findCoordinatorRequest,
  findCoordinatorResponse,
} from '../../src/common/protocol/messages/10-find-coordinator.ts';
import {
  initProducerIdRequest,
  initProducerIdResponse,
} from '../../src/common/protocol/messages/22-init-producer-id.ts';
import { endTxnRequest, endTxnResponse } from '../../src/common/protocol/messages/26-end-txn.ts';
import {
  listTransactionsRequest,
  listTransactionsResponse,
} from '../../src/common/protocol/messages/66-list-transactions.ts';
import { BatchBuilder } from '../../src/common/records/batch-builder.ts';
import * as batch from '../../src/common/records/record-batch.ts';
import { connectTo, type KafkaConnection } from '../../test/support/raw-client.ts';
import { until } from '../../test/support/wait.ts';
import { warmPageCache } from '../broker-load.ts';
import { cpuSeconds, inTurns, percentile, type Row, type System } from '../support.ts';
import { startThreeBrokers } from '../three-brokers.ts';
import { createTopic, onWarmBrokers, range, succeeded, timed, withConnections } from './harness.ts';

const PRODUCERS = 4;
const TRANSACTIONS = 4000;
const RECORDS_PER_TRANSACTION = 100;
const VALUE = Buffer.alloc(100, 'r');
/** Every tenth transaction is aborted, so that the reader gets lists of aborted transactions. */
const ABORT_EVERY = 10;
/** At full speed each system has another load, and commits queue up behind it. This pace is one that both can keep. */
const PACED = { count: 250, intervalMs: 10 };
const READS = 25;
const TRANSACTIONAL_IDS = 10_000;
const TRANSACTION_KEY = 1;

const RETRIED: ReadonlySet<number> = new Set([
  ErrorCode.CONCURRENT_TRANSACTIONS,
  ErrorCode.COORDINATOR_LOAD_IN_PROGRESS,
  ErrorCode.COORDINATOR_NOT_AVAILABLE,
  ErrorCode.NOT_COORDINATOR,
  ErrorCode.NOT_ENOUGH_REPLICAS,
]);

/** Repeats a request for up to a minute while its coordinator is not ready. */
async function retried<T extends { readonly errorCode: number }>(send: () => Promise<T | undefined>): Promise<T> {
  const deadlineMs = performance.now() + 60_000;
  for (;;) {
    const response = await send();
    if (!RETRIED.has(response?.errorCode ?? 0) || performance.now() > deadlineMs) return succeeded(response);
    await sleep(5);
  }
}

function findCoordinator(connection: KafkaConnection, key: string) {
  return retried(() =>
    connection.send(findCoordinatorRequest, findCoordinatorResponse, 3, { key, keyType: TRANSACTION_KEY }),
  );
}

function initProducer(connection: KafkaConnection, transactionalId: string) {
  const request = { transactionalId, transactionTimeoutMs: 60_000 };
  return retried(() => connection.send(initProducerIdRequest, initProducerIdResponse, 5, request));
}

/** Writes one producer's transactions as a client of transaction.version 2 does. Returns the times of the commits. */
async function writeTransactions(
  connection: KafkaConnection,
  name: string,
  index: number,
  { count, intervalMs } = { count: TRANSACTIONS / PRODUCERS, intervalMs: 0 },
): Promise<number[]> {
  const commitsMs: number[] = [];
  // The pauses of this process count as time of the commits. So all transactions use one buffer, which makes no garbage.
  const builder = new BatchBuilder();
  for (const _ of range(RECORDS_PER_TRANSACTION)) builder.append(Date.now(), null, VALUE);
  const records = builder.finish({ isTransactional: true });
  const transactionalId = `producer-${index}`;
  let { producerId, producerEpoch } = await initProducer(connection, transactionalId);
  const firstMs = performance.now() + (index * intervalMs) / PRODUCERS;
  for (const i of range(count)) {
    if (intervalMs > 0) await sleep(Math.max(0, firstMs + i * intervalMs - performance.now()));
    batch.setProducer(records, 0, producerId, producerEpoch, 0);
    batch.writeCrc(records, 0);
    const produce = {
      transactionalId,
      acks: -1,
      timeoutMs: 30_000,
      topicData: [{ name, partitionData: [{ index, records }] }],
    };
    await retried(async () => {
      const { responses } = await connection.send(produceRequest, produceResponse, 12, produce);
      return responses[0]?.partitionResponses[0];
    });
    const end = { transactionalId, producerId, producerEpoch, committed: i % ABORT_EVERY !== 0 };
    const started = performance.now();
    ({ producerId, producerEpoch } = await retried(() => connection.send(endTxnRequest, endTxnResponse, 5, end)));
    if (end.committed) commitsMs.push(performance.now() - started);
  }
  return commitsMs;
}

async function readCommitted(connection: KafkaConnection, topic: string, partition: number): Promise<void> {
  const endOffset = (TRANSACTIONS / PRODUCERS) * (RECORDS_PER_TRANSACTION + 1);
  for (let fetchOffset = 0; fetchOffset < endOffset;) {
    const topics = [{ topic, partitions: [{ partition, fetchOffset, partitionMaxBytes: 1 << 20 }] }];
    const request = { isolationLevel: 1, maxWaitMs: 500, minBytes: 1, topics };
    const { responses } = await connection.send(fetchRequest, fetchResponse, 12, request);
    const records = succeeded(responses[0]?.partitions[0]).records ?? Buffer.alloc(0);
    for (let at = 0; at + batch.BATCH_HEADER_SIZE <= records.length; at += batch.batchSizeBytes(records, at)) {
      if (at + batch.batchSizeBytes(records, at) <= records.length) fetchOffset = batch.lastOffset(records, at) + 1;
    }
  }
}

export async function transactions(runs: number): Promise<Row[]> {
  const both = await onWarmBrokers(runs, [], async (broker, admin, round) => {
    const topic = `transactions-${round}`;
    await createTopic(admin, topic, PRODUCERS);
    await findCoordinator(admin, topic);
    return withConnections(broker, PRODUCERS, async (connections) => {
      const writeAll = async (pace?: typeof PACED): Promise<number[]> =>
        (await Promise.all(connections.map((connection, i) => writeTransactions(connection, topic, i, pace)))).flat();
      warmPageCache(broker.directory, TRANSACTIONS * RECORDS_PER_TRANSACTION * VALUE.length);
      let commitsMs: number[] = [];
      const write = await timed(broker, async () => {
        commitsMs = await writeAll();
      });
      const read = await timed(broker, async () => {
        for (const _ of range(READS))
          await Promise.all(connections.map((connection, i) => readCommitted(connection, topic, i)));
      });
      return { write, read, commitsMs, pacedCommitsMs: await writeAll(PACED) };
    });
  });
  const readMB = (READS * TRANSACTIONS * RECORDS_PER_TRANSACTION * VALUE.length) / 1e6;
  return [
    {
      name: 'broker CPU for a transaction of 100 records',
      unit: 'µs',
      ...both((m) => (m.write.cpuMs * 1000) / TRANSACTIONS),
    },
    {
      name: `transactions of ${PRODUCERS} producers`,
      unit: 'a second',
      ...both((m) => (TRANSACTIONS * 1000) / m.write.wallMs),
    },
    ...[50, 99].flatMap((percent) => [
      {
        name: `commit at ${(PRODUCERS * 1000) / PACED.intervalMs} transactions a second, p${percent}`,
        unit: 'ms',
        ...both((m) => percentile(m.pacedCommitsMs, percent / 100)),
      },
      {
        name: `commit at full speed, p${percent}`,
        unit: 'ms',
        ...both((m) => percentile(m.commitsMs, percent / 100)),
      },
    ]),
    { name: 'broker CPU to serve a GB, read_committed', unit: 's', ...both((m) => m.read.cpuMs / readMB) },
    { name: 'consumed, read_committed', unit: 'MB/s', ...both((m) => (readMB * 1000) / m.read.wallMs) },
  ];
}

async function registerIds(address: string): Promise<void> {
  const connectionCount = 40;
  await Promise.all(
    range(connectionCount).map(async (first) => {
      const connection = await connectTo(address);
      for (let i = first; i < TRANSACTIONAL_IDS; i += connectionCount) await initProducer(connection, `id-${i}`);
      connection.close();
    }),
  );
}

/**
 * Stops the coordinator of all ids, and waits until another broker lists them and serves a producer. The stop is clean:
 * after a kill both systems wait for the same session timeout, which the group `failover` measures.
 */
async function moveCoordinator(system: System): Promise<{ wallMs: number; cpuMs: number }> {
  const { nodes, stop } = await startThreeBrokers(system, [
    'transaction.state.log.num.partitions=1',
    'transaction.state.log.replication.factor=3',
    'transaction.state.log.min.isr=2',
  ]);
  try {
    const { nodeId } = await findCoordinator(await connectTo(nodes[0]?.address ?? ''), 'id-0');
    const coordinator = nodes[nodeId - 1];
    if (coordinator === undefined) throw new Error(`the coordinator is the unknown node ${nodeId}`);
    await registerIds(coordinator.address);
    const survivors = nodes.filter((node) => node !== coordinator);
    const connections = await Promise.all(survivors.map(({ address }) => connectTo(address)));
    const cpuMs = (): number => survivors.reduce((sum, { pid }) => sum + cpuSeconds(pid) * 1000, 0);
    const [cpuBeforeMs, started] = [cpuMs(), performance.now()];
    process.kill(coordinator.pid, 'SIGTERM');
    await until(
      'another broker has all ids',
      async () => (await Promise.all(connections.map(servesAllIds))).includes(true),
      60_000,
    );
    return { wallMs: performance.now() - started, cpuMs: cpuMs() - cpuBeforeMs };
  } finally {
    await stop();
  }
}

async function servesAllIds(connection: KafkaConnection): Promise<boolean> {
  const { transactionStates } = await connection.send(listTransactionsRequest, listTransactionsResponse, 0, {});
  return transactionStates.length === TRANSACTIONAL_IDS && (await initProducer(connection, 'id-0')).producerEpoch > 0;
}

export async function coordinatorFailover(runs: number): Promise<Row[]> {
  const both = await inTurns(runs, 0, moveCoordinator);
  return [
    {
      name: 'a coordinator of 10,000 transactional ids stops, until another serves them',
      unit: 'ms',
      ...both((m) => m.wallMs),
    },
    { name: 'CPU of the other two brokers meanwhile', unit: 'ms', ...both((m) => m.cpuMs) },
  ];
}
