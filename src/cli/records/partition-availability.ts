/** Without a terminal: warns once about each partition that a consumer cannot fetch from, and reports when all are available again. */

import type { KafkaClient } from '../../client/index.ts';
import { plural } from '../../common/base/text/counts.ts';
import { hintText, joinMessages, type Message } from '../../common/base/text/hint.ts';
import { partitionName, type TopicPartition } from '../../common/base/topic-partition.ts';
import type { CommandContext } from '../framework/context.ts';

const CHECK_INTERVAL_MS = 500;
/** High enough to ride out a normal leader election. */
const CHECKS_BEFORE_WARNING = 3;
/** An unavailable partition has been reported after this time. */
export const UNAVAILABLE_AFTER_MS = CHECKS_BEFORE_WARNING * CHECK_INTERVAL_MS;

export interface AvailabilityOptions {
  /** The partitions that the consumer needs now. */
  readonly partitions: () => readonly TopicPartition[];
  /** The broker that serves them instead of their leaders. */
  readonly replicaId?: number | undefined;
  /** Further clients of the consumer, whose connections count too. */
  readonly otherClients?: readonly KafkaClient[];
  readonly warn: (text: Message) => void;
}

interface UnavailablePartition {
  readonly name: string;
  readonly isLeaderless: boolean;
  /** The brokers that could serve the partition. */
  readonly brokerIds: readonly number[];
}

function unavailableIn(
  { metadata }: KafkaClient,
  reachableIds: readonly number[],
  { partitions, replicaId }: AvailabilityOptions,
): UnavailablePartition[] {
  return partitions().flatMap(({ topic, partition }): UnavailablePartition | [] => {
    const state = metadata.partition(topic, partition);
    if (state === undefined) return [];
    const isLeaderless = !metadata.brokers.has(state.leaderId);
    if (!isLeaderless && reachableIds.includes(replicaId ?? state.leaderId)) return [];
    const brokerIds = isLeaderless ? state.replicaNodes : [replicaId ?? state.leaderId];
    return { name: partitionName(topic, partition), isLeaderless, brokerIds };
  });
}

async function warningFor(
  { metadata }: KafkaClient,
  partitions: readonly UnavailablePartition[],
  io: CommandContext,
): Promise<Message> {
  const { stoppedNodeOf } = await import('../instances/offline-nodes.ts');
  const isLeaderless = partitions.every((partition) => partition.isLeaderless);
  const state = isLeaderless
    ? `${plural(partitions.length, 'has', 'have')} no leader; waiting for one`
    : `${plural(partitions.length, 'is', 'are')} unavailable; retrying`;
  const causes = [...new Set(partitions.flatMap(({ brokerIds }) => brokerIds))].flatMap((id) => {
    const node = stoppedNodeOf(metadata.clusterId, id, io.env);
    if (node !== undefined) return hintText`${node.text}; to start it again: [[${node.command}]]`;
    if (!metadata.brokers.has(id)) return `broker ${id} is offline`;
    return isLeaderless ? [] : `broker ${id} is unreachable`;
  });
  return joinMessages([`${partitions.map(({ name }) => name).join(', ')} ${state}`, ...causes], '\n  ');
}

/** Watches the metadata and the connections of a consumer's client until it is closed. */
export async function watchAvailability(
  client: KafkaClient,
  options: AvailabilityOptions,
  io: CommandContext,
): Promise<void> {
  let checkCounts = new Map<string, number>();
  const reported = new Set<string>();
  for (; !client.isClosed; await client.sleep(CHECK_INTERVAL_MS).catch(() => {})) {
    const clients = [client, ...(options.otherClients ?? [])];
    const reachableIds = [...client.metadata.brokers.values()].flatMap((node) =>
      clients.some(({ network }) => network.isUnreachable(node)) ? [] : node.id,
    );
    // The loss of the whole cluster has its own message, and a rebalance says nothing about partitions.
    if (reachableIds.length === 0 || options.partitions().length === 0) continue;
    const unavailable = unavailableIn(client, reachableIds, options);
    checkCounts = new Map(unavailable.map(({ name }) => [name, (checkCounts.get(name) ?? 0) + 1]));
    const newlyUnavailable = unavailable.filter(
      ({ name }) => checkCounts.get(name) === CHECKS_BEFORE_WARNING && !reported.has(name),
    );
    for (const { name } of newlyUnavailable) reported.add(name);
    if (newlyUnavailable.length > 0) options.warn(await warningFor(client, newlyUnavailable, io));
    // Failures also cease when nothing tries to connect, so only a connection proves that a partition is back.
    const isBack = ({ topic, partition }: TopicPartition): boolean => {
      const { metadata } = client;
      const node = metadata.brokers.get(options.replicaId ?? metadata.partition(topic, partition)?.leaderId ?? -1);
      const isConnected =
        node !== undefined && clients.some(({ network }) => network.readyConnection(node) !== undefined);
      return isConnected || !reported.has(partitionName(topic, partition));
    };
    if (reported.size === 0 || unavailable.length > 0 || !options.partitions().every(isBack)) continue;
    reported.clear();
    options.warn('all partitions are available again');
  }
}
