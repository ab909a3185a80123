import type { Callback } from '../../../common/base/callback.ts';
import type { Clock, Timer } from '../../../common/base/clock.ts';
import { KafkaError } from '../../../common/base/kafka-error.ts';
import type { ShareStateWrite, StateBatch } from '../persister.ts';
import { type AcknowledgementBatch, AcknowledgeType, checkAcknowledgements } from './acknowledgement.ts';
import { type AcquiredRecords, type AcquireRequest, Acquisition, separateAborted } from './acquisition.ts';
import type { DeadLetterRange } from './dead-letters.ts';
import type { LogBatches } from './log-batches.ts';
import type { DeliverySettings } from './settings.ts';
import {
  type InclusiveOffsetRange,
  type InFlightWindow,
  isAvailable,
  isLocked,
  RECORD_STATES,
  type RecordRange,
  type RecordState,
} from './window.ts';

/** The dependencies of a share partition. All methods call `done` asynchronously. */
export interface SharePartitionHost {
  readonly clock: Clock;
  settings(): DeliverySettings;
  write(state: Omit<ShareStateWrite, 'stateEpoch' | 'leaderEpoch'>, done: Callback<undefined>): void;
  /** Writes dead letters. Calls `done` also when that is impossible. */
  sendDeadLetters(records: readonly DeadLetterRange[], done: () => void): void;
  /** Called for records that reached the delivery count limit when the group has no dead-letter topic. */
  onDropped(records: InclusiveOffsetRange): void;
  /** Called after each write: records may be available again, or the in-flight window may have capacity. */
  onStateChanged(): void;
}

interface Transition {
  readonly range: RecordRange;
  readonly state: RecordState;
  readonly isRejected: boolean;
  readonly isDropped?: true;
}

const MAX_INT32 = 0x7fffffff;

/**
 * Delivers one partition's records to one share group (KIP-932). Acquisition locks are not persisted. Other state
 * transitions are first written to the share coordinator and then applied, so a failed write needs no rollback.
 */
export class SharePartition {
  /** Read only. */
  readonly window: InFlightWindow;
  readonly #host: SharePartitionHost;
  /** One timer serves all locks. An acknowledgement does not move it, so it often finds nothing to do. */
  #lockTimer: Timer | undefined;
  #lockTimerDeadlineMs = Number.POSITIVE_INFINITY;
  #isClosed = false;

  constructor(host: SharePartitionHost, window: InFlightWindow) {
    this.#host = host;
    this.window = window;
    // The last leader may have stopped before it wrote these dead letters. Their cause is not stored.
    const { deliveryCountLimit } = host.settings();
    this.#sendDeadLetters(
      window.ranges.map((range) => ({
        range,
        state: range.state,
        isRejected: range.deliveryCount < deliveryCountLimit,
      })),
    );
  }

  /** True when no state write or dead-letter write is in flight. */
  get hasNoPendingWrites(): boolean {
    return this.window.ranges.every(({ state, nextState }) => state !== 'archiving' && nextState === undefined);
  }

  /** The offset to read from; undefined while the window is full and none of its records is available. */
  get fetchOffset(): number | undefined {
    const { nextOffset, endOffset, size } = this.window;
    return nextOffset < endOffset || size < this.#host.settings().maxRecordLocks ? nextOffset : undefined;
  }

  /** Advances to the log start offset when the next record to deliver has been deleted. */
  syncLogStartOffset(logStartOffset: number): void {
    const { window } = this;
    if (logStartOffset <= window.startOffset || logStartOffset <= window.nextOffset) return;
    window.dropBefore(logStartOffset);
    window.advanceStartOffset();
  }

  /** Locks records for a member. `batches` were read from {@link fetchOffset}. */
  acquire(request: AcquireRequest, batches: LogBatches): AcquiredRecords[] {
    const { window } = this;
    const settings = this.#host.settings();
    if (batches.firstOffset > window.nextOffset) this.#skipCompacted(batches.firstOffset);
    const { deliveries } = new Acquisition(window, batches, settings, request);
    const lockDeadlineMs = this.#newLockDeadlineMs();
    window.extendTo((deliveries.at(-1)?.lastOffset ?? -1) + 1);
    window.splitAndVisit(deliveries, (range, { batch, deliveryCount }) => {
      range.batch = batch;
      if (deliveryCount === 0) return;
      range.state = 'acquired';
      range.deliveryCount = deliveryCount;
      range.memberId = request.memberId;
      range.lockDeadlineMs = lockDeadlineMs;
    });
    const { acquired, aborted } = separateAborted(deliveries, batches.aborted);
    this.#archiveInMemory(aborted);
    return acquired;
  }

  #skipCompacted(endOffset: number): void {
    this.window.extendTo(endOffset);
    const compacted = this.window.overlapping({ firstOffset: 0, lastOffset: endOffset - 1 }).filter(isAvailable);
    this.#archiveInMemory(
      compacted.map(({ firstOffset, lastOffset }) => ({
        firstOffset,
        lastOffset: Math.min(lastOffset, endOffset - 1),
      })),
    );
  }

  // Archives ranges in memory only: the next leader derives the same from the log.
  #archiveInMemory(ranges: readonly InclusiveOffsetRange[]): void {
    this.window.splitAndVisit(ranges, (range) => {
      range.state = 'archived';
    });
    this.window.advanceStartOffset();
  }

  /**
   * Applies all acknowledgements or none. After a failed write the member still holds the locks. Calls `done` at once when
   * there is nothing to write.
   */
  acknowledge(memberId: string, batches: readonly AcknowledgementBatch[], done: Callback<undefined>): void {
    const acknowledgements = checkAcknowledgements(this.window, memberId, batches, this.#host.settings().mayRenew);
    if (acknowledgements instanceof KafkaError) {
      done(acknowledgements);
      return;
    }
    const transitions: Transition[] = [];
    this.window.splitAndVisit(acknowledgements, (range, { type }) => {
      if (type === AcknowledgeType.renew) range.lockDeadlineMs = this.#newLockDeadlineMs();
      else transitions.push(this.#transition(range, type));
    });
    this.#write(transitions, done);
  }

  /** Releases all records that a member holds. */
  releaseAll(memberId: string): void {
    // A failed write would return the records to the member, so the locks of in-flight acknowledgements expire, too.
    for (const range of this.window.ranges) if (range.memberId === memberId) range.lockDeadlineMs = 0;
    this.#expireLocks();
  }

  /** Expires all acquisition locks now. Returns the records that were locked. */
  expireAll(): RecordRange[] {
    const locked = this.window.ranges.filter(isLocked);
    for (const range of locked) range.lockDeadlineMs = 0;
    this.#expireLocks();
    return locked;
  }

  #transition(range: RecordRange, type: number): Transition {
    const { deliveryCountLimit, deadLetterTopic } = this.#host.settings();
    const isRejected = type === AcknowledgeType.reject;
    if (type === AcknowledgeType.accept) return { range, state: 'acknowledged', isRejected };
    if (type === AcknowledgeType.gap) return { range, state: 'archived', isRejected };
    if (!isRejected && range.deliveryCount < deliveryCountLimit) return { range, state: 'available', isRejected };
    if (deadLetterTopic !== undefined) return { range, state: 'archiving', isRejected };
    return { range, state: 'archived', isRejected, ...(!isRejected && { isDropped: true }) };
  }

  /** Writes transitions and then applies them. Without `done` nobody could try again, so they apply even after an error. */
  #write(transitions: readonly Transition[], done?: Callback<undefined>): void {
    if (transitions.length === 0 || this.#isClosed) {
      done?.(this.#isClosed ? new KafkaError('NOT_LEADER_OR_FOLLOWER') : undefined);
      return;
    }
    for (const { range, state } of transitions) range.nextState = state;
    const { startOffset, deliveryCompleteCount: doneCount } = this.window;
    const deliveryCompleteCount = Math.min(doneCount, MAX_INT32);
    this.#host.write({ startOffset, deliveryCompleteCount, stateBatches: stateBatchesOf(transitions) }, (error) => {
      for (const { range } of transitions) range.nextState = undefined;
      if (!this.#isClosed) {
        if (error === undefined || done === undefined) this.#apply(transitions);
        else this.#expireLocks();
        this.#host.onStateChanged();
      }
      done?.(error);
    });
  }

  #apply(transitions: readonly Transition[]): void {
    for (const { range, state, isDropped } of transitions) {
      range.state = state;
      if (isDropped) this.#host.onDropped(range);
    }
    this.window.advanceStartOffset();
    this.#sendDeadLetters(transitions);
  }

  #sendDeadLetters(transitions: readonly Transition[]): void {
    const archiving = transitions.filter(({ state }) => state === 'archiving');
    if (archiving.length === 0) return;
    this.#host.sendDeadLetters(
      archiving.map(({ range: { firstOffset, lastOffset, deliveryCount }, isRejected }) => ({
        firstOffset,
        lastOffset,
        deliveryCount,
        isRejected,
      })),
      () => this.#write(archiving.map((transition) => ({ ...transition, state: 'archived' }))),
    );
  }

  #newLockDeadlineMs(): number {
    const deadlineMs = this.#host.clock.monotonicMs() + this.#host.settings().lockDurationMs;
    this.#scheduleLockExpiry(deadlineMs);
    return deadlineMs;
  }

  #scheduleLockExpiry(deadlineMs: number): void {
    if (deadlineMs >= this.#lockTimerDeadlineMs) return;
    const { clock } = this.#host;
    this.#lockTimer?.cancel();
    this.#lockTimerDeadlineMs = deadlineMs;
    this.#lockTimer = clock.schedule(Math.ceil(deadlineMs - clock.monotonicMs()), () => {
      this.#lockTimerDeadlineMs = Number.POSITIVE_INFINITY;
      this.#expireLocks();
    });
  }

  #expireLocks(): void {
    const nowMs = this.#host.clock.monotonicMs();
    const expired: Transition[] = [];
    for (const range of this.window.ranges.filter(isLocked)) {
      if (range.lockDeadlineMs <= nowMs) expired.push(this.#transition(range, AcknowledgeType.release));
      else this.#scheduleLockExpiry(range.lockDeadlineMs);
    }
    this.#write(expired);
  }

  /** Stops the timer. Pending acknowledgements still complete. */
  close(): void {
    this.#isClosed = true;
    this.#lockTimer?.cancel();
  }
}

function stateBatchesOf(transitions: readonly Transition[]): StateBatch[] {
  return transitions.map(({ range: { firstOffset, lastOffset, deliveryCount }, state }) => ({
    firstOffset,
    lastOffset,
    deliveryState: RECORD_STATES.indexOf(state),
    deliveryCount,
  }));
}
