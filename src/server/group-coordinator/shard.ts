import type { Clock } from '../../common/base/clock.ts';
import type { Logger } from '../../common/base/logger.ts';
import type { Random } from '../../common/base/random.ts';
import { Reader } from '../../common/protocol/reader.ts';
import type { ShardServices } from '../coordinator-common/shard.ts';
import { type CoordinatorTimer, TimerSlot } from '../coordinator-common/timer-slot.ts';
import type {
  CommitCallback,
  CoordinatorRecord,
  CoordinatorResult,
  CoordinatorState,
} from '../coordinator-common/types.ts';
import type { Persister } from '../share/persister.ts';
import { ClassicGroup } from './classic/classic-group.ts';
import { DisconnectedMembers } from './disconnected-members.ts';
import type { Group } from './group.ts';
import type { GroupCoordinatorConfig } from './group-config.ts';
import type { GroupEvents } from './group-events.ts';
import { replaceGroup, replayerFor } from './group-kinds.ts';
import { type DecodedGroupRecord, decodeRecord, valueVersion } from './group-records.ts';
import type { TopicHashes } from './modern/metadata-hash.ts';
import { expirationTombstones } from './offsets/expiry.ts';
import { OffsetStore, type StoredOffset } from './offsets/offset-store.ts';
import type { ShardContext } from './shard-context.ts';
import type { GroupCoordinatorOptions, GroupMetadataView } from './types.ts';

interface GroupShardOptions extends GroupCoordinatorOptions {
  readonly topicHashes: TopicHashes;
  readonly events: GroupEvents;
}

type OffsetRecord = Extract<DecodedGroupRecord, { kind: 'offsetCommit' }>;

/**
 * The groups and offsets of one partition of `__consumer_offsets`. The state changes by replaying records, both newly
 * written and loaded ones. Only classic groups are also mutated directly.
 */
export class GroupShard implements ShardContext, CoordinatorState {
  readonly partition: number;
  readonly clock: Clock;
  readonly random: Random;
  readonly logger: Logger;
  readonly events: GroupEvents;
  readonly config: GroupCoordinatorConfig;
  readonly metadata: GroupMetadataView;
  readonly persister: Persister;
  readonly timers: CoordinatorTimer;
  readonly sessionTimers: CoordinatorTimer;
  readonly topicHashes: TopicHashes;
  readonly groups = new Map<string, Group>();
  readonly offsets: OffsetStore;
  readonly disconnectedMembers: DisconnectedMembers | undefined;
  readonly #services: ShardServices;
  readonly #expiryTimer = new TimerSlot();

  constructor(services: ShardServices, options: GroupShardOptions) {
    this.#services = services;
    this.partition = services.partition;
    this.timers = services.timers;
    this.sessionTimers = services.sessionTimers;
    this.clock = options.clock;
    this.random = options.random;
    this.logger = options.logger;
    this.events = options.events;
    this.config = options.config;
    this.metadata = options.metadata;
    this.persister = options.persister;
    this.topicHashes = options.topicHashes;
    this.offsets = new OffsetStore(options.events.listener);
    this.disconnectedMembers =
      options.disconnectedMembers && new DisconnectedMembers(this, options.disconnectedMembers);
  }

  write(result: CoordinatorResult, done?: CommitCallback): void {
    this.#services.write(result, done);
  }

  writeNonAtomic(records: readonly CoordinatorRecord[], done?: CommitCallback): void {
    this.#services.writeNonAtomic(records, done);
  }

  afterPendingWrites(done: CommitCallback): void {
    this.#services.afterPendingWrites(done);
  }

  /** Applies a record; see {@link CoordinatorState.apply}. Readers of replicated offsets see an offset after its commit. */
  apply(
    record: CoordinatorRecord,
    recordOffset: number,
    producerId: number,
    timestampMs: number,
  ): (() => void) | undefined {
    const keyReader = new Reader(record.key);
    const replay = replayerFor(keyReader.int16());
    if (replay !== undefined && valueVersion(record.value) === 0) {
      this.#dropHistoryIfDeleted(replay(this.groups, keyReader, record.value));
      return undefined;
    }
    const decoded = decodeRecord(record.key, record.value);
    switch (decoded.kind) {
      case 'offsetCommit':
        return this.#applyOffset(decoded, recordOffset, producerId, timestampMs);
      case 'groupMetadata':
        replaceGroup(this.groups, decoded.groupId, decoded.value && ClassicGroup.load(decoded.groupId, decoded.value));
        this.#dropHistoryIfDeleted(decoded.groupId);
        return undefined;
      case 'unknown':
        this.logger.warn(
          `skipped a record of ${decoded.description} in __consumer_offsets; a newer Kafka may have written it`,
        );
        return undefined;
    }
  }

  #dropHistoryIfDeleted(groupId: string | undefined): void {
    if (groupId !== undefined && !this.groups.has(groupId)) this.events.listener.onGroupRemoved(groupId);
  }

  // An offset commit without members creates a group that has only offsets.
  #applyOffset(
    record: OffsetRecord,
    recordOffset: number,
    producerId: number,
    timestampMs: number,
  ): (() => void) | undefined {
    const { groupId, topic, partition, value } = record;
    const { offsets } = this;
    if (value !== null && !this.groups.has(groupId)) {
      this.groups.set(groupId, new ClassicGroup(groupId, { currentStateTimestampMs: this.clock.nowMs() }));
    }
    // Each field after a spread would add microseconds to a commit.
    const offset: StoredOffset | null = value && { recordOffset, recordTimestampMs: timestampMs, ...value };
    if (offset !== null && producerId >= 0) {
      offsets.putPending(producerId, groupId, topic, partition, offset);
      return undefined;
    }
    offsets.put(groupId, topic, partition, offset);
    return () => offsets.commit(groupId, topic, partition, offset);
  }

  endTransaction(producerId: number, isCommit: boolean): void {
    this.offsets.endTransaction(producerId, isCommit);
  }

  onLoaded(): void {
    for (const group of [...this.groups.values()]) group.start(this);
    this.#scheduleExpiry();
  }

  #scheduleExpiry(): void {
    this.#expiryTimer.set(this.timers, this.config.offsetsRetentionCheckIntervalMs, () => {
      this.writeNonAtomic(expirationTombstones(this));
      this.disconnectedMembers?.prune();
      this.#scheduleExpiry();
    });
  }

  onUnloaded(): void {
    this.#expiryTimer.cancel();
    this.disconnectedMembers?.close();
    for (const group of this.groups.values()) {
      group.stop(this);
      this.events.listener.onGroupRemoved(group.groupId);
    }
  }
}
