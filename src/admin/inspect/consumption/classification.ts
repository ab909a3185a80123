/**
 * Classifies the offsets of one partition for one group as read, waiting (lag), skipped, deleted or unknown, by
 * comparing its commits with the fetches that brokers recorded. A delivery is a contiguous offset range sent to one
 * connection, a fetch chain is all deliveries of one connection, and a commit series is the consecutive commits of one
 * consumer.
 */
import { isOffsetTool, TEST_API_CLIENT_ID } from '../../../common/base/client-ids.ts';
import type {
  BrokerDiagnostics,
  CommitSeries,
  MemberSession,
  OffsetSample,
} from '../../../server/broker/operations.ts';
import type { SkipCause, TopicRecreation, UnknownCause } from '../consumption-types.ts';
import type { LogOffsets } from '../topics.ts';
import {
  areConcurrent,
  type ConsumerSession,
  deliveryAfterGap,
  type FetchChain,
  fetchedOffsetsOf,
  matchChains,
  matchesOnlyGroup,
  type PartitionFetches,
  sentToMembers,
  skippedOffsetsOf,
  unprovenOffsets,
} from './fetch-chains.ts';
import { intersect, type OffsetRanges, offsetRange, sizeOf, subtract, union } from './offset-ranges.ts';

/** The commit and fetch history that the coordinator and all replicas of a partition reported. */
export interface PartitionHistory extends PartitionFetches {
  readonly groupId: string;
  readonly series: readonly CommitSeries[];
  /** The group's current consumer. Without one and without a commit, its last member. */
  readonly consumer: Pick<ConsumerSession, 'memberId' | 'clientId' | 'connectedMs' | 'lastMs'> | undefined;
  /** The members that joined under an earlier coordinator. No chain names them, because their assignments are not recorded. */
  readonly restoredMembers: readonly Pick<MemberSession, 'clientId' | 'end'>[];
  /** The time at which a member first got partitions of the topic. */
  readonly firstAssignedMs: number | undefined;
  readonly deletions: readonly OffsetSample[];
  readonly recreated?: TopicRecreation | undefined;
}

export class OffsetClassification {
  read: OffsetRanges = [];
  waiting: OffsetRanges = [];
  deleted: OffsetRanges = [];
  /** The offsets that were deleted before the group committed them, whether or not it had fetched them. */
  deletedUncommitted: OffsetRanges = [];
  /** The offsets that a consumer passed without a fetch, after an earlier one had fetched and not committed them. */
  passedUncommitted: OffsetRanges = [];
  /** The unknown offsets that the group may yet consume. */
  possibleLag: OffsetRanges = [];
  readonly skipped = new Map<SkipCause, OffsetRanges>();
  /** The offsets that a consumer with the group's client id has skipped by starting at the end, while another one has read them. */
  ambiguousSkip: { readonly clientId: string; readonly offsets: OffsetRanges } | undefined;
  lastDataLossAtMs: number | null = null;
  unknownCause: UnknownCause = 'history-lost';
  /** All offsets to classify. */
  #all: OffsetRanges;
  readonly #excludedOffsets: OffsetRanges;

  /** @param testStartOffset the first offset after the last test cleanup; earlier offsets are ignored */
  constructor({ startOffset, endOffset }: LogOffsets, testStartOffset: number) {
    this.#excludedOffsets = [...offsetRange(0, testStartOffset), [endOffset, Number.POSITIVE_INFINITY]];
    this.#all = subtract(offsetRange(startOffset, endOffset), this.#excludedOffsets);
  }

  get unknown(): OffsetRanges {
    return subtract(this.#all, this.read, this.waiting, this.deleted, ...this.skipped.values());
  }

  /** Moves offsets into one class. Only an offset reset turns consumed records into lag again. */
  mark(kind: SkipCause | 'read' | 'waiting' | 'deleted' | 'unknown', offsets: OffsetRanges): OffsetRanges {
    const marked = subtract(offsets, this.#excludedOffsets, kind === 'waiting' ? [] : this.read);
    if (marked.length === 0) return marked;
    this.#all = union(this.#all, marked);
    for (const field of ['read', 'waiting', 'deleted'] as const) this[field] = subtract(this[field], marked);
    for (const [cause, ranges] of this.skipped) this.skipped.set(cause, subtract(ranges, marked));
    if (kind === 'read' || kind === 'waiting' || kind === 'deleted') this[kind] = union(this[kind], marked);
    else if (kind !== 'unknown') this.skipped.set(kind, union(this.skipped.get(kind) ?? [], marked));
    return marked;
  }

  markUnknown(offsets: OffsetRanges, cause: UnknownCause): OffsetRanges {
    const marked = this.mark('unknown', offsets);
    if (marked.length > 0) this.unknownCause = cause;
    return marked;
  }

  notePassed(offsets: OffsetRanges): void {
    this.passedUncommitted = union(this.passedUncommitted, offsets);
  }

  /** Notes the unknown ones of some offsets that were found deleted at a time, while they were not committed. */
  noteDeletedUncommitted(offsets: OffsetRanges, timeMs: number | null): void {
    const unknown = offsets.length === 0 ? offsets : intersect(offsets, this.unknown);
    if (unknown.length === 0) return;
    this.deletedUncommitted = union(this.deletedUncommitted, unknown);
    if (timeMs !== null) this.lastDataLossAtMs = Math.max(timeMs, this.lastDataLossAtMs ?? 0);
  }
}

/** The log start offset at a time, or a later one when the history is truncated. */
function logStartAt(timeMs: number, { deletions }: PartitionHistory, log: LogOffsets): number {
  return deletions.find(([movedMs]) => movedMs > timeMs)?.[1] ?? log.startOffset;
}

/** An offset that the log start had certainly reached at a time. */
function provenLogStartAt(timeMs: number, history: PartitionHistory, log: LogOffsets): number {
  if (Math.max(history.completeSinceMs, history.deletions[0]?.[0] ?? 0) <= timeMs)
    return logStartAt(timeMs, history, log);
  const earlier = history.chains.flatMap(({ deliveries }) => deliveries.filter(({ firstMs }) => firstMs <= timeMs));
  return Math.max(0, ...earlier.map(({ logStartOffset }) => logStartOffset));
}

/** The offsets that the group's consumers may have received until the end of a session, whether or not they committed them. */
function sentToGroup(history: PartitionHistory, { lastMs }: { lastMs: number }): OffsetRanges {
  const { groupId, chains, series, restoredMembers } = history;
  const committers = series.filter(({ memberId, firstMs }) => memberId === '' && firstMs <= lastMs);
  const clientIds = new Set(committers.flatMap(({ clientId }) => (isOffsetTool(clientId) ? [] : clientId)));
  // Without restored members, the coordinator does not know who made the commits before its history.
  const { beforeOffset = null, firstMs: historyMs = 0 } = (restoredMembers.length === 0 && series[0]) || {};
  const mayBeOwn = ({ clientId, firstMs, firstOffset, closedMs }: FetchChain['first']): boolean =>
    clientIds.has(clientId) ||
    restoredMembers.some((it) => it.clientId === clientId && firstMs <= (it.end?.timeMs ?? lastMs)) ||
    (beforeOffset !== null && firstOffset <= beforeOffset && closedMs !== null && closedMs <= historyMs);
  const unjoined = chains.filter(
    ({ members, first }) => members.length === 0 && first.firstMs <= lastMs && mayBeOwn(first),
  );
  return union(sentToMembers(groupId, lastMs, chains), fetchedOffsetsOf(unjoined));
}

/**
 * Classifies offsets that a consumer has passed and that no delivery covers. The delivery after each gap shows the
 * cause. A start at the log end proves a skip, unless the member began earlier; any other gap is a skip only where no
 * replica has lost its history.
 */
function classifyGaps(
  classification: OffsetClassification,
  gaps: OffsetRanges,
  session: ConsumerSession,
  matching: readonly FetchChain[],
  history: PartitionHistory,
  log: LogOffsets,
): OffsetRanges {
  const { memberId, connectedMs, beforeOffset, firstMs } = session;
  const deliveries = matching.flatMap((chain) => chain.deliveries).sort((a, b) => a.firstMs - b.firstMs);
  // A client outside the group, or a member from before the history, may have fetched at any time.
  const hadEarlierMembers = history.restoredMembers.length > 0 || (history.series[0]?.beforeOffset ?? null) !== null;
  const mayHaveFetchedEarlier = memberId === '' || hadEarlierMembers;
  const isComplete = history.completeSinceMs <= (mayHaveFetchedEarlier ? 0 : connectedMs);
  const withoutHistory = gaps.map(([offset, endOffset]) => {
    const after = deliveryAfterGap(offset, endOffset, matching);
    const logStartOffset = after?.logStartOffset ?? logStartAt(firstMs, history, log);
    // A client follows auto.offset.reset when it has no commit, or when its offset is deleted.
    const followsReset = (beforeOffset === null && after === deliveries[0]) || offset < logStartOffset;
    const isFromEnd = followsReset && after?.isFromEnd === true;
    const isCertain = isComplete || (isFromEnd && offset >= logStartOffset);
    const from = isCertain ? offset : Math.min(endOffset, Math.max(offset, history.completeFromOffset));
    if (classification.mark('deleted', offsetRange(from, Math.min(endOffset, logStartOffset))).length > 0)
      classification.lastDataLossAtMs = after?.firstMs ?? firstMs;
    const withoutFetch = memberId === '' ? 'reset' : beforeOffset === null ? 'latest' : 'seek';
    const cause = matching.length === 0 ? withoutFetch : isFromEnd ? 'latest' : 'seek';
    classification.mark(cause, offsetRange(Math.max(from, logStartOffset), endOffset));
    return offsetRange(offset, from);
  });
  return classification.markUnknown(union(...withoutHistory), 'history-lost');
}

/**
 * The offsets that only some of a session's chains jumped over. Records a start at the log end that also matches
 * another group's member.
 */
function ambiguousOffsets(
  classification: OffsetClassification,
  session: ConsumerSession,
  matching: readonly FetchChain[],
  from: number,
): OffsetRanges {
  const { groupId, clientId } = session;
  const atEnd = matching.filter((chain) => chain.first.isFromEnd && chain.members.length > 0);
  const shared = atEnd.filter((chain) => !matchesOnlyGroup(chain, groupId));
  const offsets = union(
    ...shared.map((chain) =>
      intersect(skippedOffsetsOf(chain, from, matching), offsetRange(0, chain.first.firstOffset)),
    ),
  );
  if (offsets.length > 0) classification.ambiguousSkip = { clientId, offsets };
  return union(...matching.map((chain) => skippedOffsetsOf(chain, from, matching)));
}

/**
 * A standalone consumer begins a new commit series with each connection. Its session began with the first consecutive
 * one.
 */
function sessionOf(
  consumer: Omit<ConsumerSession, 'groupId' | 'beforeMs'>,
  earlier: readonly CommitSeries[],
  groupId: string,
): ConsumerSession {
  const isSame = ({ memberId, clientId }: CommitSeries): boolean =>
    memberId === consumer.memberId && clientId === consumer.clientId;
  const { connectedMs } = earlier[earlier.findLastIndex((other) => !isSame(other)) + 1] ?? consumer;
  const { memberId, clientId, beforeOffset, firstMs, lastMs } = consumer;
  return {
    groupId,
    memberId,
    clientId,
    connectedMs,
    beforeOffset,
    firstMs,
    lastMs,
    beforeMs: earlier.at(-1)?.lastMs ?? 0,
  };
}

function classifyReset(
  classification: OffsetClassification,
  series: CommitSeries,
  history: PartitionHistory,
  log: LogOffsets,
): void {
  const { beforeOffset, highestOffset, clientId, firstMs } = series;
  const passed = offsetRange(
    beforeOffset ?? logStartAt(Math.min(history.firstAssignedMs ?? firstMs, firstMs), history, log),
    highestOffset,
  );
  const withoutHistory = intersect(passed, offsetRange(0, beforeOffset === null ? 0 : history.completeFromOffset));
  const received = intersect(passed, sentToGroup(history, series));
  const gaps = subtract(passed, received, withoutHistory);
  const deleted = classification.mark('deleted', intersect(gaps, offsetRange(0, logStartAt(firstMs, history, log))));
  if (deleted.length > 0) classification.lastDataLossAtMs = firstMs;
  classification.mark(clientId === TEST_API_CLIENT_ID ? 'seed' : 'reset', subtract(gaps, deleted));
  classification.markUnknown(withoutHistory, 'history-lost');
  classification.markUnknown(received, 'uncommitted');
}

function classifySeries(
  classification: OffsetClassification,
  series: CommitSeries,
  history: PartitionHistory,
  log: LogOffsets,
): void {
  const earlier = history.series.slice(0, history.series.indexOf(series));
  const session = sessionOf(series, earlier, history.groupId);
  const { matching, exclusive, possible, startMs } = matchChains(session, history.chains);
  const unproven = unprovenOffsets(session, matching, history);
  const from =
    series.beforeOffset ??
    logStartAt(Math.min(history.firstAssignedMs ?? startMs ?? series.firstMs, series.firstMs), history, log);
  const [passed, committed] = [offsetRange(from, series.highestOffset), offsetRange(0, series.highestOffset)];
  const jumped = ambiguousOffsets(classification, session, matching, from);
  const ambiguous = intersect(committed, fetchedOffsetsOf(matching), jumped);
  const fetched = union(
    intersect(passed, fetchedOffsetsOf(matching)),
    intersect(committed, fetchedOffsetsOf(exclusive)),
  );
  classification.mark('read', subtract(fetched, ambiguous, unproven));
  const received = union(fetchedOffsetsOf(possible), sentToGroup(history, series));
  classification.markUnknown(intersect(passed, received), 'uncommitted');
  // Fetches with another client id make an earlier skip uncertain only where the commits have passed over it again.
  const sameClientId = possible.filter(({ first }) => first.clientId === series.clientId);
  const replayed = union(fetchedOffsetsOf(sameClientId), offsetRange(series.firstOffset, series.highestOffset));
  const uncertain = union(passed, intersect(union(...classification.skipped.values()), replayed));
  classification.markUnknown(intersect(uncertain, committed, fetchedOffsetsOf(possible)), 'ambiguous');
  classification.markUnknown(intersect(passed, unproven), history.completeSinceMs > 0 ? 'history-lost' : 'ambiguous');
  if (matching.length > 0)
    classification.notePassed(subtract(intersect(passed, received), fetchedOffsetsOf(possible), unproven));
  classifyGaps(classification, subtract(passed, received, unproven), session, matching, history, log);
  // The consumer's next records were deleted between two of its fetches.
  for (const { deliveries } of exclusive)
    for (const [at, { logStartOffset, firstMs }] of deliveries.slice(1).entries())
      classification.noteDeletedUncommitted(
        intersect(passed, offsetRange(deliveries[at]?.endOffset ?? 0, logStartOffset)),
        firstMs,
      );
}

/** Classifies the offsets after the commit. The consumer may have passed some of them without committing yet. */
function classifyUncommitted(
  classification: OffsetClassification,
  committed: number | null,
  history: PartitionHistory,
  log: LogOffsets,
): void {
  const { groupId, consumer, series, chains } = history;
  const lastMs = Number.POSITIVE_INFINITY;
  const session =
    consumer && sessionOf({ ...consumer, beforeOffset: committed, firstMs: lastMs, lastMs }, series, groupId);
  const { matching = [], exclusive = [], startMs = lastMs } = session === undefined ? {} : matchChains(session, chains);
  const from = committed ?? logStartAt(history.firstAssignedMs ?? startMs, history, log);
  const deletedRange = offsetRange(from, log.startOffset);
  const newest = matching
    .toSorted((a, b) => (a.deliveries.at(-1)?.firstMs ?? 0) - (b.deliveries.at(-1)?.firstMs ?? 0))
    .at(-1);
  const current = matching.filter((chain) => chain === newest || (newest && areConcurrent(chain, newest)));
  // A connection that was opened after the last commit of a client outside the group may belong to another application.
  const isOwn = (chain: FetchChain): boolean =>
    exclusive.includes(chain) &&
    (consumer?.memberId === '' ? chain.first.connectedMs <= consumer.lastMs : matchesOnlyGroup(chain, groupId));
  const missed = union(
    deletedRange,
    intersect(offsetRange(0, committed ?? 0), union(...classification.skipped.values())),
  );
  classification.mark('waiting', offsetRange(Math.max(from, log.startOffset), log.endOffset));
  if (session === undefined && missed.length === 0) return;
  const received = union(fetchedOffsetsOf(matching), sentToGroup(history, { lastMs }));
  const unproven = session?.memberId ? unprovenOffsets(session, matching, history) : [];
  classification.mark('read', subtract(intersect(missed, fetchedOffsetsOf(matching.filter(isOwn))), unproven));
  classification.markUnknown(intersect(missed, received), 'uncommitted');
  classification.mark('deleted', subtract(deletedRange, received));
  // A client outside the group counts only from its first commit on, whatever its client id.
  const isAnonymous =
    consumer?.memberId === '' &&
    consumer.lastMs > 0 &&
    matching.every(({ first }) => first.connectedMs > consumer.lastMs);
  if (session === undefined || isAnonymous) return;
  const positions = current.map(({ deliveries }) => deliveries.at(-1)?.firstOffset ?? 0);
  const jumped = intersect(
    ambiguousOffsets(classification, session, matching, from),
    offsetRange(0, Math.max(0, ...positions)),
  );
  const isLive = session.memberId !== '' || current.every((chain) => isOwn(chain) && chain.first.closedMs === null);
  const certain = isLive
    ? subtract(intersect(jumped, offsetRange(0, Math.min(...positions))), fetchedOffsetsOf(matching), unproven)
    : [];
  const withoutHistory = subtract(
    classifyGaps(classification, subtract(certain, received), session, matching, history, log),
    deletedRange,
  );
  const uncommitted = subtract(classification.markUnknown(intersect(certain, received), 'uncommitted'), deletedRange);
  classification.notePassed(uncommitted);
  if (committed !== null) {
    // A record after the commit is lag unless it was certainly skipped: a consumer that reconnects still has its fetched records.
    classification.mark('waiting', union(withoutHistory, uncommitted));
    return;
  }
  // A member that joined under an earlier coordinator may have begun anywhere.
  if (matching.length === 0 && session.connectedMs === 0)
    classification.possibleLag = classification.markUnknown(classification.waiting, 'history-lost');
  // The uncommitted start of a client outside the group ends with its connections.
  else if (isLive || current.some(({ first }) => first.closedMs === null))
    classification.possibleLag = union(
      withoutHistory,
      classification.markUnknown(subtract(jumped, certain, deletedRange), 'ambiguous'),
      classification.markUnknown(
        subtract(intersect(unproven, offsetRange(from, history.completeFromOffset)), deletedRange),
        'history-lost',
      ),
    );
}

/** Classifies offsets for a group that commits them. Without a history, only the records after the commit are known. */
export function classifyOffsets(
  committed: number | null,
  log: LogOffsets,
  testStartOffset: number,
  history: PartitionHistory | undefined,
  mayHaveMarkers = true,
): OffsetClassification {
  const classification = new OffsetClassification(log, testStartOffset);
  if (history === undefined) {
    classification.unknownCause = 'no-history';
    if (committed === null) classification.possibleLag = classification.unknown;
    else {
      classification.mark('waiting', offsetRange(Math.max(committed, log.startOffset), log.endOffset));
      classification.mark('deleted', offsetRange(committed, log.startOffset));
    }
    return classification;
  }
  for (const series of history.series)
    (series.memberId === '' && isOffsetTool(series.clientId) ? classifyReset : classifySeries)(
      classification,
      series,
      history,
      log,
    );
  // A group that was rewound before its history begins may have consumed the records that it has passed since.
  const withoutHistory = offsetRange(0, history.series[0]?.peakOffset ?? 0);
  classification.markUnknown(
    intersect(withoutHistory, union(classification.deleted, ...classification.skipped.values())),
    'history-lost',
  );
  classifyUncommitted(classification, committed, history, log);
  const noteDeleted = (offset: number, logStartOffset: number, timeMs: number | null): void => {
    const deleted = offsetRange(offset, logStartOffset);
    // Most consumers commit the offset after their last record, and so never commit the marker of its transaction.
    const isMarker =
      sizeOf(deleted) === 1 && intersect(deleted, sentToGroup(history, { lastMs: timeMs ?? Infinity })).length > 0;
    if (!mayHaveMarkers || !isMarker) classification.noteDeletedUncommitted(deleted, timeMs);
  };
  for (const { beforeOffset, peakOffset = 0, firstMs } of history.series)
    if (beforeOffset !== null)
      noteDeleted(Math.max(beforeOffset, peakOffset), provenLogStartAt(firstMs, history, log), firstMs);
  if (committed !== null) noteDeleted(committed, log.startOffset, null);
  return classification;
}

/**
 * Classifies offsets for a share group. The leader has delivered every record from the group's initial offset to its
 * start offset.
 */
export function classifyShareOffsets(
  startOffset: number | null,
  log: LogOffsets,
  testStartOffset: number,
  consumedRange: BrokerDiagnostics['shareRanges'][number] | undefined,
  hasHistory: boolean,
): OffsetClassification {
  // A group without a session and without a start offset begins anew.
  const position = startOffset ?? (consumedRange?.endOffset === null ? consumedRange.offset : null);
  const classification = classifyOffsets(position, log, testStartOffset, undefined);
  // The stored start offset lags behind the deliveries.
  classification.mark('unknown', classification.deleted);
  if (hasHistory) classification.unknownCause = 'history-lost';
  if (consumedRange === undefined || position === null) return classification;
  if (consumedRange.isAutoReset)
    classification.mark('latest', offsetRange(consumedRange.logStartOffset, Math.min(consumedRange.offset, position)));
  classification.mark('unknown', offsetRange(consumedRange.offset, consumedRange.logStartOffset));
  classification.mark(
    'read',
    offsetRange(
      Math.max(consumedRange.offset, log.startOffset),
      Math.min(position, consumedRange.endOffset ?? position),
    ),
  );
  if (subtract(classification.unknown, offsetRange(0, log.startOffset)).length === 0)
    classification.unknownCause = 'deleted';
  return classification;
}
