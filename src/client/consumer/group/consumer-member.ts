import { getOrInsert } from '../../../common/base/get-or-insert.ts';
import { KafkaError } from '../../../common/base/kafka-error.ts';
import { randomUuid } from '../../../common/base/random.ts';
import type { TopicPartition } from '../../../common/base/topic-partition.ts';
import { isRetriable, namedError } from '../../../common/network/errors.ts';
import { ErrorCode } from '../../../common/protocol/error-codes.ts';
import {
  type ConsumerGroupHeartbeatRequestInput,
  type ConsumerGroupHeartbeatResponse,
  consumerGroupHeartbeatRequest,
  consumerGroupHeartbeatResponse,
} from '../../../common/protocol/messages/68-consumer-group-heartbeat.ts';
import type { KafkaClient } from '../../client.ts';
import { InterruptibleSleep } from '../../timers.ts';
import type { Coordinator } from './coordinator.ts';
import { type Membership, type MembershipListener, type MembershipSettings, subtractPartitions } from './membership.ts';
import { type Generation, isFenced } from './offsets.ts';
import type { TopicSubscription } from './subscription.ts';

const JOIN_EPOCH = 0;
const LEAVE_EPOCH = -1;
/** The epoch of a static member that leaves and will return. */
const LEAVE_STATIC_EPOCH = -2;
const MISSING_TOPIC_REFRESH_MS = 500;

type TargetAssignment = readonly { readonly topicId: string; readonly partitions: readonly number[] }[];

/** The heartbeat API of a group type. ShareGroupHeartbeat has a subset of the fields of ConsumerGroupHeartbeat. */
export interface HeartbeatProtocol {
  /** Kafka's text for a cluster without this protocol. */
  readonly unsupportedText: string;
  send(
    coordinator: Coordinator,
    body: ConsumerGroupHeartbeatRequestInput,
    options?: { readonly timeoutMs: number },
  ): Promise<ConsumerGroupHeartbeatResponse>;
}

const CONSUMER_PROTOCOL: HeartbeatProtocol = {
  unsupportedText:
    'The cluster does not support the new CONSUMER group protocol. Set group.protocol=classic on the consumer configs to ' +
    'revert to the CLASSIC protocol until the cluster is upgraded.',
  send: (coordinator, body, options) =>
    coordinator.send(consumerGroupHeartbeatRequest, consumerGroupHeartbeatResponse, body, options),
};

type Settings = Omit<MembershipSettings, 'sessionTimeoutMs' | 'heartbeatIntervalMs' | 'assignmentStrategies'>;

/** A member of a consumer group (KIP-848) or a share group. The broker assigns partitions; heartbeats carry all data. */
export class ConsumerMember implements Membership {
  readonly #client: KafkaClient;
  readonly #coordinator: Coordinator;
  readonly #subscription: TopicSubscription;
  readonly #settings: Settings;
  readonly #protocol: HeartbeatProtocol;
  readonly #listener: MembershipListener;
  readonly #sleeper: InterruptibleSleep;
  readonly #memberId: string;
  #epoch = JOIN_EPOCH;
  #owned: readonly TopicPartition[] = [];
  /** The last assignment from the broker, until this member owns all of it. */
  #targetAssignment: TargetAssignment | undefined;
  #sentTopics = '';
  #heartbeatIntervalMs = 0;
  #nextHeartbeatMs = 0;
  /** True between two heartbeats. At other times, a wake-up would skip the backoff after an error. */
  #isIdle = false;
  #isLeaving = false;
  #refreshedAtMs = 0;
  #running: Promise<void> = Promise.resolve();

  constructor(
    client: KafkaClient,
    coordinator: Coordinator,
    subscription: TopicSubscription,
    settings: Settings,
    listener: MembershipListener,
    protocol = CONSUMER_PROTOCOL,
  ) {
    this.#client = client;
    this.#coordinator = coordinator;
    this.#subscription = subscription;
    this.#settings = settings;
    this.#listener = listener;
    this.#protocol = protocol;
    this.#memberId = randomUuid(client.environment.random);
    this.#sleeper = new InterruptibleSleep(client.environment.clock);
  }

  get generation(): Generation {
    const { groupInstanceId } = this.#settings;
    return { memberId: this.#memberId, generationId: this.#epoch, groupInstanceId };
  }

  start(): void {
    // An ottla coordinator takes a member that stays disconnected for dead.
    this.#coordinator.onDisconnect = () => {
      const retryMs = this.#client.environment.clock.monotonicMs() + this.#client.config.retryBackoffMs;
      this.#nextHeartbeatMs = Math.min(this.#nextHeartbeatMs, retryMs);
      if (this.#isIdle) this.#sleeper.wake();
    };
    this.#running = this.#run();
  }

  async leave(): Promise<void> {
    this.#isLeaving = true;
    this.#sleeper.wake();
    if (!this.#coordinator.isKnown) return;
    // A running heartbeat may be the one that joins.
    await this.#running;
    if (this.#epoch <= 0 || !this.#coordinator.isKnown) return;
    const epoch = this.#settings.groupInstanceId === null ? LEAVE_EPOCH : LEAVE_STATIC_EPOCH;
    const groupId = this.#coordinator.key;
    const body = {
      groupId,
      memberId: this.#memberId,
      memberEpoch: epoch,
      instanceId: this.#settings.groupInstanceId,
    };
    const timeoutMs = Math.min(5000, this.#client.config.requestTimeoutMs);
    await this.#protocol.send(this.#coordinator, body, { timeoutMs }).catch(() => {});
  }

  async #run(): Promise<void> {
    for (let failures = 0; !this.#isLeaving;) {
      try {
        if (this.#epoch === JOIN_EPOCH) await this.#refreshMetadata();
        await this.#heartbeat();
        failures = 0;
        await this.#wait();
      } catch (error) {
        if (this.#isLeaving || this.#client.isClosed) return;
        if (!this.#recover(error)) {
          this.#listener.onFailure(withUnsupportedMessage(error, this.#protocol));
          return;
        }
        await this.#sleeper.wait(this.#client.retryBackoffMs(failures++));
      }
    }
  }

  #recover(error: unknown): boolean {
    // A lost response may have had an assignment. A share group repeats it when a heartbeat names the topics.
    this.#sentTopics = '';
    if (isFenced(error)) {
      const lost = this.#owned;
      this.#epoch = JOIN_EPOCH;
      this.#owned = [];
      this.#targetAssignment = undefined;
      if (lost.length > 0) this.#listener.onLost(lost);
      return true;
    }
    if (!(error instanceof KafkaError)) return false;
    const isMoved = error.errorName === 'NOT_COORDINATOR' || error.errorName === 'COORDINATOR_NOT_AVAILABLE';
    if (isMoved) this.#coordinator.markUnknown();
    return isMoved || isRetriable(error);
  }

  async #refreshMetadata(): Promise<void> {
    this.#refreshedAtMs = this.#client.environment.clock.monotonicMs();
    await this.#subscription.refresh();
  }

  // Waits until the next heartbeat. Topics that do not exist yet are looked up in the meantime.
  async #wait(): Promise<void> {
    const { clock } = this.#client.environment;
    this.#nextHeartbeatMs = clock.monotonicMs() + this.#heartbeatIntervalMs;
    const isDue = () =>
      this.#isLeaving || clock.monotonicMs() >= this.#nextHeartbeatMs || this.#isSubscriptionChanged();
    while (!isDue()) {
      const refreshMs = this.#subscription.hasMissingTopics
        ? MISSING_TOPIC_REFRESH_MS
        : this.#settings.metadataMaxAgeMs;
      const nextMs = Math.min(this.#nextHeartbeatMs, this.#refreshedAtMs + refreshMs);
      this.#isIdle = true;
      await this.#sleeper.wait(Math.max(1, nextMs - clock.monotonicMs()));
      this.#isIdle = false;
      if (!this.#isLeaving && clock.monotonicMs() >= this.#refreshedAtMs + refreshMs) await this.#refreshMetadata();
    }
  }

  #isSubscriptionChanged(): boolean {
    return this.#subscribedTopics().join() !== this.#sentTopics;
  }

  #subscribedTopics(): string[] {
    return this.#subscription.topics.toSorted();
  }

  async #heartbeat(): Promise<void> {
    const topics = this.#subscribedTopics();
    const isJoining = this.#epoch === JOIN_EPOCH;
    const mustSendTopics = isJoining || topics.join() !== this.#sentTopics;
    await this.#send(mustSendTopics ? topics : null, isJoining);
    while (this.#targetAssignment !== undefined && !this.#isLeaving) {
      const isReconciled = await this.#reconcile(this.#targetAssignment);
      if (!isReconciled) return;
      // Acknowledge the assignment at once, so that other members can get the revoked partitions.
      await this.#send(null, true);
    }
  }

  async #send(topics: string[] | null, withOwned: boolean): Promise<void> {
    const { groupInstanceId, clientRack, rebalanceTimeoutMs, remoteAssignor } = this.#settings;
    const isJoining = this.#epoch === JOIN_EPOCH;
    const response = await this.#protocol.send(this.#coordinator, {
      groupId: this.#coordinator.key,
      memberId: this.#memberId,
      memberEpoch: this.#epoch,
      instanceId: groupInstanceId,
      rackId: isJoining ? clientRack : null,
      rebalanceTimeoutMs: isJoining ? rebalanceTimeoutMs : -1,
      subscribedTopicNames: topics,
      serverAssignor: isJoining ? remoteAssignor : null,
      topicPartitions: withOwned ? this.#ownedByTopicId() : null,
    });
    if (response.errorCode !== ErrorCode.NONE)
      throw this.#coordinator.errorFor(response.errorCode, response.errorMessage);
    if (topics !== null) this.#sentTopics = topics.join();
    this.#epoch = response.memberEpoch;
    this.#heartbeatIntervalMs = response.heartbeatIntervalMs;
    this.#targetAssignment = response.assignment?.topicPartitions ?? this.#targetAssignment;
  }

  #ownedByTopicId(): TargetAssignment {
    const topics = new Map<string, number[]>();
    for (const { topic, partition } of this.#owned) {
      const topicId = this.#client.metadata.topics.get(topic)?.topicId;
      if (topicId === undefined) continue;
      getOrInsert(topics, topicId, () => []).push(partition);
    }
    return [...topics].map(([topicId, partitions]) => ({ topicId, partitions }));
  }

  /** Revokes partitions that are not in the target, then assigns the new ones. Returns false when that must wait. */
  async #reconcile(target: TargetAssignment): Promise<boolean> {
    const assigned = await this.#withTopicNames(target);
    if (assigned === undefined) return false;
    const revoked = subtractPartitions(this.#owned, assigned);
    const unread = revoked.filter(({ topic }) => this.#listener.hasBufferedRecords?.(topic));
    if (unread.length > 0) await this.#refreshMetadata();
    if (unread.some(({ topic }) => this.#subscription.isMissing(topic))) return false;
    this.#targetAssignment = undefined;
    if (revoked.length > 0) await this.#listener.onRevoking(revoked);
    const added = subtractPartitions(assigned, this.#owned);
    this.#owned = assigned;
    await this.#listener.onAssigned(assigned, added);
    return true;
  }

  async #withTopicNames(target: TargetAssignment): Promise<TopicPartition[] | undefined> {
    const isKnown = () => target.every(({ topicId }) => this.#client.metadata.topicName(topicId) !== undefined);
    if (!isKnown()) await this.#refreshMetadata();
    if (!isKnown()) return undefined;
    return target.flatMap(({ topicId, partitions }) => {
      const topic = this.#client.metadata.topicName(topicId) ?? '';
      return partitions.map((partition) => ({ topic, partition }));
    });
  }
}

function withUnsupportedMessage(error: unknown, { unsupportedText }: HeartbeatProtocol): unknown {
  const isUnsupported = error instanceof KafkaError && error.errorName === 'UNSUPPORTED_VERSION';
  return isUnsupported ? namedError('UNSUPPORTED_VERSION', unsupportedText) : error;
}
