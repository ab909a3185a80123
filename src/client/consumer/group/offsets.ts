import { KafkaError } from '../../../common/base/kafka-error.ts';
import { partitionName, type TopicPartition } from '../../../common/base/topic-partition.ts';
import { serverError } from '../../../common/network/errors.ts';
import { ErrorCode } from '../../../common/protocol/error-codes.ts';
import { offsetCommitRequest, offsetCommitResponse } from '../../../common/protocol/messages/08-offset-commit.ts';
import { offsetFetchRequest, offsetFetchResponse } from '../../../common/protocol/messages/09-offset-fetch.ts';
import { byTopic, partitionsByTopic } from '../../admin/by-topic.ts';
import type { KafkaClient } from '../../client.ts';
import { withDeniedTopic } from '../../diagnostics/authorization-errors.ts';
import type { Coordinator } from './coordinator.ts';

/** The membership with which offsets are read and committed. */
export interface Generation {
  readonly memberId: string;
  /** Generation of the classic protocol or member epoch of the consumer protocol; -1 outside a group. */
  readonly generationId: number;
  readonly groupInstanceId: string | null;
}

export type ConsumerOffset = TopicPartition & {
  readonly offset: number;
  /** The leader epoch of the last record before the offset (KIP-320); missing or -1 when not known. */
  readonly leaderEpoch?: number;
};

// Version 10 uses topic ids instead of names, which has no advantage here.
const TOPIC_NAME_VERSIONS = { maxVersion: 9 };
const FIRST_VERSION_WITH_REQUIRE_STABLE = 7;
const FIRST_VERSION_WITH_SEVERAL_GROUPS = 8;
const FIRST_VERSION_WITH_MEMBER_EPOCH = 9;

/** Reads and writes the committed offsets of a group that this client is a member of. */
export class GroupOffsets {
  readonly #client: KafkaClient;
  readonly #coordinator: Coordinator;

  constructor(client: KafkaClient, coordinator: Coordinator) {
    this.#client = client;
    this.#coordinator = coordinator;
  }

  /**
   * Commits offsets, with retries for `timeoutMs`. Rejects with the first permanent error, or with the last temporary one.
   * @param skipsDeleted true to leave out deleted topics, whose retries would hold up a rebalance
   */
  async commit(
    offsets: readonly ConsumerOffset[],
    generation: Generation,
    timeoutMs: number,
    skipsDeleted = false,
  ): Promise<void> {
    if (offsets.length === 0) return;
    await this.#coordinator.retry(timeoutMs, async () => {
      const topics = [...byTopic(offsets)].map(([name, topicOffsets]) => ({
        name,
        partitions: topicOffsets.map(({ partition, offset, leaderEpoch = -1 }) => ({
          partitionIndex: partition,
          committedOffset: offset,
          committedLeaderEpoch: leaderEpoch,
          committedMetadata: '',
        })),
      }));
      const response = await this.#coordinator.send(
        offsetCommitRequest,
        offsetCommitResponse,
        {
          groupId: this.#coordinator.key,
          generationIdOrMemberEpoch: generation.generationId,
          memberId: generation.memberId,
          groupInstanceId: generation.groupInstanceId,
          topics,
        },
        TOPIC_NAME_VERSIONS,
      );
      for (const topic of response.topics) {
        for (const { errorCode } of topic.partitions) {
          if (errorCode === ErrorCode.NONE) continue;
          const isUnknown = errorCode === ErrorCode.UNKNOWN_TOPIC_OR_PARTITION;
          if (isUnknown && skipsDeleted && (await this.#isDeleted(topic.name))) break;
          throw withDeniedTopic(this.#coordinator.errorFor(errorCode), topic.name);
        }
      }
    });
  }

  async #isDeleted(topic: string): Promise<boolean> {
    const { config, environment } = this.#client;
    const { topics } = await this.#client.fetchMetadata([topic], environment.clock.nowMs() + config.requestTimeoutMs);
    return topics[0]?.errorCode === ErrorCode.UNKNOWN_TOPIC_OR_PARTITION;
  }

  /** The committed offsets by `topic-partition`; partitions without an offset are missing. */
  async committed(partitions: readonly TopicPartition[], generation: Generation): Promise<Map<string, ConsumerOffset>> {
    const committed = new Map<string, ConsumerOffset>();
    if (partitions.length === 0) return committed;
    const topics = partitionsByTopic(partitions).map(([name, partitionIndexes]) => ({ name, partitionIndexes }));
    await this.#coordinator.retry(this.#client.config.defaultApiTimeoutMs, async () => {
      const groupId = this.#coordinator.key;
      const version = await this.#fetchVersion();
      const { memberId, generationId } = generation;
      const isMember = version >= FIRST_VERSION_WITH_MEMBER_EPOCH && generationId >= 0;
      const member = isMember ? { memberId, memberEpoch: generationId } : {};
      const body =
        version >= FIRST_VERSION_WITH_SEVERAL_GROUPS
          ? { groups: [{ groupId, topics, ...member }] }
          : { groupId, topics };
      const bounds = { minVersion: version, maxVersion: version };
      // A transaction may be about to commit newer offsets (KIP-447).
      const requireStable = version >= FIRST_VERSION_WITH_REQUIRE_STABLE;
      const response = await this.#coordinator.send(
        offsetFetchRequest,
        offsetFetchResponse,
        { ...body, requireStable },
        bounds,
      );
      const group = response.groups[0] ?? response;
      if (group.errorCode !== ErrorCode.NONE) throw this.#coordinator.errorFor(group.errorCode);
      for (const topic of group.topics) {
        for (const { partitionIndex: partition, committedOffset: offset, ...rest } of topic.partitions) {
          if (rest.errorCode !== ErrorCode.NONE) throw withDeniedTopic(serverError(rest.errorCode), topic.name);
          const position = { topic: topic.name, partition, offset, leaderEpoch: rest.committedLeaderEpoch };
          if (offset >= 0) committed.set(partitionName(topic.name, partition), position);
        }
      }
    });
    return committed;
  }

  // The fields of the request depend on its version, so the version must be known first.
  async #fetchVersion(): Promise<number> {
    const node = await this.#coordinator.find();
    const connection = await this.#client.network.connect(node);
    return connection.versions.choose(offsetFetchRequest, TOPIC_NAME_VERSIONS);
  }
}

/** True when the error means that the group no longer accepts this member. */
export function isFenced(error: unknown): boolean {
  return error instanceof KafkaError && FENCED.has(error.errorName);
}

const FENCED = new Set(['UNKNOWN_MEMBER_ID', 'ILLEGAL_GENERATION', 'FENCED_MEMBER_EPOCH', 'STALE_MEMBER_EPOCH']);
