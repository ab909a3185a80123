import {
  type NewOffset,
  type OffsetsByPartitionName,
  type ResetTarget,
  resolveResetOffsets,
} from '../../../admin/operations/new-offsets.ts';
import { alterConsumerGroupOffsets } from '../../../client/admin/groups/group-offsets.ts';
import { describeTopics } from '../../../client/admin/topics/describe-topics.ts';
import { OffsetSpec } from '../../../client/admin/topics/offsets.ts';
import { getOrInsert } from '../../../common/base/get-or-insert.ts';
import { inHashMapOrder } from '../../../common/base/java/hash.ts';
import { KafkaError } from '../../../common/base/kafka-error.ts';
import {
  comparePartitions,
  nameOfPartition,
  partitionName,
  type TopicPartition,
} from '../../../common/base/topic-partition.ts';
import { namedError } from '../../../common/network/errors.ts';
import { CommandError } from '../../framework/error.ts';
import { printMessage } from '../../framework/render.ts';
import { warn } from '../../framework/warnings.ts';
import { illegalArgument, JavaException } from '../../java/errors.ts';
import { logLine } from '../../java/log-line.ts';
import { inPartitionHashOrder } from '../../records/partitions.ts';
import { promptYesNo, writeTable } from '../../terminal/terminal.ts';
import { readToolFile } from '../admin/json-file.ts';
import { printJson } from '../output/json-output.ts';
import { columnWidth, type GroupsContext, MISSING, printError, runtimeException } from './context.ts';
import { csvLine, type PlannedOffset, parsePlan } from './csv.ts';
import {
  committedOffsets,
  failFastOnUnknownPartitions,
  logOffsets,
  partitionNames,
  topicsOf,
  withTopicName,
} from './offsets.ts';
import { parseDateTime, parseDurationMs, TimeFormatError, timeFormatError } from './times.ts';

/** The offsets that `--reset-offsets` sets. */
export type ResetScenario =
  | { readonly kind: 'to-offset'; readonly offset: number }
  | { readonly kind: 'to-earliest' | 'to-latest' | 'to-current' }
  | { readonly kind: 'shift-by'; readonly count: number }
  | { readonly kind: 'to-datetime' | 'by-duration' | 'from-file'; readonly text: string };

export interface ResetOffsetsOptions {
  readonly groups: readonly string[];
  /** The values of all `--group` options. The format of a CSV plan depends on their number. */
  readonly groupOptions: readonly string[];
  readonly allTopics: boolean;
  /** The values of `--topic`: `topic` or `topic:0,1`. */
  readonly topics: readonly string[];
  /** undefined when no scenario was given. This is only an error when offsets are planned for a group. */
  readonly scenario: ResetScenario | undefined;
  readonly execute: boolean;
  readonly exportCsv: boolean;
  /** True to prompt for executing the plan after it was shown. */
  readonly promptsToExecute: boolean;
  /** Ends the tool with a message and the usage table, or prompts for the missing option. */
  readonly rejectOrPrompt: (message: string, missing: 'scope' | 'scenario') => never;
}

export const NO_SCENARIO =
  "Option '[reset-offsets]' requires one of the following scenarios: [[to-current], [to-earliest], [to-offset], " +
  '[shift-by], [from-file], [to-datetime], [by-duration], [to-latest]]';
const RESETTER_LOGGER = 'org.apache.kafka.tools.GroupOffsetsResetter';

/** Parses partitions such as `topic:0,2`. Throws IllegalArgumentException. */
export function parseTopicPartitions(text: string): TopicPartition[] {
  const parts = text.split(':');
  while (parts.length > 1 && parts.at(-1) === '') parts.pop();
  const [topic, numbers] = parts;
  if (parts.length !== 2 || topic === undefined || numbers === undefined) {
    throw illegalArgument(`Invalid topic arg '${text}', expected topic name and partitions`);
  }
  return numbers.split(',').map((number) => {
    if (/^[+-]?\d+$/.test(number) && Math.abs(Number(number)) <= 0x7fffffff)
      return { topic, partition: Number(number) };
    throw illegalArgument(`Invalid partition '${number}' specified in topic arg '${text}''`);
  });
}

export interface GroupPlan {
  readonly group: string;
  /** The offsets before the change. Only a terminal shows them. */
  readonly previousOffsets: OffsetsByPartitionName;
  readonly offsets: readonly PlannedOffset[];
}

/** Prompts for confirmation of the printed plans, then commits their offsets. Declining throws CANCELLED. */
export async function confirmAndSetOffsets(context: GroupsContext, plans: readonly GroupPlan[], set = setOffsets) {
  const changed = plans.filter(({ offsets }) => offsets.length > 0);
  if (changed.length === 0) return;
  if (!(await promptYesNo(context.io, 'Set these offsets?')))
    throw new CommandError('CANCELLED', 'no offsets were changed');
  for (const { group, offsets } of changed) await set(context, group, offsets);
}

export async function currentOffsets(context: GroupsContext, group: string): Promise<OffsetsByPartitionName> {
  return new Map(
    [...(await committedOffsets(context, group))].flatMap(([name, { committed }]) =>
      committed === null ? [] : [[name, committed.offset]],
    ),
  );
}

/** Prints the new offsets as a table, as CSV or as JSON. */
export async function printPlans(
  { io, json }: GroupsContext,
  request: Pick<ResetOffsetsOptions, 'exportCsv' | 'groupOptions'>,
  plans: readonly GroupPlan[],
  fixedWidths?: { readonly group: number; readonly topic: number; readonly offset: number },
): Promise<void> {
  const sorted = plans.flatMap((plan) => plan.offsets);
  if (json) {
    printJson(io, sorted);
    return;
  }
  const offsets = inKafkaOrder(plans);
  if (request.exportCsv) {
    const withGroup = request.groupOptions.length !== 1;
    io.stdout.write(`${offsets.map((planned) => csvLine(planned, withGroup)).join('')}\n`);
    return;
  }
  if (io.terminal.stdout) {
    const rows = plans.flatMap(({ group, previousOffsets, offsets }) =>
      offsets.map(({ topic, partition, offset }) => {
        const old = previousOffsets.get(partitionName(topic, partition));
        return [group, topic, `${partition}`, old === undefined ? MISSING : `${old}`, `${offset}`];
      }),
    );
    const headers = [{ title: 'Group', dropOrder: 1 }, 'Topic', 'Partition', 'Old offset', 'New offset'];
    if (rows.length > 0) await writeTable(io, headers, rows);
    return;
  }
  const groupWidth = fixedWidths?.group ?? columnWidth(15, plans, (plan) => plan.group);
  const topicWidth = fixedWidths?.topic ?? columnWidth(15, offsets, (planned) => planned.topic);
  const row = (group: string, topic: string, partition: string, offset: string) => {
    io.stdout.write(
      `\n${group.padEnd(groupWidth)} ${topic.padEnd(topicWidth)} ${partition.padEnd(10)} ${offset.padEnd(fixedWidths?.offset ?? 0)}`,
    );
  };
  if (plans.length > 0) row('GROUP', 'TOPIC', 'PARTITION', 'NEW-OFFSET');
  for (const { group, topic, partition, offset } of offsets) row(group, topic, String(partition), String(offset));
  io.stdout.write('\n');
}

/** Orders the offsets like Kafka's tool, which keeps them in Java hash maps by group and by partition. */
function inKafkaOrder(plans: readonly GroupPlan[]): PlannedOffset[] {
  return inHashMapOrder(plans, ({ group }) => group).flatMap(({ offsets }) => inPartitionHashOrder(offsets));
}

export async function setOffsets(
  { client, timeoutMs }: GroupsContext,
  group: string,
  planned: readonly PlannedOffset[],
) {
  const results = await alterConsumerGroupOffsets(client, group, planned, { timeoutMs });
  const failed = [...results].filter(([, result]) => result instanceof KafkaError);
  const error = failed[0]?.[1];
  if (error === undefined) return;
  const text = `Failed altering group offsets for the following partitions: [${failed.map(([name]) => name).join(', ')}]`;
  throw error.errorName.endsWith('_AUTHORIZATION_FAILED') ? new KafkaError(error.errorName, text) : error;
}

/** The partitions that the values of `--topic` mean. */
export async function partitionsOfTopics(context: GroupsContext, texts: readonly string[]): Promise<TopicPartition[]> {
  const partitions = texts.filter((text) => text.includes(':')).flatMap(parseTopicPartitions);
  const topicsWithoutPartitions = texts.filter((text) => !text.includes(':'));
  if (topicsWithoutPartitions.length === 0) return partitions;
  const { client, timeoutMs } = context;
  for (const [topic, result] of await describeTopics(client, topicsWithoutPartitions, { timeoutMs })) {
    if (result instanceof KafkaError) throw await withTopicName(context, [topic], result);
    for (const { partition } of result.partitions) partitions.push({ topic: result.name, partition });
  }
  return partitions;
}

/** Throws when a partition does not exist or has no leader. */
export async function checkPartitions(context: GroupsContext, partitions: readonly TopicPartition[]): Promise<void> {
  if (partitions.length === 0) return;
  const { all, withLeader } = partitionNames(
    await topicsOf(context, partitions).catch(async (error: unknown) => {
      throw await withTopicName(
        context,
        partitions.map(({ topic }) => topic),
        error,
      );
    }),
  );
  const names = partitions.map(nameOfPartition);
  const missing = names.filter((name) => !all.has(name));
  if (missing.length > 0) {
    throw namedError('UNKNOWN_TOPIC_OR_PARTITION', `The partitions "${missing.join(',')}" do not exist`);
  }
  const leaderless = names.filter((name) => !withLeader.has(name));
  if (leaderless.length > 0) {
    throw namedError('LEADER_NOT_AVAILABLE', `The partitions "${leaderless.join(',')}" have no leader`);
  }
}

type Offset = TopicPartition & { readonly offset: number };

/** The input for planning the new offsets of a group of any kind. */
export interface PlanInput extends Pick<ResetOffsetsOptions, 'groupOptions'> {
  readonly scenario: ResetScenario;
  readonly group: string;
  readonly partitions: readonly TopicPartition[];
  readonly currentOffsets: () => Promise<OffsetsByPartitionName>;
}

/** The new offsets of a group, sorted by partition. Nothing is changed. */
export async function planOffsets(context: GroupsContext, input: PlanInput): Promise<PlannedOffset[]> {
  const offsets = await newOffsets(context, input);
  return offsets
    .map(({ topic, partition, offset }) => ({ group: input.group, topic, partition, offset }))
    .sort(comparePartitions);
}

async function newOffsets(context: GroupsContext, input: PlanInput): Promise<Offset[]> {
  const { scenario, partitions } = input;
  switch (scenario.kind) {
    case 'to-offset':
      return clampToLogRange(context, partitions, () => scenario.offset);
    case 'to-earliest':
    case 'to-latest':
      return offsetsAt(context, partitions, { kind: scenario.kind });
    case 'shift-by':
      return shiftOffsets(context, await input.currentOffsets(), partitions, scenario.count);
    case 'to-datetime':
      return offsetsForTimestamp(context, partitions, parseTimeOption(scenario.kind, scenario.text));
    case 'by-duration': {
      const durationMs = parseTimeOption(scenario.kind, scenario.text);
      return offsetsForTimestamp(context, partitions, Math.floor(context.io.clock.nowMs() - durationMs));
    }
    case 'from-file':
      return fromFile(context, input, scenario.text);
    case 'to-current':
      return currentOrLatestOffsets(context, await input.currentOffsets(), partitions);
  }
}

function offsetsAt(
  context: GroupsContext,
  partitions: readonly TopicPartition[],
  spec: ResetTarget,
): Promise<NewOffset[]> {
  return resolveResetOffsets((subset, timestamp) => logOffsets(context, subset, timestamp), partitions, spec);
}

// Kafka's tool wraps a ParseException, but not the exception of Duration.parse.
export function parseTimeOption(option: 'to-datetime' | 'by-duration', text: string): number {
  try {
    return option === 'to-datetime' ? parseDateTime(text) : parseDurationMs(text);
  } catch (error) {
    if (!(error instanceof TimeFormatError)) throw error;
    // Kafka's messages do not explain the format. A terminal shows the innermost cause, so the explanation goes there.
    const cause = new Error(`--${option} was ${JSON.stringify(text)}. ${timeFormatError(option, text)}`);
    const exception = new JavaException(error.exception, error.message, { cause });
    throw error.exception === 'java.text.ParseException' ? runtimeException(exception) : exception;
  }
}

async function offsetsForTimestamp(context: GroupsContext, partitions: readonly TopicPartition[], timeMs: number) {
  const found = await offsetsAt(context, partitions, { kind: 'to-time', timeMs });
  for (const { topic, partition } of found.filter(({ requestedOffset }) => requestedOffset < 0)) {
    const message = `Partition ${partition} from topic ${topic} is empty.`;
    printMessage(context.io, `\nWarn: ${message} Falling back to latest known offset.\n`);
  }
  return found;
}

function shiftOffsets(
  context: GroupsContext,
  committed: OffsetsByPartitionName,
  partitions: readonly TopicPartition[],
  count: number,
) {
  const name = partitions.map(nameOfPartition).find((key) => !committed.has(key));
  if (name === undefined) return clampToLogRange(context, partitions, (key) => (committed.get(key) ?? 0) + count);
  throw illegalArgument(`Cannot shift offset for partition ${name} since there is no current committed offset`);
}

async function currentOrLatestOffsets(
  context: GroupsContext,
  committed: OffsetsByPartitionName,
  partitions: readonly TopicPartition[],
) {
  const missing = partitions.filter(({ topic, partition }) => !committed.has(partitionName(topic, partition)));
  const ends = await logOffsets(context, missing, OffsetSpec.LATEST);
  return partitions.map(({ topic, partition }) => {
    const name = partitionName(topic, partition);
    return { topic, partition, offset: committed.get(name) ?? ends.get(name) ?? 0 };
  });
}

async function fromFile(context: GroupsContext, { group, groupOptions }: PlanInput, path: string) {
  context.plan ??= readPlan(context, path, groupOptions);
  const plan = context.plan.get(group);
  if (plan === undefined) {
    printError(context.io, `No reset plan for group ${group} found.`);
    return [];
  }
  if (plan.some(({ offset }) => offset < 0)) throw illegalArgument('Invalid negative offset');
  const latest = new Map(plan.map((planned) => [nameOfPartition(planned), planned]));
  await failFastOnUnknownPartitions(context, plan);
  return clampToLogRange(context, [...latest.values()], (name) => latest.get(name)?.offset ?? 0);
}

function readPlan(context: GroupsContext, path: string, groups: readonly string[]): Map<string, PlannedOffset[]> {
  const byGroup = new Map<string, PlannedOffset[]>();
  const onProblem = (problem: string) => warn(context.io, `${path} ${problem}`);
  try {
    for (const planned of parsePlan(readToolFile(path, context.io), groups, onProblem))
      getOrInsert(byGroup, planned.group, () => []).push(planned);
  } catch (error) {
    throw error instanceof JavaException ? runtimeException(error) : error;
  }
  return byGroup;
}

/** Replaces offsets outside the log by the nearest end of the log, and prints a warning. */
async function clampToLogRange(
  context: GroupsContext,
  partitions: readonly TopicPartition[],
  offsetOf: (name: string) => number,
): Promise<Offset[]> {
  const found = await offsetsAt(context, partitions, { kind: 'to-offsets', offsetOf });
  for (const { topic, partition, offset, requestedOffset } of found.filter(
    (one) => one.offset !== one.requestedOffset,
  )) {
    const side = requestedOffset > offset ? 'higher than latest' : 'lower than earliest';
    const name = partitionName(topic, partition);
    const text = `New offset (${requestedOffset}) is ${side} offset for topic partition ${name}. Value will be set to ${offset}.`;
    logLine(context.io, 'WARN', text, RESETTER_LOGGER);
  }
  return found;
}
