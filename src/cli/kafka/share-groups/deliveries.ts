/**
 * Shows a share group's in-flight records (acquired, or waiting for delivery). Kafka has no API for them, so they are
 * read over HTTP from local ottla brokers.
 */

import type { ExplainedDeliveries } from '../../../admin/doctor/types.ts';
import type { GroupDescription } from '../../../client/admin/groups/describe-groups.ts';
import { formatCount, pluralize } from '../../../common/base/text/counts.ts';
import { nameOfPartition } from '../../../common/base/topic-partition.ts';
import type { CommandContext } from '../../framework/context.ts';
import { printMessage } from '../../framework/render.ts';
import { writeTable } from '../../terminal/terminal.ts';
import type { GroupsContext } from '../group-tools/context.ts';

const MAX_ROWS = 30;
/** The lookup is optional, so it gets only this fraction of `--timeout`. */
const TIMEOUT_FRACTION = 0.1;

/** A group's in-flight records on the local ottla brokers; undefined when none of them reports any. */
export async function readDeliveries(
  { client, io, timeoutMs }: GroupsContext,
  { groupId, members }: GroupDescription,
): Promise<ExplainedDeliveries | undefined> {
  const [{ localBrokerHttpTargets }, { fetchDeliveries, explainDeliveries }] = await Promise.all([
    import('../../instances/local-http-endpoints.ts'),
    import('../../../admin/doctor/share-deliveries.ts'),
  ]);
  // The offsets are printed even when the cluster cannot be described.
  const found = await fetchDeliveries(
    await localBrokerHttpTargets(client, io).catch(() => []),
    groupId,
    timeoutMs * TIMEOUT_FRACTION,
  );
  return found.length === 0 ? undefined : explainDeliveries(found, members);
}

/** @param partitionCount the number of all partitions of the group */
export async function printDeliveries(
  io: CommandContext,
  deliveries: ExplainedDeliveries,
  partitionCount: number,
): Promise<void> {
  const { partitions, rows, notes } = deliveries;
  const sum = (field: 'lockedCount' | 'waitingCount') =>
    partitions.reduce((total, partition) => total + partition[field], 0);
  const scope = partitions.length < partitionCount ? ` in ${partitions.length} of ${partitionCount} partitions` : '';
  printMessage(
    io,
    `\n${pluralize(sum('lockedCount'), 'record')} locked and ${formatCount(sum('waitingCount'))} waiting${scope}.\n`,
  );
  const lines = rows.slice(0, MAX_ROWS).map((row) => [nameOfPartition(row), row.offsets, row.delivered, row.state]);
  if (lines.length > 0) {
    await writeTable(io, ['Partition', 'Offsets', 'Delivered', { title: 'Now', shorten: 'middle' }], lines);
  }
  if (rows.length > MAX_ROWS)
    printMessage(io, `--output json shows ${pluralize(rows.length - MAX_ROWS, 'more range')}.\n`);
  for (const note of notes) printMessage(io, `${note}\n`);
}
