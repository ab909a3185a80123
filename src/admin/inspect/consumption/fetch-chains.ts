/**
 * Attributes fetches to groups. A Fetch request has no group id, and many applications keep their library's default
 * client id, so a connection may match several consumers. Matching uses only the order of events and the offsets, never
 * a duration.
 */

import type { Steps } from '../../../common/base/async/steps.ts';
import { getOrInsert, groupBy } from '../../../common/base/get-or-insert.ts';
import type { DeliveryView, PartitionOwner } from '../../../server/broker/operations.ts';
import { type OffsetRanges, offsetRange, subtract, union } from './offset-ranges.ts';

/** A member of any group, with the time at which it first got the partition. */
export type AssignedMember = Omit<PartitionOwner, 'partitions'>;

/** The fetches of one connection from one partition. */
export interface FetchChain {
  /** The contiguous offset ranges that the broker sent, oldest first; each seek begins a new one. */
  readonly deliveries: readonly DeliveryView[];
  readonly first: DeliveryView;
  /** The members of any group that may have opened it. Empty for a consumer that no coordinator has seen joining. */
  readonly members: readonly AssignedMember[];
  /** The groups of those members. */
  readonly groupIds: ReadonlySet<string>;
}

/** A member, or a client that commits without joining, while it consumes a partition. */
export interface ConsumerSession {
  readonly groupId: string;
  /** Empty for a client that has not joined. */
  readonly memberId: string;
  readonly clientId: string;
  /** 0 for a member that joined under an earlier coordinator. */
  readonly connectedMs: number;
  /** The group's offset before the session, and the time of that commit if it is known. */
  readonly beforeOffset: number | null;
  readonly beforeMs: number;
  /** The times of its first and last commit; infinite while it is yet to commit. */
  readonly firstMs: number;
  readonly lastMs: number;
}

/** The fetches that all replicas of a partition reported. */
export interface PartitionFetches {
  readonly chains: readonly FetchChain[];
  /** The fetch history of every replica is complete after this time, and from this offset on. */
  readonly completeSinceMs: number;
  readonly completeFromOffset: number;
}

const NO_GROUPS: ReadonlySet<string> = new Set();

export function fetchedOffsetsOf(chains: readonly Pick<FetchChain, 'deliveries'>[]): OffsetRanges {
  const sets: OffsetRanges[] = [];
  for (const { deliveries } of chains)
    for (const it of deliveries) sets.push(offsetRange(it.firstOffset, it.endOffset));
  return union(...sets);
}

const closedMsOf = ({ first }: FetchChain): number => first.closedMs ?? Number.POSITIVE_INFINITY;
const lastActiveMs = ({ deliveries }: FetchChain): number =>
  deliveries.reduce((lastMs, { firstMs, sentMs }) => Math.max(lastMs, firstMs, sentMs), 0);

/** A consumer fetches a partition from a broker over one connection at a time, so concurrent chains belong to different consumers. */
export function areConcurrent(a: FetchChain, b: FetchChain): boolean {
  return a.first.nodeId === b.first.nodeId && a.first.firstMs < closedMsOf(b) && b.first.firstMs < closedMsOf(a);
}

/** True when a chain goes on where another has stopped. A broker may notice late that a client has given up a connection. */
function takesOver({ first }: FetchChain, earlier: FetchChain): boolean {
  const { responseOffset, endOffset } = earlier.deliveries.at(-1) ?? earlier.first;
  const continues = responseOffset <= first.firstOffset && first.firstOffset <= endOffset;
  return continues && !first.isFromEnd && lastActiveMs(earlier) <= first.firstMs;
}

/** True when the open chains that a member matches have more possible members than they need. */
function hasSpareMember(taken: readonly FetchChain[]): boolean {
  if (taken.length === 0 || taken.some(({ members }) => members.length > taken.length)) return true;
  const all = new Set<AssignedMember>();
  for (const { members } of taken) for (const member of members) if (all.add(member).size > taken.length) return true;
  return false;
}

/**
 * The chains of a partition, oldest first. A member matches a chain if it was assigned the partition by then, and had
 * no other connection for it.
 */
export function* fetchChainsOf(all: readonly DeliveryView[], owners: readonly AssignedMember[]): Steps<FetchChain[]> {
  const chains: FetchChain[] = [];
  // A takeover may also be another application, so it does not count as a member's connection.
  const opened: FetchChain[] = [];
  const openedByMember = new Map<AssignedMember, FetchChain[]>();
  const sorted = all.toSorted((a, b) => a.firstMs - b.firstMs);
  const recentOwners = owners.filter(({ endMs }) => endMs === undefined || endMs >= (sorted[0]?.firstMs ?? 0));
  for (const deliveries of groupBy(sorted, ({ nodeId, connection }) => `${nodeId} ${connection}`).values()) {
    const [first] = deliveries;
    if (first === undefined) continue;
    const chain: FetchChain = { deliveries, first, members: [], groupIds: NO_GROUPS };
    const isOpen = (other: FetchChain): boolean =>
      other.first.clientId === first.clientId && areConcurrent(chain, other);
    const isFree = (owner: AssignedMember): boolean => hasSpareMember(openedByMember.get(owner)?.filter(isOpen) ?? []);
    const members = recentOwners.filter((owner) => {
      const { clientId, assignedMs, endMs = first.firstMs } = owner;
      return clientId === first.clientId && assignedMs <= first.firstMs && first.firstMs <= endMs && isFree(owner);
    });
    if (members.length > 0) {
      const matched = { deliveries, first, members, groupIds: new Set(members.map(({ groupId }) => groupId)) };
      for (const member of members) getOrInsert(openedByMember, member, () => []).push(matched);
      opened.push(matched);
      chains.push(matched);
    } else {
      const previous = opened.findLast((other) => isOpen(other) && takesOver(chain, other));
      chains.push({ ...(previous ?? chain), deliveries, first });
    }
    yield;
  }
  return chains;
}

const matchesGroup = ({ groupIds }: FetchChain, groupId: string): boolean => groupIds.has(groupId);

export const matchesOnlyGroup = ({ groupIds }: FetchChain, groupId: string): boolean =>
  groupIds.size === 1 && groupIds.has(groupId);

/** True when a chain begins where a consumer does: at the committed offset, or else where `auto.offset.reset` puts it. */
function beginsSession({ deliveries }: FetchChain, { beforeOffset, beforeMs, firstMs }: ConsumerSession): boolean {
  return deliveries.some(({ firstOffset, endOffset, logStartOffset, isFromEnd, firstMs: startMs }) => {
    if (startMs > firstMs) return false;
    if (beforeOffset === null || beforeOffset < logStartOffset) return isFromEnd || firstOffset <= logStartOffset;
    return (
      firstOffset === beforeOffset || (startMs <= beforeMs && firstOffset < beforeOffset && beforeOffset <= endOffset)
    );
  });
}

/**
 * Matches chains to a session. `matching` are those that fit it, and `exclusive` those of them without a concurrent
 * one. For lack of a better match, it may also have received the records of `possible`.
 */
export function matchChains(session: ConsumerSession, all: readonly FetchChain[]) {
  const { groupId, memberId, clientId, connectedMs, lastMs } = session;
  const overlapping: FetchChain[] = all
    .filter((chain) => chain.first.firstMs <= lastMs && closedMsOf(chain) >= connectedMs)
    .map((chain) => ({ ...chain, deliveries: chain.deliveries.filter(({ firstMs }) => firstMs <= lastMs) }));
  const sameClientId = overlapping.filter(({ first }) => first.clientId === clientId);
  const begins = (chain: FetchChain): boolean => beginsSession(chain, session);
  const wasSeenJoining = memberId !== '' && connectedMs > 0;
  // A process that rejoins gets a new member id, and keeps its connections.
  const joined = sameClientId.filter(({ members }) =>
    members.some((it) => it.groupId === groupId && it.connectedMs === connectedMs),
  );
  const unclaimed = sameClientId.filter((chain) => chain.members.length === 0 || matchesGroup(chain, groupId));
  const candidates = wasSeenJoining && joined.some(begins) ? joined : unclaimed;
  const starts = candidates.filter(begins);
  const matching = candidates.filter(
    (chain) =>
      starts.includes(chain) ||
      (joined.includes(chain) && matchesOnlyGroup(chain, groupId)) ||
      starts.every((start) => !areConcurrent(chain, start) || takesOver(chain, start)),
  );
  // Some applications consume with one client, and commit with another.
  const anonymous = matching.length > 0 ? [] : overlapping.filter(({ members }) => members.length === 0);
  const possible = [...matching, ...anonymous, ...(wasSeenJoining || starts.length > 0 ? [] : sameClientId)];
  const exclusive = matching.filter((chain) =>
    matching.every((other) => other === chain || !areConcurrent(chain, other)),
  );
  return { matching, exclusive, possible, startMs: starts.at(-1)?.first.firstMs };
}

/**
 * The offsets about which the chains that match a session prove nothing. After lost history or a reconnect, a new connection may be that of
 * another application with the same client id.
 */
export function unprovenOffsets(
  { memberId, clientId, connectedMs, beforeOffset, beforeMs, lastMs }: ConsumerSession,
  matching: readonly FetchChain[],
  { chains, completeSinceMs, completeFromOffset }: PartitionFetches,
): OffsetRanges {
  // A member that has handed over the partition stays connected.
  const isActive = (chain: FetchChain): boolean => lastActiveMs(chain) >= beforeMs && chain.first.firstMs <= lastMs;
  const unjoined = chains.filter((it) => it.members.length === 0 && it.first.clientId === clientId && isActive(it));
  const own = memberId === '' ? unjoined : matching;
  // A client outside the group may have connected at any time.
  const sinceMs = memberId === '' ? 0 : connectedMs;
  const reconnects = own.filter(
    (chain) =>
      (connectedMs === 0 && beforeOffset !== null) ||
      (sinceMs < completeSinceMs && completeSinceMs <= chain.first.firstMs) ||
      own.some((it) => it.first.firstMs < chain.first.firstMs && !areConcurrent(it, chain)),
  );
  const shared = reconnects.filter(isActive).flatMap((chain) => {
    const others = unjoined.filter((it) => it.first !== chain.first && areConcurrent(chain, it));
    return others.flatMap((it) => (takesOver(chain, it) || takesOver(it, chain) ? [] : [chain, it]));
  });
  const lostOffset = sinceMs > 0 ? 0 : completeFromOffset;
  const endOffset = shared.flatMap((it) => it.deliveries).reduce((end, it) => Math.max(end, it.endOffset), lostOffset);
  if (Number.isFinite(lastMs)) return offsetRange(0, endOffset);
  // After the commit, the doubt is limited to the offset at which a new connection began, so that it adds no lag.
  const starts = reconnects
    .filter((chain) => !own.some((it) => it !== chain && takesOver(chain, it)))
    .map(({ first }) => Math.max(lostOffset, first.firstOffset));
  return offsetRange(0, Math.max(Math.min(endOffset, beforeOffset ?? 0), ...starts));
}

/** The offsets that a chain has jumped over, without those that its consumer may have received from another broker or before a reconnect. */
export function skippedOffsetsOf(chain: FetchChain, fromOffset: number, matching: readonly FetchChain[]): OffsetRanges {
  const { first, deliveries } = chain;
  const furthestOffset = Math.max(...deliveries.map(({ firstOffset }) => firstOffset));
  if (furthestOffset <= fromOffset) return [];
  const sequential = matching.filter((other) => !areConcurrent(chain, other));
  const later = sequential.filter((other) => lastActiveMs(other) >= first.firstMs);
  const atStart = subtract(offsetRange(fromOffset, first.firstOffset), fetchedOffsetsOf(sequential));
  const inside = subtract(
    offsetRange(Math.max(fromOffset, first.firstOffset), furthestOffset),
    fetchedOffsetsOf(later),
  );
  return subtract(union(atStart, inside), fetchedOffsetsOf([chain]));
}

/**
 * The first delivery after a gap. Where a concurrent chain found more of the gap deleted, its delivery counts: either chain may be the
 * group's, and those records were deleted unread in both cases.
 */
export function deliveryAfterGap(
  offset: number,
  endOffset: number,
  matching: readonly FetchChain[],
): DeliveryView | undefined {
  const [first, ...later] = matching
    .flatMap((chain) => {
      const delivery = chain.deliveries.find(({ firstOffset }) => firstOffset >= endOffset);
      return delivery === undefined ? [] : { chain, delivery };
    })
    .sort((a, b) => a.delivery.firstMs - b.delivery.firstMs);
  if (first === undefined) return undefined;
  const deletedUntil = ({ logStartOffset }: DeliveryView): number =>
    Math.min(endOffset, Math.max(offset, logStartOffset));
  return later
    .filter(({ chain }) => areConcurrent(chain, first.chain))
    .reduce((most, { delivery }) => (deletedUntil(delivery) > deletedUntil(most) ? delivery : most), first.delivery);
}

/** The offsets that the members of a group may have received until some time, without committing them. */
export function sentToMembers(groupId: string, untilMs: number, all: readonly FetchChain[]): OffsetRanges {
  const chains = all.filter((chain) => matchesGroup(chain, groupId));
  const isLate = ({ members }: FetchChain, timeMs: number): boolean =>
    members.every((member) => member.groupId !== groupId || timeMs > (member.endMs ?? timeMs));
  const timely = chains.filter((chain) => !isLate(chain, lastActiveMs(chain)));
  // A concurrent chain that went on after the group's member had ended belongs to the other group.
  const isOfOtherGroup = (chain: FetchChain): boolean =>
    !timely.includes(chain) && timely.some((other) => areConcurrent(chain, other));
  const received = chains.flatMap((chain) =>
    (!matchesOnlyGroup(chain, groupId) && isOfOtherGroup(chain) ? [] : chain.deliveries)
      .filter(({ firstMs }) => firstMs <= untilMs)
      // The response to a client's last fetch may be sent after it has left.
      .map((it) => (isLate(chain, it.sentMs) ? { ...it, endOffset: it.responseOffset } : it)),
  );
  return fetchedOffsetsOf([{ deliveries: received }]);
}
