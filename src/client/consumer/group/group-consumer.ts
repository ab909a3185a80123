import { pollUntil } from '../../../common/base/async/deadline.ts';
import { messageOf } from '../../../common/base/errors.ts';
import { getOrInsert } from '../../../common/base/get-or-insert.ts';
import { KafkaError } from '../../../common/base/kafka-error.ts';
import { nameOfPartition, partitionName, type TopicPartition } from '../../../common/base/topic-partition.ts';
import { ClientError, configError, isRetriable, reportInvalidSettings } from '../../../common/network/errors.ts';
import type { KafkaClient } from '../../client.ts';
import { ConfigValues } from '../../config-parser.ts';
import { isAuthorizationError } from '../../diagnostics/authorization-errors.ts';
import { throwIfReadOnly } from '../../read-only.ts';
import { InterruptibleSleep } from '../../timers.ts';
import type { RecordVisitor } from '../assigned-partition.ts';
import { Fetcher } from '../fetcher.ts';
import type { FetcherOptions } from '../fetcher-config.ts';
import { ClassicMember } from './classic-member.ts';
import { ConsumerMember } from './consumer-member.ts';
import { Coordinator } from './coordinator.ts';
import { groupDefinitions } from './group-config.ts';
import {
  CLOSE_TIMEOUT_MS,
  type Membership,
  type MembershipListener,
  type MembershipSettings,
  subtractPartitions,
} from './membership.ts';
import { type ConsumerOffset, GroupOffsets } from './offsets.ts';
import { type SubscriptionRequest, TopicSubscription } from './subscription.ts';

const MAX_CONFIRMATION_MS = 5000;
const CONFIRMATION_POLL_MS = 10;

function checkHeartbeat(values: ConfigValues): void {
  if (values.string('group.protocol').toLowerCase() !== 'classic') return;
  if (values.number('heartbeat.interval.ms') < values.number('session.timeout.ms')) return;
  reportInvalidSettings(['heartbeat.interval.ms', 'session.timeout.ms']);
  throw new ClientError(
    'java.lang.IllegalArgumentException',
    'INVALID_CONFIG',
    'Heartbeat must be set lower than the session timeout',
    false,
    { reason: 'found-by-constructor' },
  );
}

/** Callbacks for rebalances, like Java's ConsumerRebalanceListener. */
export interface RebalanceListener {
  readonly partitionsAssigned?: (added: readonly TopicPartition[]) => void;
  readonly partitionsRevoked?: (revoked: readonly TopicPartition[]) => void;
}

export interface GroupConsumerOptions extends FetcherOptions {
  readonly listener?: RebalanceListener;
  /** Called when partitions were revoked or lost before this many delivered records were committed. */
  readonly onUncommitted?: (recordCount: number) => void;
  /** True to commit the records of a poll only after {@link GroupConsumer.confirm}. */
  readonly needsConfirmation?: boolean;
}

/**
 * A consumer that shares topics with the other members of its group, like Java's KafkaConsumer with `subscribe`. It
 * supports the classic and the consumer protocol (`group.protocol`). Reading starts at the committed offsets, or by
 * `auto.offset.reset`. With `enable.auto.commit` it commits regularly, before it gives up partitions, and when it
 * closes. It stays a member of the group even while nobody polls.
 */
export class GroupConsumer {
  readonly #fetcher: Fetcher;
  readonly #client: KafkaClient;
  readonly #coordinator: Coordinator;
  readonly #offsets: GroupOffsets;
  readonly #membership: Membership;
  readonly #listener: RebalanceListener;
  readonly #autoCommit: boolean;
  readonly #options: GroupConsumerOptions;
  /** The positions before the records that wait for their confirmation, by partition name. */
  readonly #unconfirmed: Map<string, ConsumerOffset>;
  /** The time for which a rebalance waits for a confirmation. No heartbeat is sent meanwhile. */
  readonly #confirmationTimeoutMs: number;
  readonly #autoCommitIntervalMs: number;
  readonly #stateChange: InterruptibleSleep;
  readonly #commitSleeper: InterruptibleSleep;
  #owned: readonly TopicPartition[] = [];
  /** The positions in the partitions that were lost with the last session, by topic id and partition. */
  readonly #lostPositions = new Map<string, ConsumerOffset>();
  #isAssigned = false;
  /** The numbers of records that were delivered, confirmed, and covered by a commit. */
  #deliveredCount = 0;
  #confirmedCount = 0;
  #committedCount = 0;
  #lastCommit = Promise.resolve(true);
  #failure: { readonly error: unknown } | undefined;
  #closing: Promise<void> | undefined;

  /**
   * @param properties Kafka's consumer settings; `group.id` is required
   * @throws ClientError with the text of Kafka's ConfigException
   */
  static async create(
    properties: ReadonlyMap<string, string>,
    request: SubscriptionRequest,
    options: GroupConsumerOptions = {},
  ): Promise<GroupConsumer> {
    throwIfReadOnly(properties, 'join a group', options.environment);
    const values = new ConfigValues(properties, groupDefinitions);
    if (values.string('group.id') === '') {
      throw configError(
        'To use the group management or offset commit APIs, you must provide a valid group.id in the consumer configuration.',
        ['group.id'],
        'found-by-constructor',
      );
    }
    checkHeartbeat(values);
    const unconfirmed = new Map<string, ConsumerOffset>();
    const beforeDelivery = (position: ConsumerOffset): void =>
      void getOrInsert(unconfirmed, nameOfPartition(position), () => position);
    const fetcher = await Fetcher.create(
      properties,
      options.needsConfirmation ? { ...options, beforeDelivery } : options,
    );
    try {
      return new GroupConsumer(fetcher, values, request, options, unconfirmed);
    } catch (error) {
      fetcher.close();
      throw error;
    }
  }

  private constructor(
    fetcher: Fetcher,
    values: ConfigValues,
    request: SubscriptionRequest,
    options: GroupConsumerOptions,
    unconfirmed: Map<string, ConsumerOffset>,
  ) {
    this.#fetcher = fetcher;
    this.#client = fetcher.client;
    this.#listener = options.listener ?? {};
    this.#options = options;
    this.#unconfirmed = unconfirmed;
    this.#confirmationTimeoutMs = Math.min(values.number('session.timeout.ms') / 2, MAX_CONFIRMATION_MS);
    this.#autoCommit = values.boolean('enable.auto.commit');
    this.#autoCommitIntervalMs = values.number('auto.commit.interval.ms');
    this.#stateChange = new InterruptibleSleep(this.#client.environment.clock);
    this.#commitSleeper = new InterruptibleSleep(this.#client.environment.clock);
    const coordinator = new Coordinator(this.#client, values.string('group.id'));
    this.#coordinator = coordinator;
    this.#offsets = new GroupOffsets(this.#client, coordinator);
    const subscription = new TopicSubscription(this.#client, request, values.boolean('allow.auto.create.topics'));
    const settings = membershipSettings(values, this.#client.config.metadataMaxAgeMs);
    const isConsumerProtocol = values.string('group.protocol').toLowerCase() === 'consumer';
    const Member = isConsumerProtocol ? ConsumerMember : ClassicMember;
    this.#membership = new Member(this.#client, coordinator, subscription, settings, this.#membershipListener());
    this.#membership.start();
    if (this.#autoCommit) void this.#autoCommitLoop();
  }

  get client(): KafkaClient {
    return this.#client;
  }

  get groupId(): string {
    return this.#coordinator.key;
  }

  get memberId(): string {
    return this.#membership.generation.memberId;
  }

  get hasCoordinator(): boolean {
    return this.#coordinator.isKnown;
  }

  /** False before the first assignment, and from a revocation until the next one. */
  get isAssigned(): boolean {
    return this.#isAssigned;
  }

  /** The number of confirmed records that no automatic commit covers. */
  get uncommittedCount(): number {
    return this.#autoCommit ? Math.max(0, this.#confirmedCount - this.#committedCount) : 0;
  }

  /** Partitions that this member may read now. */
  get owned(): readonly TopicPartition[] {
    return this.#owned;
  }

  /**
   * Calls `visit` for each available record and returns their number. Waits up to `timeoutMs` for the first record.
   * Rejects with KafkaError when the membership or a fetch has failed, after the fetched records of its partitions are delivered.
   */
  async poll(timeoutMs: number, visit: RecordVisitor, maxRecords?: number): Promise<number> {
    if (this.#failure === undefined && this.#owned.length === 0) await this.#stateChange.wait(timeoutMs);
    if (this.#failure !== undefined) {
      if (!this.hasBufferedRecords()) throw this.#failure.error;
      this.#fetcher.fail(this.#failure.error);
    }
    if (this.#owned.length === 0) return 0;
    const count = await this.#fetcher.poll(timeoutMs, visit, maxRecords);
    this.#deliveredCount += count;
    if (this.#options.needsConfirmation !== true) this.#confirmedCount = this.#deliveredCount;
    return count;
  }

  hasBufferedRecords(): boolean {
    return this.#fetcher.hasBufferedRecords();
  }

  /** Makes every poll reject once the fetched records are delivered. */
  fail(error: unknown): void {
    this.#failure ??= { error };
    this.#stateChange.wake();
  }

  /**
   * Marks the delivered records as processed, so that they may be committed. The last one may still be `unfinished`.
   */
  confirm(unfinished?: ConsumerOffset): void {
    this.#confirmedCount = this.#deliveredCount - (unfinished === undefined ? 0 : 1);
    this.#unconfirmed.clear();
    if (unfinished === undefined) return;
    const { topic, partition, offset } = unfinished;
    this.#unconfirmed.set(nameOfPartition(unfinished), { topic, partition, offset });
  }

  /** Pauses a partition until the next rebalance. The record at `offset` counts as unread, also when it is being visited. */
  stopAt({ topic, partition, offset }: ConsumerOffset): void {
    this.#fetcher.seek(topic, partition, offset);
    this.#fetcher.pause([{ topic, partition }]);
  }

  /** Offset of the next record to read; undefined until it is known. */
  position(topic: string, partition: number): number | undefined {
    return this.#fetcher.position(topic, partition);
  }

  /** See {@link Fetcher.discardBufferedRecords}. */
  discardBufferedRecords(): void {
    this.#fetcher.discardBufferedRecords();
  }

  /** Commits the current positions or the given offsets. Rejects with KafkaError. */
  async commit(offsets: readonly ConsumerOffset[] = this.#positions(this.#owned)): Promise<void> {
    await this.#offsets.commit(offsets, this.#membership.generation, this.#client.config.defaultApiTimeoutMs);
  }

  /** True when records were delivered that no commit covers. */
  get #hasUncommitted(): boolean {
    return this.uncommittedCount > 0;
  }

  get #isClosed(): boolean {
    return this.#closing !== undefined;
  }

  /**
   * Commits if that is automatic, leaves the group and closes the connections. Gives up after `timeoutMs`. Can be
   * called again with less time. The group reads the records of {@link uncommittedCount} again.
   */
  close(timeoutMs = CLOSE_TIMEOUT_MS): Promise<void> {
    this.#closing ??= this.#leave().finally(() => this.#fetcher.close());
    if (timeoutMs <= 0) this.#fetcher.close();
    else this.#client.schedule(timeoutMs, () => this.#fetcher.close());
    return this.#closing;
  }

  async #leave(): Promise<void> {
    this.#stateChange.wake();
    this.#commitSleeper.wake();
    const owned = this.#owned;
    this.#fetcher.pause(owned);
    if (this.#autoCommit && (this.#hasUncommitted || this.#coordinator.isKnown)) await this.#tryCommit();
    this.#setOwned([]);
    if (owned.length > 0) this.#listener.partitionsRevoked?.(owned);
    await this.#membership.leave();
  }

  #membershipListener(): MembershipListener {
    return {
      onAssigned: (partitions, added) => this.#onAssigned(partitions, added),
      onRevoking: async (revoked) => {
        if (this.#isClosed) return;
        this.#isAssigned = false;
        // Nothing is delivered until the commit is done, so that it covers every record.
        this.#fetcher.pause(this.#owned);
        await this.#awaitConfirmation();
        if (this.#autoCommit && !this.#isClosed) await this.#tryCommit();
        if (this.#isClosed) return;
        this.#fetcher.resume(this.#owned);
        this.#release(revoked);
      },
      onLost: (partitions) => {
        // A console consumer without --group commits nothing. `auto.offset.reset` would make it repeat or skip records.
        if (!this.#autoCommit)
          for (const position of this.#positions(partitions)) this.#lostPositions.set(this.#keyOf(position), position);
        this.#release(partitions);
      },
      hasBufferedRecords: (topic) => this.#fetcher.hasBufferedRecords(topic),
      onFailure: (error) => {
        // Another process with this group.instance.id reads the partitions now.
        if (error instanceof KafkaError && error.errorName === 'FENCED_INSTANCE_ID') this.#fetcher.pause(this.#owned);
        this.fail(error);
      },
    };
  }

  async #awaitConfirmation(): Promise<void> {
    const { clock } = this.#client.environment;
    const polling = { clock, timeoutMs: this.#confirmationTimeoutMs, pauseMs: CONFIRMATION_POLL_MS };
    await pollUntil(
      polling,
      () => !this.#autoCommit || this.#isClosed || this.#confirmedCount === this.#deliveredCount,
    );
  }

  #release(partitions: readonly TopicPartition[]): void {
    const uncommittedCount = this.#deliveredCount - this.#committedCount;
    this.#committedCount = this.#deliveredCount;
    this.#isAssigned = false;
    this.#setOwned(subtractPartitions(this.#owned, partitions));
    for (const partition of partitions) this.#unconfirmed.delete(nameOfPartition(partition));
    if (this.#autoCommit && uncommittedCount > 0) this.#options.onUncommitted?.(uncommittedCount);
    this.#listener.partitionsRevoked?.(partitions);
  }

  async #onAssigned(partitions: readonly TopicPartition[], added: readonly TopicPartition[]): Promise<void> {
    const committed = await this.#offsets.committed(added, this.#membership.generation);
    if (this.#isClosed) return;
    this.#owned = partitions;
    this.#isAssigned = true;
    this.#fetcher.assign(
      partitions.map(
        (each) => committed.get(nameOfPartition(each)) ?? this.#lostPositions.get(this.#keyOf(each)) ?? each,
      ),
    );
    for (const partition of partitions) this.#lostPositions.delete(this.#keyOf(partition));
    this.#listener.partitionsAssigned?.(added);
    this.#stateChange.wake();
  }

  /** Differs for a topic that was deleted and created again. */
  #keyOf({ topic, partition }: TopicPartition): string {
    return `${partitionName(topic, partition)} ${this.#client.metadata.topics.get(topic)?.topicId}`;
  }

  #setOwned(partitions: readonly TopicPartition[]): void {
    this.#owned = partitions;
    this.#fetcher.assign(partitions);
  }

  #positions(partitions: readonly TopicPartition[]): ConsumerOffset[] {
    return partitions.flatMap(({ topic, partition }): ConsumerOffset[] => {
      const confirmed = this.#unconfirmed.get(partitionName(topic, partition));
      if (confirmed !== undefined) return [confirmed];
      const offset = this.#fetcher.position(topic, partition);
      const leaderEpoch = this.#fetcher.positionEpoch(topic, partition);
      return offset === undefined ? [] : [{ topic, partition, offset, leaderEpoch }];
    });
  }

  async #autoCommitLoop(): Promise<void> {
    let committed = '';
    while (!this.#isClosed) {
      await this.#commitSleeper.wait(this.#autoCommitIntervalMs);
      const text = JSON.stringify(this.#positions(this.#owned));
      if (this.#isClosed || (text === committed && !this.#hasUncommitted)) continue;
      committed = (await this.#tryCommit()) ? text : '';
    }
  }

  #tryCommit(): Promise<boolean> {
    // Commits are serialized, or the retry of an older one could move the offsets back.
    this.#lastCommit = this.#lastCommit.then(() => this.#commitPositions());
    return this.#lastCommit;
  }

  // The group rejects a commit when another member owns the partitions; the commits of that member count then. A commit
  // that only repeats the last one is tried once.
  async #commitPositions(): Promise<boolean> {
    const [offsets, confirmedCount] = [this.#positions(this.#owned), this.#confirmedCount];
    const timeoutMs = this.#hasUncommitted ? this.#client.config.requestTimeoutMs : 0;
    try {
      await this.#offsets.commit(offsets, this.#membership.generation, timeoutMs, true);
      this.#committedCount = Math.max(this.#committedCount, confirmedCount);
      return true;
    } catch (error) {
      // The next commit includes these offsets. `close` reports when the last commit has failed.
      if (isRetriable(error) || this.#client.isClosed) return false;
      const { logPrefix } = this.#client.config;
      const positions = offsets.map(offsetText);
      const text = `Asynchronous auto-commit of offsets {${positions.join(', ')}} failed: ${messageOf(error)}`;
      this.#client.environment.logger.warn(logPrefix + text, isAuthorizationError(error) ? 'denied' : undefined);
      return false;
    }
  }
}

/** An offset as Java prints it. */
function offsetText({ topic, partition, offset, leaderEpoch = -1 }: ConsumerOffset): string {
  const fields = `offset=${offset}, leaderEpoch=${leaderEpoch < 0 ? null : leaderEpoch}, metadata=''`;
  return `${partitionName(topic, partition)}=OffsetAndMetadata{${fields}}`;
}

function membershipSettings(values: ConfigValues, metadataMaxAgeMs: number): MembershipSettings {
  const optional = (name: string) => (values.string(name) === '' ? null : values.string(name));
  return {
    groupInstanceId: optional('group.instance.id'),
    sessionTimeoutMs: values.number('session.timeout.ms'),
    heartbeatIntervalMs: values.number('heartbeat.interval.ms'),
    rebalanceTimeoutMs: values.number('max.poll.interval.ms'),
    metadataMaxAgeMs,
    clientRack: optional('client.rack'),
    assignmentStrategies: values.list('partition.assignment.strategy'),
    remoteAssignor: optional('group.remote.assignor'),
  };
}
