/** The library's methods for the test API. */

import type { Finding } from '../admin/doctor/types.ts';
import { KafkaError } from '../common/base/kafka-error.ts';
import { workingDirectory } from '../common/base/system/processes/working-directory.ts';
import type { CallName, ResultOf } from '../services/test-api/calls.ts';
import { type ClearOptions, checkClearOptions, clear } from '../services/test-api/clear.ts';
import { type ClientOptions, clientOptionsOf } from '../services/test-api/client-options.ts';
import { collectFindings, listRejections } from '../services/test-api/findings.ts';
import type { ForceCalls } from '../services/test-api/force/types.ts';
import { type GroupExpectation, type GroupWaitResult, toGroupWaitResult } from '../services/test-api/groups/status.ts';
import { waitForGroup } from '../services/test-api/groups/wait.ts';
import { checkOptions, formatInput } from '../services/test-api/options.ts';
import { produce } from '../services/test-api/records/produce.ts';
import { eachRecord, hasRecords, listRecords } from '../services/test-api/records/read.ts';
import {
  type ReadOptions,
  type RecordToWrite,
  recordToProduce,
  type StoredRecord,
} from '../services/test-api/records/records.ts';
import type { Seed, SeedResult } from '../services/test-api/seeds/types.ts';
import type { TestApiSession } from '../services/test-api/session.ts';
import type { RememberOptions, Restored, RestoreOptions } from '../services/test-api/snapshots/types.ts';
import { timeoutOf, type WaitOptions } from '../services/test-api/waiting.ts';
import { type FaultHelpers, faultHelpers } from './fault-helpers.ts';
import { forceHelpers } from './force-helpers.ts';
import { warnProcess } from './options.ts';
import { definitionOf, type TopicDefinition } from './topics.ts';

/**
 * A result that a function typed `Promise<void>` may also return. Code written for release 0.4.0 does that with a wait.
 */
type Discardable<T> = T & ReturnType<() => void>;

/** Methods that a test uses to write and check records. */
export interface SuiteHelpers extends FaultHelpers, ForceCalls {
  /**
   * The bootstrap servers, credentials and CA certificate, ready for a client: `new Kafka(broker.clientOptions().kafkajs)`. The
   * default user is the first one of the option `users`.
   */
  clientOptions(user?: string): ClientOptions;
  /**
   * Creates a topic with its first records, and resolves when every broker knows the topic. If the topic already exists
   * with these settings, the call succeeds, and writes the records only if the topic is empty.
   */
  createTopic(topic: TopicDefinition | string): Promise<void>;
  /** Returns the names of the topics, without Kafka's internal topics and the schemas topic. */
  topics(): Promise<string[]>;
  /** Deletes a topic, and resolves when no broker knows it. A topic that does not exist is not an error. */
  deleteTopic(topic: string): Promise<void>;
  /** Produces records, each a string or `{ key, value, headers, partition, timestamp, schema }`. Resolves when they are in the topic. */
  produce(topic: string, records: readonly (string | RecordToWrite)[]): Promise<void>;
  /**
   * Returns all committed records of a topic, sorted by timestamp. The records of one partition stay in offset order.
   * Fails if the records do not fit into the heap of this process.
   */
  records(topic: string, options?: ReadOptions): Promise<StoredRecord[]>;
  /** Like `records`, but yields the records one at a time, for `for await`. The topic may have any size. */
  eachRecord(topic: string, options?: ReadOptions): AsyncIterable<StoredRecord>;
  /**
   * Waits until a topic has at least `count` records (default 1), and returns what `records` returns. The topic may be created later.
   */
  waitForRecords(topic: string, count?: number, options?: WaitOptions & ReadOptions): Promise<StoredRecord[]>;
  /**
   * Waits until a consumer or share group is stable and has a member. Pass `members` to wait for an exact number of
   * members. Pass `lag` to wait until the lag is at most that number; the group then needs no member. Skipped records
   * do not count as lag. The result lists them, and is undefined if there are none.
   */
  waitForGroup(
    groupId: string,
    expected?: GroupExpectation & WaitOptions,
  ): Promise<Discardable<GroupWaitResult> | undefined>;
  /**
   * Returns a message for each client that was rejected, for example for a missing permission or a wrong password. A
   * single broker returns the rejections since the last `clear`. A cluster returns the rejections that the doctor
   * currently reports.
   */
  refusals(): Promise<string[]>;
  /** Returns the doctor's findings, which explain why a client or group is stalled. */
  doctor(): Promise<Finding[]>;
  /**
   * Loads a seed: the path of a YAML or JSON file, or the same content as an object. The whole seed is validated before
   * anything is written. `clear({ reseed: true })` loads it again.
   */
  seed(seed: string | Seed): Promise<SeedResult>;
  /**
   * Deletes all records, all faults, and the groups that have no members. Topics, schemas and client connections stay,
   * and offsets do not return to 0. Open transactions are aborted, and their producers are fenced.
   */
  clear(options?: ClearOptions): Promise<void>;
  /**
   * Takes a snapshot of the topics with their replicas and leaders, the configs, ACLs, quotas, users, groups, subjects, seeds, faults
   * and nodes. Returns the id of the snapshot, for `restore`.
   */
  remember(options?: RememberOptions): Promise<string>;
  /**
   * Restores a snapshot. It deletes all records, and writes the snapshot's seeds again. Group members that joined after
   * the snapshot are removed. The other members get time to finish their work before the records are deleted.
   */
  restore(state: string, options?: RestoreOptions): Promise<Restored>;
}

/** Runs a test API call by name. The handlers and their schemas are loaded on first use. */
async function call<Name extends CallName>(
  session: TestApiSession,
  name: Name,
  input: unknown,
): Promise<ResultOf<Name>> {
  const { runCall } = await import('../services/test-api/calls.ts');
  const result = await runCall(session, name, input);
  const { warnings = [] } = (result ?? {}) as { readonly warnings?: readonly string[] };
  for (const warning of warnings) warnProcess(warning);
  return result;
}

function recordsToProduce(records: readonly (string | RecordToWrite)[]): ReturnType<typeof recordToProduce>[] {
  if (Array.isArray(records)) return records.map(recordToProduce);
  throw new KafkaError('INVALID_RECORD', `produce takes a list of records, received ${JSON.stringify(records)}`);
}

/** Checks the options of a call that reads records. Throws KafkaError INVALID_REQUEST. */
function limitOf(call: string, options: ReadOptions, others: readonly string[] = []): number | undefined {
  checkOptions(call, options, [...others, 'limit']);
  const { limit } = options;
  if (limit === undefined || (Number.isInteger(limit) && limit >= 0)) return limit;
  throw new KafkaError('INVALID_REQUEST', `limit must be a whole number, 0 or more, received ${formatInput(limit)}`);
}

/** The methods do not use `this`, so they can be destructured. */
export function suiteHelpers(session: TestApiSession): SuiteHelpers {
  return {
    ...forceHelpers((name, input) => call(session, name, input)),
    ...faultHelpers((name, input) => call(session, name, input)),
    clientOptions: (user) => clientOptionsOf(session.target, user),
    async createTopic(topic) {
      const { records = [], ...definition } = definitionOf(topic);
      const initialRecords = recordsToProduce(records);
      await call(session, 'createTopic', definition);
      if (initialRecords.length > 0 && !(await hasRecords(session, definition.name)))
        await produce(session, definition.name, initialRecords);
    },
    topics: async () => (await call(session, 'topics', {})).topics,
    async deleteTopic(topic) {
      await call(session, 'deleteTopic', { topic });
    },
    produce: async (topic, records) => produce(session, topic, recordsToProduce(records)),
    async records(topic, options) {
      // `topics.map(broker.records)` passes an index.
      return listRecords(session, { topic, limit: limitOf('records', typeof options === 'object' ? options : {}) });
    },
    eachRecord: (topic, options = {}) => eachRecord(session, { topic, limit: limitOf('eachRecord', options) }),
    async waitForRecords(topic, count = 1, options = {}) {
      const limit = limitOf('waitForRecords', options, ['timeoutMs']);
      if (Number.isNaN(Number(count)))
        throw new KafkaError(
          'INVALID_REQUEST',
          `waitForRecords takes a count before its options, received ${formatInput(count)}`,
        );
      return listRecords(session, { topic, count: Number(count), timeoutMs: options.timeoutMs, limit });
    },
    async waitForGroup(groupId, expected = {}) {
      checkOptions('waitForGroup', expected, ['members', 'lag', 'timeoutMs']);
      const timeoutMs = timeoutOf(session, expected.timeoutMs);
      const result = toGroupWaitResult(await waitForGroup(session, groupId, expected, timeoutMs));
      return result.skipped.length === 0 ? undefined : (result as Discardable<GroupWaitResult>);
    },
    async seed(input) {
      const { loadSeed } = await import('../services/test-api/seeds/parse/load.ts');
      const { seed } = await import('../services/test-api/seeds/seed.ts');
      const result = await seed(session, await loadSeed(input, workingDirectory()));
      for (const warning of result.warnings ?? []) warnProcess(warning);
      return result;
    },
    remember: async (options = {}) => (await call(session, 'remember', options)).state,
    async restore(state, options = {}) {
      checkOptions('restore', options, ['keepMembers', 'keepRecords', 'timeoutMs']);
      return call(session, 'restore', { state, ...options });
    },
    refusals: () => listRejections(session),
    doctor: () => collectFindings(session),
    async clear(options = {}) {
      checkClearOptions(options);
      await clear(session, options);
    },
  };
}
