/** Tells if a single broker holds the same as it did at an earlier time. */
import type { StateView } from '../../../broker/operations.ts';
import { digestOf } from '../../states/state.ts';

/** A digest of all that a reseed or a restore would remove or change. Undefined when the view does not show all of it. */
export function contentOf({ isReady, topics, logs, groups, configs }: StateView): string | undefined {
  if (!isReady || groups.some(({ type }) => type === 'share')) return undefined;
  const facts = [
    ...topics.map(({ id, partitions }) => [id, partitions.length]),
    ...logs,
    ...configs,
    ...groups.flatMap(({ groupId, offsets }) => [groupId, ...offsets.map((offset) => [groupId, offset])]),
  ];
  const lines = facts.map((fact) => JSON.stringify(fact));
  return digestOf(lines.sort().join());
}
