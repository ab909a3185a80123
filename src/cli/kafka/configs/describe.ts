import { describeCluster } from '../../../client/admin/cluster/cluster.ts';
import {
  type ConfigEntry,
  ConfigResourceType,
  ConfigSource,
  listConfigResources,
} from '../../../client/admin/configs.ts';
import { listGroups } from '../../../client/admin/groups/list-groups.ts';
import { describeClientQuotas } from '../../../client/admin/security/quotas.ts';
import { describeUserScramCredentials, ScramMechanism } from '../../../client/admin/security/scram.ts';
import { listTopics } from '../../../client/admin/topics/list-topics.ts';
import type { KafkaClient } from '../../../client/index.ts';
import { inHashMapOrder } from '../../../common/base/java/hash.ts';
import { javaDouble } from '../../../common/base/java/numbers.ts';
import { KafkaError } from '../../../common/base/kafka-error.ts';
import { safeLine } from '../../../common/base/text/escape.ts';
import type { CommandContext } from '../../framework/context.ts';
import { printLine, printMessage } from '../../framework/render.ts';
import { javaClassOf, javaMessageOf } from '../../java/errors.ts';
import { isTerminalOutput, writeTable } from '../../terminal/terminal.ts';
import { addressOf, withAdmin, withExecutionException } from '../admin/admin-session.ts';
import { unavailableBrokerMessage } from '../admin/not-found-messages.ts';
import { printProblem } from '../output/failures.ts';
import { printJson } from '../output/json-output.ts';
import { type Entities, singularOf } from './entities.ts';
import type { ConfigsCommandLine } from './options.ts';
import { quotaFilter } from './quotas.ts';
import { configsOf, isResourceType, type ResourceEntityType } from './resources.ts';

const SOURCE_NAMES: ReadonlyMap<number, string> = new Map(
  Object.entries(ConfigSource).map(([name, number]) => [number, name]),
);

/** The groups that have configs; undefined when the cluster cannot list them. */
async function groupsWithConfigs(admin: KafkaClient): Promise<string[] | undefined> {
  try {
    return (await listConfigResources(admin, [ConfigResourceType.GROUP])).map(({ name }) => name);
  } catch (error) {
    const cannotList =
      error instanceof KafkaError && ['UNSUPPORTED_VERSION', 'CLUSTER_AUTHORIZATION_FAILED'].includes(error.errorName);
    if (cannotList) return undefined;
    throw error;
  }
}

/** All existing entities of a type. For brokers, the cluster-wide default is missing, because it has no name. */
async function listEntityNames(admin: KafkaClient, type: ResourceEntityType): Promise<string[]> {
  switch (type) {
    case 'topics':
      return (await listTopics(admin, { listInternal: true })).map(({ name }) => name);
    case 'brokers':
    case 'broker-loggers':
      return (await describeCluster(admin)).nodes.map(({ id }) => String(id));
    case 'client-metrics':
      return (await listConfigResources(admin, [ConfigResourceType.CLIENT_METRICS])).map(({ name }) => name);
    case 'groups': {
      const { groups, errors } = await listGroups(admin);
      if (errors[0] !== undefined) throw errors[0];
      return [...new Set([...groups.map(({ groupId }) => groupId), ...((await groupsWithConfigs(admin)) ?? [])])];
    }
  }
}

const CONFIG_COLUMNS = ['Config', { title: 'Value', shorten: 'end' }, { title: 'Set by', dropOrder: 1 }] as const;

function entryLine({ name, value, isSensitive, synonyms }: ConfigEntry): string {
  const texts = synonyms.map((item) => `${SOURCE_NAMES.get(item.source) ?? 'UNKNOWN'}:${item.name}=${item.value}`);
  return `  ${name}=${value} sensitive=${isSensitive} synonyms={${texts.join(', ')}}\n`;
}

function heading(type: ResourceEntityType, name: string, all: boolean): string {
  if (name === '') return `Default configs for ${type} in the cluster are:\n`;
  return `${all ? 'All' : 'Dynamic'} configs for ${singularOf(type)} ${name} are:\n`;
}

async function printEntity(
  type: ResourceEntityType,
  name: string,
  entries: ConfigEntry[],
  line: ConfigsCommandLine,
  io: CommandContext,
) {
  io.stdout.write(heading(type, io.terminal.stdout ? safeLine(name) : name, line.has('all')));
  if (!io.terminal.stdout) {
    for (const entry of entries) io.stdout.write(entryLine(entry));
    return;
  }
  if (entries.length === 0) {
    io.stdout.write('none; --all also shows the defaults\n');
    return;
  }
  const rows = entries.map((entry) => [
    entry.name,
    entry.isSensitive ? '(hidden)' : String(entry.value),
    (SOURCE_NAMES.get(entry.source) ?? 'UNKNOWN').toLowerCase().replaceAll('_', ' '),
  ]);
  await writeTable(io, CONFIG_COLUMNS, rows);
}

async function describeResources(
  admin: KafkaClient,
  type: ResourceEntityType,
  name: string | undefined,
  line: ConfigsCommandLine,
  io: CommandContext,
): Promise<void> {
  const all = line.has('all');
  if (name !== undefined && name !== '' && !all) {
    const known = await withExecutionException(listEntityNames(admin, type));
    if (!known.includes(name)) {
      const isBroker = type === 'brokers' || type === 'broker-loggers';
      const reason = isBroker && isTerminalOutput(io) ? await unavailableBrokerMessage(admin, name) : undefined;
      if (line.output === 'json') printJson(io, []);
      else if (reason !== undefined) printProblem(io, reason);
      else printLine(io, `The ${singularOf(type)} '${name}' doesn't exist and doesn't have dynamic config.`);
      return;
    }
  }
  let names = name === undefined ? await withExecutionException(listEntityNames(admin, type)) : [name];
  if (name === undefined && (type === 'brokers' || type === 'broker-loggers')) names = [...names, ''];
  // Kafka's ConfigCommand goes through the HashMap of listTopics, which is filled in the order of the response.
  if (type === 'topics' && line.output === 'text' && !isTerminalOutput(io))
    names = inHashMapOrder(name === undefined ? [...admin.metadata.topics.keys()] : names, (topic) => topic);
  const documents: unknown[] = [];
  for (const entity of names) {
    const entries = await configsOf(admin, type, entity, all);
    if (line.output === 'text') await printEntity(type, entity, entries, line, io);
    else documents.push({ entityType: type, entityName: entity === '' ? null : entity, configs: entries.map(asJson) });
  }
  if (line.output === 'json') printJson(io, documents);
}

function asJson({ name, value, source, isSensitive, isReadOnly, synonyms }: ConfigEntry): unknown {
  return {
    name,
    value,
    source: SOURCE_NAMES.get(source) ?? 'UNKNOWN',
    isSensitive,
    isReadOnly,
    synonyms: synonyms.map((synonym) => ({ ...synonym, source: SOURCE_NAMES.get(synonym.source) ?? 'UNKNOWN' })),
  };
}

const ENTITY_LABELS = [
  ['user', 'user-principal'],
  ['client-id', 'client-id'],
  ['ip', 'ip'],
] as const;

function entityText(entity: ReadonlyMap<string, string | null>): string {
  return ENTITY_LABELS.filter(([type]) => entity.has(type))
    .map(([type, label]) => {
      const name = entity.get(type);
      return name === null || name === undefined ? `the default ${label}` : `${label} '${name}'`;
    })
    .join(', ');
}

async function describeQuotas(
  admin: KafkaClient,
  entities: Entities,
  line: ConfigsCommandLine,
  io: CommandContext,
): Promise<unknown[]> {
  const quotas = await withExecutionException(describeClientQuotas(admin, quotaFilter(entities), { strict: true }));
  if (line.output === 'json') {
    return quotas.map(({ entity, values }) => ({
      entity: Object.fromEntries(entity),
      quotas: Object.fromEntries(values),
    }));
  }
  for (const { entity, values } of quotas) {
    const texts = [...values].map(([name, value]) => `${name}=${javaDouble(value)}`);
    printLine(io, `Quota configs for ${entityText(entity)} are ${texts.join(', ')}`);
  }
  return [];
}

const MECHANISM_NAMES: ReadonlyMap<number, string> = new Map(
  Object.entries(ScramMechanism).map(([name, number]) => [number, name]),
);

async function describeCredentials(
  admin: KafkaClient,
  users: readonly string[],
  line: ConfigsCommandLine,
  io: CommandContext,
): Promise<unknown[]> {
  const documents: unknown[] = [];
  for (const [user, infos] of await withExecutionException(describeUserScramCredentials(admin, users))) {
    if (infos instanceof KafkaError) {
      // A user without credentials is skipped; other errors are printed.
      if (infos.errorName === 'RESOURCE_NOT_FOUND') continue;
      const className = javaClassOf(infos).split('.').at(-1);
      printMessage(
        io,
        `Error retrieving SCRAM credential configs for user-principal '${user}': ${className}: ${javaMessageOf(infos)}\n`,
      );
      continue;
    }
    const texts = infos.map(
      ({ mechanism, iterations }) => `${MECHANISM_NAMES.get(mechanism)}=iterations=${iterations}`,
    );
    if (line.output === 'text') {
      printLine(io, `SCRAM credential configs for user-principal '${user}' are ${texts.join(', ')}`);
    } else documents.push({ user, credentials: infos });
  }
  return documents;
}

/** Runs `--describe`. Throws JavaException, or a KafkaError as the cause of an ExecutionException. */
export async function describe(line: ConfigsCommandLine, entities: Entities, io: CommandContext): Promise<void> {
  await withAdmin(io, addressOf(line), async (admin) => {
    const [type] = entities.types;
    if (isResourceType(type)) {
      await describeResources(admin, type, entities.names[0], line, io);
      return;
    }
    const documents = await describeQuotas(admin, entities, line, io);
    const hasCredentials = type !== 'ips' && !entities.types.includes('clients') && !entities.names.includes('');
    if (hasCredentials) documents.push(...(await describeCredentials(admin, entities.names, line, io)));
    if (line.output === 'json') printJson(io, documents);
  });
}
