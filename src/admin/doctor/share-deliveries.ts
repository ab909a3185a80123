/** The locks of a share group, for the web UI and for kafka-share-groups. No Kafka API shows them. */

import { formatCount, pluralize } from '../../common/base/text/counts.ts';
import { durationText } from '../../common/base/text/durations.ts';
import { comparePartitions, nameOfPartition } from '../../common/base/topic-partition.ts';
import { getJson, type HttpTarget } from '../../http/client.ts';
import { nameText } from '../inspect/format.ts';
import { memberName } from './member-name.ts';
import type { ExplainedDeliveries, PartitionDeliveries } from './types.ts';

type Members = readonly { readonly memberId: string; readonly clientId: string }[];

/** Queries ottla brokers over HTTP. A broker that times out is left out, so a frozen one does not block the caller. */
export async function fetchDeliveries(brokers: readonly HttpTarget[], groupId: string, timeoutMs = 1000) {
  const path = `/_/groups/${encodeURIComponent(groupId)}/deliveries`;
  const responses = await Promise.all(brokers.map((broker) => getJson(broker, path, timeoutMs)));
  return responses.flatMap(({ json }) => (Array.isArray(json) ? (json as PartitionDeliveries[]) : []));
}

export function explainDeliveries(found: readonly PartitionDeliveries[], members: Members): ExplainedDeliveries {
  const partitions = found.toSorted(comparePartitions);
  const rows = partitions.flatMap(({ topic, partition, ranges, deliveryCountLimit }) =>
    ranges.map((range) => {
      const { firstOffset, lastOffset, deliveryCount } = range;
      const offsets = firstOffset === lastOffset ? `${firstOffset}` : `${firstOffset}-${lastOffset}`;
      const delivered = `${deliveryCount} of ${deliveryCountLimit} times`;
      return { topic, partition, firstOffset, offsets, delivered, state: stateText(range, members) };
    }),
  );
  return { partitions, rows, notes: partitions.flatMap(notesOf) };
}

function stateText({ state, lock }: PartitionDeliveries['ranges'][number], members: Members): string {
  if (lock === null)
    return state === 'archiving' ? 'on the way to the dead-letter topic' : 'waiting for another delivery';
  const { memberId, remainingMs } = lock;
  const clientId = members.find((member) => member.memberId === memberId)?.clientId;
  const name = memberName({ memberId, clientId: clientId ?? null }, members, nameText);
  return `locked by ${name}, ${durationText(remainingMs)} left`;
}

function notesOf(deliveries: PartitionDeliveries): string[] {
  const { isFull, waitingCount, startOffset, maxRecordLocks, deadLetterProblem, omittedRangeCount } = deliveries;
  const name = nameOfPartition(deliveries);
  const notes: string[] = [];
  if (isFull && waitingCount > 0) {
    const limit = `share.partition.max.record.locks is ${formatCount(maxRecordLocks)}`;
    notes.push(`New records of ${name} wait until offset ${startOffset} is finished, because ${limit}.`);
  }
  if (deadLetterProblem !== null) notes.push(`Dead letters of ${name} were dropped: ${deadLetterProblem}.`);
  if (omittedRangeCount > 0) notes.push(`${name} has ${pluralize(omittedRangeCount, 'more range')} in flight.`);
  return notes;
}
