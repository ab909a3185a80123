/** The group types whose state changes only by replaying records: all except classic groups. */

import type { Reader } from '../../common/protocol/reader.ts';
import { ConsumerGroup } from './consumer/consumer-group.ts';
import { ConsumerGroupRecordType, decodeConsumerGroupRecord } from './consumer/consumer-records.ts';
import type { Group } from './group.ts';
import { ShareGroup } from './share/share-group.ts';
import { decodeShareRecord, ShareRecordType } from './share/share-records.ts';
import { StreamsGroup } from './streams/streams-group.ts';
import { decodeStreamsRecord, StreamsRecordType } from './streams/streams-records.ts';

interface GroupKind<R> {
  /** The record types of the kind. The tombstone of `GroupMetadata` deletes the group. */
  readonly recordTypes: Readonly<Record<string, number>> & { readonly GroupMetadata: number };
  readonly groupClass: new (groupId: string) => Group & { replay(record: R): void };
  decode(recordType: number, keyReader: Reader, value: Buffer | null): R | undefined;
}

/** Applies a record to its group. It may create or delete the group. Returns the id of the group. */
type RecordReplayer = (groups: Map<string, Group>, keyReader: Reader, value: Buffer | null) => string | undefined;

let replayers: ReadonlyMap<number, RecordReplayer> | undefined;

/**
 * Returns the replay function for a record type. All these records have only version 0. The table is built lazily, so
 * that startup does not load the group implementations.
 */
export function replayerFor(recordType: number): RecordReplayer | undefined {
  replayers ??= new Map([
    ...replayersOf({
      recordTypes: ConsumerGroupRecordType,
      groupClass: ConsumerGroup,
      decode: decodeConsumerGroupRecord,
    }),
    ...replayersOf({ recordTypes: StreamsRecordType, groupClass: StreamsGroup, decode: decodeStreamsRecord }),
    ...replayersOf({ recordTypes: ShareRecordType, groupClass: ShareGroup, decode: decodeShareRecord }),
  ]);
  return replayers.get(recordType);
}

function replayersOf<R extends { readonly groupId: string }>(kind: GroupKind<R>): [number, RecordReplayer][] {
  return Object.values(kind.recordTypes).map((recordType) => [
    recordType,
    (groups, keyReader, value) => {
      const record = kind.decode(recordType, keyReader, value);
      if (record === undefined) return undefined;
      const { groupId } = record;
      const existingGroup = groups.get(groupId);
      if (existingGroup instanceof kind.groupClass) {
        if (value === null && recordType === kind.recordTypes.GroupMetadata) replaceGroup(groups, groupId, null);
        else existingGroup.replay(record);
      } else if (value !== null && isReplaceable(existingGroup)) {
        const group = new kind.groupClass(groupId);
        replaceGroup(groups, groupId, group);
        group.replay(record);
      }
      return groupId;
    },
  ]);
}

/** Replaces or deletes a group, and ends the timers of the old one. */
export function replaceGroup(groups: Map<string, Group>, groupId: string, group: Group | null): void {
  groups.get(groupId)?.cancelTimers();
  if (group === null) groups.delete(groupId);
  else groups.set(groupId, group);
}

// A group that has only offsets has no record of its own, so a later group record may replace it.
function isReplaceable(group: Group | undefined): boolean {
  return group === undefined || (group.protocolType === null && group.isEmpty);
}
