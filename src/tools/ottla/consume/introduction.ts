import { counted } from '../../../base/text/counts.ts';
import { safeLine } from '../../../base/text/escape.ts';
import type { TopicPartition } from '../../../client/index.ts';
import type { OffsetRange } from '../../shared/records/offset-ranges.ts';
import { partitionsText } from '../../shared/topics/partitions.ts';
import { type ConsumeOptions, isEnding } from './options.ts';

/** Above this number of records, the introduction suggests a way to see fewer. */
const MANY_RECORDS = 50;
const MAX_NAMED_TOPICS = 8;

/** Repeats `--since` and `--until` as they were understood; empty without them. */
export function timesText({ since, until }: ConsumeOptions): string {
  return [since && `since ${since.understood}`, until && `before ${until.understood}`].filter(Boolean).join(' and ');
}

function startText({ tail, since, offset, group }: ConsumeOptions, recordCount: number): string {
  if (group !== undefined) return `unread by ${safeLine(group)}`;
  if (tail !== undefined) return tail === 0 ? 'new ones only' : `the newest ${tail}`;
  if (since !== undefined) return '';
  if (offset?.kind === 'end') return 'new ones only';
  if (offset?.kind === 'offset')
    return offset.offset < 0 ? `the last ${counted(-offset.offset, 'offset', String)}` : `from offset ${offset.offset}`;
  return recordCount > MANY_RECORDS ? 'from the beginning (--tail 10: the newest ten)' : 'from the beginning';
}

function transactionsNote({ uncommitted }: ConsumeOptions): string {
  const aborted =
    uncommitted === true
      ? 'aborted and open ones are shown, too'
      : 'aborted ones are hidden (--uncommitted shows them)';
  return `The end of each transaction takes an offset; ${aborted}.\n`;
}

/** Tells a person which records will be shown and how the command ends. */
export function introduction(whole: readonly OffsetRange[], options: ConsumeOptions, hasTransactions: boolean): string {
  const recordCount = whole.reduce((sum, { from, to }) => sum + to - from, 0);
  const size = `${counted(whole.length, 'partition', String)}, ${hasTransactions ? 'at most ' : ''}${counted(recordCount, 'record', String)}`;
  const mayEnd = isEnding(options) || options.max !== undefined;
  const isNewOnly = options.tail === 0 || options.offset?.kind === 'end';
  const end = isNewOnly ? '; Ctrl-C ends' : ', then new ones; Ctrl-C ends';
  const note = hasTransactions ? transactionsNote(options) : '';
  const chosen = [startText(options, recordCount), timesText(options)].filter(Boolean).join(', ');
  const topics = [...new Set(whole.map(({ topic }) => topic))];
  const names = topics.length > MAX_NAMED_TOPICS ? counted(topics.length, 'topic', String) : topics.join(', ');
  return `${names}: ${size}; ${chosen}${mayEnd ? '' : end}\n${note}`;
}

/** Tells a person which partitions the group has assigned to this reader. */
export function ownedText(group: string, owned: readonly TopicPartition[]): string {
  if (owned.length === 0) {
    return `${safeLine(group)}: no partition is left for this reader; it takes over when another one leaves\n`;
  }
  return `${safeLine(group)}: this reader has ${partitionsText(owned)}\n`;
}
