import { NO_PARTITIONS, type PartitionsByTopicId } from '../modern/partitions.ts';

/** A member of a share group. The object is never modified; a change creates a new one. */
export interface ShareGroupMember {
  readonly memberId: string;
  readonly rackId: string | null;
  readonly clientId: string;
  readonly clientHost: string;
  /** The topic names, sorted and without duplicates. */
  readonly subscribedTopicNames: readonly string[];
  readonly memberEpoch: number;
  readonly previousMemberEpoch: number;
  readonly assignedPartitions: PartitionsByTopicId;
}

export function newShareGroupMember(memberId: string): ShareGroupMember {
  return {
    memberId,
    rackId: null,
    clientId: '',
    clientHost: '',
    subscribedTopicNames: [],
    memberEpoch: 0,
    previousMemberEpoch: -1,
    assignedPartitions: NO_PARTITIONS,
  };
}
