import { throwIfError } from '../../../common/network/errors.ts';
import {
  type MetadataResponse,
  metadataRequest,
  metadataResponse,
} from '../../../common/protocol/messages/03-metadata.ts';
import type { KafkaClient } from '../../client.ts';
import { FIRST_VERSION_WITH_NULL_TOPICS } from '../../metadata.ts';
import type { CallOptions, Uuid } from '../../types.ts';

export interface TopicListing {
  readonly name: string;
  readonly topicId: Uuid;
  readonly isInternal: boolean;
}

/** The brokers and all topics, from one Metadata request. */
export async function fullMetadata(client: KafkaClient, options: CallOptions = {}): Promise<MetadataResponse> {
  const response = await client.request({
    name: 'listTopics',
    node: 'any',
    timeoutMs: options.timeoutMs,
    request: metadataRequest,
    response: metadataResponse,
    body: (_timeoutMs, version) => ({ topics: version < FIRST_VERSION_WITH_NULL_TOPICS ? [] : null }),
    check: ({ errorCode }) => throwIfError(errorCode),
  });
  client.updateMetadata(response);
  return response;
}

/** All topics, sorted by name. Internal topics are included only with `listInternal`. */
export async function listTopics(
  client: KafkaClient,
  options: CallOptions & { readonly listInternal?: boolean } = {},
): Promise<TopicListing[]> {
  return (await fullMetadata(client, options)).topics
    .filter((topic) => topic.name !== null && (options.listInternal === true || !topic.isInternal))
    .map(({ name, topicId, isInternal }) => ({ name: name ?? '', topicId, isInternal }))
    .sort((a, b) => (a.name < b.name ? -1 : 1));
}
