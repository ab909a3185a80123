/** Goal: a coordinator only defines its state; the runtime loads, writes and commits it, and answers while it cannot. */
import { beforeEach, expect, test } from 'vitest';
import { KafkaError } from '../../../src/common/base/kafka-error.ts';
import { silentLogger } from '../../../src/common/base/logger.ts';
import { errorNameOf } from '../../../src/common/protocol/error-codes.ts';
import { buildCoordinatorBatch } from '../../../src/server/coordinator-common/batch.ts';
import { CoordinatorRuntime } from '../../../src/server/coordinator-common/runtime.ts';
import type { ShardServices } from '../../../src/server/coordinator-common/shard.ts';
import type { CoordinatorRecord, CoordinatorState } from '../../../src/server/coordinator-common/types.ts';
import { ManualClock } from '../../support/clock.ts';

/** Counts by name. A record has the name as key and the count as value. */
class Counters implements CoordinatorState {
  readonly shard: ShardServices;
  readonly counts = new Map<string, number>();
  readonly committed = new Map<string, number>();
  isUnloaded = false;

  constructor(shard: ShardServices) {
    this.shard = shard;
  }

  apply({ key, value }: CoordinatorRecord): () => void {
    const [name, count] = [key.toString(), Number(value?.toString())];
    if (Number.isNaN(count)) throw new KafkaError('INVALID_REQUEST', 'not a count');
    this.counts.set(name, count);
    return () => this.committed.set(name, count);
  }

  endTransaction(): void {}
  onLoaded(): void {}

  onUnloaded(): void {
    this.isUnloaded = true;
  }
}

const clock = new ManualClock();
let appended: (readonly CoordinatorRecord[])[];
let confirm: ((error?: KafkaError) => void)[];
let runtime: CoordinatorRuntime<Counters>;

beforeEach(() => {
  appended = [];
  confirm = [];
  runtime = new CoordinatorRuntime({
    topic: '__counters',
    clock,
    logger: silentLogger,
    commitTimeoutMs: 5000,
    messageMaxBytes: () => 200,
    partitionCount: () => 1,
    append: (_partition, records, onCommitted) => {
      appended.push(records);
      confirm.push(onCommitted);
      return appended.length - 1;
    },
    createState: (shard) => new Counters(shard),
  });
});

function record(name: string, value: string): CoordinatorRecord {
  return { key: Buffer.from(name), value: Buffer.from(value) };
}

/** Adds one to a counter. The answers arrive in the returned list. */
function increment(name: string): unknown[] {
  const answers: unknown[] = [];
  runtime.runForKey<unknown>(
    name,
    (answer) => answers.push(answer),
    (errorCode) => errorNameOf(errorCode),
    ({ counts, shard }, answer) => {
      const count = (counts.get(name) ?? 0) + 1;
      shard.write({ records: [record(name, String(count))] }, (error) => answer(error?.errorName ?? count));
    },
  );
  return answers;
}

test('requests are rejected until the partition is loaded, and after it has moved away', () => {
  expect(increment('a')).toEqual(['NOT_COORDINATOR']);
  const loader = runtime.onElection(0);
  expect(increment('a')).toEqual(['COORDINATOR_LOAD_IN_PROGRESS']);
  loader.finish();
  const waiting = increment('a');
  expect(waiting).toEqual([]);
  const state = runtime.stateFor('a');
  runtime.onResignation(0);
  expect([waiting, state.isUnloaded]).toEqual([['NOT_COORDINATOR'], true]);
  runtime.shutdown();
  expect(increment('a')).toEqual(['COORDINATOR_NOT_AVAILABLE']);
});

test('the log is applied before requests are served, and a record that cannot be read costs only itself', () => {
  const loader = runtime.onElection(0);
  loader.replayBatches(buildCoordinatorBatch([record('a', '4'), record('b', 'many'), record('c', '1')], 0));
  loader.finish();
  expect([...runtime.stateFor('a').committed]).toEqual([
    ['a', 4],
    ['c', 1],
  ]);
});

test('an answer from loaded records waits until they are committed', () => {
  runtime.onElection(0).finish((done) => confirm.push(done));
  const answers: unknown[] = [];
  runtime.stateFor('a').shard.write(null, (error) => answers.push(error));
  expect(answers).toEqual([]);
  confirm[0]?.();
  expect(answers).toEqual([undefined]);
});

test('a write is applied at once and answered when it is committed', () => {
  runtime.onElection(0).finish();
  const [first, second] = [increment('a'), increment('a')];
  const { counts, committed } = runtime.stateFor('a');
  expect([counts.get('a'), committed.get('a'), first, second]).toEqual([2, undefined, [], []]);
  confirm[0]?.();
  expect([committed.get('a'), first, second]).toEqual([1, [1], []]);
  confirm[1]?.(new KafkaError('NOT_LEADER_OR_FOLLOWER'));
  expect([committed.get('a'), second]).toEqual([1, ['NOT_LEADER_OR_FOLLOWER']]);
});

test('a write that is not committed in time is answered with REQUEST_TIMED_OUT', () => {
  runtime.onElection(0).finish();
  const answers = increment('a');
  clock.advance(5000);
  expect(answers).toEqual(['REQUEST_TIMED_OUT']);
});

test('an answer from uncommitted state waits until that state is committed, but not longer than a write', () => {
  runtime.onElection(0).finish();
  increment('a');
  const { shard, counts } = runtime.stateFor('a');
  const answers: unknown[] = [];
  const read = () => shard.write(null, (error) => answers.push(error?.errorName ?? counts.get('a')));
  read();
  expect(answers).toEqual([]);
  confirm[0]?.();
  expect(answers).toEqual([1]);
  read();
  expect(answers).toEqual([1, 1]);
  increment('a');
  read();
  shard.afterPendingWrites((error) => answers.push(error?.errorName));
  clock.advance(5000);
  expect(answers).toEqual([1, 1, 'REQUEST_TIMED_OUT', 'REQUEST_TIMED_OUT']);
  confirm[1]?.();
  expect(answers).toHaveLength(4);
});

test('records that need not stay together go in batches that the log accepts', () => {
  runtime.onElection(0).finish();
  const results: unknown[] = [];
  const records = ['a', 'b', 'c', 'd', 'e'].map((name) => record(name, '1'));
  runtime.stateFor('a').shard.writeNonAtomic(records, (error) => results.push(error));
  expect(appended.map((batch) => batch.length)).toEqual([4, 1]);
  confirm[0]?.();
  expect(results).toEqual([]);
  confirm[1]?.();
  expect(results).toEqual([undefined]);
});
