import { getOrInsert } from '../../../common/base/get-or-insert.ts';
import type { KafkaError } from '../../../common/base/kafka-error.ts';
import type { TopicPartition } from '../../../common/base/topic-partition.ts';
import { isRetriable } from '../../../common/network/errors.ts';
import {
  shareGroupHeartbeatRequest,
  shareGroupHeartbeatResponse,
} from '../../../common/protocol/messages/76-share-group-heartbeat.ts';
import type { RecordCursor } from '../../../common/records/record-cursor.ts';
import { KafkaClient } from '../../client.ts';
import type { ClientEnvironment } from '../../environment.ts';
import { throwIfReadOnly } from '../../read-only.ts';
import { InterruptibleSleep } from '../../timers.ts';
import { ConsumerMember, type HeartbeatProtocol } from '../group/consumer-member.ts';
import { Coordinator } from '../group/coordinator.ts';
import { CLOSE_TIMEOUT_MS, type MembershipListener, subtractPartitions } from '../group/membership.ts';
import { TopicSubscription } from '../group/subscription.ts';
import type { AcknowledgeType, AssignedSharePartition, ShareCompletedFetch } from './share-completed-fetch.ts';
import { type ShareConfig, shareConfig } from './share-config.ts';
import { type AcknowledgeCommitResult, type SessionOwner, ShareSessionHandler } from './share-session.ts';

export type { AcknowledgeCommitResult, AcknowledgeType };

/** Called for each record; the result false stops the poll after it. */
export type DeliveryVisitor = (
  cursor: RecordCursor,
  topic: string,
  partition: number,
  deliveryCount: number,
) => unknown;

export interface ShareConsumerOptions {
  readonly environment?: Partial<ClientEnvironment>;
  /** Called with all partitions of the member, when it has joined and when they change. */
  readonly onAssigned?: (partitions: readonly TopicPartition[]) => void;
  /** Called once for every acknowledgement, also when it could not be sent. */
  readonly onAcknowledged?: (result: AcknowledgeCommitResult) => void;
}

const FIRST_HEARTBEAT_INTERVAL_MS = 50;
const INTERVAL_GROWTH = 1.4;

/**
 * A new share group assigns no partitions until their state is written. That takes a moment, but the next regular heartbeat is five
 * seconds away. So the heartbeats start fast and slow down, until the member has partitions.
 */
function shareProtocol(): HeartbeatProtocol {
  let intervalMs = FIRST_HEARTBEAT_INTERVAL_MS;
  return {
    unsupportedText:
      'The cluster does not support the share group protocol. To use share groups, the cluster must have the share group protocol enabled.',
    async send(coordinator, body, options) {
      const response = await coordinator.send(shareGroupHeartbeatRequest, shareGroupHeartbeatResponse, body, options);
      const hasPartitions = (response.assignment?.topicPartitions.length ?? 0) > 0;
      intervalMs = hasPartitions ? Number.POSITIVE_INFINITY : Math.ceil(intervalMs * INTERVAL_GROWTH);
      return { ...response, heartbeatIntervalMs: Math.min(intervalMs, response.heartbeatIntervalMs) };
    },
  };
}

/**
 * A member of a share group (KIP-932), like Java's KafkaShareConsumer with explicit acknowledgement.
 *
 *     await consumer.poll(1000, (cursor) => {
 *       work(cursor.value());
 *       consumer.acknowledge('ACCEPT');
 *     });
 *
 * Acknowledgements are sent by the next {@link poll}, {@link commit} or {@link close}. After a release, polls first deliver the rest
 * of the fetched records. A record without an acknowledgement stays locked until its lock runs out or the consumer closes.
 *
 * It does not prefetch, because the locks of fetched records are already running out.
 */
export class ShareConsumer {
  readonly client: KafkaClient;
  readonly #subscription: TopicSubscription;
  readonly #member: ConsumerMember;
  readonly #sessionOwner: SessionOwner;
  readonly #sessions = new Map<number, ShareSessionHandler>();
  readonly #wakeup: InterruptibleSleep;
  #assigned: readonly TopicPartition[] = [];
  /** The fetch whose current record is being delivered and is not acknowledged yet. */
  #currentFetch: ShareCompletedFetch | undefined;
  #isRefreshing = false;
  #failure: { readonly error: unknown } | undefined;
  #closing: Promise<void> | undefined;

  /** Rejects with KafkaError when a setting is invalid; `group.id` is required. */
  static async create(
    properties: ReadonlyMap<string, string>,
    topics: readonly string[],
    options: ShareConsumerOptions = {},
  ): Promise<ShareConsumer> {
    throwIfReadOnly(properties, 'join a group', options.environment);
    const config = shareConfig(properties);
    const client = await KafkaClient.create('consumer', properties, options.environment);
    return new ShareConsumer(client, config, topics, options);
  }

  private constructor(
    client: KafkaClient,
    config: ShareConfig,
    topics: readonly string[],
    options: ShareConsumerOptions,
  ) {
    this.client = client;
    this.#wakeup = new InterruptibleSleep(client.environment.clock);
    this.#subscription = new TopicSubscription(client, { topics }, config.allowAutoCreateTopics);
    const settings = {
      clientRack: config.clientRack,
      metadataMaxAgeMs: client.config.metadataMaxAgeMs,
      groupInstanceId: null,
      remoteAssignor: null,
      rebalanceTimeoutMs: -1,
    };
    const coordinator = new Coordinator(client, config.groupId);
    const listener = this.#membershipListener(options);
    this.#member = new ConsumerMember(client, coordinator, this.#subscription, settings, listener, shareProtocol());
    this.#sessionOwner = {
      client,
      config,
      memberId: this.#member.generation.memberId,
      onAcknowledged: (result) => options.onAcknowledged?.(result),
      onFailure: (error) => (isTransient(error) ? void this.#refreshMetadata() : this.#fail(error)),
      wake: () => this.#wakeup.wake(),
    };
    this.#member.start();
  }

  /**
   * Calls `visit` for each available record and resolves to their number. Waits up to `timeoutMs` for the first record. Rejects
   * with KafkaError when the membership or a fetch has failed, after all acquired records are delivered.
   */
  async poll(timeoutMs: number, visit: DeliveryVisitor, maxRecords = Number.POSITIVE_INFINITY): Promise<number> {
    const { clock } = this.client.environment;
    const deadlineMs = clock.monotonicMs() + timeoutMs;
    while (this.#closing === undefined) {
      if (this.#failure === undefined) this.#advanceSessions();
      const count = this.#deliver(visit, maxRecords);
      if (count === 0 && this.#failure !== undefined) throw this.#failure.error;
      const remainingMs = deadlineMs - clock.monotonicMs();
      if (count > 0 || remainingMs <= 0) return count;
      // The delivery may have found only gaps.
      this.#advanceSessions();
      await this.#wakeup.wait(remainingMs);
    }
    return 0;
  }

  /** Acknowledges the record that is being visited. After RENEW a later poll delivers it again, with a fresh lock. */
  acknowledge(type: AcknowledgeType): void {
    if (this.#currentFetch === undefined) throw new RangeError('a record is acknowledged once, while it is visited');
    this.#currentFetch.acknowledge(type);
    this.#currentFetch = undefined;
  }

  /** Discards the acknowledgements that were not sent yet. */
  discardAcknowledgements(): void {
    for (const { acquired } of this.#sessions.values())
      for (const records of acquired) records.acknowledgements.length = 0;
  }

  /** Sends the acknowledgements. Resolves when `onAcknowledged` has got their results. */
  async commit(): Promise<void> {
    await Promise.all([...this.#sessions.values()].map((session) => session.commit()));
  }

  /**
   * Sends the acknowledgements, releases all other records and leaves the group. A running poll returns. Gives up after
   * `timeoutMs`. Can be called again with less time.
   */
  close(timeoutMs = CLOSE_TIMEOUT_MS): Promise<void> {
    this.#wakeup.wake();
    // Locks do not depend on the membership, so a slow leader need not delay the leaving.
    this.#closing ??= Promise.all([
      ...[...this.#sessions.values()].map((session) => session.close()),
      this.#member.leave(),
    ]).then(() => this.client.close());
    if (timeoutMs <= 0) this.client.close();
    else this.client.schedule(timeoutMs, () => this.client.close());
    return this.#closing;
  }

  #membershipListener({ onAssigned }: ShareConsumerOptions): MembershipListener {
    const remove = (partitions: readonly TopicPartition[]): void => {
      this.#assigned = subtractPartitions(this.#assigned, partitions);
    };
    return {
      onAssigned: async (partitions) => {
        this.#assigned = partitions;
        onAssigned?.(partitions);
        this.#wakeup.wake();
      },
      onRevoking: async (partitions) => remove(partitions),
      onLost: remove,
      onFailure: (error) => this.#fail(error),
    };
  }

  #fail(error: unknown): void {
    this.#failure ??= { error };
    this.#wakeup.wake();
  }

  #advanceSessions(): void {
    const { metadata } = this.client;
    const bySession = new Map<ShareSessionHandler, AssignedSharePartition[]>();
    for (const { topic, partition } of this.#assigned) {
      const leader = metadata.leader(topic, partition);
      const topicId = metadata.topics.get(topic)?.topicId;
      if (leader === undefined || topicId === undefined) {
        void this.#refreshMetadata();
        continue;
      }
      const session = getOrInsert(this.#sessions, leader.id, () => new ShareSessionHandler(this.#sessionOwner, leader));
      getOrInsert(bySession, session, () => []).push({ topic, topicId, partition });
    }
    for (const session of this.#sessions.values()) session.maybeSendRequest(bySession.get(session) ?? []);
  }

  #deliver(visit: DeliveryVisitor, maxRecords: number): number {
    let count = 0;
    for (const records of [...this.#sessions.values()].flatMap(({ acquired }) => acquired)) {
      const { topic, partition } = records.partition;
      while (count < maxRecords && this.#next(records)) {
        count++;
        this.#currentFetch = records;
        const result = visit(records.cursor, topic, partition, records.deliveryCount);
        this.#currentFetch = undefined;
        if (result === false) return count;
      }
    }
    return count;
  }

  #next(records: ShareCompletedFetch): boolean {
    try {
      return records.next();
    } catch (error) {
      records.abandon();
      this.#fail(error);
      return false;
    }
  }

  async #refreshMetadata(): Promise<void> {
    if (this.#isRefreshing) return;
    this.#isRefreshing = true;
    try {
      await this.#subscription.refresh();
      await this.client.sleep(this.client.config.retryBackoffMs);
    } catch (error) {
      this.#fail(error);
    }
    this.#isRefreshing = false;
    this.#wakeup.wake();
  }
}

// Kafka's share consumer also goes on after an unknown error of the broker (ShareFetchCollector.handleInitializeErrors).
function isTransient(error: KafkaError): boolean {
  return error.errorName === 'UNKNOWN_SERVER_ERROR' || (isRetriable(error) && error.errorName !== 'CORRUPT_MESSAGE');
}
