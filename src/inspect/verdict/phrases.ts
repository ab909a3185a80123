/** The words and commands that several verdicts share. */
import { count, counted, plural } from '../../base/text/counts.ts';
import { durationText } from '../../base/text/durations.ts';
import type { TopicPartition } from '../../client/index.ts';
import { commandLine, consumeLine, listed, nameText, type Terminal } from '../words.ts';
import { lagMsOf, maxOf, sumOf, type Waiting } from './marks.ts';
import type { GroupEvidence, Place } from './types.ts';

export function groupText({ groupId }: GroupEvidence): string {
  return `Group ${nameText(groupId)}`;
}

export function clientText({ clientId }: { readonly clientId: string }): string {
  return clientId === '' ? 'a client without an id' : nameText(clientId);
}

export function partitionText({ topic, partition }: TopicPartition): string {
  return `${topic}-${partition}`;
}

export function placeOf({ topic, partition, next }: Waiting): Place {
  return { topic, partition, offset: next };
}

export function placeText(place: Place): string {
  return `${partitionText(place)} at offset ${count(place.offset)}`;
}

export function nextText(waiting: readonly Waiting[]): string {
  return `next: ${listed(waiting.map(placeOf), placeText)}`;
}

export function topicsOf(partitions: readonly TopicPartition[]): string[] {
  return [...new Set(partitions.map(({ topic }) => topic))];
}

/** `12 records wait, the oldest for 40 seconds` */
export function waitingText(waiting: readonly Waiting[], nowMs: number): string {
  const lag = sumOf(waiting, (partition) => partition.lag);
  const lagMs = maxOf(waiting, (partition) => lagMsOf(partition, nowMs));
  const age = lagMs < 1000 ? '' : `${lag === 1 ? '' : ', the oldest'} for ${durationText(lagMs)}`;
  return `${counted(lag, 'record')} ${plural(lag, 'waits', 'wait')}${age}`;
}

export function showRecordCommand(terminal: Terminal, { topic, partition, offset }: Place): string {
  return consumeLine(terminal, topic, '--partition', String(partition), '--offset', String(offset), '--max', '1');
}

export function describeCommand(
  terminal: Terminal,
  { groupId, groupType }: GroupEvidence,
  ...options: string[]
): string {
  const tool = groupType === 'classic' ? 'consumer' : groupType;
  return commandLine(terminal, `${tool}-groups`, '--describe', '--group', groupId, ...options);
}
