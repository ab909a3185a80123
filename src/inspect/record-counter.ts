/**
 * Counts the records between offsets. It scans each batch of a transactional or compacted log once, and caches the
 * offsets without a record: markers, aborted records and compaction gaps. Other logs are dense and need no scan. A
 * metadata-only client scans nothing, and only determines which counts are estimates.
 */

import { KafkaError } from '../base/kafka-error.ts';
import { ConfigResourceType, describeConfigs } from '../client/admin/configs.ts';
import { describeProducers } from '../client/admin/producers.ts';
import { type KafkaClient, nameOfPartition, type TopicPartition } from '../client/index.ts';
import { type Allowed, allowedTo } from '../client/refusals/allowed.ts';
import { ifAnswered } from '../client/results.ts';
import { type Backlog, endsWithMarker, fetchCommitted, findGaps, offsetCount, type RecordCount } from './backlog.ts';
import type { LogSurvey } from './log-survey.ts';
import { firstRecentOffsets, isMetadataOnly } from './metadata-only.ts';
import { OffsetSet } from './offset-set.ts';
import type { LogOffsets } from './topics.ts';
import { quickly } from './transactions.ts';

export interface CountedLog extends TopicPartition, LogOffsets {
  readonly topicId: string;
  /** Null when it is not known. */
  readonly sizeBytes: number | null;
  /** The first offset that the caller will count. The default is the start of the log. */
  readonly fromOffset?: number;
}

/**
 * For a log with more unscanned bytes or offsets, only the tail is scanned, which suffices for rates and small lags.
 */
export interface CountLimits {
  /** Also the burst size of the scan's rate limit. */
  readonly maxBytes: number;
  readonly maxOffsets: number;
}

const VIEW_LIMITS: CountLimits = { maxBytes: 64_000_000, maxOffsets: 2_000_000 };
const BYTES_PER_MS = 2000;
const READING_MS = 3000;
const MAX_GAPS = 1_000_000;
/** The size of that tail. */
const END_OFFSETS = 10_000;
const END_BYTES = 4_000_000;
const FETCH_BYTES = { maxBytes: 4_000_000, partitionMaxBytes: 1_000_000 };
/** Just enough to fetch a transaction marker. */
const MARKER_BYTES = { maxBytes: 1_000_000, partitionMaxBytes: 100 };
/** No API reports that a log was compacted. So one that has changed is counted again after this time, or when it has shrunk. */
const RECOUNT_MS = 60_000;
const FORGOTTEN_MS = 20 * 60_000;

/** The scan state of one log. Times are monotonic. */
class Tally {
  log: CountedLog;
  seenMs = 0;
  /** True when every offset is a record; undefined until the leader was queried. */
  isPlain: boolean | undefined;
  read = new OffsetSet();
  gaps = new OffsetSet();
  /** The start of an open transaction, if no other producer can have written markers after it. */
  openOffset = Number.POSITIVE_INFINITY;
  /** Where a metadata-only client assumes the last marker. Without this guess, many caught-up groups would show lag. */
  markerOffset = -1;
  /** When the cleanup policy was last checked, and the log at that time. */
  checked: { readonly atMs: number; readonly log: CountedLog } | undefined;
  work: Promise<void> | undefined;

  readonly #limits: CountLimits;
  #fromOffset = Number.POSITIVE_INFINITY;

  constructor(log: CountedLog, limits: CountLimits) {
    this.#limits = limits;
    this.log = log;
  }

  see(log: CountedLog, nowMs: number): void {
    const before = this.log;
    this.log = log.fromOffset === undefined ? log : { ...log, sizeBytes: before.sizeBytes };
    this.#fromOffset = Math.min(this.#fromOffset, log.fromOffset ?? 0);
    this.seenMs = nowMs;
    if (log.endOffset < before.endOffset) this.forgetFrom(log.endOffset);
    else if (this.gaps.rangeCount > MAX_GAPS) this.forgetFrom(0);
    else if (log.startOffset === before.startOffset && (log.sizeBytes ?? Number.NaN) < (before.sizeBytes ?? 0))
      this.checked = undefined;
  }

  forgetFrom(offset: number): void {
    this.read.truncate(offset);
    this.gaps.truncate(offset);
    this.openOffset = Number.POSITIVE_INFINITY;
  }

  needsCheck(nowMs: number): boolean {
    const { log, checked } = this;
    if (checked === undefined) return log.endOffset > log.startOffset;
    const hasChanged = log.endOffset !== checked.log.endOffset || log.sizeBytes !== checked.log.sizeBytes;
    return hasChanged && nowMs - checked.atMs > RECOUNT_MS;
  }

  /** The offsets from the first one that is still to be read. */
  unread(): Backlog {
    const { topic, partition, endOffset, sizeBytes } = this.log;
    const { maxBytes, maxOffsets } = this.#limits;
    const startOffset = Math.min(endOffset, Math.max(this.log.startOffset, this.#fromOffset));
    const unreadCount = endOffset - startOffset - this.read.sizeBetween(startOffset, endOffset);
    const bytesPerOffset = (sizeBytes ?? 0) / Math.max(1, endOffset - this.log.startOffset);
    const isHuge = unreadCount > maxOffsets || unreadCount * bytesPerOffset > maxBytes;
    const lastCount = Math.ceil(Math.min(END_OFFSETS, maxOffsets, END_BYTES / bytesPerOffset));
    const offset = this.read.firstMissing(Math.max(startOffset, isHuge ? endOffset - lastCount : 0));
    return { topic, partition, offset, endOffset };
  }
}

const hasUnread = (tally: Tally): boolean => offsetCount(tally.unread()) > 0;

export class RecordCounter {
  readonly #tallies = new Map<string, Tally>();
  readonly #limits: CountLimits;
  #budget: { bytes: number; readonly atMs: number };
  #sweptMs = 0;

  constructor(limits = VIEW_LIMITS) {
    this.#limits = limits;
    this.#budget = { bytes: limits.maxBytes, atMs: 0 };
  }

  /**
   * Scans what is new in the logs, within the limits. Counts on an unresponsive broker remain estimates.
   * @param metadata metadata already read for these logs, which is not requested again
   */
  async follow(client: KafkaClient, logs: readonly CountedLog[], survey?: LogSurvey): Promise<void> {
    const nowMs = client.environment.clock.monotonicMs();
    const tallies = logs.map((log) => {
      const known = this.#tallies.get(nameOfPartition(log));
      const tally = known?.log.topicId === log.topicId ? known : new Tally(log, this.#limits);
      this.#tallies.set(nameOfPartition(log), tally);
      tally.see(log, nowMs);
      return tally;
    });
    if (nowMs - this.#sweptMs > RECOUNT_MS) {
      this.#sweptMs = nowMs;
      for (const [name, { seenMs }] of this.#tallies) if (nowMs - seenMs > FORGOTTEN_MS) this.#tallies.delete(name);
    }
    const otherWork = () => Promise.all(new Set(tallies.map(({ work }) => work)));
    await otherWork();
    const due = tallies.filter((tally) => tally.work === undefined && (hasUnread(tally) || tally.needsCheck(nowMs)));
    if (due.length > 0) {
      const work = ifAnswered(this.#update(client, due, survey)).finally(() => {
        for (const tally of due) tally.work = undefined;
      });
      for (const tally of due) tally.work = work;
    }
    await otherWork();
  }

  /** The records among offsets. Those that were not read count as records, and so do those of an open transaction. */
  count(backlog: Backlog): RecordCount {
    const tally = this.#tallies.get(nameOfPartition(backlog));
    const { offset, endOffset } = backlog;
    const offsets = offsetCount(backlog);
    if (tally === undefined || offsets === 0) return { count: offsets, isExact: offsets === 0 };
    const { markerOffset, read } = tally;
    const hasMarker =
      markerOffset >= offset && markerOffset < endOffset && read.firstMissing(markerOffset) === markerOffset;
    return {
      count: offsets - tally.gaps.sizeBetween(offset, endOffset) - Number(hasMarker),
      isExact: tally.isPlain === true || tally.read.firstMissing(offset) >= Math.min(endOffset, tally.openOffset),
    };
  }

  /** The records in whole logs. */
  total(logs: readonly (TopicPartition & LogOffsets)[]): RecordCount {
    const counts = logs.map(({ topic, partition, startOffset: offset, endOffset }) =>
      this.count({ topic, partition, offset, endOffset }),
    );
    return { count: counts.reduce((sum, { count }) => sum + count, 0), isExact: counts.every((it) => it.isExact) };
  }

  async #update(client: KafkaClient, due: readonly Tally[], survey: LogSurvey | undefined): Promise<undefined> {
    const allowed = await allowedTo(client, quickly(client));
    const tallies = due.filter(({ log }) => allowed.onTopic('READ', log.topic));
    await findCompacted(client, tallies, allowed, survey);
    const alone = await findTransactions(client, tallies.filter(hasUnread), allowed, survey);
    if (isMetadataOnly(client)) return;
    const { clock } = client.environment;
    const startMs = clock.monotonicMs();
    const bytes = Math.min(this.#limits.maxBytes, this.#budget.bytes + (startMs - this.#budget.atMs) * BYTES_PER_MS);
    this.#budget = { bytes, atMs: startMs };
    // Shortest first, so that small logs do not wait behind a long one.
    let reading = tallies
      .filter((tally) => tally.isPlain === false && hasUnread(tally))
      .sort((a, b) => offsetCount(a.unread()) - offsetCount(b.unread()));
    while (reading.length > 0 && this.#budget.bytes > 0 && clock.monotonicMs() - startMs < READING_MS) {
      const backlogs = reading.map((tally) => tally.unread());
      const answers = await fetchCommitted(client, backlogs, { ...FETCH_BYTES, ...quickly(client) });
      let hasMoved = false;
      reading = reading.filter((tally, at) => {
        const fetched = answers.get(nameOfPartition(tally.log));
        const offset = backlogs[at]?.offset ?? 0;
        if (fetched === undefined) return false;
        this.#budget.bytes -= fetched.records?.length ?? 0;
        const nextOffset = findGaps(fetched, offset, (start, end) => tally.gaps.add(start, end));
        tally.read.add(offset, nextOffset);
        hasMoved ||= nextOffset > offset;
        const isOpen = fetched.lastStableOffset < fetched.highWatermark;
        tally.openOffset = isOpen && alone.has(tally) ? fetched.lastStableOffset : Number.POSITIVE_INFINITY;
        return hasUnread(tally) && nextOffset < fetched.lastStableOffset;
      });
      if (!hasMoved) break;
    }
  }
}

/** Finds the compacted logs among those that need a check, and invalidates their counts. */
async function findCompacted(
  client: KafkaClient,
  tallies: readonly Tally[],
  allowed: Allowed,
  survey: LogSurvey | undefined,
): Promise<void> {
  const atMs = client.environment.clock.monotonicMs();
  const due = tallies.filter((tally) => tally.needsCheck(atMs));
  const resources = [...new Set(due.map(({ log }) => log.topic))]
    .filter((name) => allowed.onTopic('DESCRIBE_CONFIGS', name))
    .map((name) => ({ type: ConfigResourceType.TOPIC, name }));
  const described =
    survey?.configs.values() ??
    (await describeConfigs(client, resources, { ...quickly(client), names: ['cleanup.policy'] }));
  const compacted = new Set(
    [...described].flatMap(({ resource, entries }) =>
      entries.some(({ name, value }) => name === 'cleanup.policy' && value?.includes('compact')) ? resource.name : [],
    ),
  );
  for (const tally of due) {
    tally.checked = { atMs, log: tally.log };
    if (!compacted.has(tally.log.topic)) continue;
    tally.isPlain = false;
    tally.forgetFrom(0);
  }
}

/** Finds the logs with transactions, and marks the others as scanned. Returns those with one transactional producer. */
async function findTransactions(
  client: KafkaClient,
  tallies: readonly Tally[],
  allowed: Allowed,
  survey: LogSurvey | undefined,
): Promise<Set<Tally>> {
  // A log may grow during the request, and the response holds only for the offsets before it.
  const asked = new Map(tallies.map((tally) => [tally, tally.log]));
  const answers = survey?.producers ?? (await describeProducers(client, [...asked.values()], quickly(client)));
  const alone = new Set<Tally>();
  for (const [tally, log] of asked) {
    const producers = answers.get(nameOfPartition(log));
    const isKnown = Array.isArray(producers);
    // Only a marker gives a producer the epoch of a coordinator.
    const found = isKnown
      ? producers.filter((it) => it.currentTransactionStartOffset >= 0 || it.coordinatorEpoch >= 0)
      : [];
    if (found.length === 1) alone.add(tally);
    tally.markerOffset = isMetadataOnly(client) && endsWithMarker(found) ? log.endOffset - 1 : -1;
    // Brokers before Kafka 2.8 do not report their producers.
    if (found.length > 0 || (producers instanceof KafkaError && producers.errorName === 'UNSUPPORTED_VERSION'))
      tally.isPlain = false;
    if (!isKnown || tally.isPlain === false) asked.delete(tally);
  }
  // Producer ids expire after a day, but their last marker stays.
  const unknown = [...asked].flatMap(([{ isPlain }, log]) => (isPlain ? [] : log));
  const findings = await (isMetadataOnly(client)
    ? plainByOffsets(client, unknown, allowed, survey)
    : plainByLastBatch(client, unknown));
  for (const [tally, log] of asked) {
    tally.isPlain = findings.get(nameOfPartition(log)) ?? tally.isPlain;
    if (tally.isPlain) tally.read.add(0, log.endOffset);
  }
  return alone;
}

/** For each log whose fetch succeeds, whether it ends with a record. */
async function plainByLastBatch(client: KafkaClient, logs: readonly CountedLog[]): Promise<Map<string, boolean>> {
  const lastOffsets = logs.map((log) => ({ ...log, offset: log.endOffset - 1 }));
  const lastBatches = await fetchCommitted(client, lastOffsets, { ...MARKER_BYTES, ...quickly(client) });
  const findings = new Map<string, boolean>();
  for (const log of lastOffsets) {
    const last = lastBatches.get(nameOfPartition(log));
    if (last === undefined) continue;
    findings.set(nameOfPartition(log), true);
    findGaps(last, log.offset, () => findings.set(nameOfPartition(log), false));
  }
  return findings;
}

/** Returns only the logs that are known to be dense. A topic whose configs are hidden may be compacted. */
async function plainByOffsets(
  client: KafkaClient,
  logs: readonly CountedLog[],
  allowed: Allowed,
  survey: LogSurvey | undefined,
): Promise<Map<string, boolean>> {
  const uncompacted = logs.filter(({ topic }) => allowed.onTopic('DESCRIBE_CONFIGS', topic));
  const recent = survey?.recent ?? (await firstRecentOffsets(client, uncompacted, allowed));
  const plain = uncompacted.filter(
    (log) => recent === 'no transactions' || recent.get(nameOfPartition(log))?.offset === log.startOffset,
  );
  return new Map(plain.map((log) => [nameOfPartition(log), true]));
}
