import { getOrInsert } from '../../common/base/get-or-insert.ts';
import { plural } from '../../common/base/text/counts.ts';

/** A failover that is faster than this is reported together with its result. */
const FAILOVER_WAIT_MS = 1500;
/** A broker that stops cleanly hands over its partitions first. They count as its own for this long. */
const HANDOVER_MS = 5000;

/** A partition that a consumer reads. */
export interface PartitionSource {
  readonly name: string;
  /** The broker that serves it; undefined when it has no leader. */
  readonly brokerId: number | undefined;
  /** The brokers that could serve it. */
  readonly replicaIds: readonly number[];
}

export interface OutageNotice {
  readonly text: string;
  /** The failed broker, while partitions wait for it. */
  readonly awaited?: { readonly id: number; readonly isLastReplica: boolean };
}

interface Outage {
  readonly sinceMs: number;
  reportedAs?: 'blocking' | 'failed over';
}

function namesOf(partitions: readonly PartitionSource[]): string {
  return partitions.length === 1 ? (partitions[0]?.name ?? '') : `${partitions.length} partitions`;
}

function readingText(partitions: readonly PartitionSource[]): string {
  const ids = [...new Set(partitions.flatMap(({ brokerId }) => brokerId ?? []))].sort((a, b) => a - b);
  return `reading ${namesOf(partitions)} from ${plural(ids.length, 'broker', 'brokers')} ${ids.join(', ')}`;
}

/** Turns the states of a consumer's partitions into two notices for each failure of a broker that serves some of them. */
export class OutageTracker {
  /** The failure of a single broker is reported at once. */
  hasSeveralBrokers = false;
  /** For each broker, when it last was the source of each partition. */
  readonly #servedMs = new Map<number, Map<string, number>>();
  readonly #lastSourceIds = new Map<string, number>();
  readonly #outages = new Map<number, Outage>();
  #hasHandover = false;

  /** True while a change of the metadata may lead to a notice. */
  get needsMetadata(): boolean {
    return this.#outages.size > 0 || this.#hasHandover;
  }

  update(partitions: readonly PartitionSource[], isDown: (id: number) => boolean, nowMs: number): OutageNotice[] {
    for (const { name, brokerId, replicaIds } of partitions) {
      const id = brokerId ?? this.#lastSourceIds.get(name) ?? replicaIds.find(isDown) ?? replicaIds[0] ?? -1;
      this.#lastSourceIds.set(name, id);
      getOrInsert(this.#servedMs, id, () => new Map()).set(name, nowMs);
    }
    this.#hasHandover = false;
    return [...this.#servedMs].flatMap(([id, servedMs]) => {
      for (const [name, timeMs] of this.#outages.has(id) ? [] : servedMs) {
        if (nowMs - timeMs > HANDOVER_MS) servedMs.delete(name);
        else this.#hasHandover ||= timeMs < nowMs;
      }
      const affected = partitions.filter(({ name }) => servedMs.has(name));
      return this.#check(id, affected, isDown, nowMs) ?? [];
    });
  }

  #check(
    id: number,
    affected: readonly PartitionSource[],
    isDown: (id: number) => boolean,
    nowMs: number,
  ): OutageNotice | undefined {
    const isServed = ({ brokerId }: PartitionSource): boolean => brokerId !== undefined && !isDown(brokerId);
    const served = affected.filter(isServed);
    const blocked = affected.filter((it) => !isServed(it) && this.#lastSourceIds.get(it.name) === id);
    const reportedAs = this.#outages.get(id)?.reportedAs;
    if (reportedAs !== undefined) {
      const awaitsBroker = reportedAs === 'failed over' || served.length === 0;
      if (blocked.length > 0 || (awaitsBroker && isDown(id))) return undefined;
      this.#outages.delete(id);
      this.#servedMs.delete(id);
      return { text: isDown(id) ? `recovered; ${readingText(served)}` : `broker ${id} is back` };
    }
    if (blocked.length === 0 && (served.length === 0 || !isDown(id))) {
      this.#outages.delete(id);
      return undefined;
    }
    const outage = getOrInsert(this.#outages, id, (): Outage => ({ sinceMs: nowMs }));
    if (blocked.length === 0) {
      outage.reportedAs = 'failed over';
      return { text: `broker ${id} is down; ${readingText(served)}` };
    }
    if (nowMs - outage.sinceMs < FAILOVER_WAIT_MS && (this.hasSeveralBrokers || !isDown(id))) return undefined;
    outage.reportedAs = 'blocking';
    if (!isDown(id)) return { text: `waiting for a leader of ${namesOf(blocked)}` };
    const isLastReplica = blocked.some(
      ({ brokerId, replicaIds }) => brokerId === undefined || replicaIds.every(isDown),
    );
    return { text: `broker ${id} is down; waiting for ${namesOf(blocked)}`, awaited: { id, isLastReplica } };
  }
}
