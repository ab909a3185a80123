/**
 * DescribeShareGroupOffsets, key 90: returns the start offsets of share groups (KIP-932), or -1 where
 * there is none. Null topics mean all partitions that have state. v1: the lag (KIP-1226).
 */

import { ErrorCode } from '../../../common/protocol/error-codes.ts';
import {
  describeShareGroupOffsetsRequest,
  describeShareGroupOffsetsResponse,
} from '../../../common/protocol/messages/90-describe-share-group-offsets.ts';
import { errorFields } from '../../group-coordinator/responses.ts';
import { defineHandler } from '../requests/handler.ts';
import { checkedByHandler, partitionBy } from '../requests/permissions.ts';
import { requireShareGroups } from './group-features.ts';

export const describeShareGroupOffsets = defineHandler({
  request: describeShareGroupOffsetsRequest,
  response: describeShareGroupOffsetsResponse,
  versions: { min: 0, max: 1 },
  listeners: ['broker'],
  permissions: [checkedByHandler('DESCRIBE', 'GROUP'), checkedByHandler('DESCRIBE', 'TOPIC')],
  handle(services, request, context, reply) {
    requireShareGroups(services);
    const { access } = context;
    const [allowed, denied] = partitionBy(request.groups, ({ groupId }) =>
      access.authorize('DESCRIBE', 'GROUP', groupId),
    );
    const byTopic = allowed.map(({ topics }) =>
      partitionBy(topics ?? [], ({ topicName }) => access.authorize('DESCRIBE', 'TOPIC', topicName)),
    );
    const groups = allowed.map((group, i) => ({ ...group, topics: group.topics && (byTopic[i]?.[0] ?? []) }));
    services.groups.share.describeOffsets({ ...request, groups }, context, (response) => {
      const described = (response.groups ?? []).map((group, i) => {
        const visible = (group.topics ?? []).filter(({ topicName }) => access.has('DESCRIBE', 'TOPIC', topicName));
        return group.errorCode
          ? group
          : { ...group, topics: [...visible, ...(byTopic[i]?.[1] ?? []).map(deniedTopic)] };
      });
      const deniedResults = denied.map(({ groupId }) => ({ groupId, errorCode: ErrorCode.GROUP_AUTHORIZATION_FAILED }));
      reply({ groups: [...deniedResults, ...described] });
    });
  },
  errorResponse: (error, request) => ({
    groups: request.groups.map(({ groupId }) => ({ groupId, errorCode: error.code })),
  }),
});

function deniedTopic({
  topicName,
  partitions,
}: {
  readonly topicName: string;
  readonly partitions: readonly number[];
}) {
  const error = errorFields(ErrorCode.TOPIC_AUTHORIZATION_FAILED);
  return { topicName, partitions: partitions.map((partitionIndex) => ({ partitionIndex, startOffset: -1, ...error })) };
}
