/** Detects whether a single broker's data has changed since an earlier time. */
import type { StateView } from '../../../../server/broker/operations.ts';
import { digestOf } from '../../snapshots/snapshot.ts';

/** A digest of all that a reseed or a restore would remove or change. Undefined for share groups, whose state the view lacks. */
export function brokerContentDigest({ topics, logs, groups, configs }: StateView): string | undefined {
  if (groups.some(({ type }) => type === 'share')) return undefined;
  const entries = [
    ...topics.map(({ id, partitions }) => [id, partitions.length]),
    // A log that a full disk has kept from opening is missing in the view, and is empty after the next start.
    ...logs.filter(({ end }) => end > 0),
    ...configs,
    ...groups.flatMap(({ groupId, offsets }) => [groupId, ...offsets.map((offset) => [groupId, offset])]),
  ];
  const lines = entries.map((entry) => JSON.stringify(entry));
  return digestOf(lines.sort().join());
}
