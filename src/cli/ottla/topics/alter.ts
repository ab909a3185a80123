import { InvalidArgumentError } from 'commander';
import type { TopicInfo } from '../../../admin/inspect/topics.ts';
import { type AlterationReport, planAlteration } from '../../../admin/operations/alter-topics.ts';
import { type AdjustedConfigs, adjustedConfigs } from '../../../admin/operations/change-configs.ts';
import { ConfigResourceType } from '../../../client/admin/configs.ts';
import { pluralize } from '../../../common/base/text/counts.ts';
import { hintText } from '../../../common/base/text/hint.ts';
import { TOPIC_CONFIGS } from '../../../common/configs/topic-configs.ts';
import { defineCommand } from '../../framework/declaration.ts';
import { usageError } from '../../framework/error.ts';
import { option, withAliases } from '../../framework/options/option.ts';
import { collectList } from '../../framework/options/values.ts';
import { suggestOnTarget } from '../../targeting/suggested-command.ts';
import { isRetentionConfig } from '../../targeting/target-options.ts';
import { canPrompt, integerValidator, promptChoice, promptName, promptText } from '../../terminal/terminal.ts';
import {
  addHints,
  adminContextOf,
  applyChange,
  changeResult,
  type ItemOutput,
  replicasHint,
} from '../admin/changes.ts';
import { topicOptions } from '../admin/options.ts';
import type { AdminSession } from '../admin/session.ts';
import * as configs from './configs.ts';
import { selectTopics } from './names.ts';
import { parsePartitionCount, type TopicSpecOptions, topicSpecOptions } from './options.ts';
import { withTopics } from './session.ts';

interface Options extends TopicSpecOptions {
  /** The number of partitions to add. */
  readonly num?: number;
  readonly deleteConfig?: readonly string[];
}

/** The JSON result. It has only the changes that were requested and applied. */
interface Alteration {
  readonly topic: string;
  /** Null for a config that has returned to its default. */
  configs?: Record<string, string | null>;
  partitions?: number;
  replicationFactor?: number;
}

function collectConfigNames(text: string, previous: string[] = []): string[] {
  if (!/^[^=,]+(?:,[^=,]+)*$/.test(text)) throw new InvalidArgumentError('It must be the name of a config.');
  return collectList(text, previous);
}

export const alter = defineCommand({
  name: 'alter',
  aliases: ['alter-config', 'set-config', 'update'],
  summary: 'Change partitions, replication factor or configs',
  keywords: 'compact',
  arguments: { '[topic...]': 'Topics to change' },
  options: () => [
    topicSpecOptions('New total number of partitions', 'New replication factor'),
    withAliases(
      option('--delete-config <topic-config-name>', 'Reset a config to its default', collectConfigNames),
      '--delete',
    ),
    topicOptions(),
  ],
  examples: {
    'ottla topics alter orders -c retention.ms=1d': 'Set the retention to one day',
    'ottla topics alter orders --delete-config retention.ms': "Use the broker's default again",
    'ottla topics alter orders -p 6': 'Grow to six partitions',
    'ottla topics alter orders -r 3': 'Grow to three replicas',
    'ottla topics alter prices -c cleanup.policy=compact': 'Compact a topic from now on',
  },
  writes: true,
  isDestructive: (args, { config = {}, deleteConfig = [] }: Options) =>
    [...args, ...Object.entries(config).flat(), ...deleteConfig].some(isRetentionConfig),
  json: 'document',
  run: (args, options: Options, io) => withTopics(args, options, io, alterTopics),
});

export const addPartitions = defineCommand({
  name: 'add-partitions',
  summary: 'Add partitions to topics, as in rpk',
  arguments: { '[topic...]': 'Topics to change' },
  options: () => [option('-n, --num <n>', 'Number of partitions to add', parsePartitionCount), topicOptions()],
  examples: { 'ottla topics add-partitions orders -n 2': 'Add two partitions' },
  writes: true,
  json: 'document',
  hidden: true,
  run: (args, options: Options, io) =>
    withTopics(args, options, io, (session) => {
      if (options.num === undefined) throw usageError('the number of new partitions is missing', 'Add -n.');
      return alterTopics(session);
    }),
});

async function promptForChange({ admin, io }: AdminSession, topics: readonly TopicInfo[]): Promise<Options> {
  if (!canPrompt(io)) throw usageError('nothing to alter', 'Add -p, -r, -c or --delete-config.');
  const { size } = admin.metadata.brokers;
  const choices = ['a config', 'the number of partitions', ...(size > 1 ? ['the replication factor'] : [])];
  const choice = choices.indexOf(await promptChoice('What to change:', choices));
  if (choice === 2)
    return { replicationFactor: Number(await promptText('Replication factor:', undefined, integerValidator(1, size))) };
  if (choice === 1) {
    const currentCount = Math.max(...topics.map(({ partitions }) => partitions.length));
    return {
      partitions: Number(
        await promptText(`Partitions (${currentCount} now):`, undefined, integerValidator(currentCount + 1)),
      ),
    };
  }
  const known = TOPIC_CONFIGS.flatMap(({ name, internal }) => (internal ? [] : name)).sort();
  const name = await promptName('Config:', known, true);
  return { config: { [name]: await promptText(`${name}:`) } };
}

async function alterTopics(session: AdminSession<Options>) {
  const { io, options: cliOptions } = session;
  const { names, rawConfigs } = configs.splitConfigs(session.names, cliOptions.config);
  const topics = await selectTopics({ ...session, names }, 'alter');
  const hasChange =
    rawConfigs.size > 0 ||
    (cliOptions.deleteConfig ?? cliOptions.partitions ?? cliOptions.num ?? cliOptions.replicationFactor);
  const options = hasChange ? cliOptions : await promptForChange(session, topics);
  if (!hasChange) for (const [name, value] of Object.entries(options.config ?? {})) rawConfigs.set(name, value);
  const { partitions, num: addedPartitions, replicationFactor, deleteConfig: resetConfigs = [] } = options;
  const change = {
    configs: configs.normalizeConfigs(rawConfigs),
    resetConfigs,
    partitions,
    addedPartitions,
    replicationFactor,
  };
  const selected = topics.map(({ name }) => name);
  const tooManyReplicas = replicationFactor === undefined ? '' : await replicasHint(session, replicationFactor);
  const plan = await planAlteration(adminContextOf(session), selected, change).catch(
    addHints({
      'fewer-partitions': '-p takes the new total.',
      'too-many-replicas': tooManyReplicas,
      'no-leader': hintText`For details, run: [[${suggestOnTarget(io, 'ottla doctor')}]]`,
      'unknown-config':
        configs.configSuggestion(resetConfigs) ??
        hintText`For a list, run: [[${suggestOnTarget(io, `${io.name} describe -c`)}]]`,
    }),
  );
  const withAdjusted = async (report: AlterationReport) => {
    const resource = { type: ConfigResourceType.TOPIC, name: report.name };
    return { ...report, adjusted: await adjustedConfigs(session.admin, resource, report.item.ops, report) };
  };
  const applied = await applyChange(session, async () => Promise.all((await plan.apply()).map(withAdjusted)));
  configs.warnOfConfigs(io, rawConfigs);
  return changeResult(io, applied, (report) => describeAlteration(report, options, rawConfigs));
}

function describeAlteration(
  report: AlterationReport & { readonly adjusted: AdjustedConfigs },
  { partitions, num, replicationFactor }: Options,
  rawConfigs: configs.RawConfigs,
): ItemOutput<Alteration> {
  const { name: topic, item, doneParts, adjusted } = report;
  const json: Alteration = { topic };
  const clauses: string[] = [];
  if (item.ops.length > 0 && doneParts.includes('configs')) {
    const defaults = item.ops.flatMap(({ name, value }) => (value === null ? `the default ${name}` : []));
    json.configs = Object.fromEntries([...item.ops.map(({ name, value }) => [name, value]), ...adjusted]);
    if (adjusted.length > 0) clauses.push(`has ${configs.adjustedText(adjusted)}, although the change was accepted`);
    else clauses.push(`now has ${[configs.configsText(rawConfigs), ...defaults].filter(Boolean).join(', ')}`);
  }
  if ((partitions ?? num) !== undefined && doneParts.includes('partitions')) {
    json.partitions = item.newPartitions;
    const when = item.newPartitions > item.oldPartitions ? 'now' : 'already';
    clauses.push(`${when} has ${pluralize(item.newPartitions, 'partition')}`);
  }
  if (replicationFactor !== undefined && doneParts.includes('replicas')) {
    json.replicationFactor = replicationFactor;
    const factor = `replication factor ${replicationFactor}`;
    clauses.push(
      item.moves.length > 0 || item.isReassigning ? `gets ${factor}, in the background` : `already has ${factor}`,
    );
  }
  return {
    json,
    text: clauses.map((clause) => `Topic ${topic} ${clause}.`),
    hint: configs.configHint(rawConfigs, report),
  };
}
