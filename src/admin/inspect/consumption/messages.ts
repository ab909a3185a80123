/** The messages about the records that a group has not consumed. All interfaces use them. */

import { groupBy } from '../../../common/base/get-or-insert.ts';
import { plural, pluralize } from '../../../common/base/text/counts.ts';
import { nameOfPartition, type TopicPartition } from '../../../common/base/topic-partition.ts';
import type { MissedRecords, PartitionConsumption, UnknownCause } from '../consumption-types.ts';
import { formatList } from '../format.ts';
import { droppedCountOf, missedRecordsOf, uncommittedRecordsOf } from './totals.ts';

type Entry = TopicPartition & { readonly consumption?: PartitionConsumption | undefined };
type Group = { readonly groupType: string; readonly partitions: readonly Entry[] };

const recordsText = (total: number, affected: readonly TopicPartition[]): string =>
  `${pluralize(total, 'record')} of ${formatList(affected, nameOfPartition)}`;

const SKIP_TEXTS = {
  latest: 'it started at the end (auto.offset.reset=latest, or a seek)',
  share: 'it started at the end (share.auto.offset.reset is latest by default)',
  reset: 'its offsets were reset',
  seek: 'its consumer moved past them with a seek or a commit',
  seed: 'a seed or a restore set its offsets',
} as const;

const UNKNOWN_TEXTS: Readonly<Record<UnknownCause, string>> = {
  'no-history': 'only a local ottla broker reports its fetches',
  'history-lost': 'the brokers have no fetch history for them, as after a restart',
  uncommitted: 'a consumer fetched them and did not commit them',
  ambiguous: 'the fetches fit several consumers, so give each application its own client.id',
  deleted: 'they are deleted, and a share group keeps no state for deleted records',
};

/**
 * One message per cause of missed records.
 * @param subject how the message refers to the group, such as `It` or `Group billing`
 */
export function missedRecordMessages(
  subject: string,
  { groupType, partitions }: Group,
  includesCause: (cause: MissedRecords['cause']) => boolean = () => true,
): string[] {
  const estimatePrefix = partitions.some(({ consumption }) => consumption?.isSkipEstimate) ? '~' : '';
  const missed = [
    ...missedRecordsOf(partitions).filter(({ cause }) => includesCause(cause)),
    ...(includesCause('deleted') ? uncommittedRecordsOf(partitions, 'deletedUncommitted') : []),
    ...(includesCause('seek') ? uncommittedRecordsOf(partitions, 'passedUncommitted') : []),
  ];
  const reasonOf = ({ topic, partition, offset, cause }: (typeof missed)[number]): string => {
    if (cause === 'deleted' || cause === 'deletedUncommitted' || cause === 'passedUncommitted') return cause;
    const { recreated } = partitions.find((it) => it.topic === topic && it.partition === partition)?.consumption ?? {};
    if (recreated === undefined || offset > 0)
      return SKIP_TEXTS[groupType === 'share' && cause === 'latest' ? 'share' : cause];
    return `topic ${topic} was deleted and recreated (topic id ${recreated.oldTopicId}, now ${recreated.newTopicId})`;
  };
  return Array.from(groupBy(missed, reasonOf), ([reason, entries]) => {
    const total = entries.reduce((sum, { count }) => sum + count, 0);
    if (reason === 'passedUncommitted')
      return `${subject} passed ${recordsText(total, entries)} that a consumer had fetched and not committed.`;
    if (reason === 'deletedUncommitted')
      return `${subject} may have lost records: ${recordsText(total, entries)} ${plural(total, 'was', 'were')} deleted before the group committed ${plural(total, 'it', 'them')}.`;
    return reason === 'deleted'
      ? `${subject} lost ${recordsText(total, entries)}: ${plural(total, 'it was', 'they were')} deleted before being consumed.`
      : `${subject} skipped ${estimatePrefix}${recordsText(total, entries)}: ${reason}.`;
  });
}

/** The message about the records that a share group dropped; empty when there are none. */
function droppedRecordMessages(partitions: readonly Entry[]): string[] {
  const affected = partitions.filter(({ consumption }) => consumption?.dropped);
  return affected.length === 0
    ? []
    : [`It dropped ${recordsText(droppedCountOf(affected), affected)} at its delivery limit.`];
}

/** Names the records of unknown history; undefined when there are none. */
export function unknownRecordsMessage(groupLabel: string, partitions: readonly Entry[]): string | undefined {
  const affected = partitions.filter(({ consumption }) => consumption?.unknownCause);
  const reasons = new Set(
    affected.flatMap(({ consumption }) => (consumption?.unknownCause ? UNKNOWN_TEXTS[consumption.unknownCause] : [])),
  );
  const total = affected.reduce((sum, { consumption }) => sum + (consumption?.counts.unknown ?? 0), 0);
  return total === 0
    ? undefined
    : `It is unknown whether ${groupLabel} consumed ${recordsText(total, affected)}: ${[...reasons].join(', and ')}.`;
}

/** The messages about all records that a group has skipped, lost or dropped. */
export function unconsumedRecordMessages(group: Group): string[] {
  return [...missedRecordMessages('It', group), ...droppedRecordMessages(group.partitions)];
}

/** A status label with the non-zero counts, such as `caught up, 3 skipped`. */
export function labelWithCounts(label: string, counts: Readonly<Record<string, number>>): string {
  return [label, ...Object.entries(counts).flatMap(([name, total]) => (total ? `${total} ${name}` : []))].join(', ');
}
