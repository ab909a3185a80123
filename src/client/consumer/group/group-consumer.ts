import { messageOf } from '../../../base/errors.ts';
import { ClientError, configError, isRetriable, reportWrongSettings } from '../../../network/errors.ts';
import type { KafkaClient } from '../../client.ts';
import { ConfigValues } from '../../config-parser.ts';
import { refuseIfReadOnly } from '../../read-only.ts';
import { isDenial } from '../../refusals/denials.ts';
import { Pause } from '../../timers.ts';
import { partitionName, type TopicPartition } from '../../types.ts';
import type { RecordVisitor } from '../fetch-partition.ts';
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
  without,
} from './membership.ts';
import { GroupOffsets, type PartitionOffset } from './offsets.ts';
import { Subscription, type SubscriptionRequest } from './subscription.ts';

function checkHeartbeat(values: ConfigValues): void {
  if (values.string('group.protocol').toLowerCase() !== 'classic') return;
  if (values.number('heartbeat.interval.ms') < values.number('session.timeout.ms')) return;
  reportWrongSettings(['heartbeat.interval.ms', 'session.timeout.ms']);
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
  /** Returns false when delivered records were lost on their way. Nothing is committed automatically then. */
  readonly mayCommit?: () => boolean;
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
  readonly #mayCommit: () => boolean;
  readonly #needsConfirmation: boolean;
  /** The positions before the records that wait for their confirmation. */
  #unconfirmed: readonly PartitionOffset[] | undefined;
  readonly #autoCommitIntervalMs: number;
  readonly #stateChange: Pause;
  readonly #commitPause: Pause;
  #owned: readonly TopicPartition[] = [];
  /** Number of polls that delivered records, and how many of them a commit covers. */
  #pollCount = 0;
  #committedPollCount = 0;
  #failure: { readonly error: unknown } | undefined;
  #closing: Promise<boolean> | undefined;

  /**
   * @param properties Kafka's consumer settings; `group.id` is required
   * @throws ClientError with the text of Kafka's ConfigException
   */
  static async create(
    properties: ReadonlyMap<string, string>,
    request: SubscriptionRequest,
    options: GroupConsumerOptions = {},
  ): Promise<GroupConsumer> {
    refuseIfReadOnly(properties, 'join a group', options.environment);
    const values = new ConfigValues(properties, groupDefinitions);
    if (values.string('group.id') === '') {
      throw configError(
        'To use the group management or offset commit APIs, you must provide a valid group.id in the consumer configuration.',
        ['group.id'],
        'found-by-constructor',
      );
    }
    checkHeartbeat(values);
    const fetcher = await Fetcher.create(properties, options);
    try {
      return new GroupConsumer(fetcher, values, request, options);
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
  ) {
    this.#fetcher = fetcher;
    this.#client = fetcher.client;
    this.#listener = options.listener ?? {};
    this.#needsConfirmation = options.needsConfirmation === true;
    this.#mayCommit = options.mayCommit ?? (() => true);
    this.#autoCommit = values.boolean('enable.auto.commit');
    this.#autoCommitIntervalMs = values.number('auto.commit.interval.ms');
    this.#stateChange = new Pause(this.#client.environment.clock);
    this.#commitPause = new Pause(this.#client.environment.clock);
    const coordinator = new Coordinator(this.#client, values.string('group.id'));
    this.#coordinator = coordinator;
    this.#offsets = new GroupOffsets(this.#client, coordinator);
    const subscription = new Subscription(this.#client, request, values.boolean('allow.auto.create.topics'));
    const settings = membershipSettings(values, this.#client.config.metadataMaxAgeMs);
    const isConsumerProtocol = values.string('group.protocol').toLowerCase() === 'consumer';
    const Member = isConsumerProtocol ? ConsumerMember : ClassicMember;
    this.#membership = new Member(this.#client, coordinator, subscription, settings, this.#membershipListener());
    this.#membership.start();
    if (this.#autoCommit) void this.#commitRegularly();
  }

  get client(): KafkaClient {
    return this.#client;
  }

  /** Partitions that this member may read now. */
  get owned(): readonly TopicPartition[] {
    return this.#owned;
  }

  /**
   * Calls `visit` for each available record and returns their number. Waits up to `timeoutMs` for the first record.
   * Rejects with KafkaError when the membership or a fetch has failed.
   */
  async poll(timeoutMs: number, visit: RecordVisitor, maxRecords?: number): Promise<number> {
    if (this.#failure === undefined && this.#owned.length === 0) await this.#stateChange.wait(timeoutMs);
    if (this.#failure !== undefined) throw this.#failure.error;
    if (this.#owned.length === 0) return 0;
    const before = this.#needsConfirmation ? this.#positions(this.#owned) : undefined;
    const count = await this.#fetcher.poll(timeoutMs, visit, maxRecords);
    if (count === 0) return 0;
    this.#pollCount++;
    this.#unconfirmed ??= before;
    return count;
  }

  /** Says that the delivered records have reached their reader, and may be committed. The last one may still be `unfinished`. */
  confirm(unfinished?: PartitionOffset): void {
    this.#unconfirmed = undefined;
    if (unfinished === undefined) return;
    const { topic, partition, offset } = unfinished;
    this.#unconfirmed = this.#positions(this.#owned).map((position) =>
      position.topic === topic && position.partition === partition ? { topic, partition, offset } : position,
    );
  }

  /** Reads no more of a partition. The record at `offset` counts as unread, also when it is being visited. */
  stopAt({ topic, partition, offset }: PartitionOffset): void {
    this.#fetcher.seek(topic, partition, offset);
    this.#fetcher.pause([{ topic, partition }]);
  }

  /** Offset of the next record to read; undefined until it is known. */
  position(topic: string, partition: number): number | undefined {
    return this.#fetcher.position(topic, partition);
  }

  /** See {@link Fetcher.seekToUnread}. */
  seekToUnread(): void {
    this.#fetcher.seekToUnread();
  }

  /** Commits the current positions or the given offsets. Rejects with KafkaError. */
  async commit(offsets: readonly PartitionOffset[] = this.#positions(this.#owned)): Promise<void> {
    await this.#offsets.commit(offsets, this.#membership.generation, this.#client.config.defaultApiTimeoutMs);
  }

  /** True when records were delivered that no commit covers. */
  get #isAhead(): boolean {
    return this.#pollCount > this.#committedPollCount;
  }

  get #isClosed(): boolean {
    return this.#closing !== undefined;
  }

  /**
   * Commits if that is automatic, leaves the group and closes the connections. Gives up after `timeoutMs`. Can be
   * called again with less time. Resolves to false when automatic commits do not cover all delivered records; the group
   * then reads some of them again.
   */
  close(timeoutMs = CLOSE_TIMEOUT_MS): Promise<boolean> {
    this.#closing ??= this.#leave().finally(() => this.#fetcher.close());
    if (timeoutMs <= 0) this.#fetcher.close();
    else this.#client.schedule(timeoutMs, () => this.#fetcher.close());
    return this.#closing;
  }

  async #leave(): Promise<boolean> {
    this.#stateChange.wake();
    this.#commitPause.wake();
    const owned = this.#owned;
    if (this.#autoCommit && (this.#isAhead || this.#coordinator.isKnown)) await this.#tryCommit(owned);
    this.#setOwned([]);
    if (owned.length > 0) this.#listener.partitionsRevoked?.(owned);
    await this.#membership.leave();
    return !this.#autoCommit || !this.#isAhead;
  }

  #membershipListener(): MembershipListener {
    return {
      assigned: (partitions, added) => this.#assigned(partitions, added),
      revoking: async (revoked) => {
        const kept = without(this.#owned, revoked);
        const pollCount = this.#pollCount;
        const positions = this.#positions(revoked);
        this.#setOwned(kept);
        const isCommitted = this.#autoCommit && (await this.#tryCommitOffsets(positions));
        if (isCommitted && kept.length === 0) this.#committedPollCount = pollCount;
        this.#listener.partitionsRevoked?.(revoked);
      },
      lost: (partitions) => {
        this.#setOwned(without(this.#owned, partitions));
        this.#listener.partitionsRevoked?.(partitions);
      },
      failed: (error) => {
        this.#failure = { error };
        this.#stateChange.wake();
      },
    };
  }

  async #assigned(partitions: readonly TopicPartition[], added: readonly TopicPartition[]): Promise<void> {
    const committed = await this.#offsets.committed(added, this.#membership.generation);
    if (this.#isClosed) return;
    this.#owned = partitions;
    this.#fetcher.assign(
      partitions.map(({ topic, partition }) => committed.get(partitionName(topic, partition)) ?? { topic, partition }),
    );
    this.#listener.partitionsAssigned?.(added);
    this.#stateChange.wake();
  }

  #setOwned(partitions: readonly TopicPartition[]): void {
    this.#owned = partitions;
    this.#unconfirmed &&= among(this.#unconfirmed, partitions);
    this.#fetcher.assign(partitions);
  }

  #positions(partitions: readonly TopicPartition[]): PartitionOffset[] {
    if (this.#unconfirmed !== undefined) return among(this.#unconfirmed, partitions);
    return partitions.flatMap(({ topic, partition }): PartitionOffset[] => {
      const offset = this.#fetcher.position(topic, partition);
      const leaderEpoch = this.#fetcher.positionEpoch(topic, partition);
      return offset === undefined ? [] : [{ topic, partition, offset, leaderEpoch }];
    });
  }

  async #commitRegularly(): Promise<void> {
    let committed = '';
    while (!this.#isClosed) {
      await this.#commitPause.wait(this.#autoCommitIntervalMs);
      const text = JSON.stringify(this.#positions(this.#owned));
      if (this.#isClosed || (text === committed && !this.#isAhead)) continue;
      committed = (await this.#tryCommit(this.#owned)) ? text : '';
    }
  }

  async #tryCommit(partitions: readonly TopicPartition[]): Promise<boolean> {
    const pollCount = this.#pollCount;
    const isCommitted = await this.#tryCommitOffsets(this.#positions(partitions));
    if (isCommitted) this.#committedPollCount = Math.max(this.#committedPollCount, pollCount);
    return isCommitted;
  }

  // The group refuses a commit when another member owns the partitions; the commits of that member count then. A commit
  // that only repeats the last one is tried once.
  async #tryCommitOffsets(offsets: readonly PartitionOffset[]): Promise<boolean> {
    if (!this.#mayCommit()) return false;
    const timeoutMs = this.#isAhead ? this.#client.config.requestTimeoutMs : 0;
    try {
      await this.#offsets.commit(offsets, this.#membership.generation, timeoutMs, true);
      return true;
    } catch (error) {
      // The next commit includes these offsets. `close` reports when the last commit has failed.
      if (isRetriable(error) || this.#client.isClosed) return false;
      const { logPrefix } = this.#client.config;
      const positions = offsets.map(offsetText);
      const text = `Asynchronous auto-commit of offsets {${positions.join(', ')}} failed: ${messageOf(error)}`;
      this.#client.environment.logger.warn(logPrefix + text, isDenial(error) ? 'denied' : undefined);
      return false;
    }
  }
}

function among(offsets: readonly PartitionOffset[], partitions: readonly TopicPartition[]): PartitionOffset[] {
  const names = new Set(partitions.map(({ topic, partition }) => partitionName(topic, partition)));
  return offsets.filter(({ topic, partition }) => names.has(partitionName(topic, partition)));
}

/** An offset as Java prints it. */
function offsetText({ topic, partition, offset, leaderEpoch = -1 }: PartitionOffset): string {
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
