/** Classifies the offsets of one partition for one group as read, waiting, skipped, deleted or unknown. It sends no request. */
import { CONTROL_CLIENT_ID, isOffsetTool } from '../../base/own-clients.ts';
import type { BrokerAccount, CommitSeries, Mark } from '../../broker/operations.ts';
import type { LogOffsets } from '../topics.ts';
import {
  areConcurrent,
  type ConsumerSession,
  chainsOf,
  type FetchChain,
  fitsOnlyGroup,
  jumpsOf,
  offsetsIn,
  resumes,
  sentToMembers,
} from './fetch-chains.ts';
import type { Recreation, SkipCause, UnknownCause } from './kinds.ts';
import { common, type Spans, span, union, without } from './spans.ts';

/** The commit and fetch history that the coordinator and all replicas of a partition reported. */
export interface PartitionHistory {
  readonly groupId: string;
  readonly chains: readonly FetchChain[];
  readonly series: readonly CommitSeries[];
  /** The group's current consumer. Without one and without a commit, its last member. */
  readonly consumer: Pick<ConsumerSession, 'memberId' | 'clientId' | 'connectedMs' | 'lastMs'> | undefined;
  /** The time at which a member first got partitions of the topic. */
  readonly beganMs: number | undefined;
  /** The fetch history of every replica is complete after this time, and from this offset on. */
  readonly completeSinceMs: number;
  readonly completeFromOffset: number;
  readonly deletions: readonly Mark[];
  readonly recreated?: Recreation | undefined;
}

export class Ledger {
  read: Spans = [];
  waiting: Spans = [];
  deleted: Spans = [];
  /** The unknown offsets that the group may yet consume. */
  mayWait: Spans = [];
  readonly skipped = new Map<SkipCause, Spans>();
  /** The offsets that a consumer with the group's client id has skipped by starting at the end, while another one has read them. */
  possibleSkip: { readonly clientId: string; readonly offsets: Spans } | undefined;
  lossMs: number | null = null;
  unknownCause: UnknownCause = 'forgotten';
  /** All offsets that concern the group. */
  #all: Spans;
  readonly #outside: Spans;

  /** @param floorOffset the offsets before it belong to earlier tests */
  constructor({ startOffset, endOffset }: LogOffsets, floorOffset: number) {
    this.#outside = [...span(0, floorOffset), [endOffset, Number.POSITIVE_INFINITY]];
    this.#all = without(span(startOffset, endOffset), this.#outside);
  }

  get unknown(): Spans {
    return without(this.#all, this.read, this.waiting, this.deleted, ...this.skipped.values());
  }

  /** Moves offsets into one class. Only an offset reset turns consumed records into lag again. */
  enter(kind: SkipCause | 'read' | 'waiting' | 'deleted' | 'unknown', offsets: Spans): Spans {
    const entered = without(offsets, this.#outside, kind === 'waiting' ? [] : this.read);
    if (entered.length === 0) return entered;
    this.#all = union(this.#all, entered);
    for (const field of ['read', 'waiting', 'deleted'] as const) this[field] = without(this[field], entered);
    for (const [cause, spans] of this.skipped) this.skipped.set(cause, without(spans, entered));
    if (kind === 'read' || kind === 'waiting' || kind === 'deleted') this[kind] = union(this[kind], entered);
    else if (kind !== 'unknown') this.skipped.set(kind, union(this.skipped.get(kind) ?? [], entered));
    return entered;
  }

  enterUnknown(offsets: Spans, cause: UnknownCause): Spans {
    const entered = this.enter('unknown', offsets);
    if (entered.length > 0) this.unknownCause = cause;
    return entered;
  }
}

/** The log start offset at a time, or a later one when the history is truncated. */
function logStartAt(timeMs: number, { deletions }: PartitionHistory, log: LogOffsets): number {
  return deletions.find(([movedMs]) => movedMs > timeMs)?.[1] ?? log.startOffset;
}

/** The offsets that the group's consumers may have received until the end of a session, whether or not they committed them. */
function sentToGroup({ groupId, chains, series }: PartitionHistory, { lastMs }: { lastMs: number }): Spans {
  const committers = series.filter(({ memberId, firstMs }) => memberId === '' && firstMs <= lastMs);
  const clientIds = new Set(committers.flatMap(({ clientId }) => (isOffsetTool(clientId) ? [] : clientId)));
  const unjoined = chains.filter(
    ({ first, members }) => members.length === 0 && clientIds.has(first.clientId) && first.firstMs <= lastMs,
  );
  return union(sentToMembers(groupId, lastMs, chains), offsetsIn(unjoined));
}

/** True when the brokers have lost both the join and the first fetches of a member. Its chains may all be another application's. */
function isStartLost(session: ConsumerSession, own: readonly FetchChain[], history: PartitionHistory): boolean {
  const { completeSinceMs } = history;
  const isRestored = session.memberId !== '' && session.connectedMs === 0;
  return isRestored && completeSinceMs > 0 && own.every(({ first }) => first.firstMs >= completeSinceMs);
}

/**
 * Classifies offsets that a consumer has passed and that no delivery covers. The delivery after each gap shows the
 * cause. A start at the log end proves a skip, unless the member began earlier; any other gap is a skip only where no
 * replica has lost its history.
 */
function enterGaps(
  ledger: Ledger,
  gaps: Spans,
  session: ConsumerSession,
  own: readonly FetchChain[],
  history: PartitionHistory,
  log: LogOffsets,
): Spans {
  const { memberId, connectedMs, beforeOffset, firstMs } = session;
  const deliveries = own.flatMap((chain) => chain.deliveries).sort((a, b) => a.firstMs - b.firstMs);
  const isComplete = history.completeSinceMs <= (memberId === '' ? 0 : connectedMs);
  const forgotten = gaps.map(([offset, endOffset]) => {
    const after = deliveries.find(({ firstOffset }) => firstOffset >= endOffset);
    const logStartOffset = after?.logStartOffset ?? logStartAt(firstMs, history, log);
    // A client follows auto.offset.reset when it has no commit, or when its offset is deleted.
    const followsReset = (beforeOffset === null && after === deliveries[0]) || offset < logStartOffset;
    const isFromEnd = followsReset && after?.isFromEnd === true;
    const isCertain = isComplete || (isFromEnd && offset >= logStartOffset && !isStartLost(session, own, history));
    const from = isCertain ? offset : Math.min(endOffset, Math.max(offset, history.completeFromOffset));
    if (ledger.enter('deleted', span(from, Math.min(endOffset, logStartOffset))).length > 0)
      ledger.lossMs = after?.firstMs ?? firstMs;
    const withoutFetch = memberId === '' ? 'reset' : beforeOffset === null ? 'latest' : 'seek';
    const cause = own.length === 0 ? withoutFetch : isFromEnd ? 'latest' : 'seek';
    ledger.enter(cause, span(Math.max(from, logStartOffset), endOffset));
    return span(offset, from);
  });
  return ledger.enterUnknown(union(...forgotten), 'forgotten');
}

/**
 * The offsets that only some of a session's chains jumped over. Records a start at the log end that also matches
 * another group's member.
 */
function ambiguousOffsets(ledger: Ledger, session: ConsumerSession, own: readonly FetchChain[], from: number): Spans {
  const { groupId, clientId } = session;
  const atEnd = own.filter((chain) => chain.first.isFromEnd && chain.members.length > 0);
  const shared = atEnd.filter((chain) => !fitsOnlyGroup(chain, groupId));
  const offsets = union(...shared.map((chain) => common(jumpsOf(chain, from, own), span(0, chain.first.firstOffset))));
  if (offsets.length > 0) ledger.possibleSkip = { clientId, offsets };
  return union(...own.map((chain) => jumpsOf(chain, from, own)));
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
  return { ...consumer, groupId, connectedMs, beforeMs: earlier.at(-1)?.lastMs ?? 0 };
}

function enterReset(ledger: Ledger, series: CommitSeries, history: PartitionHistory, log: LogOffsets): void {
  const { beforeOffset, highestOffset, clientId, firstMs } = series;
  const passed = span(
    beforeOffset ?? logStartAt(Math.min(history.beganMs ?? firstMs, firstMs), history, log),
    highestOffset,
  );
  const forgotten = common(passed, span(0, beforeOffset === null ? 0 : history.completeFromOffset));
  const received = common(passed, sentToGroup(history, series));
  const gaps = without(passed, received, forgotten);
  const deleted = ledger.enter('deleted', common(gaps, span(0, logStartAt(firstMs, history, log))));
  if (deleted.length > 0) ledger.lossMs = firstMs;
  ledger.enter(clientId === CONTROL_CLIENT_ID ? 'seed' : 'reset', without(gaps, deleted));
  ledger.enterUnknown(forgotten, 'forgotten');
  ledger.enterUnknown(received, 'uncommitted');
}

/**
 * The offsets for which a chain proves nothing. A broker that has lost the fetches of the group's consumer may know only those of another
 * application with its client id. Such a chain has no member, and begins before every offset at which the group has been since.
 */
function unprovenOffsets(
  own: readonly FetchChain[],
  series: readonly CommitSeries[],
  history: PartitionHistory,
): Spans {
  const lowestOffset = Math.min(...series.map(({ beforeOffset }) => beforeOffset ?? 0));
  const proven = own.filter(({ members, first }) => members.length > 0 || first.firstOffset >= lowestOffset);
  return without(span(0, history.completeFromOffset), offsetsIn(proven));
}

function enterSeries(ledger: Ledger, series: CommitSeries, history: PartitionHistory, log: LogOffsets): void {
  const earlier = history.series.slice(0, history.series.indexOf(series));
  const session = sessionOf(series, earlier, history.groupId);
  const { own, sole, possible, startMs } = chainsOf(session, history.chains);
  const from =
    series.beforeOffset ??
    logStartAt(Math.min(history.beganMs ?? startMs ?? series.firstMs, series.firstMs), history, log);
  const [passed, committed] = [span(from, series.highestOffset), span(0, series.highestOffset)];
  const ambiguous = common(committed, offsetsIn(own), ambiguousOffsets(ledger, session, own, from));
  const fetched = union(common(passed, offsetsIn(own)), common(committed, offsetsIn(sole)));
  ledger.enter('read', without(fetched, ambiguous, unprovenOffsets(own, [...earlier, series], history)));
  const received = union(offsetsIn(possible), sentToGroup(history, series));
  ledger.enterUnknown(common(passed, received), 'uncommitted');
  // Fetches with another client id make an earlier skip uncertain only where the commits have passed over it again.
  const named = possible.filter(({ first }) => first.clientId === series.clientId);
  const replayed = union(offsetsIn(named), span(series.firstOffset, series.highestOffset));
  const doubted = union(passed, common(union(...ledger.skipped.values()), replayed));
  ledger.enterUnknown(common(doubted, committed, offsetsIn(possible)), 'ambiguous');
  enterGaps(ledger, without(passed, received), session, own, history, log);
}

/** Only a member's first connection may begin anywhere. While it reconnects, another application with its client id fits as well. */
function showsPosition(
  current: readonly FetchChain[],
  { memberId, connectedMs, beforeOffset }: ConsumerSession,
  own: readonly FetchChain[],
  { completeSinceMs }: PartitionHistory,
): boolean {
  const first = connectedMs > 0 && completeSinceMs <= connectedMs ? own[0] : undefined;
  return memberId === '' || current.some((chain) => chain === first || resumes(chain, beforeOffset, own));
}

/** Classifies the offsets after the commit. The consumer may have passed some of them without committing yet. */
function enterUncommitted(ledger: Ledger, committed: number | null, history: PartitionHistory, log: LogOffsets): void {
  const { groupId, consumer, series, chains } = history;
  const lastMs = Number.POSITIVE_INFINITY;
  const session =
    consumer && sessionOf({ ...consumer, beforeOffset: committed, firstMs: lastMs, lastMs }, series, groupId);
  const { own = [], sole = [], startMs = lastMs } = session === undefined ? {} : chainsOf(session, chains);
  const from = committed ?? logStartAt(history.beganMs ?? startMs, history, log);
  const gone = span(from, log.startOffset);
  const newest = own
    .toSorted((a, b) => (a.deliveries.at(-1)?.firstMs ?? 0) - (b.deliveries.at(-1)?.firstMs ?? 0))
    .at(-1);
  const current = own.filter((chain) => chain === newest || (newest && areConcurrent(chain, newest)));
  // A connection that was opened after the last commit of a client outside the group may belong to another application.
  const isOwn = (chain: FetchChain): boolean =>
    sole.includes(chain) &&
    (consumer?.memberId === '' ? chain.first.connectedMs <= consumer.lastMs : fitsOnlyGroup(chain, groupId));
  const received = union(offsetsIn(own), sentToGroup(history, { lastMs }));
  const missed = union(gone, common(span(0, committed ?? 0), union(...ledger.skipped.values())));
  ledger.enter('waiting', span(Math.max(from, log.startOffset), log.endOffset));
  ledger.enter('read', common(missed, offsetsIn(own.filter(isOwn))));
  ledger.enterUnknown(common(missed, received), 'uncommitted');
  ledger.enter('deleted', without(gone, received));
  // A client outside the group counts only from its first commit on, whatever its client id.
  const isAnonymous =
    consumer?.memberId === '' && consumer.lastMs > 0 && own.every(({ first }) => first.connectedMs > consumer.lastMs);
  if (session === undefined || isAnonymous) return;
  const positions = current.map(({ deliveries }) => deliveries.at(-1)?.firstOffset ?? 0);
  const jumped = common(ambiguousOffsets(ledger, session, own, from), span(0, Math.max(0, ...positions)));
  const isLive = session.memberId !== '' || current.every((chain) => isOwn(chain) && chain.first.closedMs === null);
  const certain = isLive ? without(common(jumped, span(0, Math.min(...positions))), offsetsIn(own)) : [];
  const forgotten = without(enterGaps(ledger, without(certain, received), session, own, history, log), gone);
  const uncommitted = without(ledger.enterUnknown(common(certain, received), 'uncommitted'), gone);
  if (committed !== null) {
    const unproven = showsPosition(current, session, own, history)
      ? []
      : common(certain, union(...ledger.skipped.values()));
    ledger.enter('deleted', common(unproven, gone));
    // A record after the commit is lag unless it was certainly skipped: a consumer that reconnects still has its fetched records.
    ledger.enter('waiting', union(forgotten, uncommitted, without(unproven, gone)));
    return;
  }
  // A member that joined under an earlier coordinator may have begun anywhere.
  if (own.length === 0 && session.connectedMs === 0) ledger.mayWait = ledger.enterUnknown(ledger.waiting, 'forgotten');
  else if (isStartLost(session, own, history))
    ledger.mayWait = ledger.enterUnknown(
      without(union(jumped, span(from, history.completeFromOffset)), gone),
      'forgotten',
    );
  else ledger.mayWait = union(forgotten, ledger.enterUnknown(without(jumped, certain, gone), 'ambiguous'));
}

/** Classifies offsets for a group that commits them. Without a history, only the records after the commit are known. */
export function ledgerOf(
  committed: number | null,
  log: LogOffsets,
  floorOffset: number,
  history: PartitionHistory | undefined,
): Ledger {
  const ledger = new Ledger(log, floorOffset);
  if (history === undefined) {
    ledger.unknownCause = 'no-history';
    if (committed === null) ledger.mayWait = ledger.unknown;
    else {
      ledger.enter('waiting', span(Math.max(committed, log.startOffset), log.endOffset));
      ledger.enter('deleted', span(committed, log.startOffset));
    }
    return ledger;
  }
  for (const series of history.series)
    (series.memberId === '' && isOffsetTool(series.clientId) ? enterReset : enterSeries)(ledger, series, history, log);
  // A group that was rewound before its history begins may have consumed the records that it has passed since.
  const forgotten = span(0, history.series[0]?.peakOffset ?? 0);
  ledger.enterUnknown(common(forgotten, union(ledger.deleted, ...ledger.skipped.values())), 'forgotten');
  enterUncommitted(ledger, committed, history, log);
  return ledger;
}

/**
 * Classifies offsets for a share group. The leader has delivered every record from the group's initial offset to its
 * start offset.
 */
export function shareLedgerOf(
  startOffset: number | null,
  log: LogOffsets,
  floorOffset: number,
  run: BrokerAccount['shareRuns'][number] | undefined,
  hasHistory: boolean,
): Ledger {
  // A group without a session and without a start offset begins anew.
  const position = startOffset ?? (run?.endOffset === null ? run.offset : null);
  const ledger = ledgerOf(position, log, floorOffset, undefined);
  // The stored start offset lags behind the deliveries.
  ledger.enter('unknown', ledger.deleted);
  if (hasHistory) ledger.unknownCause = 'forgotten';
  if (run === undefined || position === null) return ledger;
  if (run.isChosen) ledger.enter('latest', span(run.logStartOffset, Math.min(run.offset, position)));
  ledger.enter('unknown', span(run.offset, run.logStartOffset));
  ledger.enter('read', span(Math.max(run.offset, log.startOffset), Math.min(position, run.endOffset ?? position)));
  if (without(ledger.unknown, span(0, log.startOffset)).length === 0) ledger.unknownCause = 'deleted';
  return ledger;
}
