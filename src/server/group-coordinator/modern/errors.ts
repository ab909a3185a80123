/** The errors that consumer, share and streams groups have in common. */

import { KafkaError } from '../../../common/base/kafka-error.ts';
import type { Group, ModernGroupType } from '../group.ts';

/** Throws INVALID_REQUEST for a field of a heartbeat that is blank. Null is allowed. */
export function requireNotEmpty(value: string | null, name: string): void {
  if (value?.trim() === '') throw new KafkaError('INVALID_REQUEST', `${name} can't be empty.`);
}

/** The error for a heartbeat with an epoch that the member does not have. */
export function fencedEpochError(type: ModernGroupType, receivedEpoch: number, memberEpoch: number): KafkaError {
  const comparison = receivedEpoch > memberEpoch ? 'greater' : 'smaller';
  return new KafkaError(
    'FENCED_MEMBER_EPOCH',
    `The ${type} group member has a ${comparison} member epoch (${receivedEpoch}) than the one known by the group ` +
      `coordinator (${memberEpoch}). The member must abandon all its partitions and rejoin.`,
  );
}

/** The message for a group that does not exist, or that has another type. */
export function groupNotFoundMessage(groupId: string, found: Group | undefined, type: ModernGroupType): string {
  return `Group ${groupId} ${found === undefined ? 'not found' : `is not a ${type} group`}.`;
}
