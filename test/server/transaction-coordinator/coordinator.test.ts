/**
 * Goal: the coordinator acts only on replicated records, finishes what it has prepared, and fences every producer but the
 * newest. Its error codes in each state are compared with Kafka's in test/e2e/interop/kafka/responses.
 */

import { describe, expect, test } from 'vitest';
import type { Callback } from '../../../src/common/base/callback.ts';
import { KafkaError } from '../../../src/common/base/kafka-error.ts';
import { silentLogger } from '../../../src/common/base/logger.ts';
import { ErrorCode, errorNameOf } from '../../../src/common/protocol/error-codes.ts';
import { buildCoordinatorBatch } from '../../../src/server/coordinator-common/batch.ts';
import type { CoordinatorRecord } from '../../../src/server/coordinator-common/types.ts';
import { transactionKey, transactionValue } from '../../../src/server/transaction-coordinator/transaction.ts';
import {
  type ProducerIdResult,
  TransactionCoordinator,
} from '../../../src/server/transaction-coordinator/transaction-coordinator.ts';
import type { PendingTransactionMarker } from '../../../src/server/transaction-coordinator/types.ts';
import { ManualClock } from '../../support/clock.ts';

const TIMEOUT_MS = 60_000;
const EXPIRATION_MS = 600_000;
const LAST_EPOCH = 32_766;

/** A coordinator of the id `id`. The test decides when records are replicated and how markers fare. */
class Harness {
  readonly clock = new ManualClock();
  readonly log: CoordinatorRecord[] = [];
  readonly markers: (PendingTransactionMarker & { partition: number; report(errorCode: number): void })[] = [];
  /** Holds the commits of new records back while it is set. */
  unreplicated: (() => void)[] | undefined;
  rejectsRecords = false;
  hasTopic = true;
  featureLevel = 2;
  #coordinatorEpoch = 0;
  #producerId = 0;
  nextProducerId = (reply: Callback<number>): void => reply(++this.#producerId);

  readonly coordinator = new TransactionCoordinator({
    clock: this.clock,
    logger: silentLogger,
    config: {
      maxTimeoutMs: TIMEOUT_MS,
      timeoutCheckIntervalMs: 1000,
      idExpirationMs: EXPIRATION_MS,
      expirationCheckIntervalMs: 1000,
      maxMarkerWaitMs: 100,
    },
    commitTimeoutMs: 5000,
    append: (_partition, records, onCommitted) => {
      if (this.rejectsRecords) throw new KafkaError('NOT_ENOUGH_REPLICAS');
      if (this.unreplicated === undefined) onCommitted();
      else this.unreplicated.push(onCommitted);
      return this.log.push(...records) - records.length;
    },
    messageMaxBytes: () => 1 << 20,
    partitionCount: () => 1,
    featureLevel: () => this.featureLevel,
    coordinatorEpoch: () => this.#coordinatorEpoch++,
    partitionExists: () => this.hasTopic,
    nextProducerId: (reply) => this.nextProducerId(reply),
    sendMarkers: (marker, topics, report) => {
      for (const partition of topics.flatMap(({ partitions }) => partitions)) {
        this.markers.push({ ...marker, partition, report: (errorCode) => report('t', partition, errorCode) });
      }
    },
  });

  /** Starts with producer 1 in the given epoch. */
  constructor(producerEpoch = 0) {
    this.elect();
    this.init();
    const transaction = { ...this.coordinator.describe('id'), producerEpoch };
    this.log.push({ key: transactionKey('id'), value: transactionValue(transaction, 2) });
    this.elect();
  }

  elect(): void {
    const loader = this.coordinator.runtime.onElection(0);
    for (const record of this.log) loader.replayBatches(buildCoordinatorBatch([record], 0));
    loader.finish();
  }

  get state(): string {
    return this.coordinator.describe('id').state;
  }

  replicate(): void {
    const commits = this.unreplicated ?? [];
    this.unreplicated = undefined;
    for (const commit of commits) commit();
  }

  answerMarkers(errorCode = 0): void {
    for (const { report } of this.markers.splice(0)) report(errorCode);
  }

  init(epoch = -1): string[] {
    return answers((reply) => this.coordinator.initProducer(sender(epoch, epoch < 0 ? -1 : 1), TIMEOUT_MS, reply));
  }

  add(epoch: number, partitions = [0], producerId = 1): string[] {
    return answers((reply) =>
      this.coordinator.addPartitions(sender(epoch, producerId), [{ name: 't', partitions }], 0, reply),
    );
  }

  end(epoch: number, isCommit = true, transactionVersion = 2): string[] {
    return answers((reply) => this.coordinator.end(sender(epoch), isCommit, transactionVersion, reply));
  }
}

function sender(producerEpoch: number, producerId = 1) {
  return { transactionalId: 'id', producerId, producerEpoch };
}

/** The answers arrive in the returned list: `id:epoch`, or the name of an error. */
function answers(send: (reply: (answer: ProducerIdResult) => void) => void): string[] {
  const texts: string[] = [];
  send(({ errorCode, producerId, producerEpoch }) =>
    texts.push(errorCode === 0 ? `${producerId}:${producerEpoch}` : errorNameOf(errorCode)),
  );
  return texts;
}

function prepared(): Harness {
  const harness = new Harness();
  harness.add(0, [0, 1]);
  expect(harness.end(0)).toEqual(['1:1']);
  return harness;
}

describe('replication', () => {
  test('a partition counts as added, also for a retry, only when its record is replicated', () => {
    const harness = new Harness();
    harness.unreplicated = [];
    const both = [harness.add(0), harness.add(0)];
    expect(both).toEqual([[], []]);
    expect(harness.state).toBe('Empty');
    harness.replicate();
    expect(both).toEqual([['1:0'], ['1:0']]);
  });

  test('markers leave when the decision is replicated, even after the request has timed out', () => {
    const harness = new Harness();
    harness.add(0);
    harness.unreplicated = [];
    const ended = harness.end(0);
    harness.clock.advance(5000);
    expect(ended).toEqual(['COORDINATOR_NOT_AVAILABLE']);
    expect(harness.markers).toEqual([]);
    harness.replicate();
    expect(harness.markers).toMatchObject([{ isCommit: true, producerEpoch: 1, transactionVersion: 2 }]);
    harness.answerMarkers();
    expect(harness.end(0)).toEqual(['1:1']);
    expect(harness.end(0, false)).toEqual(['INVALID_TXN_STATE']);
  });

  test.each([true, false])(
    'an EndTxn retry before KIP-890 succeeds only after a write is replicated (commit: %s)',
    (isCommit) => {
      const harness = new Harness();
      harness.add(0);
      harness.end(0, isCommit, 0);
      harness.answerMarkers();
      const completed = harness.coordinator.describe('id');
      harness.unreplicated = [];
      const retried = harness.end(0, isCommit, 0);
      expect([retried, harness.end(0, !isCommit, 0)]).toEqual([[], []]);
      harness.replicate();
      expect([retried, harness.markers, harness.coordinator.describe('id')]).toEqual([['1:0'], [], completed]);
      expect(harness.end(0, !isCommit, 0)).toEqual(['INVALID_TXN_STATE']);
    },
  );

  test('an EndTxn retry before KIP-890 keeps the time of the completed transaction', () => {
    const harness = new Harness();
    harness.add(0);
    harness.end(0, true, 0);
    harness.answerMarkers();
    const completed = harness.coordinator.describe('id');
    harness.clock.advance(100);
    expect([harness.end(0, true, 0), harness.coordinator.describe('id')]).toEqual([['1:0'], completed]);
  });

  test('an EndTxn retry with KIP-890 needs no write', () => {
    const harness = prepared();
    harness.answerMarkers();
    harness.unreplicated = [];
    expect([harness.end(0), harness.unreplicated]).toEqual([['1:1'], []]);
  });

  test('a rejected last record is written later', () => {
    const harness = prepared();
    harness.rejectsRecords = true;
    harness.answerMarkers();
    harness.clock.advance(5000);
    expect(harness.state).toBe('PrepareCommit');
    harness.rejectsRecords = false;
    harness.clock.advance(1000);
    expect(harness.state).toBe('CompleteCommit');
    expect(harness.markers).toEqual([]);
  });
});

// librdkafka sends this abort when its AddPartitionsToTxn has timed out. Kafka 4.4 gives the same responses.
test.each([
  { transactionVersion: 0, epoch: 0, response: 'INVALID_TXN_STATE' },
  { transactionVersion: 2, epoch: 1, response: '1:2' },
])(
  'with transaction version $transactionVersion, an abort without partitions after a commit gets $response',
  ({ transactionVersion, epoch, response }) => {
    const harness = new Harness();
    harness.add(0);
    harness.end(0, true, transactionVersion);
    harness.answerMarkers();
    expect(harness.end(epoch, false, transactionVersion)).toEqual([response]);
  },
);

describe('markers', () => {
  test('they follow the response in the same turn', () => {
    const harness = new Harness();
    harness.add(0);
    const counts: number[] = [];
    harness.coordinator.end(sender(0), true, 2, () => counts.push(harness.markers.length));
    expect([...counts, harness.markers.length]).toEqual([0, 1]);
  });

  test('only the failed ones are sent again', () => {
    const harness = prepared();
    harness.markers.shift()?.report(0);
    harness.answerMarkers(ErrorCode.UNKNOWN_TOPIC_OR_PARTITION);
    harness.clock.advance(1000);
    expect(harness.markers).toMatchObject([{ partition: 1 }]);
    expect(harness.coordinator.describe('id')).toMatchObject({ state: 'PrepareCommit', topics: [{ partitions: [1] }] });
    harness.answerMarkers();
    expect(harness.state).toBe('CompleteCommit');
  });

  test('a deleted topic needs none', () => {
    const harness = prepared();
    harness.hasTopic = false;
    harness.answerMarkers(ErrorCode.LEADER_NOT_AVAILABLE);
    expect(harness.state).toBe('CompleteCommit');
  });

  test('the next transaction waits for them, but not for long', () => {
    const harness = prepared();
    const next = harness.add(1);
    expect(next).toEqual([]);
    harness.answerMarkers();
    expect(next).toEqual(['1:1']);
    harness.end(1);
    const third = harness.add(2);
    harness.clock.advance(100);
    expect([third, harness.init(), harness.end(1)].flat()).toEqual(Array(3).fill('CONCURRENT_TRANSACTIONS'));
  });

  test('the next coordinator sends them with its own epoch, and the former one falls silent', () => {
    const harness = prepared();
    const waiting = harness.add(1);
    const former = harness.markers.splice(0);
    harness.coordinator.runtime.onResignation(0);
    for (const { report } of former) report(ErrorCode.NOT_LEADER_OR_FOLLOWER);
    expect(waiting).toEqual(['NOT_COORDINATOR']);
    expect(harness.clock.timerCount).toBe(0);
    harness.elect();
    expect([...former, ...harness.markers].map(({ coordinatorEpoch }) => coordinatorEpoch)).toEqual([1, 1, 2, 2]);
    harness.answerMarkers();
    expect(harness.state).toBe('CompleteCommit');
  });
});

describe.each([0, 1, 2])('with transaction.version %i', (featureLevel) => {
  const opened = (epoch = 0): Harness => {
    const harness = Object.assign(new Harness(epoch), { featureLevel });
    harness.add(epoch);
    return harness;
  };

  test('records have the version of the level', () => {
    expect(opened().log.at(-1)?.value?.readInt16BE(0)).toBe(Math.min(featureLevel, 1));
  });

  test('a new producer aborts the open transaction and fences the old producer', () => {
    const harness = opened();
    expect(harness.init()).toEqual(['CONCURRENT_TRANSACTIONS']);
    expect(harness.markers).toMatchObject([{ isCommit: false, producerEpoch: 1 }]);
    harness.answerMarkers();
    expect(harness.init()).toEqual(['1:2']);
    expect([harness.add(0), harness.end(0), harness.end(0, true, 0), harness.init(0)].flat()).toEqual(
      Array(4).fill('PRODUCER_FENCED'),
    );
  });

  test('the timeout counts from the first partition, also for the next coordinator', () => {
    const harness = opened();
    harness.clock.advance(TIMEOUT_MS);
    harness.add(0, [1]);
    harness.elect();
    expect(harness.state).toBe('Ongoing');
    harness.clock.advance(1000);
    harness.answerMarkers();
    expect(harness.state).toBe('CompleteAbort');
    expect(harness.add(0)).toEqual(['PRODUCER_FENCED']);
    expect(harness.init(0)).toEqual([featureLevel === 2 ? '1:1' : 'PRODUCER_FENCED']);
  });

  test('the last epoch can still be fenced', () => {
    const harness = opened(LAST_EPOCH);
    harness.clock.advance(TIMEOUT_MS + 1000);
    expect(harness.markers).toMatchObject([{ producerId: 1, producerEpoch: LAST_EPOCH + 1 }]);
    harness.answerMarkers();
    expect(harness.init()).toEqual([featureLevel === 2 ? '2:1' : '2:0']);
  });
});

describe('producer ids', () => {
  test('a commit in the last epoch leads to a new id, which a retry at the next coordinator gets, too', () => {
    const harness = new Harness(LAST_EPOCH);
    harness.add(LAST_EPOCH);
    expect(harness.end(LAST_EPOCH)).toEqual(['2:0']);
    harness.elect();
    harness.answerMarkers();
    expect(harness.end(LAST_EPOCH)).toEqual(['2:0']);
    expect(harness.add(0, [0], 2)).toEqual(['2:0']);
    expect(harness.add(LAST_EPOCH)).toEqual(['INVALID_PRODUCER_ID_MAPPING']);
  });

  test.each([
    [0, '1:1'],
    [LAST_EPOCH, '2:0'],
  ])('a producer in epoch %i can repeat its InitProducerId', (epoch, expected) => {
    const harness = new Harness(epoch);
    expect([harness.init(epoch), harness.init(epoch)]).toEqual([[expected], [expected]]);
  });

  test('producers that wait for the controller together get different epochs', () => {
    const harness = new Harness(LAST_EPOCH);
    const waiting: Callback<number>[] = [];
    harness.nextProducerId = (reply) => void waiting.push(reply);
    const all = [harness.init(), harness.init(), harness.init()];
    for (const result of [7, 8, new KafkaError('REQUEST_TIMED_OUT')]) waiting.shift()?.(result);
    expect(all.flat()).toEqual(['7:0', '7:1', 'COORDINATOR_LOAD_IN_PROGRESS']);
  });

  test('an unused transactional id expires, but not while a marker is missing', () => {
    const harness = prepared();
    harness.clock.advance(2 * EXPIRATION_MS);
    harness.answerMarkers();
    harness.clock.advance(EXPIRATION_MS - 1000);
    expect(harness.state).toBe('CompleteCommit');
    harness.clock.advance(2000);
    expect(harness.clock.timerCount).toBe(0);
    harness.elect();
    expect(harness.add(1)).toEqual(['INVALID_PRODUCER_ID_MAPPING']);
    expect(harness.init(1)).toEqual(['2:0']);
  });
});

test('records of unknown types and versions are skipped', () => {
  const harness = new Harness();
  harness.log.push(
    { key: Buffer.from([0, 9]), value: null },
    { key: transactionKey('id'), value: Buffer.from([0, 9]) },
  );
  harness.elect();
  expect(harness.state).toBe('Empty');
});
