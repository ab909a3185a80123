/** The permission checks that the APIs of all kinds of groups have in common. */
import { KafkaError } from '../../../common/base/kafka-error.ts';
import { ErrorCode } from '../../../common/protocol/error-codes.ts';
import { type Access, partitionBy } from '../requests/permissions.ts';

interface DescribedGroup {
  readonly groupId?: string | undefined;
  readonly errorCode?: number | undefined;
}

/** The topics that a description reveals. */
interface TopicAuthorization<G> {
  topicsOf(group: G): readonly (string | undefined)[];
  /** Kafka's message when the client may not describe one of them. */
  readonly message: string;
}

export const UNAUTHORIZED_TOPICS_MESSAGE =
  'The group has described topic(s) that the client is not authorized to describe.';

/** The response to a request that describes groups. `describe` gets only the groups that the client may see. */
export function describeAuthorizedGroups<G extends DescribedGroup>(
  access: Access,
  request: { readonly groupIds: readonly string[]; readonly includeAuthorizedOperations: boolean },
  describe: (groupIds: readonly string[]) => readonly G[],
  topicAuthorization?: TopicAuthorization<NoInfer<G>>,
) {
  const [groupIds, denied] = partitionBy(request.groupIds, (groupId) => access.authorize('DESCRIBE', 'GROUP', groupId));
  const visible = describe(groupIds).map((group) => {
    const { groupId = '', errorCode } = group;
    if (topicAuthorization?.topicsOf(group).some((topic = '') => !access.authorize('DESCRIBE', 'TOPIC', topic))) {
      return { groupId, errorCode: ErrorCode.TOPIC_AUTHORIZATION_FAILED, errorMessage: topicAuthorization.message };
    }
    if (errorCode || !request.includeAuthorizedOperations) return group;
    return { ...group, authorizedOperations: access.authorizedOperations('GROUP', groupId) };
  });
  const deniedResults = denied.map((groupId) => ({ groupId, errorCode: ErrorCode.GROUP_AUTHORIZATION_FAILED }));
  return { groups: [...deniedResults, ...visible] };
}

/** Throws TOPIC_AUTHORIZATION_FAILED unless the client may describe all topics that it subscribes to. */
export function requireDescribeOnTopics(access: Access, topics: readonly string[] | null): void {
  const [, deniedTopics] = partitionBy(topics ?? [], (topic) => access.authorize('DESCRIBE', 'TOPIC', topic));
  if (deniedTopics.length > 0) throw new KafkaError('TOPIC_AUTHORIZATION_FAILED');
}

type Names = readonly string[] | undefined;
type Topics = readonly { readonly name?: string | undefined }[] | undefined;

interface Subtopology {
  readonly sourceTopics?: Names;
  readonly repartitionSinkTopics?: Names;
  readonly repartitionSourceTopics?: Topics;
  readonly stateChangelogTopics?: Topics;
}

/** The topics that the topology of a streams group names, each once. */
export function topicsOfTopology(subtopologies: readonly Subtopology[]): string[] {
  const names = subtopologies.flatMap((sub) => [
    ...(sub.sourceTopics ?? []),
    ...(sub.repartitionSinkTopics ?? []),
    ...[...(sub.repartitionSourceTopics ?? []), ...(sub.stateChangelogTopics ?? [])].map(({ name = '' }) => name),
  ]);
  return [...new Set(names)];
}
