import { KafkaError } from '../../../common/base/kafka-error.ts';
import { errorCodeOf } from '../../../common/protocol/error-codes.ts';
import type { StreamsGroupHeartbeatRequest } from '../../../common/protocol/messages/88-streams-group-heartbeat.ts';
import type {
  StreamsGroupTopologyDescriptionUpdateRequest,
  StreamsGroupTopologyDescriptionUpdateResponseInput,
} from '../../../common/protocol/messages/93-streams-group-topology-description-update.ts';
import { coordinatorErrorCode } from '../../coordinator-common/errors.ts';
import type { CoordinatorRuntime } from '../../coordinator-common/runtime.ts';
import type { CoordinatorReply } from '../../coordinator-common/types.ts';
import { describeEach } from '../modern/describe.ts';
import { requireNotEmpty } from '../modern/errors.ts';
import { errorResponse, errorResponseWithMessage } from '../responses.ts';
import type { GroupShard } from '../shard.ts';
import type { GroupRequestContext } from '../types.ts';
import { describeStreamsGroup, type StreamsGroupDescription } from './describe.ts';
import { type HeartbeatResult, streamsGroupHeartbeat } from './heartbeat.ts';
import { validateHeartbeat } from './heartbeat-request.ts';
import { requireStreamsGroup } from './streams-group.ts';
import type { StreamsTaskConfig } from './task-settings.ts';
import { storeDescription } from './topology-description.ts';

/** The requests of streams groups. The methods never throw; an error is in the response. */
export class StreamsRequests {
  readonly #runtime: CoordinatorRuntime<GroupShard>;
  readonly #config: StreamsTaskConfig;

  constructor(runtime: CoordinatorRuntime<GroupShard>, config: StreamsTaskConfig) {
    this.#runtime = runtime;
    this.#config = config;
  }

  heartbeat(
    request: StreamsGroupHeartbeatRequest,
    context: GroupRequestContext,
    reply: CoordinatorReply<HeartbeatResult>,
  ): void {
    if (rejectIfInvalid(reply, () => validateHeartbeat(request))) return;
    this.#runtime.runForKey(request.groupId, reply, errorResponseWithMessage, (shard, respond) => {
      shard.disconnectedMembers?.onHeartbeat(request, context);
      const result = streamsGroupHeartbeat(shard, request, context);
      shard.write(result, (error) =>
        respond(error === undefined ? result.response : errorResponse(coordinatorErrorCode(error))),
      );
    });
  }

  describe(groupIds: readonly string[], includesDescription: boolean): StreamsGroupDescription[] {
    return describeEach(this.#runtime, groupIds, (shard, groupId) =>
      describeStreamsGroup(shard, groupId, includesDescription),
    );
  }

  updateDescription(
    request: StreamsGroupTopologyDescriptionUpdateRequest,
    _context: GroupRequestContext,
    reply: CoordinatorReply<StreamsGroupTopologyDescriptionUpdateResponseInput>,
  ): void {
    const { groupId } = request;
    const validate = (): void => {
      if (!this.#config.storesTopologyDescriptions) {
        const message = 'The broker has no streams group topology description plugin configured.';
        throw new KafkaError('UNSUPPORTED_VERSION', message);
      }
      requireNotEmpty(request.memberId, 'MemberId');
      requireNotEmpty(groupId, 'GroupId');
    };
    if (rejectIfInvalid(reply, validate)) return;
    this.#runtime.runForKey(groupId, reply, errorResponseWithMessage, (shard, respond) => {
      const result = storeDescription(requireStreamsGroup(shard, groupId), request);
      shard.write(result, (error) => respond(errorResponse(coordinatorErrorCode(error))));
    });
  }
}

// Every broker rejects an invalid request, not only the coordinator.
function rejectIfInvalid(
  reply: CoordinatorReply<ReturnType<typeof errorResponseWithMessage>>,
  validate: () => void,
): boolean {
  try {
    validate();
    return false;
  } catch (error) {
    reply(errorResponseWithMessage(errorCodeOf(error), error instanceof KafkaError ? error.detail : null));
    return true;
  }
}
