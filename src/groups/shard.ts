import type { Clock } from '../base/clock.ts';
import type { Logger } from '../base/logger.ts';
import type { Random } from '../base/random.ts';
import type { ShardServices } from '../coordinator/shard.ts';
import { TimerSlot, type TimerStarter } from '../coordinator/timer-slot.ts';
import type { CoordinatorRecord, CoordinatorState, Decision, Done } from '../coordinator/types.ts';
import type { Persister } from '../share/persister.ts';
import type { Group } from './group.ts';
import type { GroupCoordinatorConfig } from './group-config.ts';
import type { GroupEvents } from './group-events.ts';
import { GroupState } from './group-state.ts';
import type { TopicHashes } from './modern/metadata-hash.ts';
import { expiredRecords } from './offsets/expiry.ts';
import type { OffsetStore } from './offsets/offset-store.ts';
import type { RecentCommits } from './offsets/recent-commits.ts';
import type { ShardContext } from './shard-context.ts';
import type { GroupCoordinatorOptions, GroupMetadataView } from './types.ts';

interface GroupShardOptions extends GroupCoordinatorOptions {
  readonly topicHashes: TopicHashes;
  readonly events: GroupEvents;
  readonly recentCommits: RecentCommits;
}

/** The groups and offsets of one partition of `__consumer_offsets`. */
export class GroupShard implements ShardContext, CoordinatorState {
  readonly partition: number;
  readonly clock: Clock;
  readonly random: Random;
  readonly logger: Logger;
  readonly events: GroupEvents;
  readonly config: GroupCoordinatorConfig;
  readonly metadata: GroupMetadataView;
  readonly persister: Persister;
  readonly timers: TimerStarter;
  readonly topicHashes: TopicHashes;
  readonly #services: ShardServices;
  readonly #state: GroupState;
  readonly #expiryTimer = new TimerSlot();

  constructor(services: ShardServices, options: GroupShardOptions) {
    this.#services = services;
    this.partition = services.partition;
    this.timers = services.timers;
    this.clock = options.clock;
    this.random = options.random;
    this.logger = options.logger;
    this.events = options.events;
    this.config = options.config;
    this.metadata = options.metadata;
    this.persister = options.persister;
    this.topicHashes = options.topicHashes;
    this.#state = new GroupState(options.clock, options.logger, options.recentCommits, options.events.accounts);
  }

  get groups(): Map<string, Group> {
    return this.#state.groups;
  }

  get offsets(): OffsetStore {
    return this.#state.offsets;
  }

  perform(decision: Decision, done?: Done): void {
    this.#services.perform(decision, done);
  }

  performInParts(records: readonly CoordinatorRecord[], done?: Done): void {
    this.#services.performInParts(records, done);
  }

  afterPendingWrites(done: Done): void {
    this.#services.afterPendingWrites(done);
  }

  apply(record: CoordinatorRecord, recordOffset: number, producerId: number): (() => void) | undefined {
    return this.#state.apply(record, recordOffset, producerId);
  }

  endTransaction(producerId: number, isCommit: boolean): void {
    this.offsets.endTransaction(producerId, isCommit);
  }

  loaded(): void {
    for (const group of [...this.groups.values()]) group.start(this);
    this.#scheduleExpiry();
  }

  #scheduleExpiry(): void {
    this.#expiryTimer.set(this.timers, this.config.offsetsRetentionCheckIntervalMs, () => {
      this.performInParts(expiredRecords(this));
      this.#scheduleExpiry();
    });
  }

  unloaded(): void {
    this.#expiryTimer.cancel();
    for (const group of this.groups.values()) {
      group.stop(this);
      this.events.accounts.forget(group.groupId);
    }
  }
}
