import * as batch from '../../common/records/record-batch.ts';
import { RecordCursor } from '../../common/records/record-cursor.ts';
import type { EpochState } from './election/epoch-state.ts';
import type { CommittedBatch, LeaderAndEpoch, RaftListener } from './raft-types.ts';
import type { MetadataLog } from './storage/metadata-log.ts';
import { isBootstrapSnapshot } from './storage/snapshot-format.ts';

const READ_BYTES = 1024 * 1024;
/** The first value of `nextOffset`, before the listener has received anything. */
const STARTING_NEXT_OFFSET = -1;

interface ListenerContext {
  readonly listener: RaftListener;
  nextOffset: number;
  lastFired: LeaderAndEpoch;
}

/** Decodes the data batches in `records`. Control batches are skipped. */
export function decodeCommittedBatches(records: Buffer): CommittedBatch[] {
  const batches: CommittedBatch[] = [];
  const cursor = new RecordCursor();
  for (let at = 0; at < records.length; at += batch.batchSizeBytes(records, at)) {
    if (batch.isControl(records, at)) continue;
    cursor.open(records, at);
    const values: Buffer[] = [];
    while (cursor.next()) {
      const value = cursor.value();
      if (value !== null) values.push(value);
    }
    batches.push({
      baseOffset: batch.baseOffset(records, at),
      lastOffset: batch.lastOffset(records, at),
      epoch: batch.partitionLeaderEpoch(records, at),
      appendTimestamp: batch.maxTimestamp(records, at),
      values,
    });
  }
  return batches;
}

/** Passes committed records to each listener, up to the high watermark, and then reports the leader. */
export class RaftListeners {
  readonly #log: MetadataLog;
  readonly #contexts: ListenerContext[] = [];
  /** The batches of the last read, because the next listener usually needs the same ones. */
  #decoded: { from: number; to: number; batches: CommittedBatch[] } | undefined;

  constructor(log: MetadataLog) {
    this.#log = log;
  }

  add(listener: RaftListener): void {
    if (this.#contexts.some((context) => context.listener === listener)) return;
    this.#contexts.push({ listener, nextOffset: STARTING_NEXT_OFFSET, lastFired: { leaderId: undefined, epoch: 0 } });
  }

  remove(listener: RaftListener): void {
    const at = this.#contexts.findIndex((context) => context.listener === listener);
    if (at >= 0) this.#contexts.splice(at, 1);
  }

  /** True when all listeners have received the records before `offset`. */
  haveReached(offset: number): boolean {
    return this.#contexts.every(({ nextOffset }) => nextOffset >= offset);
  }

  /** Updates all listeners. Reads the state again for each step, because a listener may append records or resign. */
  update(state: () => EpochState): void {
    for (const context of [...this.#contexts]) {
      const { highWatermark } = state();
      if (highWatermark !== undefined) this.#catchUp(context, highWatermark);
      this.#fireLeaderChange(context, state());
    }
    this.#decoded = undefined;
  }

  #catchUp(context: ListenerContext, highWatermark: number): void {
    const log = this.#log;
    const isBehindLog = context.nextOffset === STARTING_NEXT_OFFSET || context.nextOffset < log.startOffset;
    if (context.nextOffset < highWatermark && isBehindLog) this.#loadSnapshot(context);
    while (context.nextOffset < highWatermark) {
      const from = context.nextOffset;
      if (this.#decoded?.from !== from || this.#decoded.to > highWatermark) {
        const { chunks, nextOffset } = log.read(from, READ_BYTES, highWatermark);
        const batches = chunks.flatMap(decodeCommittedBatches);
        this.#decoded = { from, to: nextOffset, batches };
      }
      const { to, batches } = this.#decoded;
      if (to <= from) return;
      context.nextOffset = to;
      if (batches.length > 0) context.listener.handleCommit(batches);
    }
  }

  #loadSnapshot(context: ListenerContext): void {
    const latest = this.#log.loadLatestSnapshot();
    if (latest === undefined) {
      context.nextOffset = Math.max(context.nextOffset, this.#log.startOffset);
      return;
    }
    const { content } = latest;
    context.nextOffset = content.snapshotId.offset;
    if (isBootstrapSnapshot(content.snapshotId)) context.listener.handleLoadBootstrap(content.values);
    else context.listener.handleLoadSnapshot(content);
  }

  #fireLeaderChange(context: ListenerContext, state: EpochState): void {
    // A resigned node is no longer the leader and does not know the next one.
    if (state.name === 'Resigned') return;
    if (state.name === 'Leader' && context.nextOffset <= state.epochStartOffset) return;
    const { lastFired } = context;
    const hasChanged =
      state.epoch > lastFired.epoch ||
      (state.epoch === lastFired.epoch && state.leaderId !== undefined && lastFired.leaderId === undefined);
    if (!hasChanged) return;
    context.lastFired = { leaderId: state.leaderId, epoch: state.epoch };
    context.listener.handleLeaderChange(context.lastFired);
  }
}
