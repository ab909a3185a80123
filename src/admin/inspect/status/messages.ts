/** The phrases and commands that several statuses share. */

import { formatCount } from '../../../common/base/text/counts.ts';
import { durationText } from '../../../common/base/text/durations.ts';
import { nameOfPartition, type TopicPartition } from '../../../common/base/topic-partition.ts';
import { type CommandPrefix, consumeCommandLine, formatList, nameText, subcommandLine } from '../format.ts';
import type { Suggestion } from '../suggestion.ts';
import { type LaggingPartition, lagMsOf, maxOf, sumOf } from './offset-history.ts';
import type { GroupEvidence, RecordPosition } from './types.ts';

export function groupText({ groupId }: GroupEvidence): string {
  return `Group ${nameText(groupId)}`;
}

export function clientText({ clientId }: { readonly clientId: string }): string {
  return clientId === '' ? 'a client without an id' : nameText(clientId);
}

export function positionOf({ topic, partition, next, nextRecordOffset }: LaggingPartition): RecordPosition {
  return { topic, partition, offset: nextRecordOffset ?? next };
}

export function positionText(position: RecordPosition): string {
  return `${nameOfPartition(position)} offset ${formatCount(position.offset)}`;
}

export function stalledText(
  evidence: GroupEvidence,
  position: RecordPosition,
  sinceMs: number,
  durationPrefix = '',
): string {
  return `${groupText(evidence)} is stalled at ${positionText(position)} for ${durationPrefix}${durationText(evidence.nowMs - sinceMs)}`;
}

/** Lists the other offsets that may be the cause. One bad record can block all partitions of a consumer. */
export function otherSuspectsText(suspects: readonly LaggingPartition[], reported: LaggingPartition): string {
  const others = suspects.filter((partition) => partition !== reported).map(positionOf);
  return others.length === 0 ? '' : ` The record may also be at ${formatList(others, positionText)}.`;
}

export function nextRecordText(lagging: readonly LaggingPartition[]): string {
  return `first uncommitted record: ${formatList(lagging.map(positionOf), positionText)}`;
}

export function topicsOf(partitions: readonly TopicPartition[]): string[] {
  return [...new Set(partitions.map(({ topic }) => topic))];
}

/** `Lag: 12 (oldest 40 s)` */
export function lagText(lagging: readonly LaggingPartition[], nowMs: number): string {
  const lag = sumOf(lagging, (partition) => partition.lag);
  const lagMs = maxOf(lagging, (partition) => lagMsOf(partition, nowMs));
  const estimatePrefix = lagging.some(({ isLagEstimate }) => isLagEstimate) ? '~' : '';
  return `Lag: ${estimatePrefix}${formatCount(lag)}${lagMs < 1000 ? '' : ` (oldest ${durationText(lagMs, 'short')})`}`;
}

export function showRecordCommand(
  prefix: CommandPrefix,
  { topic, partition, offset }: RecordPosition,
  max = 1,
): Suggestion {
  const options = ['--partition', String(partition), '--offset', String(offset), '--max', String(max)];
  const commandPurpose =
    max === 1 ? `To see the record at offset ${offset}` : `To see ${max} records from offset ${offset}`;
  return { command: consumeCommandLine(prefix, topic, ...options), commandPurpose };
}

/** True for a {@link showRecordCommand} of this partition. */
export function showsRecordOf(command: string, { topic, partition }: TopicPartition): boolean {
  return command.includes(` --partition ${partition} --offset `) && command.split(/[ '"]/).includes(topic);
}

export function describeGroupCommand(prefix: CommandPrefix, { groupId }: Pick<GroupEvidence, 'groupId'>): Suggestion {
  return {
    command: subcommandLine(prefix, 'group', 'describe', groupId),
    commandPurpose: 'To see the members and offsets of the group',
  };
}

export function addPartitionsCommand(prefix: CommandPrefix, topic: string, total: number): Suggestion {
  const commandPurpose = 'To add partitions for more members (keys then move to other partitions)';
  return { command: subcommandLine(prefix, 'topic', 'alter', topic, '-p', String(total)), commandPurpose };
}
