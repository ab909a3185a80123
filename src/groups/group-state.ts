/** Applies records to the groups and offsets, both new records and those of the log. Only classic groups also change themselves. */

import type { Clock } from '../base/clock.ts';
import type { Logger } from '../base/logger.ts';
import type { CoordinatorRecord } from '../coordinator/types.ts';
import { Reader } from '../protocol/reader.ts';
import { ClassicGroup } from './classic/classic-group.ts';
import type { Group } from './group.ts';
import type { GroupAccounts } from './group-accounts.ts';
import { replaceGroup, replayOf } from './group-kinds.ts';
import { type DecodedRecord, decodeRecord, valueVersion } from './group-records.ts';
import { OffsetStore, type StoredOffset } from './offsets/offset-store.ts';
import type { RecentCommits } from './offsets/recent-commits.ts';

type OffsetRecord = Extract<DecodedRecord, { kind: 'offsetCommit' }>;

/** The groups and offsets of one partition of `__consumer_offsets`. */
export class GroupState {
  readonly groups = new Map<string, Group>();
  readonly offsets: OffsetStore;
  readonly #clock: Clock;
  readonly #logger: Logger;
  readonly #accounts: GroupAccounts;

  constructor(clock: Clock, logger: Logger, recentCommits: RecentCommits, accounts: GroupAccounts) {
    this.#accounts = accounts;
    this.offsets = new OffsetStore(recentCommits);
    this.#clock = clock;
    this.#logger = logger;
  }

  /** Applies a record; see {@link CoordinatorState.apply}. Readers of replicated offsets see an offset after its commit. */
  apply(record: CoordinatorRecord, recordOffset: number, producerId: number): (() => void) | undefined {
    const keyReader = new Reader(record.key);
    const replay = replayOf(keyReader.int16());
    if (replay !== undefined && valueVersion(record.value) === 0) {
      this.#forgetIfDeleted(replay(this.groups, keyReader, record.value));
      return undefined;
    }
    const decoded = decodeRecord(record.key, record.value);
    switch (decoded.kind) {
      case 'offsetCommit':
        return this.#applyOffset(decoded, recordOffset, producerId);
      case 'groupMetadata':
        replaceGroup(this.groups, decoded.groupId, decoded.value && ClassicGroup.load(decoded.groupId, decoded.value));
        this.#forgetIfDeleted(decoded.groupId);
        return undefined;
      case 'unknown':
        this.#logger.warn(
          `skipped a record of ${decoded.what} in __consumer_offsets; a newer Kafka may have written it`,
        );
        return undefined;
    }
  }

  #forgetIfDeleted(groupId: string | undefined): void {
    if (groupId !== undefined && !this.groups.has(groupId)) this.#accounts.forget(groupId);
  }

  // An offset commit without members creates a group that has only offsets.
  #applyOffset(record: OffsetRecord, recordOffset: number, producerId: number): (() => void) | undefined {
    const { groupId, topic, partition, value } = record;
    const { offsets } = this;
    if (value !== null && !this.groups.has(groupId)) {
      this.groups.set(groupId, new ClassicGroup(groupId, { currentStateTimestampMs: this.#clock.nowMs() }));
    }
    const offset: StoredOffset | null = value && { ...value, recordOffset };
    if (offset !== null && producerId >= 0) {
      offsets.putPending(producerId, groupId, topic, partition, offset);
      return undefined;
    }
    offsets.put(groupId, topic, partition, offset);
    return () => offsets.commit(groupId, topic, partition, offset);
  }
}
