import type { BrokerView } from '../broker/broker-view.ts';
import type { PartitionRegistration } from '../metadata/partition-registration.ts';

/**
 * Decides which broker reports a fact that all brokers know. Dashboards add up the series of all brokers, so each fact must
 * come from one of them.
 */
export class Reporters {
  readonly #nodeId: number;
  /** True when this broker reports the facts about the whole cluster. */
  readonly isForCluster: boolean;

  constructor({ node, metadata: { brokers }, quorum }: BrokerView) {
    const { leaderId } = quorum().leader;
    this.#nodeId = node.nodeId;
    // The active controller reports them. It may have no HTTP port; then the first working broker does.
    const alive = [...brokers.values()].filter(({ fenced }) => !fenced).map(({ id }) => id);
    const reporter = leaderId !== undefined && alive.includes(leaderId) ? leaderId : Math.min(...alive);
    this.isForCluster = reporter === this.#nodeId;
  }

  /** True when this broker reports the facts about a partition: it leads the partition, or nobody does. */
  isFor({ leader }: PartitionRegistration): boolean {
    return leader < 0 ? this.isForCluster : leader === this.#nodeId;
  }
}
