/**
 * The oracle's only rule for when an offset may be `unknown`: the causes in "Unknown records" of docs/reference/doctor.md. A cause
 * never permits a wrong definite answer.
 */
import type { PartitionLedger } from './ledger.ts';

/** The steps of a history record the offsets that each of these events affects. */
export type Doubt =
  | 'a new coordinator'
  | 'fetched records without a commit'
  | 'a commit for the fetches of another client'
  | 'a seek of a twin'
  | 'a reconnect without an own commit';

type Covers = (ledger: PartitionLedger, offset: number) => boolean;

const isGone: Covers = ({ logStart }, offset) => offset < logStart;
const isCommitted: Covers = ({ committed = 0 }, offset) => offset < committed;
const isReached: Covers = (it, offset) => isGone(it, offset) || offset < it.furthest;

const CAUSES: Readonly<Record<string, Covers>> = {
  'lost history': (it, offset) => it.isForgotten(offset),
  'fetched without a commit': (it, offset) =>
    it.hasDoubt('fetched records without a commit', offset) || (isGone(it, offset) && it.fetchedFillers.has(offset)),
  'committed by another client': (it, offset) => it.hasDoubt('a commit for the fetches of another client', offset),
  'shared client id': (it, offset) =>
    it.hasDoubt('a seek of a twin', offset) ||
    (it.fetchedByTwins.has(offset) && !(isCommitted(it, offset) && it.processed.has(offset))),
};

/** The last two causes: a reconnected consumer with `assign()`, and a shared client id with a reconnect or `assign()`. */
export function isUnattributable({
  group,
  hasReconnected,
  hasNamesakes,
  hasTwin,
  isReadByTwin,
}: PartitionLedger): boolean {
  const isClientIdShared = hasNamesakes || hasTwin || isReadByTwin;
  return (group.usesAssign && hasReconnected) || (isClientIdShared && (hasReconnected || group.usesAssign));
}

/** The only offsets that those two causes cover in a pinned history. Nothing is to be added here. */
const isUnknownWhenPinned: Covers = (it, offset) =>
  it.hasDoubt('a reconnect without an own commit', offset) ||
  (it.hasNamesakes && !isCommitted(it, offset) && isReached(it, offset)) ||
  (it.hasTwin && it.committed === undefined && offset < (it.consumer?.start ?? 0)) ||
  // One connection has jumped over it and another has fetched it. A commit with their client id fits both.
  (it.jumpedByPredecessors.has(offset) && it.fetched.has(offset));

export const mayBeUnknown: Covers = (it, offset) => {
  // A record after a committed offset waits, whoever has fetched it.
  const isLag = it.committed !== undefined && !isCommitted(it, offset) && !it.passed.has(offset);
  if (!isGone(it, offset) && (isLag || it.slots[offset] === 'filler')) return false;
  if (Object.values(CAUSES).some((covers) => covers(it, offset))) return true;
  return it.group.isPinned ? isUnknownWhenPinned(it, offset) : isUnattributable(it) && isReached(it, offset);
};
