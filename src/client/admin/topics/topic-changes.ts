import { KafkaError } from '../../../common/base/kafka-error.ts';
import { ZERO_UUID } from '../../../common/base/uuid.ts';
import { errorOf, namedError } from '../../../common/network/errors.ts';
import { createTopicsRequest, createTopicsResponse } from '../../../common/protocol/messages/19-create-topics.ts';
import { deleteTopicsRequest, deleteTopicsResponse } from '../../../common/protocol/messages/20-delete-topics.ts';
import {
  createPartitionsRequest,
  createPartitionsResponse,
} from '../../../common/protocol/messages/37-create-partitions.ts';
import type { KafkaClient } from '../../client.ts';
import type { ChangeOptions, Results, Uuid } from '../../types.ts';
import { sendToController } from '../controller-call.ts';

const FIRST_VERSION_WITH_TOPIC_IDS = 6;

export interface NewTopic {
  readonly name: string;
  /** undefined = the broker's default. */
  readonly numPartitions?: number | undefined;
  /** undefined = the broker's default. */
  readonly replicationFactor?: number | undefined;
  /** Partition -> replicas; cannot be combined with the two fields above. */
  readonly replicaAssignments?: ReadonlyMap<number, readonly number[]> | undefined;
  readonly configs?: ReadonlyMap<string, string> | undefined;
}

export interface CreatedTopic {
  readonly topicId: Uuid;
  readonly numPartitions: number;
  readonly replicationFactor: number;
}

export interface NewPartitions {
  readonly totalCount: number;
  /** Replicas of each added partition; undefined = the controller chooses them. */
  readonly newAssignments?: readonly (readonly number[])[] | undefined;
}

export interface TopicChangeOptions extends ChangeOptions {
  /** False returns THROTTLING_QUOTA_EXCEEDED as a result. By default the change is retried until the call times out. */
  readonly retryOnQuotaViolation?: boolean;
}

interface ValidateOptions {
  readonly validateOnly?: boolean;
}

/** Repeats a change for the topics that the controller rejects because of `controller_mutation_rate` (KIP-599). */
async function withQuotaRetries<T>(
  client: KafkaClient,
  options: TopicChangeOptions,
  change: (isPending: (name: string) => boolean, timeoutMs: number | undefined) => Promise<Results<string, T>>,
): Promise<Results<string, T>> {
  const { clock } = client.environment;
  const deadline = client.network.throttle.deadline(options.timeoutMs ?? client.config.defaultApiTimeoutMs);
  const results = await change(() => true, options.timeoutMs);
  const isThrottled = (name: string): boolean => isError(results.get(name), 'THROTTLING_QUOTA_EXCEEDED');
  while (options.retryOnQuotaViolation !== false && [...results.keys()].some(isThrottled)) {
    // The call itself waits for the throttle time of the response.
    await client.sleep(client.config.retryBackoffMs);
    const timeoutMs = deadline() - clock.nowMs();
    if (timeoutMs <= 0) break;
    try {
      for (const [name, result] of await change(isThrottled, timeoutMs)) results.set(name, result);
    } catch (error) {
      if (isError(error, 'REQUEST_TIMED_OUT')) break;
      throw error;
    }
  }
  return results;
}

function isError(result: unknown, errorName: string): boolean {
  return result instanceof KafkaError && result.errorName === errorName;
}

/** Creates topics; each has its own result. */
export function createTopics(
  client: KafkaClient,
  topics: readonly NewTopic[],
  options: TopicChangeOptions & ValidateOptions = {},
): Promise<Results<string, CreatedTopic>> {
  return withQuotaRetries(client, options, async (isPending, callTimeoutMs) => {
    const pending = topics.filter(({ name }) => isPending(name));
    const response = await sendToController(client, {
      name: 'createTopics',
      timeoutMs: callTimeoutMs,
      request: createTopicsRequest,
      response: createTopicsResponse,
      body: (timeoutMs) => {
        options.onSend?.(pending.map(({ name }) => name));
        return { topics: pending.map(creatableTopic), timeoutMs, validateOnly: options.validateOnly ?? false };
      },
      errorCodes: (reply) => reply.topics.map((topic) => topic.errorCode),
    });
    const results = missingTopicResults<CreatedTopic>(pending.map((topic) => topic.name));
    for (const { name, errorCode, errorMessage, topicId, numPartitions, replicationFactor } of response.topics) {
      results.set(name, errorOf(errorCode, errorMessage) ?? { topicId, numPartitions, replicationFactor });
    }
    return results;
  });
}

function creatableTopic(topic: NewTopic) {
  const assignments = [...(topic.replicaAssignments ?? [])];
  return {
    name: topic.name,
    numPartitions: topic.numPartitions ?? -1,
    replicationFactor: topic.replicationFactor ?? -1,
    assignments: assignments.map(([partitionIndex, brokerIds]) => ({ partitionIndex, brokerIds })),
    configs: [...(topic.configs ?? [])].map(([name, value]) => ({ name, value })),
  };
}

// The results for topics that are missing in the response.
function missingTopicResults<T>(names: readonly string[]): Results<string, T> {
  const text = 'The server response did not contain a result for the topic.';
  return new Map(names.map((name) => [name, namedError('UNKNOWN_SERVER_ERROR', text)]));
}

/** Deletes topics by the ids that `topicIds` has for their names, and the others by name; success is undefined. */
export function deleteTopics(
  client: KafkaClient,
  topics: readonly string[],
  options: TopicChangeOptions & { readonly topicIds?: ReadonlyMap<string, Uuid> } = {},
): Promise<Results<string, undefined>> {
  const { topicIds } = options;
  const named = (name: string) =>
    topicIds?.has(name) ? { name: null, topicId: topicIds.get(name) ?? ZERO_UUID } : { name };
  const nameOfId = new Map(Array.from(topicIds ?? [], ([name, topicId]) => [topicId, name]));
  return withQuotaRetries(client, options, async (isPending, callTimeoutMs) => {
    const pending = topics.filter(isPending);
    const response = await sendToController(client, {
      name: 'deleteTopics',
      timeoutMs: callTimeoutMs,
      ...(nameOfId.size > 0 && { minVersion: FIRST_VERSION_WITH_TOPIC_IDS }),
      request: deleteTopicsRequest,
      response: deleteTopicsResponse,
      body: (timeoutMs, version) => {
        options.onSend?.(pending);
        return version >= FIRST_VERSION_WITH_TOPIC_IDS
          ? { topics: pending.map(named), timeoutMs }
          : { topicNames: pending, timeoutMs };
      },
      errorCodes: (reply) => reply.responses.map((topic) => topic.errorCode),
    });
    const results = missingTopicResults<undefined>(pending);
    for (const { name, topicId, errorCode, errorMessage } of response.responses) {
      results.set(nameOfId.get(topicId) ?? name ?? '', errorOf(errorCode, errorMessage));
    }
    return results;
  });
}

/** Increases the number of partitions of topics; success is undefined. */
export function createPartitions(
  client: KafkaClient,
  topics: ReadonlyMap<string, NewPartitions>,
  options: TopicChangeOptions & ValidateOptions = {},
): Promise<Results<string, undefined>> {
  return withQuotaRetries(client, options, async (isPending, callTimeoutMs) => {
    const pending = [...topics].filter(([name]) => isPending(name));
    const response = await sendToController(client, {
      name: 'createPartitions',
      timeoutMs: callTimeoutMs,
      request: createPartitionsRequest,
      response: createPartitionsResponse,
      body: (timeoutMs) => {
        options.onSend?.(pending.map(([name]) => name));
        const newCounts = pending.map(([name, { totalCount, newAssignments }]) => ({
          name,
          count: totalCount,
          assignments: newAssignments?.map((brokerIds) => ({ brokerIds })) ?? null,
        }));
        return { topics: newCounts, timeoutMs, validateOnly: options.validateOnly ?? false };
      },
      errorCodes: (reply) => reply.results.map((topic) => topic.errorCode),
    });
    const results = missingTopicResults<undefined>(pending.map(([name]) => name));
    for (const { name, errorCode, errorMessage } of response.results) {
      results.set(name, errorOf(errorCode, errorMessage));
    }
    return results;
  });
}
