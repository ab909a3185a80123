import type { Mutation } from '../mutations.ts';

/** Mutations that break a guarantee of share groups. */
export const SHARE_MUTATIONS: readonly Mutation[] = [
  {
    name: 'the start offset of a share partition passes locked records',
    file: 'src/server/share/partition/window.ts',
    from: 'this.#ranges.find(({ state }) => !isTerminal(state))',
    to: 'this.#ranges.find(isAvailable)',
  },
  {
    name: 'a share record whose lock expires is not delivered again',
    file: 'src/server/share/partition/share-partition.ts',
    from: 'this.#transition(range, AcknowledgeType.release)',
    to: 'this.#transition(range, AcknowledgeType.gap)',
  },
  {
    name: 'a new leader takes share records without a stored state as done',
    file: 'src/server/share/partition/window.ts',
    from: 'this.extendTo(firstOffset);',
    to: "Object.assign(this.extendTo(firstOffset) ?? {}, { state: 'archived' });",
  },
  {
    name: 'a new leader delivers accepted share records again',
    file: 'src/server/share/partition/window.ts',
    from: "state === 'acquired' ? 'available' : state",
    to: "'available'",
  },
  {
    name: 'an acknowledgement succeeds before the share coordinator has it',
    file: 'src/server/broker/share/share-leader.ts',
    from: 'write: (state, done) => this.#write(state, done),',
    to: 'write: (state, done) => { this.#write(state, () => {}); queueMicrotask(() => done(undefined)); },',
  },
  {
    name: 'a snapshot of share state forgets earlier updates',
    file: 'src/server/share/state/stored-partition.ts',
    from: 'this.#batches.concat(change.stateBatches)',
    to: 'change.stateBatches',
  },
  {
    name: 'a new leader forgets delivery counts',
    file: 'src/server/share/partition/window.ts',
    from: 'range.deliveryCount = deliveryCount;',
    to: '',
  },
  {
    name: 'a repeated delivery counts twice',
    file: 'src/server/share/partition/acquisition.ts',
    from: 'count, deliveryCount + 1);',
    to: 'count, Math.min(limit, deliveryCount + 2));',
  },
  {
    name: 'a share record is delivered once more than the limit allows',
    file: 'src/server/share/partition/share-partition.ts',
    from: '!isRejected && range.deliveryCount < deliveryCountLimit',
    to: '!isRejected && range.deliveryCount <= deliveryCountLimit',
  },
  {
    name: 'a renewal does not extend its lock',
    file: 'src/server/share/partition/share-partition.ts',
    from: 'range.lockDeadlineMs = this.#newLockDeadlineMs();',
    to: ';',
  },
  {
    name: 'a member that leaves releases the locks of the others',
    file: 'src/server/share/partition/share-partition.ts',
    from: 'if (range.memberId === memberId) range.lockDeadlineMs = 0;',
    to: 'range.lockDeadlineMs = 0;',
  },
  {
    name: 'the record limit does not cut a batch',
    file: 'src/server/share/partition/acquisition.ts',
    from: 'isRecordLimit ? Math.min(size, this.#remaining) : size',
    to: 'size',
  },
  {
    name: 'a read_committed share group gets aborted records',
    file: 'src/server/share/partition/share-partition.ts',
    from: 'separateAborted(deliveries, batches.aborted)',
    to: 'separateAborted(deliveries, [])',
  },
];
