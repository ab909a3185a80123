import type { Random } from '../../../common/base/random.ts';

/** A broker that may receive replicas. */
export interface PlacementBroker {
  readonly id: number;
  readonly rack: string | null;
}

/** Returns the brokers of one rack in rotation. The rotation starts at a random broker. */
class Rack {
  readonly #brokers: readonly number[];
  #next: number;

  constructor(brokers: readonly number[], random: Random) {
    this.#brokers = [...brokers].sort((a, b) => a - b);
    this.#next = random.int(Math.max(1, this.#brokers.length));
  }

  /** Returns the next broker that is not in `used`; undefined when all are used. */
  take(used: ReadonlySet<number>): number | undefined {
    for (let tried = 0; tried < this.#brokers.length; tried++) {
      const broker = this.#brokers[this.#next % this.#brokers.length];
      this.#next++;
      if (broker !== undefined && !used.has(broker)) return broker;
    }
    return undefined;
  }
}

/**
 * Distributes the replicas of a topic over racks and brokers. Each partition starts at the next rack and takes one broker from
 * each rack in turn. A partition has fewer replicas than requested only when there are not enough brokers.
 */
export function placeReplicas(
  brokers: readonly PlacementBroker[],
  partitionCount: number,
  replicationFactor: number,
  random: Random,
): number[][] {
  const byRack = new Map<string, number[]>();
  for (const { id, rack } of brokers) byRack.set(rack ?? '', [...(byRack.get(rack ?? '') ?? []), id]);
  const racks = [...byRack].sort(([a], [b]) => (a < b ? -1 : 1)).map(([, ids]) => new Rack(ids, random));
  const firstRack = random.int(Math.max(1, racks.length));
  return Array.from({ length: partitionCount }, (_, partition) => {
    const used = new Set<number>();
    for (let step = 0; used.size < Math.min(replicationFactor, brokers.length); step++) {
      const broker = racks[(firstRack + partition + step) % racks.length]?.take(used);
      if (broker !== undefined) used.add(broker);
    }
    return [...used];
  });
}
