import { encodeKey, encodeValue, tombstone } from '../../coordinator-common/record-codec.ts';
import type { CoordinatorRecord } from '../../coordinator-common/types.ts';
import type { assignmentEpochValue, groupKey, memberKey } from '../records/common.ts';

/** Writes the records that have the same form for consumer, share and streams groups. */
export interface CommonRecords {
  memberTombstones(groupId: string, memberId: string): CoordinatorRecord[];
  newTargetAssignmentEpochRecord(
    groupId: string,
    assignmentEpoch: number,
    assignmentTimestamp: number,
  ): CoordinatorRecord;
}

/** @param memberKeys current assignment, target assignment, metadata: Kafka rejects tombstones in another order */
export function commonRecordsOf(
  memberKeys: readonly ReturnType<typeof memberKey>[],
  assignmentKey: ReturnType<typeof groupKey>,
  assignmentValue: ReturnType<typeof assignmentEpochValue>,
): CommonRecords {
  return {
    memberTombstones: (groupId, memberId) => memberKeys.map((schema) => tombstone(schema, { groupId, memberId })),
    newTargetAssignmentEpochRecord: (groupId, assignmentEpoch, assignmentTimestamp) => ({
      key: encodeKey(assignmentKey, { groupId }),
      value: encodeValue(assignmentValue, { assignmentEpoch, assignmentTimestamp }),
    }),
  };
}
