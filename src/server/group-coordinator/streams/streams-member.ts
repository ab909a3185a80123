import type { StreamsGroupMemberMetadataValue } from '../records/streams.ts';
import { hasSameTasks, NO_TASKS, type Tasks } from './tasks.ts';

/** Member states, numbered as in the current assignment record. */
export const MemberState = {
  Stable: 1,
  /** The member must revoke tasks before it transitions to the next epoch. */
  UnrevokedTasks: 2,
  /** The member waits for tasks that other members still have. */
  UnreleasedTasks: 3,
} as const;

/** The progress of a member towards its target. */
export interface MemberAssignment {
  readonly memberEpoch: number;
  readonly previousMemberEpoch: number;
  readonly state: number;
  readonly tasks: Tasks;
  readonly tasksPendingRevocation: Tasks;
}

/** One stream thread of an application. Immutable. Its client tags are sorted by key. */
export interface StreamsGroupMember extends Readonly<StreamsGroupMemberMetadataValue>, MemberAssignment {
  readonly memberId: string;
}

export const NO_ASSIGNMENT: MemberAssignment = {
  memberEpoch: 0,
  previousMemberEpoch: 0,
  state: MemberState.Stable,
  tasks: NO_TASKS,
  tasksPendingRevocation: NO_TASKS,
};

export function newStreamsGroupMember(memberId: string): StreamsGroupMember {
  return {
    memberId,
    instanceId: null,
    rackId: null,
    clientId: '',
    clientHost: '',
    rebalanceTimeoutMs: -1,
    topologyEpoch: -1,
    processId: '',
    userEndpoint: null,
    clientTags: [],
    ...NO_ASSIGNMENT,
  };
}

/** Compares the fields that an assignor may use. A static member can change all others without a rebalance. */
export function hasSameAssignorInput(a: StreamsGroupMember, b: StreamsGroupMember): boolean {
  return (
    a.topologyEpoch === b.topologyEpoch &&
    a.rackId === b.rackId &&
    a.processId === b.processId &&
    a.clientTags.length === b.clientTags.length &&
    a.clientTags.every(({ key, value }, i) => key === b.clientTags[i]?.key && value === b.clientTags[i]?.value)
  );
}

export function hasSameEndpoint(a: StreamsGroupMember, b: StreamsGroupMember): boolean {
  return a.userEndpoint?.host === b.userEndpoint?.host && a.userEndpoint?.port === b.userEndpoint?.port;
}

export function hasSameMetadata(a: StreamsGroupMember, b: StreamsGroupMember): boolean {
  return (
    a.instanceId === b.instanceId &&
    a.clientId === b.clientId &&
    a.clientHost === b.clientHost &&
    a.rebalanceTimeoutMs === b.rebalanceTimeoutMs &&
    hasSameEndpoint(a, b) &&
    hasSameAssignorInput(a, b)
  );
}

export function hasSameAssignment(a: MemberAssignment, b: MemberAssignment): boolean {
  return (
    a.memberEpoch === b.memberEpoch &&
    a.previousMemberEpoch === b.previousMemberEpoch &&
    a.state === b.state &&
    hasSameTasks(a.tasks, b.tasks) &&
    hasSameTasks(a.tasksPendingRevocation, b.tasksPendingRevocation)
  );
}
