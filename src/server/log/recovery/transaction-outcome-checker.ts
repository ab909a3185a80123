import { rareBranch } from '../../../common/base/simulation-hooks.ts';
import { CONTROL_RECORD_TYPES, controlRecordType } from '../../../common/records/control-record.ts';
import * as batch from '../../../common/records/record-batch.ts';
import { RecordCursor } from '../../../common/records/record-cursor.ts';
import type { LogCore } from '../log-core.ts';
import { collectAbortedTransactions } from '../log-reader.ts';
import type { SegmentScanner } from '../segments/segment-scanner.ts';

/** The batches of a transaction that a scan has passed. */
interface Transaction {
  readonly producerId: number;
  readonly producerEpoch: number;
  readonly firstOffset: number;
  lastOffset: number;
}

/** A scan that runs ahead of readers. */
interface Scan {
  readonly firstOffset: number;
  nextOffset: number;
  /** The offset after the last gap that the scan has passed; 0 without one. */
  gapEndOffset: number;
  /** By producer id, the oldest first. */
  readonly open: Map<number, Transaction>;
}

const MAX_SCANS = 16;
const CHUNK_BYTES = 256 * 1024;
let sharedChunk: Buffer | undefined;
const cursor = new RecordCursor();

const checkedEndOf = ({ open, nextOffset }: Scan): number => open.values().next().value?.firstOffset ?? nextOffset;

/**
 * Scans each transaction written before this process started up to its marker, before a read_committed consumer or the
 * cleaner gets its records. That detects corruption which may hide the marker, and a corrupt or missing `.txnindex`:
 * the index has no checksum, and a segment without aborts has none.
 */
export class TransactionOutcomeChecker {
  readonly #core: LogCore;
  readonly #rebuildIndexes: (baseOffset: number) => void;
  /** This process has written the records from here on. */
  readonly #initialEndOffset: number;
  /** In ascending order, for one generation of the log. */
  #scans: Scan[] = [];
  #generation = 0;
  #rebuiltFromOffset = Number.POSITIVE_INFINITY;

  /** @param rebuildIndexes rebuilds the transaction indexes from a segment on */
  constructor(core: LogCore, rebuildIndexes: (baseOffset: number) => void) {
    this.#core = core;
    this.#rebuildIndexes = rebuildIndexes;
    this.#initialEndOffset = core.logEndOffset;
  }

  /** Checks the transactions in at least `minBytes` from `offset` on. Returns the end of the checked range; Infinity when none is left. */
  check(offset: number, minBytes: number): number {
    const { logStartOffset, logEndOffset } = this.#core;
    const endOffset = Math.min(this.#initialEndOffset, logEndOffset);
    if (offset >= endOffset || offset < logStartOffset) return Number.POSITIVE_INFINITY;
    const scan = this.#scanAt(offset);
    // At the end of the log, the last stable offset holds back the transactions that are still open.
    const isDone = (): boolean => checkedEndOf(scan) >= endOffset || scan.nextOffset >= logEndOffset;
    if (!isDone() && (minBytes > 0 || checkedEndOf(scan) <= offset))
      this.#core.withStorageErrors('reading', () => this.#advance(scan, minBytes));
    return isDone() ? Number.POSITIVE_INFINITY : checkedEndOf(scan);
  }

  #scanAt(offset: number): Scan {
    if (this.#generation !== this.#core.generation) this.#scans = [];
    this.#generation = this.#core.generation;
    const existing = this.#scans.find(({ firstOffset, nextOffset }) => firstOffset <= offset && offset <= nextOffset);
    if (existing !== undefined) return existing;
    const scan: Scan = { firstOffset: offset, nextOffset: offset, gapEndOffset: 0, open: new Map() };
    this.#scans = [...this.#scans.slice(0, MAX_SCANS - 1), scan].sort((a, b) => a.firstOffset - b.firstOffset);
    return scan;
  }

  #advance(scan: Scan, minBytes: number): void {
    const { segments, producers, logEndOffset, highWatermark, lastStableOffset } = this.#core;
    sharedChunk ??= Buffer.allocUnsafeSlow(CHUNK_BYTES);
    const chunk = sharedChunk.subarray(0, Math.max(0, minBytes));
    let neededOffset = this.#initialEndOffset;
    let bytes = 0;
    for (const segment of segments.all.slice(segments.floorIndex(scan.nextOffset))) {
      const scanner = segment.seek(Math.max(scan.nextOffset, segment.baseOffset), 'headers').withReadBuffer(chunk);
      while (scanner.next()) {
        const lastOffset = batch.lastOffset(scanner.buffer, scanner.at);
        if (lastOffset < scan.nextOffset) continue;
        // Uncommitted batches prove nothing: a deposed leader lacks the markers that went to the next one.
        if (lastOffset >= highWatermark && checkedEndOf(scan) >= lastStableOffset) return;
        // Transactions that are open before corruption are already blocked for read_committed, see `inDoubtRanges`.
        if (scanner.skipped.length > 0) scan.open.clear();
        const baseOffset = batch.baseOffset(scanner.buffer, scanner.at);
        if (baseOffset > scan.nextOffset) scan.gapEndOffset = baseOffset;
        if (batch.isTransactional(scanner.buffer, scanner.at)) this.#visit(scan, scanner);
        scan.nextOffset = lastOffset + 1;
        bytes += scanner.sizeBytes;
        if (bytes > minBytes) neededOffset = Math.min(neededOffset, scan.nextOffset);
        if (scan.nextOffset >= neededOffset && checkedEndOf(scan) >= neededOffset) return;
      }
      const corruptRange = segment.health.corruptRanges.at(-1);
      if (corruptRange?.endPosition === segment.sizeBytes && corruptRange.mayBeCompacted !== true) scan.open.clear();
    }
    scan.nextOffset = logEndOffset;
    for (const transaction of scan.open.values())
      if (producers.get(transaction.producerId)?.transactionFirstOffset === undefined)
        this.#markUnknownOutcome(scan, transaction);
  }

  #visit(scan: Scan, scanner: SegmentScanner): void {
    const { buffer, at } = scanner;
    const producerId = batch.producerId(buffer, at);
    const producerEpoch = batch.producerEpoch(buffer, at);
    const lastOffset = batch.lastOffset(buffer, at);
    const open = scan.open.get(producerId);
    const isEmpty = batch.recordCount(buffer, at) === 0;
    this.#core.hasSeenTransactions = true;
    if (batch.isControl(buffer, at)) {
      // Compaction empties a marker only after the records of its transaction are gone, so these are from a backup.
      if (open !== undefined && (isEmpty || !this.#isEndedBy(scan, open, producerEpoch, isAbortMarker(scanner))))
        this.#markUnknownOutcome(scan, open);
      scan.open.delete(producerId);
    } else if (open?.producerEpoch === producerEpoch) open.lastOffset = lastOffset;
    else if (!isEmpty) {
      // A producer gets a new epoch only after its transaction has ended.
      if (open !== undefined) this.#markUnknownOutcome(scan, open);
      scan.open.set(producerId, { producerId, producerEpoch, firstOffset: batch.baseOffset(buffer, at), lastOffset });
    }
  }

  // A commit raises the epoch by at most one. After a gap, a commit marker beyond that belongs to a later transaction: compaction has
  // removed the real marker, and a backup has brought the records back. Without a gap it ends a hanging transaction, as in Kafka.
  #isEndedBy(scan: Scan, transaction: Transaction, markerEpoch: number, isAbort: boolean): boolean {
    const isLater = markerEpoch > transaction.producerEpoch + 1 && scan.gapEndOffset > transaction.lastOffset;
    return (isAbort || !isLater) && this.#correctIndex(transaction, isAbort);
  }

  /** Makes the indexes agree with a transaction's marker. Returns false when even rebuilt ones do not. */
  #correctIndex(transaction: Transaction, isAborted: boolean): boolean {
    if (this.#isIndexedAs(transaction, isAborted)) return true;
    const { segments, directory, corruptionRegistry } = this.#core;
    const { firstOffset } = transaction;
    const baseOffset = segments.all[segments.floorIndex(firstOffset)]?.baseOffset ?? 0;
    if (baseOffset >= this.#rebuiltFromOffset) return false;
    rareBranch('a transaction index contradicts a marker');
    this.#rebuildIndexes(baseOffset);
    this.#rebuiltFromOffset = baseOffset;
    const message = `a .txnindex in ${directory} was missing or wrong for offset ${firstOffset}, and was rebuilt`;
    corruptionRegistry.report(this.#core, { kind: 'rebuilt', firstOffset: baseOffset, message }, 'warn');
    return this.#isIndexedAs(transaction, isAborted);
  }

  #isIndexedAs({ producerId, firstOffset, lastOffset }: Transaction, isAborted: boolean): boolean {
    const { segments } = this.#core;
    // An entry must cover all batches of an aborted transaction, and none of a committed one.
    const upperBoundOffset = (isAborted ? firstOffset : lastOffset) + 1;
    const aborted = collectAbortedTransactions(
      segments.all,
      segments.floorIndex(firstOffset),
      firstOffset,
      upperBoundOffset,
    );
    return aborted.some((entry) => entry.producerId === producerId) === isAborted;
  }

  #markUnknownOutcome(scan: Scan, { producerId, firstOffset, lastOffset }: Transaction): void {
    scan.open.delete(producerId);
    this.#core.markUnknownOutcome(producerId, firstOffset, lastOffset + 1);
  }
}

function isAbortMarker(scanner: SegmentScanner): boolean {
  scanner.loadFullBatch();
  cursor.open(scanner.buffer, scanner.at);
  const isAbort = cursor.next() && controlRecordType(cursor) === CONTROL_RECORD_TYPES.abort;
  cursor.release();
  return isAbort;
}
