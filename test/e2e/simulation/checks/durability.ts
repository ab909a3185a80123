import type { SimulatedNode } from '../simulated-cluster.ts';
import type { CommittedPartition } from './committed-partition.ts';

/** The committed records that a replica had when its process ended. End offsets are exclusive. */
interface KeptLog {
  readonly topic: string;
  readonly partition: number;
  readonly committed: CommittedPartition;
  /** The log start offset: earlier records were deleted. */
  readonly start: number;
  /** The end of the committed records in the log. */
  end: number;
  /** The end of the records that were certainly synced. */
  readonly syncedEnd: number;
}

/** Remembers the committed records in the logs of stopped nodes. The next start of a node must find them again. */
export class KeptLogs {
  readonly #nodes = new Map<number, Map<string, KeptLog>>();
  /** The number of compacted logs that were recovered after a kill or a power failure. */
  recoveredCompactedLogs = 0;

  /** Notes that the node's process ends. The caller then calls {@link add} for each replica that the node had opened. */
  stopping(node: SimulatedNode): void {
    const kept = this.#nodes.get(node.id) ?? new Map<string, KeptLog>();
    this.#nodes.set(node.id, kept);
    for (const [key, { topic, partition }] of kept) {
      const log = node.server?.internals.logManager.get(topic, partition);
      if (log === undefined || !key.startsWith(`${log.topicId}/`)) kept.delete(key);
    }
  }

  add(node: SimulatedNode, topicId: string, log: KeptLog): void {
    this.#nodes.get(node.id)?.set(`${topicId}/${log.partition}`, log);
  }

  remove(node: SimulatedNode, topicId: string, partition: number): void {
    this.#nodes.get(node.id)?.delete(`${topicId}/${partition}`);
  }

  /** Notes that the node lost its unsynced data. */
  loseUnsynced(node: SimulatedNode): void {
    for (const log of this.#nodes.get(node.id)?.values() ?? []) log.end = Math.min(log.end, log.syncedEnd);
  }

  /**
   * Checks the logs that a node has read from its disk, before it talks to other nodes. Throws an Error when records are
   * missing or wrong.
   */
  check(node: SimulatedNode): void {
    const kept = this.#nodes.get(node.id);
    const logManager = node.server?.internals.logManager;
    if (kept === undefined || logManager === undefined) return;
    for (const [key, { topic, partition, committed, start, end }] of kept) {
      const log = logManager.get(topic, partition);
      if (committed.isDoomed || end <= start) continue;
      const name = `${topic}-${partition} on ${node.host}`;
      if (log === undefined || !key.startsWith(`${log.topicId}/`)) {
        throw new Error(`${name} is not there after a start, but had the first ${end} committed records`);
      }
      if (committed.isSecret(log, node.clock.monotonicMs())) continue;
      if (log.logEndOffset < end && !committed.mayEndBefore(log, end)) {
        throw new Error(
          `${name} ends at ${log.logEndOffset} after a start, but had the first ${end} committed records`,
        );
      }
      const from = Math.max(log.logStartOffset, start);
      const held = new Map();
      const to = Math.min(end, log.logEndOffset);
      const problem = from < to ? committed.difference(log, from, to, held) : undefined;
      if (problem !== undefined) throw new Error(`${name}, which had the first ${end} committed records, ${problem}`);
      if (committed.isCompacted && held.size < end - from && node.wasKilled) this.recoveredCompactedLogs++;
    }
  }
}
