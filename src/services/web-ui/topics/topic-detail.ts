import { type ConfigEntry, ConfigResourceType, ConfigSource, describeConfigs } from '../../../client/admin/configs.ts';
import { listOffsetsAt } from '../../../client/admin/topics/offsets.ts';
import type { KafkaClient } from '../../../client/index.ts';
import { successfulResults } from '../../../client/results.ts';
import { durationText } from '../../../common/base/text/durations.ts';
import { sizeText } from '../../../common/base/text/sizes.ts';
import { inTopicUnits } from '../../../common/configs/config-tables.ts';
import { TOPIC_TEXTS } from '../../../common/configs/documentation/topic-texts.ts';
import { TOPIC_TABLE } from '../../../common/configs/topic-configs.ts';
import type { EventStream } from '../../../http/route.ts';
import type { TopicConfigDetail, TopicDetail } from '../api.ts';
import { hasController, type WebUiContext } from '../context.ts';
import { liveStateLoop } from '../live-loop.ts';
import { RateTracker } from '../rates.ts';
import { cleanupMessages } from './cleanup.ts';
import type { TopicGroups } from './topic-groups.ts';
import { readTopicStates, summarizeTopic, type TopicState } from './topic-state.ts';

const TOPIC_PERMISSIONS = [
  ['Write', 'WRITE'],
  ['Alter', 'ALTER'],
  ['AlterConfigs', 'ALTER_CONFIGS'],
  ['Delete', 'DELETE'],
] as const;

/** Sends the state of one topic to a browser whenever it changes. */
export function streamTopicDetail(
  context: WebUiContext,
  topicGroups: TopicGroups,
  name: string,
  stream: EventStream,
): void {
  const rates = new RateTracker();
  liveStateLoop(context, 'topic', () => describeTopic(context, topicGroups, rates, name)).add(stream);
}

/** The state of a topic; null when it does not exist. */
async function describeTopic(
  context: WebUiContext,
  topicGroups: TopicGroups,
  rates: RateTracker,
  name: string,
): Promise<TopicDetail | null> {
  const [state] = await readTopicStates(context, [name]);
  if (state === undefined) return null;
  const client = await context.admin();
  const { onTopic } = await context.permissions();
  const canDescribeConfigs = onTopic('DESCRIBE_CONFIGS', name);
  const [configs, oldestTimestampMs] = await Promise.all([
    canDescribeConfigs ? topicConfigs(client, name) : [],
    oldestRecordMs(client, state),
  ]);
  const summary = summarizeTopic(context, state, (await topicGroups.get()).get(name) ?? [], rates);
  const sizes = state.partitions.flatMap(({ sizeBytes }) => sizeBytes ?? []);
  const cleanup = cleanupMessages({
    config: (config) => configs.find((entry) => entry.name === config)?.value ?? '',
    recordCount: summary.recordCount,
    oldestTimestampMs,
    largestPartitionBytes: sizes.length === 0 ? undefined : sizes.reduce((largest, size) => Math.max(largest, size), 0),
    hasRolledSegments: hasRolledSegments(context, state),
    nowMs: context.clock.nowMs(),
  });
  return {
    ...summary,
    topicId: state.topicId,
    hasController: hasController(context),
    isRateKnown: rates.isKnown(state.topicId),
    partitions: state.partitions,
    configs,
    cleanup: canDescribeConfigs ? cleanup : [],
    missingPermissions: TOPIC_PERMISSIONS.flatMap(([permission, operation]) =>
      onTopic(operation, name) ? [] : permission,
    ),
  };
}

async function topicConfigs(client: KafkaClient, name: string): Promise<TopicConfigDetail[]> {
  const resource = { type: ConfigResourceType.TOPIC, name };
  const [described] = await describeConfigs(client, [resource], { includeSynonyms: true, includeDocumentation: true });
  if (described?.error !== undefined) throw described.error;
  return (described?.entries ?? []).map(topicConfig).sort((a, b) => rank(a) - rank(b));
}

function topicConfig({ name, value, source, synonyms, documentation }: ConfigEntry): TopicConfigDetail {
  const inherited = synonyms.find((synonym) => synonym.source !== ConfigSource.DYNAMIC_TOPIC_CONFIG);
  const builtInDefault = TOPIC_TABLE.get(name)?.defaultValue ?? null;
  const isSet = source === ConfigSource.DYNAMIC_TOPIC_CONFIG;
  return {
    name,
    value,
    defaultValue: isSet
      ? inherited === undefined
        ? builtInDefault
        : inTopicUnits(inherited.name, inherited.value ?? '')
      : value,
    isSet,
    readable: readableValue(name, value),
    documentation: TOPIC_TEXTS[name] ?? documentation ?? '',
  };
}

const MAX_LONG = '9223372036854775807';

/** The human-readable value, e.g. `7 days` for 604800000 in `retention.ms`; null when the raw value is clear. */
function readableValue(name: string, value: string | null): string | null {
  if (value === null || !/^[1-9]\d*$/.test(value))
    return value === '-1' && /\.(?:ms|bytes)$/.test(name) ? 'no limit' : null;
  if (/\.ms$/.test(name)) return value === MAX_LONG ? 'no limit' : durationText(Number(value), 'readable');
  return /\.bytes$/.test(name) ? sizeText(Number(value)) : null;
}

const CONFIG_ORDER = Object.keys(TOPIC_TEXTS);

/** Configs that are set come first, then those that people need most. */
function rank({ name, isSet }: TopicConfigDetail): number {
  const at = CONFIG_ORDER.indexOf(name);
  return (isSet ? 0 : 1000) + (at < 0 ? 999 : at);
}

async function oldestRecordMs(client: KafkaClient, { name, partitions }: TopicState): Promise<number | undefined> {
  const nonEmpty = partitions.filter(({ leader, startOffset, endOffset }) => leader >= 0 && endOffset > startOffset);
  const topicPartitions = nonEmpty.map(({ partition }) => ({ topic: name, partition }));
  let oldestMs: number | undefined;
  // ListOffsets for timestamp 0 finds the first record that has a timestamp.
  for (const { timestamp } of successfulResults(await listOffsetsAt(client, topicPartitions, 0)).values()) {
    if (timestamp >= 0) oldestMs = Math.min(timestamp, oldestMs ?? timestamp);
  }
  return oldestMs;
}

/** Only the broker itself sees the segments of its replicas. */
function hasRolledSegments({ broker }: WebUiContext, { name, partitions }: TopicState): boolean | undefined {
  const logs = partitions.flatMap(({ partition }) => broker?.replica(name, partition)?.log ?? []);
  return logs.length === 0 ? undefined : logs.some((log) => log.hasSealedSegments);
}
