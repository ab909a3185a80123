/** At startup, resumes a seed, reseed or restore that a kill or a failure interrupted. */
import { messageOf } from '../../base/errors.ts';
import { INTERNAL_TOPICS } from '../../base/internal-topics.ts';
import { identifyProcess } from '../../base/system/processes/process-identity.ts';
import { pollUntil } from '../../base/waiting/deadline.ts';
import { listTopics } from '../../client/admin/topics/list-topics.ts';
import { listOffsetsAt } from '../../client/admin/topics/offsets.ts';
import { allSucceeded } from '../../client/results.ts';
import type { Session } from '../session.ts';
import { finishRestore } from '../states/restore.ts';
import { Visit } from '../states/visit.ts';
import { inTurn } from '../turns.ts';
import { contentOf } from './keeping/content.ts';
import { readMemory } from './keeping/memory.ts';
import { noteFailure, noteOutlived, type Pending, readPending, unfinishedText, type Work } from './keeping/pending.ts';
import { reseed } from './reseed.ts';
import { finishSeeds } from './writing/remembered.ts';

/** Another process's operation counts as abandoned after this long without a heartbeat. */
const SILENCE_MS = 3000;
const MAX_WAIT_MS = 600_000;

/** Waits until no other node is running the pending operation, and returns its marker if it is still there. */
async function abandoned({ target, clock }: Session): Promise<Pending | undefined> {
  await pollUntil({ clock, timeoutMs: MAX_WAIT_MS, pauseMs: 50 }, () => {
    const { pid = process.pid, untilMs = 0 } = readPending(target) ?? {};
    return pid === process.pid || Math.abs(clock.nowMs() - untilMs) > SILENCE_MS || identifyProcess(pid) === undefined;
  });
  return readPending(target);
}

/**
 * A reseed or restore deletes existing data, so it is resumed only when nothing can have changed since the
 * interruption. Returns why resuming is unsafe; undefined when it is safe.
 */
async function doubtOf(session: Session, { left, untilMs }: Pending): Promise<string | undefined> {
  const { kind, nodes, idleSinceMs = Infinity, brokers } = session.target;
  const doubt = `the ${kind} has run on since, and later changes would be lost`;
  if (nodes !== undefined) return left === undefined && idleSinceMs <= untilMs ? undefined : doubt;
  if (!(await brokers()[0]?.operations.condition())?.isAlone) return 'other brokers may have run on since';
  // With a single broker the operation runs in the broker's process, so both ended together.
  if (left === undefined) return undefined;
  if (left === null) return doubt;
  const [only] = (await Visit.during(session, (visit) => visit.look())).brokers;
  return only !== undefined && contentOf(only.view) === left ? undefined : doubt;
}

/**
 * Finds a topic with records between two timestamps. A seed would count them as its own, and a reseed or restore would
 * delete them.
 */
function topicWrittenBetween(session: Session, work: Work, fromMs: number, toMs: number): Promise<string | undefined> {
  const seeded = readMemory(session.target).seeds.flatMap(({ unfinished }) => unfinished?.topics ?? []);
  return session.withClient(async (client) => {
    const partitions = (await listTopics(client))
      .filter(({ name }) => (work.kind === 'seed' ? seeded.includes(name) : !INTERNAL_TOPICS.has(name)))
      .flatMap(({ name: topic }) =>
        (client.metadata.topics.get(topic)?.partitions ?? []).map((_, partition) => ({ topic, partition })),
      );
    const found =
      partitions.length === 0 ? [] : allSucceeded(await listOffsetsAt(client, partitions, Math.round(fromMs) + 1));
    const [name] = [...found].find(([, { offset, timestamp }]) => offset >= 0 && timestamp < toMs) ?? [];
    return name?.replace(/-\d+$/, '');
  });
}

/**
 * Returns messages for the user, including failures. Throws only when the session has ended.
 * @param startedMs when startup began. Later records count as written during the operation.
 */
export function finishAtStart(session: Session, startedMs: number): Promise<string[]> {
  return inTurn(session, async () => {
    const pending = await abandoned(session);
    if (pending === undefined) return [];
    const { work, untilMs } = pending;
    if (work === undefined) return [unfinishedText(pending, 'its progress file is damaged')];
    let isHarmless = false;
    try {
      const topic = await topicWrittenBetween(session, work, untilMs, startedMs);
      if (topic !== undefined) return [unfinishedText(pending, `the topic ${topic} has received other records since`)];
      const doubt = work.kind === 'seed' ? undefined : await doubtOf(session, pending);
      if (doubt !== undefined) return [unfinishedText(pending, doubt)];
      isHarmless = true;
      if (work.kind === 'seed') await finishSeeds(session);
      else if (work.kind === 'reseed') await reseed(session, { schemas: work.schemas }, { keepsFaults: true });
      else await finishRestore(session, work);
      return [`the last ${work.kind} was interrupted, and is finished now`];
    } catch (error) {
      session.checkOpen();
      return [unfinishedText(pending, messageOf(error))];
    } finally {
      // The next startup must not take a remaining marker for one left by a kill.
      if (isHarmless) await noteFailure(session.target);
      else if (pending.left === undefined && !session.isEnded) noteOutlived(session.target, null);
    }
  });
}
