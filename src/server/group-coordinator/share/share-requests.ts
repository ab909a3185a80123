import { inHashMapOrder } from '../../../common/base/java/hash.ts';
import { ErrorCode } from '../../../common/protocol/error-codes.ts';
import type {
  ShareGroupHeartbeatRequest,
  ShareGroupHeartbeatResponseInput,
} from '../../../common/protocol/messages/76-share-group-heartbeat.ts';
import type { ShareGroupDescribeResponseInput } from '../../../common/protocol/messages/77-share-group-describe.ts';
import type {
  DescribeShareGroupOffsetsRequest,
  DescribeShareGroupOffsetsResponseInput,
} from '../../../common/protocol/messages/90-describe-share-group-offsets.ts';
import type {
  AlterShareGroupOffsetsRequest,
  AlterShareGroupOffsetsResponseInput,
} from '../../../common/protocol/messages/91-alter-share-group-offsets.ts';
import type {
  DeleteShareGroupOffsetsRequest,
  DeleteShareGroupOffsetsResponseInput,
} from '../../../common/protocol/messages/92-delete-share-group-offsets.ts';
import type { CoordinatorRuntime } from '../../coordinator-common/runtime.ts';
import type { CoordinatorReply } from '../../coordinator-common/types.ts';
import { describeEach } from '../modern/describe.ts';
import { groupNotFoundMessage } from '../modern/errors.ts';
import { namedPartitions } from '../modern/partitions.ts';
import { errorFields, errorResponseWithMessage } from '../responses.ts';
import type { GroupShard } from '../shard.ts';
import type { ShardContext } from '../shard-context.ts';
import type { GroupCoordinatorOptions, GroupRequestContext } from '../types.ts';
import { alterOffsets, deleteOffsets } from './change-offsets.ts';
import { describeOffsets, type RequestedTopics } from './describe-offsets.ts';
import { shareGroupHeartbeat } from './heartbeat.ts';
import { ShareGroup } from './share-group.ts';
import { SIMPLE_ASSIGNOR } from './simple-assignor.ts';

/** The requests about share groups that the group coordinator serves. The methods never throw. */
export class ShareRequests {
  readonly #runtime: CoordinatorRuntime<GroupShard>;
  readonly #options: GroupCoordinatorOptions;

  constructor(runtime: CoordinatorRuntime<GroupShard>, options: GroupCoordinatorOptions) {
    this.#runtime = runtime;
    this.#options = options;
  }

  heartbeat(
    request: ShareGroupHeartbeatRequest,
    context: GroupRequestContext,
    reply: CoordinatorReply<ShareGroupHeartbeatResponseInput>,
  ): void {
    this.#runtime.runForKey(request.groupId, reply, errorResponseWithMessage, (shard, respond) =>
      shareGroupHeartbeat(shard, request, context, respond),
    );
  }

  describe(groupIds: readonly string[]): NonNullable<ShareGroupDescribeResponseInput['groups']> {
    return describeEach(this.#runtime, groupIds, describeShareGroup);
  }

  describeOffsets(
    request: DescribeShareGroupOffsetsRequest,
    _context: GroupRequestContext,
    reply: CoordinatorReply<DescribeShareGroupOffsetsResponseInput>,
  ): void {
    const allTopicsOf = (groupId: string): RequestedTopics => {
      const { groups, metadata } = this.#runtime.stateFor(groupId);
      const group = groups.get(groupId);
      return group instanceof ShareGroup ? namedPartitions(group.statePartitions.initialized, metadata) : [];
    };
    describeOffsets(this.#options, request, allTopicsOf, reply);
  }

  alterOffsets(
    request: AlterShareGroupOffsetsRequest,
    _context: GroupRequestContext,
    reply: CoordinatorReply<AlterShareGroupOffsetsResponseInput>,
  ): void {
    const { groupId } = request;
    if (groupId === '') reply(errorFields(ErrorCode.INVALID_GROUP_ID));
    else
      this.#runtime.runForKey(groupId, reply, errorFields, (shard, respond) => alterOffsets(shard, request, respond));
  }

  deleteOffsets(
    request: DeleteShareGroupOffsetsRequest,
    _context: GroupRequestContext,
    reply: CoordinatorReply<DeleteShareGroupOffsetsResponseInput>,
  ): void {
    const { groupId } = request;
    if (groupId === '') reply(errorFields(ErrorCode.INVALID_GROUP_ID));
    else
      this.#runtime.runForKey(groupId, reply, errorFields, (shard, respond) => deleteOffsets(shard, request, respond));
  }
}

function describeShareGroup({ groups, metadata }: ShardContext, groupId: string) {
  const group = groups.get(groupId);
  if (!(group instanceof ShareGroup)) {
    const errorMessage = groupNotFoundMessage(groupId, group, 'share');
    return { groupId, errorCode: ErrorCode.GROUP_ID_NOT_FOUND, errorMessage };
  }
  const { state: groupState, groupEpoch, assignmentEpoch } = group;
  const members = [...group.members.values()].map((member) => ({
    ...member,
    subscribedTopicNames: inHashMapOrder([...member.subscribedTopicNames], (name) => name),
    assignment: { topicPartitions: namedPartitions(member.assignedPartitions, metadata) },
  }));
  return { groupId, groupState, groupEpoch, assignmentEpoch, assignorName: SIMPLE_ASSIGNOR, members };
}
