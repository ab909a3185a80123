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
   * Creates a topic with its first records, and resolves when every broker knows it. An existing topic with these settings is not an error;
   * it gets the records only when it has none.
   */
  createTopic(topic: TopicDefinition | string): Promise<void>;
  /** Returns the names of the topics, without Kafka's internal topics and the schemas topic. */
  topics(): Promise<string[]>;
  /** Deletes a topic, and resolves when no broker knows it. A topic that does not exist is not an error. */
  deleteTopic(topic: string): Promise<void>;
  /** Produces records, each a string or `{ key, value, headers, partition, timestamp, schema }`. Resolves when they are in the topic. */
  produce(topic: string, records: readonly (string | RecordToWrite)[]): Promise<void>;
  /**
   * Returns all committed records of a topic by timestamp; records of one partition stay in offset order. It rejects a list
   * that does not fit into the heap of this process.
   */
  records(topic: string, options?: ReadOptions): Promise<StoredRecord[]>;
  /** Yields the records of `records` one at a time, for `for await`. It holds only a few of them, so the topic may have any size. */
  eachRecord(topic: string, options?: ReadOptions): AsyncIterable<StoredRecord>;
  /**
   * Waits until a topic has at least `count` records (default 1), and returns what `records` returns. The topic may be created later.
   */
  waitForRecords(topic: string, count?: number, options?: WaitOptions & ReadOptions): Promise<StoredRecord[]>;
  /**
   * Waits until a consumer or share group has `members` members with partitions (default: one or more) and a consumer lag of at
   * most `lag`. Without `lag` only the members count. Skipped records are not lag; the result names them, and is undefined when
   * there are none.
   */
  waitForGroup(
    groupId: string,
    expected?: GroupExpectation & WaitOptions,
  ): Promise<Discardable<GroupWaitResult> | undefined>;
  /**
   * Returns a message for each rejected client: a missing permission, a wrong password, missing TLS. A wait that fails
   * names them, too. A broker returns those since `clear`; a cluster returns those that its doctor finds.
   */
  refusals(): Promise<string[]>;
  /** Returns the doctor's findings, which explain why a client or group is stalled. */
  doctor(): Promise<Finding[]>;
  /**
   * Writes topics, schemas, records and group offsets: those of a YAML or JSON file, or the same content as an object. All of it is
   * checked first. `clear({ reseed: true })` writes it again.
   */
  seed(seed: string | Seed): Promise<SeedResult>;
  /**
   * Removes all records, and all groups without members. Topics and client connections stay; offsets are not reset. Clients
   * continue with the next new records. The schemas of the registry stay, too, unless `schemas` is true. Open
   * transactions are aborted, and their producers are fenced.
   */
  clear(options?: ClearOptions): Promise<void>;
  /**
   * Takes a snapshot of the topics with their replicas and leaders, the configs, ACLs, quotas, users, groups, subjects, seeds, faults
   * and nodes. Returns the id of the snapshot, for `restore`.
   */
  remember(options?: RememberOptions): Promise<string>;
  /**
   * Restores a snapshot, as often as you like. Records are not part of it: all are removed, and its seeds are written
   * again. Members that have joined since are expired, and the others may finish their work first.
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
