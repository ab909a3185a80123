import { AlterConfigOpType, ConfigResourceType, incrementalAlterConfigs } from '../../../client/admin/configs.ts';
import {
  describeTopics,
  describeTopicsById,
  type TopicDescription,
} from '../../../client/admin/topics/describe-topics.ts';
import { listTopics, type TopicListing } from '../../../client/admin/topics/list-topics.ts';
import {
  createPartitions,
  createTopics,
  deleteTopics,
  type NewPartitions,
} from '../../../client/admin/topics/topic-changes.ts';
import { unwrapResults } from '../../../client/results.ts';
import { KafkaError } from '../../../common/base/kafka-error.ts';
import { closestName } from '../../../common/base/text/closest.ts';
import type { Message } from '../../../common/base/text/hint.ts';
import { isUuid, ZERO_UUID } from '../../../common/base/uuid.ts';
import type { CommandContext } from '../../framework/context.ts';
import { CommandError } from '../../framework/error.ts';
import { printMessage } from '../../framework/render.ts';
import { topicElsewhereHint } from '../../instances/running-elsewhere.ts';
import { illegalArgument, JavaException } from '../../java/errors.ts';
import { uuidFromJavaText } from '../../java/uuid.ts';
import { withProgress } from '../../terminal/progress.ts';
import { writeTable } from '../../terminal/terminal.ts';
import { type AdminActionContext, addressOf, runAdminCommand } from '../admin/admin-session.ts';
import { checkTopicConfigNames, checkTopicConfigs } from '../admin/topic-config-check.ts';
import { TopicFilter } from '../admin/topic-filter.ts';
import { printJson } from '../output/json-output.ts';
import type { TopicsAction } from './command.ts';
import { printDescriptions } from './describe.ts';
import { altersConfigs, type TopicsCommandLine } from './options.ts';
import { parseReplicaAssignment, parseTopicConfigs } from './values.ts';

/** Kafka's tool reports an exceeded `controller_mutation_rate` at once. */
const NO_QUOTA_RETRY = { retryOnQuotaViolation: false };

type ActionContext = AdminActionContext<TopicsCommandLine>;

const COLLISION_WARNING =
  "WARNING: Due to limitations in metric names, topics with a period ('.') or underscore ('_') could collide. " +
  'To avoid issues it is best to use either, but not both.\n';

function topicsLabel(names: readonly string[]): string {
  return names.length === 1 ? `topic ${names[0]}` : `${names.length} topics`;
}

async function matchingTopics({ line, admin }: ActionContext): Promise<TopicListing[]> {
  const excludeInternal = line.has('exclude-internal');
  const pattern = line.valueOf('topic');
  const topics = await listTopics(admin, { listInternal: !excludeInternal });
  const filter = pattern === undefined ? undefined : new TopicFilter(pattern);
  return topics
    .filter(({ name }) => filter?.allows(name, excludeInternal) ?? true)
    .sort((a, b) => (a.name < b.name ? -1 : 1));
}

/** Builds Kafka's error. Its cause is a simpler message that suggests a topic with a similar name. */
async function missingTopic({ admin, io }: ActionContext, pattern: string): Promise<JavaException> {
  const topics = io.terminal.stderr ? await listTopics(admin, { listInternal: false }) : [];
  const similar = closestName(
    pattern,
    topics.map(({ name }) => name),
  );
  const hint = topicElsewhereHint(pattern, io) ?? (similar && `Did you mean ${similar}?`);
  const aclSuffix = io.terminal.stderr
    ? await (await import('../../connection/security/hidden-topics.ts')).hiddenByAclsSuffix(admin)
    : '';
  return new JavaException('java.lang.IllegalArgumentException', `Topic '${pattern}' does not exist as expected`, {
    cause: new CommandError(
      'UNKNOWN_TOPIC_OR_PARTITION',
      `there is no topic ${pattern}${aclSuffix}.${hint ? ` ${hint}` : ''}`,
    ),
  });
}

/** Returns the topics that match the pattern. Throws when there is none, unless `--if-exists` is set. */
async function requiredTopics(context: ActionContext): Promise<string[]> {
  const names = (await matchingTopics(context)).map(({ name }) => name);
  const pattern = context.line.valueOf('topic');
  if (names.length === 0 && pattern !== undefined && !context.line.has('if-exists')) {
    throw await missingTopic(context, pattern);
  }
  return names;
}

async function create({ line, admin, io }: ActionContext): Promise<void> {
  const name = line.valueOf('topic') ?? '';
  const numPartitions = line.integerOf('partitions');
  const replicationFactor = line.integerOf('replication-factor');
  const assignment = line.valueOf('replica-assignment');
  const replicaAssignments = assignment === undefined ? undefined : parseReplicaAssignment(assignment);
  const configs = parseTopicConfigs(line.explicitValuesOf('config'));
  checkTopicConfigs(configs);
  if (/[._]/.test(name)) printMessage(io, COLLISION_WARNING);
  if (replicationFactor !== undefined && (replicationFactor < 1 || replicationFactor > 32_767)) {
    throw illegalArgument('The replication factor must be between 1 and 32767 inclusive');
  }
  if (numPartitions !== undefined && numPartitions < 1) throw illegalArgument('The partitions must be greater than 0');
  if (name === '') {
    throw new KafkaError('INVALID_TOPIC_EXCEPTION', `The given topic name '' cannot be represented in a request.`);
  }
  const topic = { name, numPartitions, replicationFactor, replicaAssignments, configs };
  const results = await withProgress(io, { label: `Creating topic ${name}` }, () =>
    createTopics(admin, [topic], NO_QUOTA_RETRY),
  );
  const result = results.get(name);
  if (result instanceof KafkaError) {
    if (result.errorName === 'TOPIC_ALREADY_EXISTS' && line.has('if-not-exists')) return;
    throw result;
  }
  if (line.output === 'json') printJson(io, { topic: name, ...result });
  else io.stdout.write(`Created topic ${name}.\n`);
}

async function emptyListMessage({ admin, line, io }: ActionContext): Promise<Message> {
  const { aclsMayHideTopics, noTopicsMessage } = await import('../../connection/security/hidden-topics.ts');
  if (!line.has('topic')) return noTopicsMessage(admin, io.calledAs, io);
  return `No topic ${(await aclsMayHideTopics(admin)) ? 'that you may see ' : ''}is named ${line.valueOf('topic')}.`;
}

async function list(context: ActionContext): Promise<void> {
  const topics = await matchingTopics(context);
  if (context.line.output === 'json') printJson(context.io, topics);
  else if (context.io.terminal.stdout) {
    const rows = topics.map(({ name }) => [name]);
    await writeTable(context.io, ['Topic'], rows, rows.length === 0 ? await emptyListMessage(context) : '');
  } else context.io.stdout.write(`${topics.map(({ name }) => name).join('\n')}\n`);
}

async function alterConfigs({ line, admin, io }: ActionContext, topics: readonly string[]): Promise<void> {
  const added = parseTopicConfigs(line.explicitValuesOf('config'));
  const deleted = new Set(line.explicitValuesOf('delete-config').map((name) => name.trim()));
  checkTopicConfigs(added);
  checkTopicConfigNames(deleted);
  const ops = [
    ...[...added].flatMap(([name, value]) => (deleted.has(name) ? [] : { name, op: AlterConfigOpType.SET, value })),
    ...[...deleted].map((name) => ({ name, op: AlterConfigOpType.DELETE, value: '' })),
  ];
  for (const name of topics) {
    const [error] = await incrementalAlterConfigs(admin, [{ resource: { type: ConfigResourceType.TOPIC, name }, ops }]);
    if (error !== undefined) throw error;
    io.stdout.write(`Updated config for topic ${name}.\n`);
  }
}

async function alter(context: ActionContext): Promise<void> {
  const { line, admin, io } = context;
  const totalCount = line.integerOf('partitions');
  const assignment = line.valueOf('replica-assignment');
  const replicaAssignments = assignment === undefined ? undefined : parseReplicaAssignment(assignment);
  const names = await requiredTopics(context);
  if (names.length === 0) return;
  if (altersConfigs(line, io)) await alterConfigs(context, names);
  if (totalCount === undefined) {
    if (line.output === 'json') printJson(io, { altered: names });
    return;
  }
  const changes = new Map<string, NewPartitions>();
  const described = [...unwrapResults(await describeTopics(admin, names)).values()];
  for (const { name, partitions } of described) {
    const added =
      replicaAssignments === undefined ? undefined : [...replicaAssignments.values()].slice(partitions.length);
    changes.set(name, { totalCount, newAssignments: added });
  }
  unwrapResults(
    await withProgress(io, { label: `Extending ${topicsLabel(names)}` }, () =>
      createPartitions(admin, changes, NO_QUOTA_RETRY),
    ),
  );
  if (line.output === 'json') printJson(io, { altered: names, partitions: totalCount });
}

async function remove(context: ActionContext): Promise<void> {
  const { line, admin, io } = context;
  const names = await requiredTopics(context);
  if (names.length === 0) return;
  unwrapResults(
    await withProgress(io, { label: `Deleting ${topicsLabel(names)}` }, () =>
      deleteTopics(admin, names, NO_QUOTA_RETRY),
    ),
  );
  if (line.output === 'json') printJson(io, { deleted: names });
}

async function describeById(context: ActionContext, topicId: string): Promise<TopicDescription[]> {
  const listings = await listTopics(context.admin, { listInternal: !context.line.has('exclude-internal') });
  if (!listings.some((listing) => listing.topicId === topicId)) {
    if (context.line.has('if-exists')) return [];
    throw illegalArgument(`TopicId '${topicId}' does not exist as expected`);
  }
  return [...unwrapResults(await describeTopicsById(context.admin, [topicId])).values()];
}

async function describe(context: ActionContext): Promise<void> {
  const { line, admin } = context;
  const idText = line.valueOf('topic-id');
  const topicId = idText === undefined ? ZERO_UUID : isUuid(idText) ? idText : uuidFromJavaText(idText);
  let descriptions: TopicDescription[];
  if (topicId !== ZERO_UUID) descriptions = await describeById(context, topicId);
  else {
    const names = await requiredTopics(context);
    const partitionSizeLimit = line.integerOf('partition-size-limit-per-response') ?? 2000;
    descriptions =
      names.length === 0 ? [] : [...unwrapResults(await describeTopics(admin, names, { partitionSizeLimit })).values()];
  }
  await printDescriptions(context, descriptions);
}

const HANDLERS: Readonly<Record<TopicsAction, (context: ActionContext) => Promise<void>>> = {
  create,
  list,
  alter,
  describe,
  delete: remove,
};

/** Runs the action. An error is printed on stdout and logged on stderr, like in Kafka's tool. */
export async function runAction(action: TopicsAction, line: TopicsCommandLine, io: CommandContext): Promise<void> {
  return runAdminCommand(io, addressOf(line), 'topic command', 'org.apache.kafka.tools.TopicCommand', async (admin) => {
    await HANDLERS[action]({ line, admin, io });
  });
}
