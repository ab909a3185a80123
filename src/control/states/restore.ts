/**
 * Restores a snapshot. There is no undo log: each step diffs one section of the snapshot against the cluster and
 * applies the difference, so a restore after a test that changed nothing only reads.
 */

import { KafkaError } from '../../base/kafka-error.ts';
import { safeLine } from '../../base/text/escape.ts';
import { abortTransactions } from '../clear.ts';
import { answerOf } from '../force/brokers.ts';
import { FullDiskError, fullDisks, makeRoom } from '../records/full-disks.ts';
import { type PendingRestore, readPending, withPending } from '../seeds/keeping/pending.ts';
import type { Session } from '../session.ts';
import { inTurn } from '../turns.ts';
import { restoreGroups } from './groups.ts';
import { restoreOwn } from './guest.ts';
import { expireNewMembers, letNewMembersYield } from './members.ts';
import { breakNodes, repairNodes } from './nodes.ts';
import { restoreSeedMemory, topicsSeededSince, type WrittenSeeds, writeSeeds } from './seeds.ts';
import { restoreSettings } from './settings.ts';
import { digestOf, isSame, loadState, type RememberedFault, readMemo, type State, writeMemo } from './state.ts';
import { restoreSubjects } from './subjects.ts';
import { empty, filledIn, restoreTopics } from './topics.ts';
import type { Restored, RestoreOptions } from './types.ts';
import { type ClusterView, Visit } from './visit.ts';
import { awaitRest, DEFAULT_HOLDING_MS, noteBusyGroups, readWork } from './work.ts';

/** A restore frees a full disk when a broker has not served for this long. */
const FULL_DISK_MS = 500;

export function restore(session: Session, id: string, options: RestoreOptions): Promise<Restored> {
  const state = loadState(session.target, id);
  return inTurn(session, () =>
    Visit.during(session, async (visit) => {
      if (session.target.use === undefined) await restoreCluster(visit, id, state, options);
      else await restoreOwn(visit, state, options);
      return { notes: visit.notes };
    }),
  );
}

async function restoreCluster(visit: Visit, id: string, state: State, options: RestoreOptions): Promise<void> {
  try {
    await repairNodes(visit, state, options.keepRecords ? undefined : FULL_DISK_MS);
  } catch (error) {
    if (!(error instanceof FullDiskError) || options.keepRecords) throw error;
    return restoreFullCluster(visit, id, state, options);
  }
  await restoreRepaired(visit, id, state, options);
}

/** The records on a full disk must be deleted first, so the pending marker covers all steps. */
async function restoreFullCluster(visit: Visit, id: string, state: State, options: RestoreOptions): Promise<void> {
  const { session } = visit;
  const disks = await fullDisks(session);
  const view = await answerOf(session, async () => disks[0]?.operations.viewState());
  const present = view?.topics.map(({ name }) => name) ?? [];
  const steps = async (): Promise<void> => {
    await makeRoom(session, disks);
    await repairNodes(visit, state);
    await restoreRepaired(visit, id, state, options);
  };
  await withPending(session, { kind: 'restore', state: id, present, only: undefined }, steps, state.seeds.size > 0);
}

async function restoreRepaired(visit: Visit, id: string, state: State, options: RestoreOptions): Promise<void> {
  const { keepMembers = false, keepRecords = false, timeoutMs } = options;
  // The work in flight ends without faults, but with the ACLs and configs under which it began.
  const rules = visit.view.brokers.flatMap(({ view }) => view.faults);
  if (rules.length > 0) await setFaults(visit.view, []);
  // Requests that a rule was delaying take effect now.
  const mayHaveHeld = rules.some(({ add, chosenCount }) => chosenCount > 0 && add.delayMs !== undefined);
  if (!keepMembers) await expireNewMembers(visit, state);
  await endWork(visit, state, mayHaveHeld, timeoutMs);
  await restoreSettings(visit, state);
  const present = visit.view.topics.map(({ name }) => name);
  const only = keepRecords ? topicsToRefill(visit, state) : undefined;
  const work = { kind: 'restore', state: id, present, only } as const;
  await restoreData(visit, state, work, { timeoutMs, afterNewTopics: () => restoreSettings(visit, state) });
  if (keepMembers) await letNewMembersYield(visit, state);
  // Diagnostics are cleared last, so that the doctor does not attribute the changes above to a test.
  await setFaults(visit.view, [...state.faults.values()]);
  await breakNodes(visit.session.target, state);
}

/** Lets the applications finish, and aborts the transactions that stay open. */
async function endWork(visit: Visit, state: State, isStirred: boolean, timeoutMs: number | undefined): Promise<void> {
  const { clock } = visit.session;
  const startMs = clock.monotonicMs();
  let lags = await awaitRest(visit, (isAgain) => readWork(visit, state, isAgain, isStirred), timeoutMs);
  if (visit.view.transactionalIds.length > 0) {
    for (const transactionalId of await abortTransactions(await visit.client()))
      visit.notes.push(
        `the transaction ${safeLine(transactionalId)} was still open; ottla has aborted it, which fences its producer`,
      );
    await visit.look();
    // The transaction may have been blocking a group, which now receives the records after it.
    const leftMs = Math.max(0, (timeoutMs ?? DEFAULT_HOLDING_MS) - (clock.monotonicMs() - startMs));
    if (lags.size > 0) lags = await awaitRest(visit, (isAgain) => readWork(visit, state, isAgain), leftMs);
  }
  noteBusyGroups(visit, lags);
}

/** The topics that are emptied despite `keepRecords`: those that are recreated, or may be partly seeded. */
function topicsToRefill({ view, session: { target } }: Visit, state: State): string[] {
  const counts = new Map(view.topics.map(({ name, partitions }) => [name, partitions.length]));
  const created = [...state.topics].flatMap(([name, { length }]) =>
    (counts.get(name) ?? Infinity) > length ? name : [],
  );
  const earlier = readPending(target)?.work;
  const halves =
    earlier === undefined || earlier.kind === 'seed'
      ? []
      : ((earlier.kind === 'restore' ? earlier.only : undefined) ??
        [...state.seedShapes.values()].map(({ name }) => name));
  return [...created, ...halves, ...topicsSeededSince(target, state)];
}

interface DataOptions {
  readonly timeoutMs?: number | undefined;
  /** Runs when topics were deleted or created. One that a client auto-created meanwhile lacks its configs. */
  readonly afterNewTopics?: () => Promise<void>;
}

/** The steps during which seeded data is incomplete; they run under the pending marker. */
function restoreData(
  visit: Visit,
  state: State,
  work: PendingRestore,
  { timeoutMs, afterNewTopics }: DataOptions = {},
): Promise<void> {
  const steps = async (): Promise<void> => {
    const { view } = visit;
    await restoreTopics(visit, state, work.present);
    if (visit.view !== view) await afterNewTopics?.();
    await restoreSubjects(visit, state);
    const keptIds = new Set(view.topics.map(({ id }) => id));
    const created = visit.view.topics.flatMap(({ name, id }) => (keptIds.has(id) ? [] : name));
    await restoreContent(visit, state, work.only && [...work.only, ...created], timeoutMs);
  };
  return withPending(visit.session, work, steps, state.seeds.size > 0);
}

/**
 * Resumes an interrupted restore at {@link restoreData}. Settings were restored before that, and users and faults come
 * from this startup.
 */
export function finishRestore(session: Session, work: PendingRestore): Promise<void> {
  const { target } = session;
  if (target.kind === 'cluster' && target.nodes === undefined)
    throw new KafkaError('INVALID_REQUEST', `it needs all brokers; restore the snapshot ${work.state} again`);
  const state = loadState(target, work.state);
  return Visit.during(session, async (visit) => {
    await visit.look();
    await restoreData(visit, state, work);
  });
}

/**
 * Also clears the recorded requests and rejected clients. Sequential, because brokers that share their rules must not
 * write concurrently.
 */
async function setFaults({ brokers }: ClusterView, faults: readonly RememberedFault[]): Promise<void> {
  for (const { operations, view } of brokers)
    await operations.forget(
      faults.flatMap(({ brokerId, rule }) => ((brokerId ?? view.nodeId) === view.nodeId ? rule : [])),
    );
}

/**
 * Removes the records, brings back the offsets of groups, and writes the seeds.
 * @param only the topics to empty and to seed; the default is all
 */
async function restoreContent(visit: Visit, state: State, only?: readonly string[], timeoutMs?: number): Promise<void> {
  const { target } = visit.session;
  const seeds = [...state.seeds.values()];
  const seededIds = new Set(seeds.flatMap(({ written }) => written?.groups ?? []));
  const traceOf = (view: ClusterView): string => {
    const groups = view.groups.filter(({ groupId }) => seededIds.has(groupId));
    return digestOf(JSON.stringify([seeds, [...state.topics.keys()].sort(), filledIn(view), groups]));
  };
  restoreSeedMemory(target, state);
  // A connected consumer gets the seeds again in each test, whatever the last test has done.
  const hasReaders = visit.view.brokers.some(({ view }) => view.hasReaders);
  if (seeds.length > 0 && only === undefined && !hasReaders && readMemo(target, 'seeded', traceOf(visit.view)) === true)
    return restoreGroups(visit, state, seededIds, () => false);
  const isChosen = (topic: string): boolean => only?.includes(topic) !== false;
  await empty(visit, isChosen);
  await restoreGroups(visit, state, only === undefined ? new Set() : seededIds, isChosen);
  if (seeds.length === 0) return;
  const liveIds = visit.view.groups.flatMap(({ groupId, members }) => (members.length > 0 ? groupId : []));
  const written = await writeSeeds(visit, state, liveIds, only);
  if (only !== undefined) return;
  await visit.look();
  if (isWorkUnwanted(visit.view, written)) {
    noteBusyGroups(visit, await awaitRest(visit, (isAgain) => readWork(visit, state, isAgain), timeoutMs));
    await empty(visit, (topic) => !written.topics.includes(topic));
    await visit.look();
  }
  writeMemo(target, 'seeded', traceOf(visit.view), true);
}

/** True when live groups consume the seeded records, although the seeds put all of their offsets at the end. */
function isWorkUnwanted({ groups }: ClusterView, written: WrittenSeeds): boolean {
  const readings = groups.flatMap(({ groupId, topics }) =>
    topics.flatMap((topic) => (written.topics.includes(topic) ? { groupId, topic } : [])),
  );
  return readings.length > 0 && readings.every((reading) => written.caughtUp.some((other) => isSame(other, reading)));
}
