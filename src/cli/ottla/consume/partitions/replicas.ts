/** Reading from a chosen replica or rack (KIP-392). */

import type { ServedPartition } from '../../../../client/consumer/fetcher-config.ts';
import type { KafkaClient } from '../../../../client/index.ts';
import { getOrInsert } from '../../../../common/base/get-or-insert.ts';
import { safeLine } from '../../../../common/base/text/escape.ts';
import { partitionName, type TopicPartition } from '../../../../common/base/topic-partition.ts';

const MAX_LISTED_PARTITIONS = 10;

function shortList(items: readonly string[]): string {
  const more = items.length > MAX_LISTED_PARTITIONS ? ` and ${items.length - MAX_LISTED_PARTITIONS} more` : '';
  return items.slice(0, MAX_LISTED_PARTITIONS).join(', ') + more;
}

/** The error for `--replica`; undefined when the broker has a replica of every partition. */
export function missingReplicaText(
  { metadata }: KafkaClient,
  partitions: readonly TopicPartition[],
  brokerId: number,
): string | undefined {
  const missing = partitions.flatMap(({ topic, partition }) => {
    const replicas = metadata.partition(topic, partition)?.replicaNodes ?? [brokerId];
    return replicas.includes(brokerId) ? [] : `${partitionName(topic, partition)} (replicas: ${replicas.join(',')})`;
  });
  if (missing.length === 0) return undefined;
  const hint = missing.length < partitions.length ? '; --partition selects the others' : '';
  return `--replica: broker ${brokerId} has no replica of ${shortList(missing)}${hint}`;
}

/** The warning for a rack without a live broker, or without a replica of some partitions. `origin` names the option or file. */
export function rackWarningText(
  { metadata }: KafkaClient,
  partitions: readonly TopicPartition[],
  rack: string,
  origin: string,
): string | undefined {
  if (rack === '') return undefined;
  const racks = [...new Set([...metadata.brokers.values()].flatMap((broker) => broker.rack ?? []))].sort();
  if (racks.includes(rack)) {
    const isInRack = (id: number): boolean => metadata.brokers.get(id)?.rack === rack;
    const missing = partitions.flatMap(({ topic, partition }) =>
      metadata.partition(topic, partition)?.replicaNodes.some(isInRack) ? [] : partitionName(topic, partition),
    );
    const text = `${origin}: rack ${JSON.stringify(rack)} has no replica of ${shortList(missing)}; reading from the leader`;
    return missing.length === 0 ? undefined : safeLine(text);
  }
  const known = racks.length === 0 ? 'no broker has a broker.rack' : `racks: ${racks.join(', ')}`;
  return safeLine(`${origin}: no live broker is in rack ${JSON.stringify(rack)} (${known}); reading from the leaders`);
}

/** One line for each role in which a broker has begun to serve partitions. */
export function fetchSourceText(brokerId: number, partitions: readonly ServedPartition[]): string {
  const namesByRole = new Map<string, string[]>();
  for (const { topic, partition, isLeader } of partitions)
    getOrInsert(namesByRole, isLeader ? 'leader' : 'follower', () => []).push(partitionName(topic, partition));
  return [...namesByRole]
    .map(([role, names]) => `Reading ${names.join(', ')} from broker ${brokerId} (${role})\n`)
    .join('');
}
