/**
 * Restores a snapshot. There is no undo log: each step diffs one section of the snapshot against the cluster and
 * applies the difference, so a restore after a test that changed nothing only reads.
 * A pending marker file records the restore in progress (`work`), with the snapshot id (`state`) and the topics that
 * existed (`present`), so that it can resume after a crash.
 */

import { KafkaError } from '../../../common/base/kafka-error.ts';
import { safeLine } from '../../../common/base/text/escape.ts';
import { abortTransactions } from '../clear.ts';
import { withClusterLock } from '../cluster-lock.ts';
import { callBroker } from '../force/brokers.ts';
import { FullDiskError, findFullDisks, freeDiskSpace } from '../records/full-disks.ts';
import { type PendingRestore, readPendingMarker, withPendingMarker } from '../seeds/store/pending.ts';
import type { TestApiSession } from '../session.ts';
import { awaitIdle, DEFAULT_PROCESSING_TIMEOUT_MS, readActivity, warnOfBusyGroups } from './client-activity.ts';
import { type ClusterStateView, SnapshotContext } from './context.ts';
import { restoreExternal } from './external-cluster.ts';
import { restoreGroups } from './groups.ts';
import { expireNewMembers, markNewMembersStale } from './members.ts';
import { reapplyNodeFaults, repairNodes } from './nodes.ts';
import { restoreSeedStore, topicsSeededSince, type WrittenSeeds, writeSeeds } from './seeds.ts';
import { restoreSettings } from './settings.ts';
import {
  type ClusterSnapshot,
  digestOf,
  type FaultSnapshot,
  isJsonEqual,
  loadSnapshot,
  readCached,
  writeCached,
} from './snapshot.ts';
import { restoreSubjects } from './subjects.ts';
import { emptyTopics, nonEmptyPartitions, restoreTopics } from './topics.ts';
import type { Restored, RestoreOptions } from './types.ts';

/** A restore frees a full disk when a broker has not served for this long. */
const FULL_DISK_TIMEOUT_MS = 500;

export function restore(session: TestApiSession, id: string, options: RestoreOptions): Promise<Restored> {
  const snapshot = loadSnapshot(session.target, id);
  return withClusterLock(session, () =>
    SnapshotContext.run(session, async (context) => {
      if (session.target.external === undefined) await restoreCluster(context, id, snapshot, options);
      else await restoreExternal(context, snapshot, options);
      return { notes: context.warnings };
    }),
  );
}

async function restoreCluster(
  context: SnapshotContext,
  id: string,
  snapshot: ClusterSnapshot,
  options: RestoreOptions,
): Promise<void> {
  try {
    await repairNodes(context, snapshot, options.keepRecords ? undefined : FULL_DISK_TIMEOUT_MS);
  } catch (error) {
    if (!(error instanceof FullDiskError) || options.keepRecords) throw error;
    return restoreWithFullDisks(context, id, snapshot, options);
  }
  await restoreAfterNodeRepair(context, id, snapshot, options);
}

/** The records on a full disk must be deleted first, so the pending marker covers all steps. */
async function restoreWithFullDisks(
  context: SnapshotContext,
  id: string,
  snapshot: ClusterSnapshot,
  options: RestoreOptions,
): Promise<void> {
  const { session } = context;
  const disks = await findFullDisks(session);
  const view = await callBroker(session, async () => disks[0]?.operations.viewState());
  const existingTopics = view?.topics.map(({ name }) => name) ?? [];
  const steps = async (): Promise<void> => {
    await freeDiskSpace(session, disks);
    await repairNodes(context, snapshot);
    await restoreAfterNodeRepair(context, id, snapshot, options);
  };
  await withPendingMarker(
    session,
    { kind: 'restore', state: id, present: existingTopics, only: undefined },
    steps,
    snapshot.seeds.size > 0,
  );
}

async function restoreAfterNodeRepair(
  context: SnapshotContext,
  id: string,
  snapshot: ClusterSnapshot,
  options: RestoreOptions,
): Promise<void> {
  const { keepMembers = false, keepRecords = false, timeoutMs } = options;
  // Faults are removed first, so that clients can drain. ACLs and configs are restored only afterwards.
  const rules = context.view.brokers.flatMap(({ view }) => view.faults);
  if (rules.length > 0) await setFaults(context.view, []);
  // Requests that a rule was delaying take effect now. `chosenCount` is the number of requests that it has matched.
  const mayHaveDelayed = rules.some(({ add: rule, chosenCount }) => chosenCount > 0 && rule.delayMs !== undefined);
  if (!keepMembers) await expireNewMembers(context, snapshot);
  await drainClients(context, snapshot, mayHaveDelayed, timeoutMs);
  await restoreSettings(context, snapshot);
  const existingTopics = context.view.topics.map(({ name }) => name);
  const only = keepRecords ? topicsToReseed(context, snapshot) : undefined;
  const operation = { kind: 'restore', state: id, present: existingTopics, only } as const;
  await restoreData(context, snapshot, operation, {
    timeoutMs,
    afterNewTopics: () => restoreSettings(context, snapshot),
  });
  if (keepMembers) await markNewMembersStale(context, snapshot);
  // Diagnostics are cleared last, so that the doctor does not attribute the changes above to a test.
  await setFaults(context.view, [...snapshot.faults.values()]);
  await reapplyNodeFaults(context.session.target, snapshot);
}

/** Lets the applications finish, and aborts the transactions that stay open. */
async function drainClients(
  context: SnapshotContext,
  snapshot: ClusterSnapshot,
  isSettling: boolean,
  timeoutMs: number | undefined,
): Promise<void> {
  const { clock } = context.session;
  const startMs = clock.monotonicMs();
  let lags = await awaitIdle(
    context,
    (shouldRefresh) => readActivity(context, snapshot, shouldRefresh, isSettling),
    timeoutMs,
  );
  if (context.view.transactionalIds.length > 0) {
    for (const transactionalId of await abortTransactions(await context.client()))
      context.warnings.push(
        `the transaction ${safeLine(transactionalId)} was still open; ottla has aborted it, which fences its producer`,
      );
    await context.refresh();
    // The transaction may have been blocking a group, which now receives the records after it.
    const remainingMs = Math.max(0, (timeoutMs ?? DEFAULT_PROCESSING_TIMEOUT_MS) - (clock.monotonicMs() - startMs));
    if (lags.size > 0)
      lags = await awaitIdle(context, (shouldRefresh) => readActivity(context, snapshot, shouldRefresh), remainingMs);
  }
  warnOfBusyGroups(context, lags);
}

/** The topics that are emptied despite `keepRecords`: those that are recreated, or may be partly seeded. */
function topicsToReseed({ view, session: { target } }: SnapshotContext, snapshot: ClusterSnapshot): string[] {
  const counts = new Map(view.topics.map(({ name, partitions }) => [name, partitions.length]));
  const created = [...snapshot.topics].flatMap(([name, { length }]) =>
    (counts.get(name) ?? Infinity) > length ? name : [],
  );
  const earlier = readPendingMarker(target)?.work;
  const partlySeeded =
    earlier === undefined || earlier.kind === 'seed'
      ? []
      : ((earlier.kind === 'restore' ? earlier.only : undefined) ??
        [...snapshot.seedShapes.values()].map(({ name }) => name));
  return [...created, ...partlySeeded, ...topicsSeededSince(target, snapshot)];
}

interface DataOptions {
  readonly timeoutMs?: number | undefined;
  /** Runs when topics were deleted or created. One that a client auto-created meanwhile lacks its configs. */
  readonly afterNewTopics?: () => Promise<void>;
}

/** The steps during which seeded data is incomplete; they run under the pending marker. */
function restoreData(
  context: SnapshotContext,
  snapshot: ClusterSnapshot,
  operation: PendingRestore,
  { timeoutMs, afterNewTopics }: DataOptions = {},
): Promise<void> {
  const steps = async (): Promise<void> => {
    const { view } = context;
    await restoreTopics(context, snapshot, operation.present);
    if (context.view !== view) await afterNewTopics?.();
    await restoreSubjects(context, snapshot);
    const previousIds = new Set(view.topics.map(({ id }) => id));
    const created = context.view.topics.flatMap(({ name, id }) => (previousIds.has(id) ? [] : name));
    await restoreRecordsAndOffsets(context, snapshot, operation.only && [...operation.only, ...created], timeoutMs);
  };
  return withPendingMarker(context.session, operation, steps, snapshot.seeds.size > 0);
}

/**
 * Resumes an interrupted restore at {@link restoreData}. Settings were restored before that, and users and faults come
 * from this startup.
 */
export function resumeRestore(session: TestApiSession, operation: PendingRestore): Promise<void> {
  const { target } = session;
  if (target.kind === 'cluster' && target.nodes === undefined)
    throw new KafkaError('INVALID_REQUEST', `it needs all brokers; restore the snapshot ${operation.state} again`);
  const snapshot = loadSnapshot(target, operation.state);
  return SnapshotContext.run(session, async (context) => {
    await context.refresh();
    await restoreData(context, snapshot, operation);
  });
}

/**
 * Also clears the recorded requests and rejected clients. Sequential, because brokers that share their rules must not
 * write concurrently.
 */
async function setFaults({ brokers }: ClusterStateView, faults: readonly FaultSnapshot[]): Promise<void> {
  for (const { operations, view } of brokers)
    await operations.resetTestState(
      faults.flatMap(({ brokerId, rule }) => ((brokerId ?? view.nodeId) === view.nodeId ? rule : [])),
    );
}

/**
 * Removes the records, brings back the offsets of groups, and writes the seeds.
 * @param only the topics to empty and to seed; the default is all
 */
async function restoreRecordsAndOffsets(
  context: SnapshotContext,
  snapshot: ClusterSnapshot,
  only?: readonly string[],
  timeoutMs?: number,
): Promise<void> {
  const { target } = context.session;
  const seeds = [...snapshot.seeds.values()];
  const seededIds = new Set(seeds.flatMap(({ written }) => written?.groups ?? []));
  const fingerprintOf = (view: ClusterStateView): string => {
    const groups = view.groups.filter(({ groupId }) => seededIds.has(groupId));
    return digestOf(JSON.stringify([seeds, [...snapshot.topics.keys()].sort(), nonEmptyPartitions(view), groups]));
  };
  restoreSeedStore(target, snapshot);
  // A connected consumer gets the seeds again in each test, whatever the last test has done.
  const hasConsumers = context.view.brokers.some(({ view }) => view.hasConsumers);
  if (
    seeds.length > 0 &&
    only === undefined &&
    !hasConsumers &&
    readCached(target, 'seeded', fingerprintOf(context.view)) === true
  )
    return restoreGroups(context, snapshot, seededIds, () => false);
  const isSelected = (topic: string): boolean => only?.includes(topic) !== false;
  await emptyTopics(context, isSelected);
  await restoreGroups(context, snapshot, only === undefined ? new Set() : seededIds, isSelected);
  if (seeds.length === 0) return;
  const liveIds = context.view.groups.flatMap(({ groupId, members }) => (members.length > 0 ? groupId : []));
  const written = await writeSeeds(context, snapshot, liveIds, only);
  if (only !== undefined) return;
  await context.refresh();
  if (isReprocessingSeeds(context.view, written)) {
    warnOfBusyGroups(
      context,
      await awaitIdle(context, (shouldRefresh) => readActivity(context, snapshot, shouldRefresh), timeoutMs),
    );
    await emptyTopics(context, (topic) => !written.topics.includes(topic));
    await context.refresh();
  }
  writeCached(target, 'seeded', fingerprintOf(context.view), true);
}

/** True when live groups consume the seeded records, although the seeds put all of their offsets at the end. */
function isReprocessingSeeds({ groups }: ClusterStateView, written: WrittenSeeds): boolean {
  const subscriptions = groups.flatMap(({ groupId, topics }) =>
    topics.flatMap((topic) => (written.topics.includes(topic) ? { groupId, topic } : [])),
  );
  return (
    subscriptions.length > 0 &&
    subscriptions.every((subscription) => written.caughtUp.some((other) => isJsonEqual(other, subscription)))
  );
}
