import { KafkaError } from '../common/base/kafka-error.ts';
import { nameOfPartition, type TopicPartition } from '../common/base/topic-partition.ts';
import type { Connection } from '../common/network/connection.ts';
import { asNonRetriable, errorOf, isRetriable, namedError, withReason } from '../common/network/errors.ts';
import { metadataRequest, metadataResponse } from '../common/protocol/messages/03-metadata.ts';
import { findCoordinatorRequest, findCoordinatorResponse } from '../common/protocol/messages/10-find-coordinator.ts';
import { isSnapshotMode, knownCoordinators } from './admin/snapshot.ts';
import type { KafkaClient } from './client.ts';
import type { LookupResults } from './keyed-call.ts';
import { type KeyedCall, keyedCall } from './keyed-call.ts';
import { metadataBody } from './metadata.ts';
import { readOnlyProfile } from './read-only.ts';
import type { Results } from './types.ts';
import type { WaitSubject } from './waits.ts';

export const FIRST_VERSION_WITH_KEY_TYPE = 1;
export const FIRST_VERSION_WITH_SEVERAL_KEYS = 4;
const IGNORED_UNTIL_TIMEOUT = new Set(['UNKNOWN_TOPIC_OR_PARTITION', 'LEADER_NOT_AVAILABLE', 'BROKER_NOT_AVAILABLE']);

/** A {@link KeyedCall} whose keys and lookup follow from the kind of its items. */
interface CallForItems<Item, V> extends Pick<KeyedCall<Item, V>, 'name' | 'api' | 'timeoutMs' | 'onResult'> {
  readonly attempt: (connection: Connection, items: Item[], timeoutMs: number) => Promise<Results<string, V>>;
}

interface LeaderOptions {
  readonly brokerId?: number | undefined;
  /** True when an unknown topic is an error at once. By default it is requested again until the timeout. */
  readonly failOnUnknownTopic?: boolean | undefined;
}

/** Runs a call at the leaders of partitions, or at the broker `brokerId`. The keys of the results are `topic-partition`. */
export function callLeaders<P extends TopicPartition, V>(
  client: KafkaClient,
  partitions: readonly P[],
  { attempt, brokerId, failOnUnknownTopic = false, ...call }: CallForItems<P, V> & LeaderOptions,
): Promise<Results<string, V>> {
  return keyedCall<P, V>(client, {
    ...call,
    lookupApi: 'METADATA',
    subjectOf: ({ topic, partition }) => ({ topic, partition }),
    keys: new Map(partitions.map((item) => [nameOfPartition(item), item])),
    cachedBrokerId:
      brokerId === undefined && (isSnapshotMode(client) || client.metadata.isRefreshedExternally)
        ? ({ topic, partition }) => client.metadata.leader(topic, partition)?.id
        : undefined,
    lookup:
      brokerId === undefined
        ? lookUpLeaders(client, failOnUnknownTopic)
        : async (keys) => new Map([...keys.keys()].map((id) => [id, brokerId])),
    attempt: (connection, keys, timeoutMs) => attempt(connection, [...keys.values()], timeoutMs),
  });
}

/** Runs a call at the coordinators of groups or of transactional ids. */
export async function callCoordinators<V>(
  client: KafkaClient,
  type: keyof typeof CoordinatorType,
  ids: readonly string[],
  { attempt, ...call }: CallForItems<string, V>,
): Promise<Results<string, V>> {
  if (ids.length > 0 && readOnlyProfile(client.config) !== undefined) {
    const { checkReadOnlyLookup } = await import('./diagnostics/coordinator-topics.ts');
    const errorFor = await checkReadOnlyLookup(client, type, call.api);
    if (errorFor !== undefined) return new Map(ids.map((id) => [id, errorFor(id)]));
  }
  const coordinatorCache = type === 'GROUP' ? knownCoordinators(client) : undefined;
  return keyedCall<string, V>(client, {
    ...call,
    lookupApi: 'FIND_COORDINATOR',
    subjectOf: (id) => coordinatorWaitSubject(CoordinatorType[type], id),
    keys: new Map(ids.map((id) => [id, id])),
    cachedBrokerId: (id) => coordinatorCache?.get(id),
    lookup: lookUpCoordinators(CoordinatorType[type], coordinatorCache),
    attempt: (connection, keys, timeoutMs) => attempt(connection, [...keys.keys()], timeoutMs),
  });
}

/** Identifies the group or transactional id whose coordinator a call waits for, to diagnose a timeout. */
export function coordinatorWaitSubject(keyType: number, id: string): WaitSubject {
  return { coordinatorKey: { kind: keyType === CoordinatorType.TRANSACTION ? 'transactional id' : 'group', id } };
}

/** Finds the leaders of partitions with Metadata. */
function lookUpLeaders(client: KafkaClient, failOnUnknownTopic: boolean): KeyedCall<TopicPartition, never>['lookup'] {
  return async (keys, connection, timeoutMs, onLookupError) => {
    const requestTopics = [...new Set([...keys.values()].map((key) => key.topic))].map((name) => ({ name }));
    const body = (version: number) => metadataBody(requestTopics, version);
    const response = await connection.send(metadataRequest, metadataResponse, body, { timeoutMs });
    client.updateMetadata(response);
    const topics = new Map(
      response.topics.map(({ name, errorCode, partitions }) => {
        const leaders = new Map(partitions.map(({ partitionIndex, leaderId }) => [partitionIndex, leaderId]));
        return [name, { errorCode, leaders }];
      }),
    );
    const results: LookupResults = new Map();
    for (const [id, key] of keys) {
      const topic = topics.get(key.topic);
      const error = errorOf(topic?.errorCode ?? 0);
      if (error !== undefined && !IGNORED_UNTIL_TIMEOUT.has(error.errorName)) results.set(id, error);
      const leaderId = topic?.leaders.get(key.partition) ?? -1;
      if (leaderId >= 0) results.set(id, leaderId);
      else if (failOnUnknownTopic && error?.errorName === 'UNKNOWN_TOPIC_OR_PARTITION')
        results.set(id, asNonRetriable(error));
      else onLookupError(id, error ?? namedError('LEADER_NOT_AVAILABLE'));
    }
    return results;
  };
}

export const CoordinatorType = { GROUP: 0, TRANSACTION: 1 } as const;

/** Gives a failed FindCoordinator the text of Kafka's admin client (CoordinatorStrategy.handleError). */
function lookupError(error: KafkaError, key: string): KafkaError {
  const isGroup = error.errorName === 'GROUP_AUTHORIZATION_FAILED';
  if (!isGroup && error.errorName !== 'TRANSACTIONAL_ID_AUTHORIZATION_FAILED') return error;
  const keyText = `${isGroup ? 'groupId' : 'transactionalId'} \`CoordinatorKey(idValue='${key}', type=${isGroup ? 'GROUP' : 'TRANSACTION'})\``;
  const text = `FindCoordinator request for ${keyText} failed due to authorization failure`;
  return withReason(new KafkaError(error.errorName, text), 'coordinator-lookup-denied');
}

/** Finds the coordinators of groups or transactional ids, with one request if the broker supports that (KIP-699), else pipelined. */
function lookUpCoordinators(
  keyType: number,
  coordinatorCache: Map<string, number> | undefined,
): KeyedCall<string, never>['lookup'] {
  return async (keys, connection, timeoutMs, onLookupError) => {
    const version = connection.versions.choose(findCoordinatorRequest);
    const results: LookupResults = new Map();
    const addResult = (key: string, nodeId: number, error: KafkaError | undefined): void => {
      if (error === undefined) coordinatorCache?.set(key, nodeId);
      if (error === undefined) results.set(key, nodeId);
      else if (isRetriable(error)) onLookupError(key, error);
      else results.set(key, lookupError(error, key));
    };
    if (version >= FIRST_VERSION_WITH_SEVERAL_KEYS) {
      const body = { keyType, coordinatorKeys: [...keys.keys()] };
      const response = await connection.send(findCoordinatorRequest, findCoordinatorResponse, body, { timeoutMs });
      for (const found of response.coordinators) {
        addResult(found.key, found.nodeId, errorOf(found.errorCode, found.errorMessage || undefined));
      }
      return results;
    }
    const lookUp = async (key: string): Promise<void> => {
      const body = version < FIRST_VERSION_WITH_KEY_TYPE ? { key } : { key, keyType };
      const response = await connection.send(findCoordinatorRequest, findCoordinatorResponse, body, { timeoutMs });
      addResult(key, response.nodeId, errorOf(response.errorCode, response.errorMessage || undefined));
    };
    await Promise.all([...keys.keys()].map(lookUp));
    return results;
  };
}
