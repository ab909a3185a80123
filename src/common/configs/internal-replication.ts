/** The replication of the internal topics when no property sets it: Kafka's three replicas, or as many as there are brokers. */
import { OFFSETS_TOPIC, SHARE_STATE_TOPIC, TRANSACTIONS_TOPIC } from '../base/internal-topics.ts';

export const MAX_INTERNAL_REPLICAS = 3;

/** The broker configs for the replication of each internal topic. */
export const INTERNAL_REPLICATION: ReadonlyMap<string, { readonly factor: string; readonly minIsr?: string }> = new Map(
  [
    [OFFSETS_TOPIC, { factor: 'offsets.topic.replication.factor' }],
    [
      TRANSACTIONS_TOPIC,
      { factor: 'transaction.state.log.replication.factor', minIsr: 'transaction.state.log.min.isr' },
    ],
    [
      SHARE_STATE_TOPIC,
      { factor: 'share.coordinator.state.topic.replication.factor', minIsr: 'share.coordinator.state.topic.min.isr' },
    ],
  ],
);

export function internalReplicationFactor(brokerCount: number): number {
  return Math.max(1, Math.min(MAX_INTERNAL_REPLICAS, brokerCount));
}

/** One replica may be missing, if there are several. */
export function internalMinIsr(replicationFactor: number): number {
  return Math.max(1, replicationFactor - 1);
}

/** The properties that give all internal topics a replication factor. */
export function internalTopicProperties(replicationFactor: number): Record<string, string> {
  const properties: Record<string, string> = {};
  for (const { factor, minIsr } of INTERNAL_REPLICATION.values()) {
    properties[factor] = String(replicationFactor);
    if (minIsr !== undefined) properties[minIsr] = String(internalMinIsr(replicationFactor));
  }
  return properties;
}
