/**
 * Counts the records between offsets. It scans each batch of a transactional or compacted log once, and caches the
 * offsets without a record: markers, aborted records and compaction gaps. Other logs are dense and need no scan. A
 * metadata-only client scans nothing, and only determines which counts are estimates.
 */

import { ConfigResourceType, describeConfigs } from '../../client/admin/configs.ts';
import { describeProducers } from '../../client/admin/producers.ts';
import { type AuthorizedOperations, getAuthorizedOperations } from '../../client/diagnostics/authorized-operations.ts';
import type { KafkaClient } from '../../client/index.ts';
import { ignoreKafkaError } from '../../client/results.ts';
import { KafkaError } from '../../common/base/kafka-error.ts';
import { nameOfPartition, type TopicPartition } from '../../common/base/topic-partition.ts';
import { type Backlog, endsWithMarker, offsetCount, type RecordCount } from './backlog.ts';
import { callInBatches } from './batches.ts';
import type { LogMetadata } from './log-metadata.ts';
import { firstRecentOffsets, isMetadataOnly } from './metadata-only.ts';
import { OffsetSet } from './offset-set.ts';
import type { LogOffsets } from './topics.ts';
import { shortTimeout } from './transactions.ts';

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

const DEFAULT_LIMITS: CountLimits = { maxBytes: 64_000_000, maxOffsets: 2_000_000 };
const SCAN_BYTES_PER_MS = 2000;
const MAX_SCAN_MS = 3000;
const MAX_GAPS = 1_000_000;
/** The size of the tail that is scanned of a log that exceeds the limits. */
const TAIL_OFFSETS = 10_000;
const TAIL_BYTES = 4_000_000;
const FETCH_BYTES = { maxBytes: 4_000_000, partitionMaxBytes: 1_000_000 };
/** Just enough to fetch a transaction marker. */
const MARKER_BYTES = { maxBytes: 1_000_000, partitionMaxBytes: 100 };
/** No API reports that a log was compacted. So one that has changed is counted again after this time, or when it has shrunk. */
const RECOUNT_INTERVAL_MS = 60_000;
const EVICT_AFTER_MS = 20 * 60_000;

/** The scan state of one log. Times are monotonic. */
class LogScan {
  log: CountedLog;
  lastUsedMs = 0;
  /** True when every offset is a record; undefined until the leader was queried. */
  isDense: boolean | undefined;
  scanned = new OffsetSet();
  gaps = new OffsetSet();
  /** The gaps that are aborted records. */
  aborted = new OffsetSet();
  /** The start of an open transaction, if no other producer can have written markers after it. */
  openTransactionOffset = Number.POSITIVE_INFINITY;
  /** Where a metadata-only client assumes the last marker. Without this guess, many caught-up groups would show lag. */
  markerOffset = -1;
  /** When the cleanup policy was last checked, and the log at that time. */
  lastPolicyCheck: { readonly atMs: number; readonly log: CountedLog } | undefined;
  pending: Promise<void> | undefined;

  readonly #limits: CountLimits;
  #fromOffset = Number.POSITIVE_INFINITY;

  constructor(log: CountedLog, limits: CountLimits) {
    this.#limits = limits;
    this.log = log;
  }

  update(log: CountedLog, nowMs: number): void {
    const before = this.log;
    this.log = log.fromOffset === undefined ? log : { ...log, sizeBytes: before.sizeBytes };
    this.#fromOffset = Math.min(this.#fromOffset, log.fromOffset ?? 0);
    this.lastUsedMs = nowMs;
    if (log.endOffset < before.endOffset) this.invalidateFrom(log.endOffset);
    else if (this.gaps.rangeCount + this.aborted.rangeCount > MAX_GAPS) this.invalidateFrom(0);
    else if (log.startOffset === before.startOffset && (log.sizeBytes ?? Number.NaN) < (before.sizeBytes ?? 0))
      this.lastPolicyCheck = undefined;
  }

  invalidateFrom(offset: number): void {
    this.scanned.truncate(offset);
    this.gaps.truncate(offset);
    this.aborted.truncate(offset);
    this.openTransactionOffset = Number.POSITIVE_INFINITY;
  }

  needsPolicyCheck(nowMs: number): boolean {
    const { log, lastPolicyCheck } = this;
    if (lastPolicyCheck === undefined) return log.endOffset > log.startOffset;
    const hasChanged =
      log.endOffset !== lastPolicyCheck.log.endOffset || log.sizeBytes !== lastPolicyCheck.log.sizeBytes;
    return hasChanged && nowMs - lastPolicyCheck.atMs > RECOUNT_INTERVAL_MS;
  }

  /** The offsets from the first one that is still to be read. */
  unscanned(): Backlog {
    const { topic, partition, endOffset, sizeBytes } = this.log;
    const { maxBytes, maxOffsets } = this.#limits;
    const startOffset = Math.min(endOffset, Math.max(this.log.startOffset, this.#fromOffset));
    const unscannedCount = endOffset - startOffset - this.scanned.sizeBetween(startOffset, endOffset);
    const bytesPerOffset = (sizeBytes ?? 0) / Math.max(1, endOffset - this.log.startOffset);
    const isHuge = unscannedCount > maxOffsets || unscannedCount * bytesPerOffset > maxBytes;
    const tailCount = Math.ceil(Math.min(TAIL_OFFSETS, maxOffsets, TAIL_BYTES / bytesPerOffset));
    const offset = this.scanned.firstMissing(Math.max(startOffset, isHuge ? endOffset - tailCount : 0));
    return { topic, partition, offset, endOffset };
  }
}

const hasUnscanned = (scan: LogScan): boolean => offsetCount(scan.unscanned()) > 0;

export class RecordCounter {
  readonly #scans = new Map<string, LogScan>();
  readonly #limits: CountLimits;
  #budget: { bytes: number; readonly atMs: number };
  #lastEvictionMs = 0;

  constructor(limits = DEFAULT_LIMITS) {
    this.#limits = limits;
    this.#budget = { bytes: limits.maxBytes, atMs: 0 };
  }

  /**
   * Scans what is new in the logs, within the limits. Counts on an unresponsive broker remain estimates.
   * @param metadata metadata already read for these logs, which is not requested again
   */
  async refresh(client: KafkaClient, logs: readonly CountedLog[], metadata?: LogMetadata): Promise<void> {
    const nowMs = client.environment.clock.monotonicMs();
    const scans = logs.map((log) => {
      const known = this.#scans.get(nameOfPartition(log));
      const scan = known?.log.topicId === log.topicId ? known : new LogScan(log, this.#limits);
      this.#scans.set(nameOfPartition(log), scan);
      scan.update(log, nowMs);
      return scan;
    });
    if (nowMs - this.#lastEvictionMs > RECOUNT_INTERVAL_MS) {
      this.#lastEvictionMs = nowMs;
      for (const [name, { lastUsedMs }] of this.#scans)
        if (nowMs - lastUsedMs > EVICT_AFTER_MS) this.#scans.delete(name);
    }
    const awaitPending = () => Promise.all(new Set(scans.map(({ pending }) => pending)));
    await awaitPending();
    const due = scans.filter(
      (scan) => scan.pending === undefined && (hasUnscanned(scan) || scan.needsPolicyCheck(nowMs)),
    );
    if (due.length > 0) {
      const pending = ignoreKafkaError(this.#update(client, due, metadata)).finally(() => {
        for (const scan of due) scan.pending = undefined;
      });
      for (const scan of due) scan.pending = pending;
    }
    await awaitPending();
  }

  /** The records among offsets. Those that were not read count as records, and so do those of an open transaction. */
  count(backlog: Backlog): RecordCount {
    const scan = this.#scans.get(nameOfPartition(backlog));
    const { offset, endOffset } = backlog;
    const offsets = offsetCount(backlog);
    if (scan === undefined || offsets === 0) return { count: offsets, isExact: offsets === 0 };
    const { markerOffset, scanned } = scan;
    const hasMarker =
      markerOffset >= offset && markerOffset < endOffset && scanned.firstMissing(markerOffset) === markerOffset;
    return {
      count: offsets - scan.gaps.sizeBetween(offset, endOffset) - Number(hasMarker),
      isExact:
        scan.isDense === true || scan.scanned.firstMissing(offset) >= Math.min(endOffset, scan.openTransactionOffset),
    };
  }

  /** The aborted records that {@link count} leaves out. */
  countAborted(backlog: Backlog): number {
    return this.#scans.get(nameOfPartition(backlog))?.aborted.sizeBetween(backlog.offset, backlog.endOffset) ?? 0;
  }

  /** The records in whole logs. */
  total(logs: readonly (TopicPartition & LogOffsets)[]): RecordCount {
    const counts = logs.map(({ topic, partition, startOffset: offset, endOffset }) =>
      this.count({ topic, partition, offset, endOffset }),
    );
    return { count: counts.reduce((sum, { count }) => sum + count, 0), isExact: counts.every((it) => it.isExact) };
  }

  async #update(client: KafkaClient, due: readonly LogScan[], metadata: LogMetadata | undefined): Promise<undefined> {
    const allowed = await getAuthorizedOperations(client, shortTimeout(client));
    const scans = due.filter(({ log }) => allowed.onTopic('READ', log.topic));
    const singleProducer = new Set(
      await callInBatches(client, scans, async (batch) => {
        await findCompacted(client, batch, allowed, metadata);
        return findTransactions(client, batch.filter(hasUnscanned), allowed, metadata);
      }),
    );
    if (isMetadataOnly(client)) return;
    const { clock } = client.environment;
    const startMs = clock.monotonicMs();
    const bytes = Math.min(
      this.#limits.maxBytes,
      this.#budget.bytes + (startMs - this.#budget.atMs) * SCAN_BYTES_PER_MS,
    );
    this.#budget = { bytes, atMs: startMs };
    // Shortest first, so that small logs do not wait behind a long one.
    let active = scans
      .filter((scan) => scan.isDense === false && hasUnscanned(scan))
      .sort((a, b) => offsetCount(a.unscanned()) - offsetCount(b.unscanned()));
    while (active.length > 0 && this.#budget.bytes > 0 && clock.monotonicMs() - startMs < MAX_SCAN_MS) {
      const { fetchCommitted, findGaps } = await loadOffsetGaps();
      const backlogs = active.map((scan) => scan.unscanned());
      const results = await fetchCommitted(client, backlogs, { ...FETCH_BYTES, ...shortTimeout(client) });
      let hasMoved = false;
      active = active.filter((scan, at) => {
        const fetched = results.get(nameOfPartition(scan.log));
        const offset = backlogs[at]?.offset ?? 0;
        if (fetched === undefined) return false;
        this.#budget.bytes -= fetched.records?.length ?? 0;
        const nextOffset = findGaps(
          fetched,
          offset,
          (start, end) => scan.gaps.add(start, end),
          (start, end) => scan.aborted.add(start, end),
        );
        scan.scanned.add(offset, nextOffset);
        hasMoved ||= nextOffset > offset;
        const isOpen = fetched.lastStableOffset < fetched.highWatermark;
        scan.openTransactionOffset =
          isOpen && singleProducer.has(scan) ? fetched.lastStableOffset : Number.POSITIVE_INFINITY;
        return hasUnscanned(scan) && nextOffset < fetched.lastStableOffset;
      });
      if (!hasMoved) break;
    }
  }
}

/** Finds the compacted logs among those that need a check, and invalidates their counts. */
async function findCompacted(
  client: KafkaClient,
  scans: readonly LogScan[],
  allowed: AuthorizedOperations,
  metadata: LogMetadata | undefined,
): Promise<void> {
  const atMs = client.environment.clock.monotonicMs();
  const due = scans.filter((scan) => scan.needsPolicyCheck(atMs));
  const resources = [...new Set(due.map(({ log }) => log.topic))]
    .filter((name) => allowed.onTopic('DESCRIBE_CONFIGS', name))
    .map((name) => ({ type: ConfigResourceType.TOPIC, name }));
  const described =
    metadata?.configs.values() ??
    (await describeConfigs(client, resources, { ...shortTimeout(client), names: ['cleanup.policy'] }));
  const compacted = new Set(
    [...described].flatMap(({ resource, entries }) =>
      entries.some(({ name, value }) => name === 'cleanup.policy' && value?.includes('compact')) ? resource.name : [],
    ),
  );
  for (const scan of due) {
    scan.lastPolicyCheck = { atMs, log: scan.log };
    if (!compacted.has(scan.log.topic)) continue;
    scan.isDense = false;
    scan.invalidateFrom(0);
  }
}

/** Finds the logs with transactions, and marks the others as scanned. Returns those with one transactional producer. */
async function findTransactions(
  client: KafkaClient,
  scans: readonly LogScan[],
  allowed: AuthorizedOperations,
  metadata: LogMetadata | undefined,
): Promise<Set<LogScan>> {
  // A log may grow during the request, and the response holds only for the offsets before it.
  const candidates = new Map(scans.map((scan) => [scan, scan.log]));
  const results =
    metadata?.producers ?? (await describeProducers(client, [...candidates.values()], shortTimeout(client)));
  const singleProducer = new Set<LogScan>();
  for (const [scan, log] of candidates) {
    const producers = results.get(nameOfPartition(log));
    const isKnown = Array.isArray(producers);
    // Only a marker gives a producer the epoch of a coordinator.
    const found = isKnown
      ? producers.filter((it) => it.currentTransactionStartOffset >= 0 || it.coordinatorEpoch >= 0)
      : [];
    if (found.length === 1) singleProducer.add(scan);
    scan.markerOffset = isMetadataOnly(client) && endsWithMarker(found) ? log.endOffset - 1 : -1;
    // Brokers before Kafka 2.8 do not report their producers.
    if (found.length > 0 || (producers instanceof KafkaError && producers.errorName === 'UNSUPPORTED_VERSION'))
      scan.isDense = false;
    if (!isKnown || scan.isDense === false) candidates.delete(scan);
  }
  // Producer ids expire after a day, but their last marker stays.
  const unknown = [...candidates].flatMap(([{ isDense }, log]) => (isDense ? [] : log));
  const isDenseByPartition = await (isMetadataOnly(client)
    ? denseByOffsets(client, unknown, allowed, metadata)
    : denseByLastBatch(client, unknown));
  for (const [scan, log] of candidates) {
    scan.isDense = isDenseByPartition.get(nameOfPartition(log)) ?? scan.isDense;
    if (scan.isDense) scan.scanned.add(0, log.endOffset);
  }
  return singleProducer;
}

/** Most commands fetch no batch, and need no compression codecs. */
const loadOffsetGaps = () => import('./offset-gaps.ts');

/** For each log whose fetch succeeds, whether it ends with a record. */
async function denseByLastBatch(client: KafkaClient, logs: readonly CountedLog[]): Promise<Map<string, boolean>> {
  if (logs.length === 0) return new Map();
  const { fetchCommitted, findGaps } = await loadOffsetGaps();
  const lastOffsets = logs.map((log) => ({ ...log, offset: log.endOffset - 1 }));
  const lastBatches = await fetchCommitted(client, lastOffsets, { ...MARKER_BYTES, ...shortTimeout(client) });
  const isDenseByPartition = new Map<string, boolean>();
  for (const log of lastOffsets) {
    const last = lastBatches.get(nameOfPartition(log));
    if (last === undefined) continue;
    isDenseByPartition.set(nameOfPartition(log), true);
    findGaps(last, log.offset, () => isDenseByPartition.set(nameOfPartition(log), false));
  }
  return isDenseByPartition;
}

/** Returns only the logs that are known to be dense. A topic whose configs are hidden may be compacted. */
async function denseByOffsets(
  client: KafkaClient,
  logs: readonly CountedLog[],
  allowed: AuthorizedOperations,
  metadata: LogMetadata | undefined,
): Promise<Map<string, boolean>> {
  const uncompacted = logs.filter(({ topic }) => allowed.onTopic('DESCRIBE_CONFIGS', topic));
  const recent = metadata?.recent ?? (await firstRecentOffsets(client, uncompacted, allowed));
  const dense = uncompacted.filter(
    (log) => recent === 'no transactions' || recent.get(nameOfPartition(log))?.offset === log.startOffset,
  );
  return new Map(dense.map((log) => [nameOfPartition(log), true]));
}
