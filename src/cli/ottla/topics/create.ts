import { nameText } from '../../../admin/inspect/format.ts';
import { type CreationReport, isTopicExistsError, planTopicCreation } from '../../../admin/operations/create-topics.ts';
import { requireLiveBrokers } from '../../../admin/operations/replicas.ts';
import { pluralize } from '../../../common/base/text/counts.ts';
import { hintText } from '../../../common/base/text/hint.ts';
import { defineCommand } from '../../framework/declaration.ts';
import { CommandError, usageError } from '../../framework/error.ts';
import { option } from '../../framework/options/option.ts';
import { warn } from '../../framework/warnings.ts';
import { suggestOnTarget } from '../../targeting/suggested-command.ts';
import { promptForNewTopic, validateNewTopicName } from '../../terminal/new-topic.ts';
import { withProgress } from '../../terminal/progress.ts';
import { canPrompt } from '../../terminal/terminal.ts';
import {
  addHints,
  adminContextOf,
  applyChange,
  changeResult,
  type ItemOutput,
  nullIfOutcomeUnknown,
  replicasHint,
} from '../admin/changes.ts';
import { topicOptions, unsupportedOption } from '../admin/options.ts';
import type { AdminSession } from '../admin/session.ts';
import { configHint, configsText, normalizeConfigs, type RawConfigs, splitConfigs, warnOfConfigs } from './configs.ts';
import { type TopicSpecOptions, topicSpecOptions } from './options.ts';
import { withTopics } from './session.ts';

interface Options extends TopicSpecOptions {
  readonly ifNotExists?: true;
}

interface Creation {
  readonly topic: string;
  /** Null when the outcome is unknown. */
  readonly created: boolean | null;
  readonly topicId?: string | undefined;
  /** Null when the broker does not report it: before Kafka 2.4, or to a user who may not describe configs. */
  readonly partitions?: number | null;
  readonly replicationFactor?: number | null;
}

export const create = defineCommand({
  name: 'create',
  aliases: ['add', 'new'],
  summary: 'Create topics',
  arguments: { '[name...]': 'Names of the new topics' },
  options: () => [
    topicSpecOptions("Number of partitions (default: the broker's)", "Replication factor (default: the broker's)"),
    option('--if-not-exists', 'Succeed if a topic already exists'),
    unsupportedOption('--compact', 'For a compacted topic, add: -c cleanup.policy=compact'),
    unsupportedOption('-k, --kv', 'To set a config, add: -c NAME=VALUE'),
    topicOptions(),
  ],
  examples: {
    'ottla topics create orders -p 3': 'Create a topic with three partitions',
    'ottla topics create payments -r 3': 'Create a topic with three replicas of each partition',
    'ottla topics create prices -c cleanup.policy=compact': 'Create a compacted topic',
    'ottla topics create audit -c retention.ms=7d': 'Create a topic with a retention of seven days',
  },
  writes: true,
  json: 'document',
  run: (args, options: Options, io) => withTopics(args, options, io, createTopics),
});

async function createTopics(session: AdminSession<Options>) {
  const { admin, io, initialMetadata, options } = session;
  const { names, rawConfigs } = splitConfigs(session.names, options.config);
  if (names.length === 0 && !canPrompt(io))
    throw usageError('the topic is missing', hintText`Name it: [[${suggestOnTarget(io, `${io.name} create NAME`)}]]`);
  for (const name of names) {
    const hint = validateNewTopicName(name, []);
    if (hint) throw new CommandError('INVALID_TOPIC_EXCEPTION', `invalid topic name ${nameText(name)}`, { hint });
  }
  const prompted =
    names.length === 0 ? await promptForNewTopic(admin, [...initialMetadata.topics.keys()], options) : undefined;
  const { partitions: numPartitions, replicationFactor } = { ...options, ...prompted };
  const configs = normalizeConfigs(rawConfigs);
  const topics = (prompted ? [prompted.name] : names).map((name) => ({
    name,
    numPartitions,
    replicationFactor,
    configs,
  }));

  const context = adminContextOf(session);
  const applied = await withProgress(io, { label: 'Creating' }, async () =>
    applyChange(session, (await planTopicCreation(context, topics, options)).apply),
  );
  const lacksBrokers = ({ outcome, failure }: CreationReport): boolean =>
    outcome === 'refused' && failure?.errorName === 'INVALID_REPLICATION_FACTOR';
  if (applied.reports.every(lacksBrokers)) {
    const hints = { 'too-many-replicas': await replicasHint(session, replicationFactor) };
    await requireLiveBrokers(context, replicationFactor).catch(addHints(hints));
  }

  const number = names.slice(1).find((name) => /^\d+$/.test(name));
  if (number !== undefined && numPartitions === undefined)
    warn(io, `${number} is taken as the name of a topic. For the number of partitions, use: -p ${number}`);
  warnOfConfigs(io, rawConfigs);
  return changeResult(io, applied, (report) => describeCreation(report, rawConfigs));
}

function describeCreation(report: CreationReport, rawConfigs: RawConfigs): ItemOutput<Creation> {
  const { name: topic, created, failure } = report;
  if (created === undefined) {
    const json = { topic, created: nullIfOutcomeUnknown(report, false) };
    if (failure === undefined) return { json, text: `Topic ${topic} already exists.` };
    if (report.isBeingDeleted)
      return { json, hint: 'Its deletion ends when all its replicas are online. Try again then.' };
    return {
      json,
      hint: isTopicExistsError(failure) ? 'Use alter, or add --if-not-exists.' : configHint(rawConfigs, report),
    };
  }
  const partitions = created.numPartitions > 0 ? created.numPartitions : null;
  const replicationFactor = created.replicationFactor > 0 ? created.replicationFactor : null;
  const layout = partitions ? ` with ${pluralize(partitions, 'partition')}` : '';
  const replicas = created.replicationFactor > 1 ? ` and replication factor ${replicationFactor}` : '';
  const hasUnit = [...normalizeConfigs(rawConfigs)].some(([name, value]) => value !== rawConfigs.get(name));
  return {
    json: { topic, created: true, topicId: created.topicId, partitions, replicationFactor },
    text: `Created topic ${topic}${layout}${replicas}.${hasUnit ? ` It has ${configsText(rawConfigs)}.` : ''}`,
  };
}
