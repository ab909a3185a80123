/**
 * Fetches a client's authorized operations (KIP-430). A broker logs each denied request, and `ottla doctor` reports it.
 * So tools check here before they send an optional request.
 */

import { KafkaError } from '../../common/base/kafka-error.ts';
import { AclOperation, type Operation } from '../../common/protocol/acls.ts';
import { metadataRequest, metadataResponse } from '../../common/protocol/messages/03-metadata.ts';
import { describeCluster } from '../admin/cluster/cluster.ts';
import { cachedRequest } from '../admin/snapshot.ts';
import type { CallOptions, KafkaClient } from '../index.ts';

/** The operations that appear to be authorized. The broker may still deny them. */
export interface AuthorizedOperations {
  /** True when ACLs may hide topics and groups. */
  readonly isLimited: boolean;
  onCluster(operation: Operation): boolean;
  /** False also for a topic that a limited client does not see. */
  onTopic(operation: Operation, topic: string): boolean;
}

export const ALL_ALLOWED: AuthorizedOperations = { isLimited: false, onCluster: () => true, onTopic: () => true };

const FIRST_VERSION_WITH_OPERATIONS = 8;

/** A negative value means that the broker omitted the field. */
export function includesOperation(operations: number, operation: Operation): boolean {
  return operations < 0 || (operations & (1 << AclOperation[operation])) !== 0;
}

/**
 * Takes one request for an unrestricted client, else two; one less with `clusterOperations`. Rejects with KafkaError
 * when no broker responds.
 */
export function getAuthorizedOperations(
  client: KafkaClient,
  options: CallOptions = {},
  clusterOperations?: number,
): Promise<AuthorizedOperations> {
  return cachedRequest(client, 'allowed', () => fetchAuthorizedOperations(client, options, clusterOperations));
}

async function fetchAuthorizedOperations(
  client: KafkaClient,
  options: CallOptions,
  clusterOperations?: number,
): Promise<AuthorizedOperations> {
  try {
    const withOperations = { ...options, includeAuthorizedOperations: true };
    const authorizedOperations =
      clusterOperations ?? (await describeCluster(client, withOperations)).authorizedOperations ?? -1;
    // Super users, and all users of a cluster without ACLs, have ClusterAction.
    if (includesOperation(authorizedOperations, 'CLUSTER_ACTION')) return ALL_ALLOWED;
    const { topics } = await client.request({
      ...options,
      name: 'listTopics',
      node: 'any',
      request: metadataRequest,
      response: metadataResponse,
      minVersion: FIRST_VERSION_WITH_OPERATIONS,
      body: () => ({ topics: null, includeTopicAuthorizedOperations: true }),
    });
    const byTopic = new Map(topics.map(({ name, topicAuthorizedOperations }) => [name, topicAuthorizedOperations]));
    return {
      isLimited: true,
      onCluster: (operation) => includesOperation(authorizedOperations, operation),
      onTopic: (operation, topic) => includesOperation(byTopic.get(topic) ?? 0, operation),
    };
  } catch (error) {
    if (error instanceof KafkaError && error.errorName === 'UNSUPPORTED_VERSION') return ALL_ALLOWED;
    throw error;
  }
}
