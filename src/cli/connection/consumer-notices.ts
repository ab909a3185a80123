import type { ServedPartition } from '../../client/consumer/fetcher-config.ts';
import type { ClientLogger, ConnectionEvent } from '../../client/environment.ts';
import type { KafkaClient } from '../../client/index.ts';
import { hintText, type Message } from '../../common/base/text/hint.ts';
import { nameOfPartition, type TopicPartition } from '../../common/base/topic-partition.ts';
import { isRetriable } from '../../common/network/errors.ts';
import type { CommandContext } from '../framework/context.ts';
import { localControllers, stoppedNodeOf } from '../instances/offline-nodes.ts';
import { addressKeyOf, isRequestStalled } from './broker-status-reporter.ts';
import { type OutageNotice, OutageTracker, type PartitionSource } from './outage-tracker.ts';
import { WaitReporter } from './wait-reporter.ts';

const CHECK_INTERVAL_MS = 250;
const REFRESH_INTERVAL_MS = 1000;
const REFRESH_TIMEOUT_MS = 3000;
/** A cluster replaces a dead broker within this time, with Kafka's default `broker.session.timeout.ms`. */
const FAILOVER_MS = 12_000;

export interface WatchedConsumer {
  /** The partitions that the consumer reads; undefined while it waits for an assignment. */
  readonly partitions: () => readonly TopicPartition[] | undefined;
  /** The broker that serves them instead of their leaders. */
  readonly replicaId?: number | undefined;
  readonly warn: (text: Message) => void;
}

/**
 * Reports broker failures to a consumer's terminal. From {@link watch} on, it replaces the messages about each connection by those
 * of an {@link OutageTracker}, and a wait is explained only when a failover has not ended it.
 */
export class ConsumerNotices {
  /** The logger for all clients of the consumer. */
  readonly logger: ClientLogger;
  readonly waits: WaitReporter;
  readonly #io: CommandContext;
  readonly #failedAddresses = new Set<string>();
  /** The follower that serves each partition, or undefined for its leader. */
  readonly #followerIds = new Map<string, number | undefined>();
  readonly #tracker = new OutageTracker();
  #hasPartitions = false;
  #isRefreshing = false;
  #lastFailureMs = Number.NEGATIVE_INFINITY;

  constructor(io: CommandContext, logger: ClientLogger) {
    this.#io = io;
    const onConnectionEvent = (event: ConnectionEvent): void => {
      const isFailure = event.state === 'failed' && isRetriable(event.error) && !isRequestStalled(event);
      if (event.state === 'serving') this.#failedAddresses.delete(addressKeyOf(event));
      if (isFailure && (this.#hasPartitions || this.#tracker.hasSeveralBrokers)) {
        this.#failedAddresses.add(addressKeyOf(event));
        this.#lastFailureMs = io.clock.monotonicMs();
      } else logger.onConnectionEvent?.(event);
    };
    this.logger = io.terminal.stderr ? { ...logger, onConnectionEvent } : logger;
    this.waits = new WaitReporter(io, 'no leader');
    this.waits.isTransient = (cause, waitedMs) =>
      cause === undefined
        ? io.clock.monotonicMs() - this.#lastFailureMs < FAILOVER_MS
        : this.#tracker.hasSeveralBrokers && waitedMs < FAILOVER_MS;
  }

  /** Records which broker serves partitions. Returns those whose source is new, without mere leader changes. */
  onServed(brokerId: number, partitions: readonly ServedPartition[]): ServedPartition[] {
    return partitions.filter((served) => {
      const name = nameOfPartition(served);
      const followerId = served.isLeader ? undefined : brokerId;
      const isNew =
        !this.#followerIds.has(name) || (followerId !== undefined && followerId !== this.#followerIds.get(name));
      this.#followerIds.set(name, followerId);
      return isNew;
    });
  }

  /** Runs until the client is closed. */
  async watch(client: KafkaClient, consumer: WatchedConsumer): Promise<void> {
    const { clock } = this.#io;
    const tracker = this.#tracker;
    const isDown = (id: number): boolean => {
      const node = client.metadata.brokers.get(id);
      return node === undefined || this.#failedAddresses.has(addressKeyOf(node));
    };
    let partitions: readonly TopicPartition[] | undefined;
    for (; !client.isClosed; await client.sleep(CHECK_INTERVAL_MS).catch(() => {})) {
      partitions = consumer.partitions() ?? partitions;
      if (partitions === undefined || !client.metadata.isReady) continue;
      const sources = partitions.flatMap((partition) => this.#sourceOf(client, partition, consumer.replicaId) ?? []);
      this.#hasPartitions = sources.length > 0;
      this.#tracker.hasSeveralBrokers ||= client.metadata.brokers.size > 1;
      for (const notice of tracker.update(sources, isDown, clock.monotonicMs())) {
        consumer.warn(this.#withHint(notice, client.metadata.clusterId));
      }
      if (tracker.needsMetadata && !this.#isRefreshing) void this.#refresh(client, partitions);
    }
  }

  /** Adds the command that starts a local node, when no failover can end the wait. */
  #withHint({ text, awaited }: OutageNotice, clusterId: string | null): Message {
    const node = awaited && stoppedNodeOf(clusterId, awaited.id, this.#io.env);
    if (node === undefined) return text;
    const { all = 1, present = all } = localControllers(clusterId, this.#io.env) ?? {};
    return awaited?.isLastReplica || 2 * present <= all ? hintText`${text}; to start it: [[${node.command}]]` : text;
  }

  #sourceOf(
    { metadata }: KafkaClient,
    owned: TopicPartition,
    replicaId: number | undefined,
  ): PartitionSource | undefined {
    const state = metadata.partition(owned.topic, owned.partition);
    if (state === undefined) return undefined;
    const name = nameOfPartition(owned);
    const brokerId = state.leaderId < 0 ? undefined : (replicaId ?? this.#followerIds.get(name) ?? state.leaderId);
    return { name, brokerId, replicaIds: replicaId === undefined ? state.replicaNodes : [replicaId] };
  }

  // After a failover, nothing else would notice that the broker is back.
  async #refresh(client: KafkaClient, partitions: readonly TopicPartition[]): Promise<void> {
    this.#isRefreshing = true;
    const topics = [...new Set(partitions.map(({ topic }) => topic))];
    await client.fetchMetadata(topics, this.#io.clock.nowMs() + REFRESH_TIMEOUT_MS).catch(() => {});
    for (const node of client.metadata.brokers.values()) {
      const address = addressKeyOf(node);
      if (this.#failedAddresses.has(address))
        client.network.connect(node).then(
          () => this.#failedAddresses.delete(address),
          () => {},
        );
    }
    await client.sleep(REFRESH_INTERVAL_MS).catch(() => {});
    this.#isRefreshing = false;
  }
}
