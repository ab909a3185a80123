import type { Mutation } from './mutations.ts';

const REPLICATION = 'src/server/broker/partitions/replication';

/** Mutations by which a broker skips a partition that has work. */
export const IDLE_MUTATIONS: readonly Mutation[] = [
  {
    name: 'idle: only a partition with a committed log is checked for lagging followers',
    file: `${REPLICATION}/replication.ts`,
    from: 'else if (partition.isr.length > 1)',
    to: 'else if (partition.log.highWatermark === partition.log.logEndOffset)',
  },
  {
    name: 'idle: a partition is checked for lagging followers only once after a change',
    file: `${REPLICATION}/replication.ts`,
    from: 'else leadership.maybeShrinkIsr();',
    to: 'else if (this.#isrShrinkCandidates.delete(partition)) leadership.maybeShrinkIsr();',
  },
  {
    name: 'idle: new records do not wake the fetches of followers',
    file: 'src/server/broker/partitions/partition.ts',
    from: '    this.#leadership?.wakeFollowers();\n',
    to: '',
  },
  {
    name: 'idle: a follower that has not received the new high watermark counts as idle',
    file: 'src/server/broker/handlers/fetch-call.ts',
    from: 'partition?.log.highWatermark !== highWatermark ||',
    to: 'partition === undefined ||',
  },
  {
    name: 'idle: a new leader does not wake the fetches at the former one',
    file: `${REPLICATION}/leadership.ts`,
    from: '    this.#pendingIsr = undefined;\n    this.wakeFollowers();\n',
    to: '    this.#pendingIsr = undefined;\n',
  },
  {
    name: 'idle: a follower outside the ISR counts as idle',
    file: `${REPLICATION}/leadership.ts`,
    from: 'if (follower === undefined || !this.#isr.includes(replicaId)) return undefined;',
    to: 'if (follower === undefined) return undefined;',
  },
  {
    name: 'idle: a new log start wakes no fetch',
    file: 'src/server/log/log-trimmer.ts',
    from: '    this.#core.onLogStartAdvanced?.();\n',
    to: '',
  },
  {
    name: 'idle: a partition that has woken stays out of the fetches of its session',
    file: 'src/server/broker/requests/fetch-partitions.ts',
    from: '    this.#active.add(partition);\n    this.onWake',
    to: '    this.onWake',
  },
  {
    name: 'idle: a follower does not report the records that move no high watermark',
    file: `${REPLICATION}/replica-fetcher.ts`,
    from: '    const { errorCode } = data;\n    this.#dirty.add(partition);\n',
    to: '    const { errorCode } = data;\n',
  },
];
