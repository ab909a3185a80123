/** What a controller would find on its disk after a power failure. */
import * as batch from '../../../../src/common/records/record-batch.ts';
import type { SimulatedCluster, SimulatedNode } from '../simulated-cluster.ts';

/** The end of the synced records and snapshots. */
export function durableMetadataEnd(cluster: SimulatedCluster, node: SimulatedNode): number {
  return durableEnd(node.disk.durableFiles(cluster.metadataDirectoryOf(node)));
}

export function durableEnd(files: ReadonlyMap<string, Buffer>): number {
  let end = 0;
  for (const [name, bytes] of files) {
    if (name.endsWith('.checkpoint')) end = Math.max(end, Number.parseInt(name, 10));
    if (!name.endsWith('.log')) continue;
    for (let at = 0; at + batch.BATCH_HEADER_SIZE <= bytes.length; at += batch.batchSizeBytes(bytes, at)) {
      if (batch.batchSizeBytes(bytes, at) < batch.BATCH_HEADER_SIZE) break;
      const isWhole = at + batch.batchSizeBytes(bytes, at) <= bytes.length;
      // A flipped bit stays in a segment that a snapshot has replaced, and may give its batch any last offset.
      if (isWhole && !batch.hasValidCrc(bytes, at)) continue;
      end = Math.max(end, batch.lastOffset(bytes, at) + 1);
    }
  }
  return end;
}

export function hasDurableVote(
  cluster: SimulatedCluster,
  node: SimulatedNode,
  epoch: number,
  votedId: number,
): boolean {
  const file = node.disk.durableFiles(cluster.metadataDirectoryOf(node)).get('quorum-state');
  const state = JSON.parse(file?.toString() ?? '{}');
  return state.leaderEpoch === epoch && state.votedId === votedId;
}
