import {
  openTransactions,
  type PartitionProducer,
  transactionalProducers,
} from '../../../admin/inspect/transactions.ts';
import { pluralize } from '../../../common/base/text/counts.ts';
import { safeLine } from '../../../common/base/text/escape.ts';
import { nameOfPartition, type TopicPartition } from '../../../common/base/topic-partition.ts';
import type { PartitionOffsetRange } from '../../records/offset-ranges.ts';
import { blockingTransactionText, watchOpenTransactions } from '../../records/open-transactions.ts';
import { type ConsumeCommandOptions, isBounded } from './options.ts';
import { outOfRangeWarnings } from './partitions/messages.ts';
import type { ConsumeSession } from './session.ts';

/** Above this number of records, the banner suggests `--tail`. */
const TAIL_HINT_THRESHOLD = 50;
const MAX_NAMED_TOPICS = 8;

/** Echoes `--since` and `--until` as parsed; empty without them. */
function timeRangeText({ since, until }: ConsumeCommandOptions): string {
  return [since && `since ${since.displayText}`, until && `before ${until.displayText}`].filter(Boolean).join(' and ');
}

function startText({ tail, since, offset, group }: ConsumeCommandOptions, recordCount: number): string {
  if (group !== undefined) return `unread by ${safeLine(group)}`;
  if (tail === 0) return 'new ones only';
  if (tail !== undefined && tail < recordCount) return `${since === undefined ? '' : 'only '}the newest ${tail}`;
  if (since !== undefined) return '';
  if (offset?.kind === 'end') return 'new ones only';
  if (offset?.kind === 'offset')
    return offset.offset < 0
      ? `the last ${pluralize(-offset.offset, 'offset', String)}`
      : `from offset ${offset.offset}`;
  return recordCount > TAIL_HINT_THRESHOLD ? 'from the beginning (--tail 10: the newest ten)' : 'from the beginning';
}

/** Describes which records will be shown and how the command ends. */
function bannerText(
  logRanges: readonly PartitionOffsetRange[],
  unavailableCount: number,
  options: ConsumeCommandOptions,
  hasTransactions: boolean,
): string {
  const recordCount = logRanges.reduce((sum, { from, to }) => sum + to - from, 0);
  const unavailable = unavailableCount > 0 ? ` (and ${unavailableCount} unavailable)` : '';
  const size = `${pluralize(logRanges.length, 'partition', String)}${unavailable}, ${hasTransactions ? 'at most ' : ''}${pluralize(recordCount, 'record', String)}`;
  const mayEnd = isBounded(options) || options.max !== undefined;
  const isNewOnly = options.tail === 0 || options.offset?.kind === 'end';
  const end = isNewOnly ? '; Ctrl-C ends' : ', then new ones; Ctrl-C ends';
  const aborted = options.uncommitted ? 'and open ones are shown, too' : 'ones are hidden (--uncommitted shows them)';
  const note = hasTransactions ? `The end of each transaction takes an offset; aborted ${aborted}.\n` : '';
  const selectionText = [startText(options, recordCount), timeRangeText(options)].filter(Boolean).join(', ');
  const topics = [...new Set(logRanges.map(({ topic }) => topic))];
  const names = topics.length > MAX_NAMED_TOPICS ? pluralize(topics.length, 'topic', String) : topics.join(', ');
  return `${names}: ${size}; ${selectionText}${mayEnd ? '' : end}\n${note}`;
}

/** Prints the messages before the first record. */
export async function printBanner(session: ConsumeSession, logRanges: readonly PartitionOffsetRange[]): Promise<void> {
  const { io, lookup, warn } = session;
  const { client, config } = session.fetcher;
  const options = { ...session.options, uncommitted: !config.isReadCommitted };
  const showsBanner = io.terminal.stderr && logRanges.length > 0;
  const producers = showsBanner ? await transactionalProducers(client, logRanges) : undefined;
  if (producers !== undefined)
    io.stderr.write(bannerText(logRanges, lookup.pending.size, options, producers.length > 0));
  else if (timeRangeText(options) !== '') warn(`shows the records ${timeRangeText(options)}`);
  await warnOfRanges(session, logRanges, producers);
  if (config.isReadCommitted && options.exit !== true && io.terminal.stderr)
    void watchOpenTransactions(client.auxiliary, () => [...lookup.ranges.values()], io);
}

/**
 * Warns about an out-of-range `--offset`, and about open transactions, which make `--exit` stop at the last stable
 * offset.
 */
export async function warnOfRanges(
  { options, fetcher, io, warn }: ConsumeSession,
  logRanges: readonly PartitionOffsetRange[],
  knownProducers?: readonly PartitionProducer[],
): Promise<void> {
  const { client, config } = fetcher;
  if (options.offset?.kind === 'offset' && options.offset.offset >= 0)
    for (const text of await outOfRangeWarnings(client, logRanges, options.offset.offset, isBounded(options)))
      warn(text);
  if (!config.isReadCommitted || !options.exit) return;
  const producers = knownProducers ?? (await transactionalProducers(client, logRanges));
  const text = await blockingTransactionText(client, openTransactions(producers), io);
  if (text !== undefined) warn(text);
}

export function assignmentText(group: string, owned: readonly TopicPartition[]): string {
  const names = owned.map(nameOfPartition).join(', ');
  return `${safeLine(group)}: assigned ${names || 'no partitions; this consumer takes over when another one leaves'}\n`;
}
