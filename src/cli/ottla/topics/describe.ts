import {
  inspectTopics,
  retentionText,
  type TopicOverview,
  topicOverviewJson,
} from '../../../admin/inspect/overview/topics.ts';
import { type ConfigEntry, ConfigSource } from '../../../client/admin/configs.ts';
import { successfulResults } from '../../../client/results.ts';
import { approxPrefix, pluralize } from '../../../common/base/text/counts.ts';
import { durationText } from '../../../common/base/text/durations.ts';
import { sizeText } from '../../../common/base/text/sizes.ts';
import { partitionName } from '../../../common/base/topic-partition.ts';
import type { CommandContext } from '../../framework/context.ts';
import { defineCommand } from '../../framework/declaration.ts';
import { CommandError } from '../../framework/error.ts';
import { option } from '../../framework/options/option.ts';
import { messageText } from '../../framework/render.ts';
import { type Cell, terminalTable } from '../../terminal/terminal.ts';
import { type AdminOptions, exactOption, topicOptions } from '../admin/options.ts';
import type { AdminSession } from '../admin/session.ts';
import { observerFor, paragraph, widthOf } from '../admin/status.ts';
import { expandPatterns, selectTopics } from './names.ts';
import { regexOption } from './options.ts';
import { topicNotes } from './overview.ts';
import { withTopics } from './session.ts';
import { groupText } from './table.ts';

interface Options extends AdminOptions {
  readonly configs?: true;
}

export const describe = defineCommand({
  name: 'describe',
  aliases: ['info', 'get'],
  summary: 'Show partitions, offsets and configs',
  keywords: 'count size length leader replica isr offset partition watermark analyze -Q wc exist many len',
  arguments: { '[topic...]': 'Topics to describe; * matches any text' },
  options: () => [
    option('-c, --configs', 'Show all configs, not only the overrides'),
    exactOption(),
    ['-a, --print-all', '--print-configs'].map((flags) => option(flags).implies({ configs: true })),
    [option('-p, --print-partitions'), option('-s, --print-summary'), regexOption(), ...topicOptions()],
  ],
  examples: {
    'ottla topics describe orders': 'Show leaders, replicas and offsets',
    'ottla topics describe orders -c': 'Show every config, too',
  },
  watch: true,
  json: 'document',
  run: (args, options: Options, io) => withTopics(args, options, io, describeTopics),
});

/** The leader and the offsets are null when no leader responds. */
interface PartitionDetail {
  readonly partition: number;
  readonly leader: number | null;
  readonly replicas: readonly number[];
  readonly isr: readonly number[];
  readonly startOffset: number | null;
  readonly endOffset: number | null;
}

const isOverride = ({ source }: ConfigEntry): boolean => source === ConfigSource.DYNAMIC_TOPIC_CONFIG;

function headline(overview: TopicOverview): string {
  const { topic, partitions, records, isEstimate, sizeBytes } = overview;
  const retention = retentionText(overview);
  const summary = [
    pluralize(partitions, 'partition'),
    ...(records === null ? [] : [`${approxPrefix(isEstimate)}${pluralize(records, 'record')}`]),
    ...(sizeBytes === null ? [] : [sizeText(sizeBytes, 'down')]),
    ...(retention === '' ? [] : [retention.startsWith('compacted') ? retention : `retention ${retention}`]),
  ];
  return `Topic ${topic}: ${summary.join(', ')}`;
}

function partitionRow({ partition, leader, replicas, isr, startOffset, endOffset }: PartitionDetail): Cell[] {
  const inSync = isr.join(',') || 'none';
  return [
    String(partition),
    leader === null ? { text: 'none', colour: 'red' } : String(leader),
    replicas.join(','),
    isr.length < replicas.length ? { text: inSync, colour: 'yellow' } : inSync,
    String(startOffset ?? '-'),
    String(endOffset ?? '-'),
  ];
}

/** Durations and sizes are also shown in readable units, except for Long.MAX_VALUE, which means "never". */
function valueText({ name, value }: ConfigEntry): string {
  const number = Number(value);
  if (!Number.isSafeInteger(number) || number < 1000) return value ?? '-';
  if (name.endsWith('.ms')) return `${value} (${durationText(number, 'readable')})`;
  return name.endsWith('.bytes') ? `${value} (${sizeText(number)})` : String(value);
}

async function topicText(
  io: CommandContext,
  overview: TopicOverview,
  partitions: readonly PartitionDetail[],
  configs: readonly ConfigEntry[],
): Promise<string> {
  const columns = widthOf(io);
  // `readBy` lists the groups that consume the topic.
  const groups = overview.readBy.map((group) => groupText(group, overview.topic, true));
  if (groups.length === 0 && overview.unavailable?.groups !== undefined) groups.push('unknown');
  const [replicas, startOffset] = [
    { title: 'Replicas', dropOrder: 1 },
    { title: 'Start offset', dropOrder: 2 },
  ];
  const head = ['Partition', 'Leader', replicas, 'In sync', startOffset, 'End offset'];
  const parts = [
    messageText(
      io,
      paragraph(headline(overview)) + (groups.length > 0 ? paragraph(`Groups: ${groups.join(', ')}`) : ''),
    ),
    await terminalTable(head, partitions.map(partitionRow), columns),
  ];
  const rows = configs.map((entry) => [entry.name, valueText(entry), isOverride(entry) ? 'topic' : 'default']);
  if (rows.length > 0) parts.push(await terminalTable(['Config', 'Value', 'From'], rows, columns));
  return parts.join('\n');
}

async function describeTopics(session: AdminSession<Options>) {
  const { admin, io, initialMetadata, options } = session;
  const matches = expandPatterns(session);
  if (matches.length === 0 && session.names.length > 0)
    throw new CommandError('UNKNOWN_TOPIC_OR_PARTITION', 'there is no topic to describe');
  const topics = await selectTopics({ ...session, names: matches }, 'describe');
  const { overviews, logMetadata } = await inspectTopics(
    admin,
    topics,
    initialMetadata,
    await observerFor(session),
    'all',
  );
  const logs = successfulResults(logMetadata.offsets);
  const described = overviews.map((overview) => {
    const topicInfo = initialMetadata.topics.get(overview.topic);
    const partitions = (topicInfo?.partitions ?? []).map(({ leader, replicas, isr }, partition): PartitionDetail => {
      const { startOffset = null, endOffset = null } = logs.get(partitionName(overview.topic, partition)) ?? {};
      return { partition, leader: leader < 0 ? null : leader, replicas, isr, startOffset, endOffset };
    });
    const configs = (logMetadata.configs.get(overview.topic)?.entries ?? []).filter(
      (entry) => options.configs || isOverride(entry),
    );
    configs.sort((a, b) => (a.name < b.name ? -1 : 1));
    return { overview, topicId: topicInfo?.id, partitions, configs };
  });
  const json = described.map(({ overview, topicId, partitions, configs }) => {
    const values = Object.fromEntries(configs.map(({ name, value }) => [name, value]));
    return { ...topicOverviewJson(overview), topicId, partitions, configs: values };
  });
  if (io.output === 'json') return { json };
  const texts = await Promise.all(described.map((it) => topicText(io, it.overview, it.partitions, it.configs)));
  const notes = await topicNotes(session, overviews);
  return { view: () => texts.join('\n'), notes: () => notes };
}
