import { KafkaError } from '../../../common/base/kafka-error.ts';
import type { TopicPartition } from '../../../common/base/topic-partition.ts';
import type { Connection, Node } from '../../../common/network/connection.ts';
import { errorOf } from '../../../common/network/errors.ts';
import {
  consumerProtocolAssignment,
  consumerProtocolSubscription,
} from '../../../common/protocol/consumer-protocol.ts';
import {
  type DescribeGroupsResponse,
  describeGroupsRequest,
  describeGroupsResponse,
} from '../../../common/protocol/messages/15-describe-groups.ts';
import {
  type ConsumerGroupDescribeResponse,
  consumerGroupDescribeRequest,
  consumerGroupDescribeResponse,
} from '../../../common/protocol/messages/69-consumer-group-describe.ts';
import type { ShareGroupDescribeResponse } from '../../../common/protocol/messages/77-share-group-describe.ts';
import { Reader } from '../../../common/protocol/reader.ts';
import type { KafkaClient } from '../../client.ts';
import { callCoordinators } from '../../lookups.ts';
import type { CallOptions, Result, Results } from '../../types.ts';

export interface MemberDescription {
  readonly memberId: string;
  readonly groupInstanceId: string | null;
  readonly rackId: string | null;
  readonly clientId: string;
  readonly host: string;
  readonly assignment: readonly TopicPartition[];
  /** Does not include the topics that a regex subscription matches. */
  readonly subscribedTopics: readonly string[];
  /** The assignment to which a member is moving; only for consumer groups (KIP-848). */
  readonly targetAssignment: readonly TopicPartition[] | undefined;
  /** -1 when the group type has no member epochs. */
  readonly memberEpoch: number;
  /** True when a member of a consumer group uses the consumer protocol; undefined when not known. */
  readonly upgraded: boolean | undefined;
}

export interface GroupDescription {
  readonly groupId: string;
  readonly groupType: 'classic' | 'consumer' | 'share';
  /** Kafka's name of the state, for example `Stable`. */
  readonly state: string;
  readonly protocolType: string;
  readonly isSimpleConsumerGroup: boolean;
  readonly partitionAssignor: string;
  readonly coordinator: Node;
  readonly members: readonly MemberDescription[];
  readonly groupEpoch: number | undefined;
  readonly targetAssignmentEpoch: number | undefined;
  /** The bit field of authorized operations (KIP-430). Only `includeAuthorizedOperations` sets it. */
  readonly authorizedOperations?: number;
}

export type DescribeGroupsOptions = CallOptions & {
  readonly includeAuthorizedOperations?: boolean;
  /** The groups that are known to be classic. They are described without a try of ConsumerGroupDescribe. */
  readonly classicIds?: readonly string[];
};

type Descriptions = Results<string, GroupDescription>;

/** Describes consumer groups of both protocols: with ConsumerGroupDescribe, or DescribeGroups for classic groups. */
export function describeConsumerGroups(
  client: KafkaClient,
  groupIds: readonly string[],
  options: DescribeGroupsOptions = {},
): Promise<Descriptions> {
  const includeOperations = options.includeAuthorizedOperations ?? false;
  const classic = new Set(options.classicIds);
  return callCoordinators<GroupDescription>(client, 'GROUP', groupIds, {
    name: 'describeConsumerGroups',
    api: 'CONSUMER_GROUP_DESCRIBE',
    timeoutMs: options.timeoutMs,
    attempt: async (connection, ids, timeoutMs) => {
      const isSupported = connection.versions.supports(consumerGroupDescribeRequest.apiKey);
      const modern = isSupported ? ids.filter((groupId) => !classic.has(groupId)) : [];
      const results: Descriptions =
        modern.length > 0 ? await describeModern(connection, modern, timeoutMs, includeOperations) : new Map();
      const isClassic = (groupId: string): boolean => {
        const result = results.get(groupId);
        return !results.has(groupId) || (result instanceof KafkaError && CLASSIC_FALLBACK_ERRORS.has(result.errorName));
      };
      const rest = ids.filter(isClassic);
      for (const groupId of rest) classic.add(groupId);
      if (rest.length === 0) return results;
      for (const [groupId, result] of await describeClassic(connection, rest, timeoutMs, includeOperations)) {
        // The first error is the clearer one: "not a consumer group" instead of "not a classic group".
        if (!isNotFound(result) || !isNotFound(results.get(groupId))) results.set(groupId, result);
      }
      return results;
    },
  });
}

function isNotFound(result: unknown): boolean {
  return result instanceof KafkaError && result.errorName === 'GROUP_ID_NOT_FOUND';
}

const CLASSIC_FALLBACK_ERRORS = new Set(['GROUP_ID_NOT_FOUND', 'UNSUPPORTED_VERSION']);

async function describeClassic(
  connection: Connection,
  groups: readonly string[],
  timeoutMs: number,
  includeOperations: boolean,
): Promise<Descriptions> {
  const body = (version: number) => ({
    groups,
    includeAuthorizedOperations: includeOperations && version >= FIRST_VERSION_WITH_OPERATIONS,
  });
  const response = await connection.send(describeGroupsRequest, describeGroupsResponse, body, { timeoutMs });
  const results: Descriptions = new Map();
  for (const group of response.groups) {
    const error = errorOf(group.errorCode, group.errorMessage);
    results.set(group.groupId, error ?? withOperations(classicResult(group, connection.node), group));
  }
  return results;
}

const FIRST_VERSION_WITH_OPERATIONS = 3;

/** A negative value means that the broker omitted the field. */
function withOperations(
  result: Result<GroupDescription>,
  { authorizedOperations }: { readonly authorizedOperations: number },
): Result<GroupDescription> {
  return result instanceof KafkaError || authorizedOperations < 0 ? result : { ...result, authorizedOperations };
}

// Members can send any bytes as assignments. Those of one group must not hide the others.
function classicResult(group: DescribeGroupsResponse['groups'][number], coordinator: Node): Result<GroupDescription> {
  try {
    return classicDescription(group, coordinator);
  } catch (error) {
    if (error instanceof KafkaError) return error;
    throw error;
  }
}

function classicDescription(group: DescribeGroupsResponse['groups'][number], coordinator: Node): GroupDescription {
  const isConsumer = group.protocolType === 'consumer' || group.protocolType === '';
  return {
    groupId: group.groupId,
    groupType: 'classic',
    state: group.groupState,
    protocolType: group.protocolType,
    isSimpleConsumerGroup: group.protocolType === '',
    partitionAssignor: group.protocolData,
    coordinator,
    members: group.members.map((member) => ({
      memberId: member.memberId,
      groupInstanceId: member.groupInstanceId,
      rackId: null,
      clientId: member.clientId,
      host: member.clientHost,
      assignment: isConsumer ? decodeAssignment(member.memberAssignment) : [],
      subscribedTopics: isConsumer ? decodeSubscription(member.memberMetadata) : [],
      targetAssignment: undefined,
      memberEpoch: -1,
      upgraded: undefined,
    })),
    groupEpoch: undefined,
    targetAssignmentEpoch: undefined,
  };
}

/** The partitions that the leader of a classic group assigned to a member; none when the bytes are empty. */
function decodeAssignment(assignment: Buffer): TopicPartition[] {
  if (assignment.length < 2) return [];
  const reader = new Reader(assignment);
  const version = Math.min(reader.int16(), consumerProtocolAssignment.versions.max);
  const { assignedPartitions } = consumerProtocolAssignment.decode(reader, Math.max(version, 0));
  return assignedPartitions.flatMap(({ topic, partitions }) => partitions.map((partition) => ({ topic, partition })));
}

/** The topics in the metadata of a classic member; none when the client does not use Kafka's format. */
function decodeSubscription(metadata: Buffer): string[] {
  try {
    const reader = new Reader(metadata);
    const version = Math.min(reader.int16(), consumerProtocolSubscription.versions.max);
    return consumerProtocolSubscription.decode(reader, Math.max(version, 0)).topics;
  } catch {
    return [];
  }
}

type MemberAssignment = ConsumerGroupDescribeResponse['groups'][number]['members'][number]['assignment'];

function partitionsOf(assignment: Pick<MemberAssignment, 'topicPartitions'>): TopicPartition[] {
  return assignment.topicPartitions.flatMap(({ topicName, partitions }) =>
    partitions.map((partition) => ({ topic: topicName, partition })),
  );
}

async function describeModern(
  connection: Connection,
  groupIds: readonly string[],
  timeoutMs: number,
  includeAuthorizedOperations: boolean,
): Promise<Descriptions> {
  const response = await connection.send(
    consumerGroupDescribeRequest,
    consumerGroupDescribeResponse,
    { groupIds, includeAuthorizedOperations },
    { timeoutMs },
  );
  const results: Descriptions = new Map();
  for (const group of response.groups) {
    const error = errorOf(group.errorCode, group.errorMessage);
    results.set(group.groupId, error ?? withOperations(modernDescription('consumer', group, connection.node), group));
  }
  return results;
}

/** Converts the description of a group whose partitions the broker assigns. */
export function modernDescription(
  groupType: 'consumer' | 'share',
  group: (ConsumerGroupDescribeResponse | ShareGroupDescribeResponse)['groups'][number],
  coordinator: Node,
): GroupDescription {
  return {
    groupId: group.groupId,
    groupType,
    state: group.groupState,
    protocolType: groupType,
    isSimpleConsumerGroup: false,
    partitionAssignor: group.assignorName,
    coordinator,
    members: group.members.map((member) => ({
      memberId: member.memberId,
      groupInstanceId: 'instanceId' in member ? member.instanceId : null,
      rackId: member.rackId,
      clientId: member.clientId,
      host: member.clientHost,
      assignment: partitionsOf(member.assignment),
      subscribedTopics: member.subscribedTopicNames,
      targetAssignment: 'targetAssignment' in member ? partitionsOf(member.targetAssignment) : undefined,
      memberEpoch: member.memberEpoch,
      upgraded: 'memberType' in member && member.memberType !== -1 ? member.memberType === 1 : undefined,
    })),
    groupEpoch: group.groupEpoch,
    targetAssignmentEpoch: group.assignmentEpoch,
  };
}
