/** The partition counts of a cluster, the same for the terminal and the web UI. */
import { getOrInsert } from '../../common/base/get-or-insert.ts';
import { isInternalTopic } from '../../common/base/internal-topics.ts';

/** The replicas on one node. */
export type ReplicaCounts = Record<'partitionsLed' | 'partitionsFollowed' | 'partitionsOutOfSync', number>;
/** As in Kafka's metric, a partition without a leader is not `underReplicated`. */
export type PartitionTotals = Record<'topics' | 'partitions' | 'underReplicated' | 'withoutLeader', number>;
/** Counts of all topics, with the part that belongs to internal ones. */
export type WithInternal<Counts> = Counts & { readonly internal: Counts };

const NO_REPLICAS = { partitionsLed: 0, partitionsFollowed: 0, partitionsOutOfSync: 0 };
const NO_TOPICS = { topics: 0, partitions: 0, underReplicated: 0, withoutLeader: 0 };

export class ReplicaCounter {
  readonly totals: WithInternal<PartitionTotals> = { ...NO_TOPICS, internal: { ...NO_TOPICS } };
  /** The nodes that have replicas. */
  readonly byNode = new Map<number, WithInternal<ReplicaCounts>>();

  /** @param partitions a `leader` of -1 means none */
  addTopic(
    name: string,
    partitions: readonly ({ leader: number } & Record<'replicas' | 'isr', readonly number[]>)[],
  ): void {
    const isInternal = isInternalTopic(name);
    const count = <Field extends string>(counts: WithInternal<Record<Field, number>>, field: Field): void => {
      for (const part of isInternal ? [counts, counts.internal] : [counts]) part[field]++;
    };
    count(this.totals, 'topics');
    for (const { leader, replicas, isr } of partitions) {
      count(this.totals, 'partitions');
      if (leader < 0) count(this.totals, 'withoutLeader');
      else if (isr.length < replicas.length) count(this.totals, 'underReplicated');
      for (const id of replicas) {
        const counts = getOrInsert(this.byNode, id, () => this.ofNode(id));
        count(counts, id === leader ? 'partitionsLed' : 'partitionsFollowed');
        if (!isr.includes(id)) count(counts, 'partitionsOutOfSync');
      }
    }
  }

  ofNode(id: number): WithInternal<ReplicaCounts> {
    return this.byNode.get(id) ?? { ...NO_REPLICAS, internal: { ...NO_REPLICAS } };
  }
}
