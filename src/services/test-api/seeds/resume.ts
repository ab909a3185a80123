/**
 * At startup, resumes a seed, reseed or snapshot restore that a kill or a failure interrupted. The pending marker file
 * records the operation (`work`) and, if the broker kept running after the failure, a digest of its data (`left`).
 */

import { listTopics } from '../../../client/admin/topics/list-topics.ts';
import { listOffsetsAt } from '../../../client/admin/topics/offsets.ts';
import { unwrapResults } from '../../../client/results.ts';
import { pollUntil } from '../../../common/base/async/deadline.ts';
import { messageOf } from '../../../common/base/errors.ts';
import { INTERNAL_TOPICS } from '../../../common/base/internal-topics.ts';
import { identifyProcess } from '../../../common/base/system/processes/process-identity.ts';
import type { Message } from '../../../common/base/text/hint.ts';
import { withClusterLock } from '../cluster-lock.ts';
import type { TestApiSession } from '../session.ts';
import { SnapshotContext } from '../snapshots/context.ts';
import { resumeRestore } from '../snapshots/restore.ts';
import { resumeSeeds } from './apply/resumable.ts';
import { reseed } from './reseed.ts';
import { brokerContentDigest } from './store/content.ts';
import {
  interruptedMessage,
  markBrokerContinued,
  markOperationFailed,
  type PendingMarker,
  type PendingOperation,
  readPendingMarker,
} from './store/pending.ts';
import { readSeedStore } from './store/seed-store.ts';

/** Another process's operation counts as abandoned after this long without a heartbeat. */
const HEARTBEAT_TIMEOUT_MS = 3000;
const MAX_WAIT_MS = 600_000;

/** Waits until no other node is running the pending operation, and returns its marker if it is still there. */
async function awaitAbandonedMarker({ target, clock }: TestApiSession): Promise<PendingMarker | undefined> {
  await pollUntil({ clock, timeoutMs: MAX_WAIT_MS, pauseMs: 50 }, () => {
    const { pid = process.pid, activeUntilMs = 0 } = readPendingMarker(target) ?? {};
    return (
      pid === process.pid ||
      Math.abs(clock.nowMs() - activeUntilMs) > HEARTBEAT_TIMEOUT_MS ||
      identifyProcess(pid) === undefined
    );
  });
  return readPendingMarker(target);
}

/**
 * A reseed or restore deletes existing data, so it is resumed only when nothing can have changed since the
 * interruption. Returns why resuming is unsafe; undefined when it is safe.
 */
async function reasonNotToResume(
  session: TestApiSession,
  { left: contentDigest, activeUntilMs }: PendingMarker,
): Promise<string | undefined> {
  const { kind, nodes, idleSinceMs = Infinity, brokers } = session.target;
  const reason = `the ${kind} has run on since, and later changes would be lost`;
  if (nodes !== undefined) return contentDigest === undefined && idleSinceMs <= activeUntilMs ? undefined : reason;
  if (!(await brokers()[0]?.operations.health())?.isOnlyBroker) return 'other brokers may have run on since';
  // With a single broker the operation runs in the broker's process, so both ended together.
  if (contentDigest === undefined) return undefined;
  if (contentDigest === null) return reason;
  const [only] = (await SnapshotContext.run(session, (context) => context.refresh())).brokers;
  return only !== undefined && brokerContentDigest(only.view) === contentDigest ? undefined : reason;
}

/**
 * Finds a topic with records between two timestamps. A seed would count them as its own, and a reseed or restore would
 * delete them.
 */
function topicWrittenBetween(
  session: TestApiSession,
  operation: PendingOperation,
  fromMs: number,
  toMs: number,
): Promise<string | undefined> {
  const seeded = readSeedStore(session.target).seeds.flatMap(({ unfinished }) => unfinished?.topics ?? []);
  return session.withClient(async (client) => {
    const partitions = (await listTopics(client))
      .filter(({ name }) => (operation.kind === 'seed' ? seeded.includes(name) : !INTERNAL_TOPICS.has(name)))
      .flatMap(({ name: topic }) =>
        (client.metadata.topics.get(topic)?.partitions ?? []).map((_, partition) => ({ topic, partition })),
      );
    const found =
      partitions.length === 0 ? [] : unwrapResults(await listOffsetsAt(client, partitions, Math.round(fromMs) + 1));
    const [name] = [...found].find(([, { offset, timestamp }]) => offset >= 0 && timestamp < toMs) ?? [];
    return name?.replace(/-\d+$/, '');
  });
}

/**
 * Returns messages for the user, including failures. Throws only when the session has ended.
 * @param startedMs when startup began. Later records count as written during the operation.
 */
export function resumeAtStartup(session: TestApiSession, startedMs: number): Promise<Message[]> {
  return withClusterLock(session, async () => {
    const pending = await awaitAbandonedMarker(session);
    if (pending === undefined) return [];
    const { work: operation, activeUntilMs } = pending;
    if (operation === undefined) return [interruptedMessage(pending, 'its progress file is damaged')];
    let isSafe = false;
    try {
      const topic = await topicWrittenBetween(session, operation, activeUntilMs, startedMs);
      if (topic !== undefined)
        return [interruptedMessage(pending, `the topic ${topic} has received other records since`)];
      const reason = operation.kind === 'seed' ? undefined : await reasonNotToResume(session, pending);
      if (reason !== undefined) return [interruptedMessage(pending, reason)];
      isSafe = true;
      if (operation.kind === 'seed') await resumeSeeds(session);
      else if (operation.kind === 'reseed')
        await reseed(session, { schemas: operation.schemas }, { keepsFaults: true });
      else await resumeRestore(session, operation);
      return [`the last ${operation.kind} was interrupted, and is finished now`];
    } catch (error) {
      session.checkOpen();
      return [interruptedMessage(pending, messageOf(error))];
    } finally {
      // The next startup must not take a remaining marker for one left by a kill.
      if (isSafe) await markOperationFailed(session.target);
      else if (pending.left === undefined && !session.isEnded) markBrokerContinued(session.target, null);
    }
  });
}
