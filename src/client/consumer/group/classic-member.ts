import { withTimeout } from '../../../common/base/async/deadline.ts';
import { KafkaError } from '../../../common/base/kafka-error.ts';
import type { TopicPartition } from '../../../common/base/topic-partition.ts';
import { isRetriable, namedError, withReason } from '../../../common/network/errors.ts';
import { ErrorCode } from '../../../common/protocol/error-codes.ts';
import {
  type JoinGroupResponse,
  joinGroupRequest,
  joinGroupResponse,
} from '../../../common/protocol/messages/11-join-group.ts';
import { heartbeatRequest, heartbeatResponse } from '../../../common/protocol/messages/12-heartbeat.ts';
import { leaveGroupRequest, leaveGroupResponse } from '../../../common/protocol/messages/13-leave-group.ts';
import { syncGroupRequest, syncGroupResponse } from '../../../common/protocol/messages/14-sync-group.ts';
import type { KafkaClient } from '../../client.ts';
import { InterruptibleSleep } from '../../timers.ts';
import { type ConsumerPartitionAssignor, findAssignor } from './assignors.ts';
import { assignPartitions, decodeAssignment, encodeSubscription } from './classic-protocol.ts';
import type { Coordinator } from './coordinator.ts';
import type { Membership, MembershipListener, MembershipSettings } from './membership.ts';
import type { Generation } from './offsets.ts';
import type { TopicSubscription } from './subscription.ts';

const FIRST_VERSION_WITH_MEMBER_LIST = 3;

const PROTOCOL_TYPE = 'consumer';
/** Extra time for the response to a join after the rebalance timeout. */
const JOIN_TIMEOUT_MARGIN_MS = 5000;
const NO_GENERATION = -1;
/** Interval between requests for a topic that does not exist yet. */
const MISSING_TOPIC_REFRESH_MS = 500;

/**
 * A member of a group with the classic protocol (JoinGroup, SyncGroup, Heartbeat). It revokes all partitions before it
 * rejoins (eager rebalancing), as Kafka's consumer does with its default assignors.
 */
export class ClassicMember implements Membership {
  readonly #client: KafkaClient;
  readonly #coordinator: Coordinator;
  readonly #subscription: TopicSubscription;
  readonly #settings: MembershipSettings;
  readonly #listener: MembershipListener;
  readonly #assignors: readonly ConsumerPartitionAssignor[];
  readonly #sleeper: InterruptibleSleep;
  #memberId = '';
  #generationId = NO_GENERATION;
  #owned: readonly TopicPartition[] = [];
  #isLeaving = false;
  #isJoining = false;
  #isRebalancing = false;
  #hasNewMetadata = false;
  #refreshedAtMs = 0;
  #nextHeartbeatMs = 0;
  #running: Promise<void> = Promise.resolve();

  /** Throws KafkaError when an assignor in the settings is not known. */
  constructor(
    client: KafkaClient,
    coordinator: Coordinator,
    subscription: TopicSubscription,
    settings: MembershipSettings,
    listener: MembershipListener,
  ) {
    this.#client = client;
    this.#coordinator = coordinator;
    this.#subscription = subscription;
    this.#settings = settings;
    this.#listener = listener;
    this.#sleeper = new InterruptibleSleep(client.environment.clock);
    this.#assignors = settings.assignmentStrategies.map((className) => {
      const assignor = findAssignor(className);
      if (assignor !== undefined) return assignor;
      throw withReason(
        namedError('INCONSISTENT_GROUP_PROTOCOL', `Class ${className} cannot be found`),
        'found-by-constructor',
      );
    });
  }

  get generation(): Generation {
    const { groupInstanceId } = this.#settings;
    return { memberId: this.#memberId, generationId: this.#generationId, groupInstanceId };
  }

  start(): void {
    // An ottla coordinator takes a member that stays disconnected for dead.
    this.#coordinator.onDisconnect = () => {
      const retryMs = this.#client.environment.clock.monotonicMs() + this.#client.config.retryBackoffMs;
      this.#nextHeartbeatMs = Math.min(this.#nextHeartbeatMs, retryMs);
      if (!this.#isJoining) this.#sleeper.wake();
    };
    this.#running = this.#run();
  }

  async leave(): Promise<void> {
    this.#isLeaving = true;
    this.#sleeper.wake();
    const isMember = this.#memberId !== '' && this.#settings.groupInstanceId === null;
    if (!isMember || !this.#coordinator.isKnown) return;
    const wasJoining = this.#isJoining;
    // The response to a join may take long, so it is not awaited here. It ends with the connection.
    if (!wasJoining) await this.#running;
    const reason = 'the consumer is being closed';
    const member = { memberId: this.#memberId, groupInstanceId: null, reason };
    const groupId = this.#coordinator.key;
    await this.#coordinator
      .send(
        leaveGroupRequest,
        leaveGroupResponse,
        (version) =>
          version < FIRST_VERSION_WITH_MEMBER_LIST
            ? { groupId, memberId: member.memberId }
            : { groupId, members: [member] },
        { useBrokerConnection: wasJoining, timeoutMs: Math.min(5000, this.#client.config.requestTimeoutMs) },
      )
      .catch(() => {});
  }

  async #run(): Promise<void> {
    for (let failures = 0; !this.#isLeaving;) {
      try {
        await this.#refreshMetadata();
        await this.#join();
        failures = 0;
        await this.#sendHeartbeats();
      } catch (error) {
        if (this.#isLeaving || this.#client.isClosed) return;
        if (!this.#recover(error)) {
          this.#listener.onFailure(error);
          return;
        }
        await this.#sleeper.wait(this.#client.retryBackoffMs(failures++));
      }
    }
  }

  // Returns true when the member should join again.
  #recover(error: unknown): boolean {
    if (!(error instanceof KafkaError)) return false;
    switch (error.errorName) {
      case 'REBALANCE_IN_PROGRESS':
        return true;
      case 'UNKNOWN_MEMBER_ID':
      case 'ILLEGAL_GENERATION':
        if (error.errorName === 'UNKNOWN_MEMBER_ID') this.#memberId = '';
        this.#loseAssignment();
        return true;
      case 'NOT_COORDINATOR':
      case 'COORDINATOR_NOT_AVAILABLE':
        this.#coordinator.markUnknown();
        return true;
      default:
        return isRetriable(error);
    }
  }

  #loseAssignment(): void {
    this.#generationId = NO_GENERATION;
    if (this.#owned.length === 0) return;
    const lost = this.#owned;
    this.#owned = [];
    this.#listener.onLost(lost);
  }

  async #refreshMetadata(): Promise<boolean> {
    this.#refreshedAtMs = this.#client.environment.clock.monotonicMs();
    const isChanged = await this.#subscription.refresh();
    // This request may have created a topic, which then exists a moment later. Joining without it would cost a rebalance.
    for (let tries = 0; this.#generationId < 0 && this.#subscription.hasMissingTopics && tries < 3; tries++) {
      await this.#sleeper.wait(this.#client.retryBackoffMs(tries));
      if (this.#isLeaving) break;
      await this.#subscription.refresh();
    }
    return isChanged;
  }

  async #join(): Promise<void> {
    if (this.#isLeaving) return;
    if (this.#owned.length > 0) {
      await this.#listener.onRevoking(this.#owned);
      this.#owned = [];
      if (this.#isLeaving) return;
    }
    this.#isRebalancing = false;
    this.#hasNewMetadata = false;
    this.#isJoining = true;
    try {
      const joined = await this.#sendJoin();
      this.#generationId = joined.generationId;
      const assignment = await this.#sync(joined);
      if (this.#isLeaving) return;
      this.#owned = assignment;
    } finally {
      this.#isJoining = false;
    }
    await this.#listener.onAssigned(this.#owned, this.#owned);
  }

  async #sendJoin(): Promise<JoinGroupResponse> {
    const { sessionTimeoutMs, rebalanceTimeoutMs, groupInstanceId, clientRack } = this.#settings;
    for (;;) {
      const metadata = encodeSubscription(this.#subscription.topics, [], NO_GENERATION, clientRack);
      const response = await this.#coordinator.send(
        joinGroupRequest,
        joinGroupResponse,
        {
          groupId: this.#coordinator.key,
          sessionTimeoutMs,
          rebalanceTimeoutMs,
          memberId: this.#memberId,
          groupInstanceId,
          protocolType: PROTOCOL_TYPE,
          protocols: this.#assignors.map(({ name }) => ({ name, metadata })),
        },
        { timeoutMs: Math.max(this.#client.config.requestTimeoutMs, rebalanceTimeoutMs + JOIN_TIMEOUT_MARGIN_MS) },
      );
      if (response.errorCode === ErrorCode.MEMBER_ID_REQUIRED) {
        this.#memberId = response.memberId;
        if (this.#isLeaving) throw namedError('UNKNOWN_MEMBER_ID');
        continue;
      }
      if (response.errorCode !== ErrorCode.NONE) throw this.#coordinator.errorFor(response.errorCode);
      this.#memberId = response.memberId;
      return response;
    }
  }

  async #sync(joined: JoinGroupResponse): Promise<TopicPartition[]> {
    const isLeader = joined.leader === joined.memberId && !joined.skipAssignment;
    const assignor = this.#assignors.find(({ name }) => name === joined.protocolName);
    const assignments =
      isLeader && assignor !== undefined ? await assignPartitions(this.#client, assignor, joined.members) : [];
    const response = await this.#coordinator.send(syncGroupRequest, syncGroupResponse, {
      groupId: this.#coordinator.key,
      generationId: joined.generationId,
      memberId: this.#memberId,
      groupInstanceId: this.#settings.groupInstanceId,
      protocolType: PROTOCOL_TYPE,
      protocolName: joined.protocolName,
      assignments,
    });
    if (response.errorCode !== ErrorCode.NONE) throw this.#coordinator.errorFor(response.errorCode);
    return decodeAssignment(response.assignment);
  }

  get #mustRejoin(): boolean {
    const isDraining = ({ topic }: TopicPartition) =>
      this.#subscription.isMissing(topic) && this.#listener.hasBufferedRecords?.(topic);
    return this.#isRebalancing || (this.#hasNewMetadata && !this.#owned.some(isDraining));
  }

  /** Sends heartbeats until the member must join the group again. */
  async #sendHeartbeats(): Promise<void> {
    const { clock } = this.#client.environment;
    const { heartbeatIntervalMs, metadataMaxAgeMs } = this.#settings;
    this.#nextHeartbeatMs = clock.monotonicMs() + heartbeatIntervalMs;
    while (!this.#isLeaving && !this.#mustRejoin) {
      const refreshMs = this.#subscription.hasMissingTopics ? MISSING_TOPIC_REFRESH_MS : metadataMaxAgeMs;
      const nextMs = Math.min(this.#nextHeartbeatMs, this.#refreshedAtMs + refreshMs);
      await this.#sleeper.wait(Math.max(1, nextMs - clock.monotonicMs()));
      if (this.#isLeaving) return;
      const nowMs = clock.monotonicMs();
      if (nowMs >= this.#refreshedAtMs + refreshMs) {
        const refreshing = this.#refreshMetadata().then((isChanged) => {
          this.#hasNewMetadata ||= isChanged;
        });
        // The request may go to a hung broker, and must not delay heartbeats until the session expires.
        await withTimeout(clock, heartbeatIntervalMs, refreshing);
      }
      if (this.#mustRejoin || nowMs < this.#nextHeartbeatMs) continue;
      this.#nextHeartbeatMs = nowMs + heartbeatIntervalMs;
      // The next coordinator knows this generation. Rejoining would revoke the partitions, and lose uncommitted
      // positions.
      await this.#heartbeat().catch((error: unknown) => {
        if (!isRetriable(error)) throw error;
        this.#coordinator.markUnknown();
        this.#nextHeartbeatMs = clock.monotonicMs() + this.#client.config.retryBackoffMs;
      });
    }
  }

  async #heartbeat(): Promise<void> {
    const response = await this.#coordinator.send(heartbeatRequest, heartbeatResponse, {
      groupId: this.#coordinator.key,
      generationId: this.#generationId,
      memberId: this.#memberId,
      groupInstanceId: this.#settings.groupInstanceId,
    });
    if (response.errorCode === ErrorCode.REBALANCE_IN_PROGRESS) this.#isRebalancing = true;
    else if (response.errorCode !== ErrorCode.NONE) throw this.#coordinator.errorFor(response.errorCode);
  }
}
