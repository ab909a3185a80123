/** The verdicts on a program that lives, but works on its records for so long that it loses its place in the group. */
import { count } from '../../base/text/counts.ts';
import { durationText } from '../../base/text/durations.ts';
import type { Life } from '../../broker/operations.ts';
import type { Terminal } from '../words.ts';
import { firstArrival, lastMoveMs, maxOf, type Waiting } from './marks.ts';
import * as say from './phrases.ts';
import { isOpenedBy } from './readers.ts';
import { goesOn, LOOP_OVER_MS, ROUNDS, rowOf, runsOf } from './runs.ts';
import type { GroupEvidence, Judgement } from './types.ts';

/** A program that leaves by its own will commits at its end, and closes its connections within this time. */
const CLOSING_MS = 2500;
/** The Java client says why it leaves a classic group. Other clients, and the new protocol, give no reason. */
const POLL_TIMEOUT = /poll timeout/;
const NO_REASON = /^leaves(?:; client reason: not provided)?$/;
const TIMED_OUT = /no heartbeat|in time/;

const CAUSES = {
  poll: 'needs longer for its records than max.poll.interval.ms allows',
  session: 'is busy or frozen for longer than its session lasts, without a heartbeat',
  unsaid: 'gives up its place in the middle of its records, as a client does after max.poll.interval.ms',
} as const;

/** The cause for which a member may have lost its place. `unsaid` only counts when its process is seen to live on. */
function causeOf({ end, closedMs, assignedMs }: Life, { partitions }: GroupEvidence): keyof typeof CAUSES | undefined {
  if (end === null || closedMs !== null) return undefined;
  if (POLL_TIMEOUT.test(end.text)) return 'poll';
  if (end.kind === 'expired') return TIMED_OUT.test(end.text) ? 'session' : undefined;
  const hasJustCommitted = partitions.some(({ moves }) =>
    moves.some(([timeMs]) => timeMs <= end.timeMs && end.timeMs - timeMs < CLOSING_MS),
  );
  return NO_REASON.test(end.text) && end.timeMs - assignedMs >= CLOSING_MS && !hasJustCommitted ? 'unsaid' : undefined;
}

/** A program that has lost its place several times in a row, and has come back each time. */
export function overrunsOften(
  evidence: GroupEvidence,
  waiting: readonly Waiting[],
  terminal: Terminal,
): Judgement | undefined {
  const { nowMs, account } = evidence;
  const livesOn = (life: Life): boolean =>
    (account?.lives ?? []).some(
      (it) => it.clientId === life.clientId && it.connectedMs === life.connectedMs && it !== life,
    );
  const runs = runsOf(evidence, []).flatMap((run) => {
    const cause = run.life && causeOf(run.life, evidence);
    return run.life && cause && (cause !== 'unsaid' || livesOn(run.life)) ? { ...run, cause } : [];
  });
  const row = rowOf(runs);
  const [first, last] = [row[0], row.at(-1)];
  if (first === undefined || last === undefined || !goesOn(row, LOOP_OVER_MS, nowMs)) return undefined;
  const [next] = waiting.toSorted((a, b) => lastMoveMs(b) - lastMoveMs(a));
  const hasWaited = waiting.some((it) => firstArrival(it, nowMs).fromMs <= last.endMs);
  if (next === undefined || !hasWaited || row.length < (last.cause === 'unsaid' ? ROUNDS : 2)) return undefined;
  const limit = last.cause === 'session' ? 'the session timeout' : 'that limit';
  return {
    kind: 'rebalancing',
    severity: 'problem',
    rule: 'group-rebalances-often',
    sinceMs: first.endMs,
    client: last.clientId,
    topics: say.topicsOf(waiting),
    sentence: `${say.groupText(evidence)} rebalances again and again: ${say.clientText(last)} ${CAUSES[last.cause]}. It has lost its partitions ${count(row.length)} times in ${durationText(nowMs - first.endMs)}, and may read records twice. Let it take fewer records at once, or raise ${limit}.`,
    evidence: [`the last one ${last.reason}`, say.nextText(waiting), say.waitingText(waiting, nowMs)],
    ...say.showRecordCommand(terminal, say.placeOf(next)),
  };
}

/** A group without members whose last member still has the records that it was working on. */
export function putOut(
  evidence: GroupEvidence,
  waiting: readonly Waiting[],
  terminal: Terminal,
): Judgement | undefined {
  const { nowMs, account, partitions } = evidence;
  const life = account?.lives.at(-1);
  const cause = life && causeOf(life, evidence);
  const endMs = life?.end?.timeMs ?? nowMs;
  if (life === undefined || cause === undefined || (cause === 'unsaid' && nowMs - endMs < CLOSING_MS)) return undefined;
  const held = waiting.filter(({ readings, next }) =>
    readings.some(
      (it) =>
        it.clientId === life.clientId &&
        it.closedMs === null &&
        isOpenedBy(life, it) &&
        it.lastMs < endMs + CLOSING_MS &&
        it.sentOffset > next,
    ),
  );
  const [first] = held.toSorted((a, b) => lastMoveMs(b) - lastMoveMs(a));
  if (first === undefined) return undefined;
  const place = say.placeOf(first);
  const sinceMs = Math.min(
    endMs,
    Math.max(maxOf(partitions, lastMoveMs), firstArrival(first, nowMs).toMs, life.assignedMs),
  );
  return {
    kind: 'standing',
    severity: 'warning',
    rule: 'group-stands-still',
    sinceMs,
    place,
    client: life.clientId,
    topics: say.topicsOf(held),
    sentence: `${say.stoodText(evidence, place, sinceMs)}. Its client ${say.clientText(life)} is still connected, but no member any more: it ${CAUSES[cause]}.${say.elsewhereText(held, first)}`,
    evidence: [say.waitingText(waiting, nowMs), say.nextText(waiting)],
    ...say.showRecordCommand(terminal, place),
  };
}
