/** The values that complete an option or an argument. */

import { silentLogger } from '../../../base/logger.ts';
import { nodeFileSystem } from '../../../base/system/files/file-system.ts';
import { defaultDirectory } from '../../../base/system/files/user-directories.ts';
import { within } from '../../../base/waiting/deadline.ts';
import { describeCluster } from '../../../client/admin/cluster/cluster.ts';
import { listGroups } from '../../../client/admin/groups/list-groups.ts';
import { AclOperation, operationOption } from '../../../client/admin/security/acls.ts';
import { ScramMechanism } from '../../../client/admin/security/scram.ts';
import { listTopics } from '../../../client/admin/topics/list-topics.ts';
import { listTransactions } from '../../../client/admin/transactions.ts';
import { KafkaClient } from '../../../client/index.ts';
import { ClusterLayout } from '../../../cluster/layout.ts';
import { localInstances } from '../../../instances/instances.ts';
import { profileNames } from '../../../instances/profile-directory.ts';
import { readAllUsers } from '../../../operations/change-users.ts';
import { mayBeListening, timeoutsOf } from '../../connection/ottla-session.ts';
import type { CommandContext } from '../../framework/context.ts';
import { LOCAL_BROKER } from '../../instances/local-broker.ts';
import { type GroupKind, kindOf } from '../../kafka/group-tools/sibling-tools.ts';
import { addressesOf, localClusters } from '../../targeting/local-default.ts';
import { clusterNamesOf } from '../../targeting/named-cluster.ts';
import { findTarget, settingsOf } from '../../targeting/target.ts';

/** The command-line context of the value being completed. */
export interface ValuePlace {
  readonly tool: string;
  /** The words before the value. */
  readonly before: readonly string[];
  /** The part of the value typed so far. */
  readonly begun: string;
  readonly io: CommandContext;
}

/** A short timeout, because the user waits for the result of the Tab key. */
const PATIENCE_MS = 500;
/** Only shell-safe names are suggested: clients choose group IDs, and the shell inserts a completion unquoted. */
const PLAIN_NAME = /^[\p{L}\p{N}_][\p{L}\p{N}_.:/@+,-]*$/u;

type Names = (admin: KafkaClient) => Promise<string[]>;

const topics: Names = async (admin) =>
  (await listTopics(admin, { timeoutMs: PATIENCE_MS, listInternal: false })).map(({ name }) => name).sort();
const groups = async (admin: KafkaClient, kind?: GroupKind): Promise<string[]> => {
  const listed = await listGroups(admin, { timeoutMs: PATIENCE_MS });
  const fitting = listed.groups.filter((group) => kind === undefined || kindOf(group) === kind);
  return fitting.map(({ groupId }) => groupId).sort();
};
const transactionalIds: Names = async (admin) => {
  const listed = await listTransactions(admin, { timeoutMs: PATIENCE_MS });
  const transactions = [...listed.values()].flatMap((result) => (result instanceof Error ? [] : result));
  return transactions.map(({ transactionalId }) => transactionalId).sort();
};
const brokers: Names = async (admin) =>
  (await describeCluster(admin, { timeoutMs: PATIENCE_MS })).nodes.map(({ id }) => String(id));
const users: Names = async (admin) => [...(await readAllUsers(admin, { timeoutMs: PATIENCE_MS })).keys()].sort();

/** The kind of groups that a tool works with; undefined when it works with all. */
function groupKindOf(tool: string): GroupKind | undefined {
  if (tool.includes('share')) return 'share';
  if (tool.includes('streams')) return 'streams';
  return tool.includes('consume') ? 'consumer' : undefined;
}

/** Reads names from the target cluster. Returns none unless the cluster responds quickly. */
async function lookUp(names: Names, { io }: ValuePlace): Promise<string[]> {
  let admin: KafkaClient | undefined;
  try {
    const target = await findTarget({}, io);
    io.target.resolved = target;
    if (!(await within(io.clock, PATIENCE_MS, mayBeListening(target.bootstrapServers, io)))) return [];
    const properties = new Map([
      ...settingsOf(target, io.cwd),
      ['bootstrap.servers', target.bootstrapServers],
      ...timeoutsOf(PATIENCE_MS),
    ]);
    const { clock, random } = io;
    admin = await KafkaClient.create('admin', properties, { clock, random, logger: silentLogger, guard: target.guard });
    return (await names(admin)).filter((name) => PLAIN_NAME.test(name));
  } catch {
    // An error message would disturb the command line, so there are just no suggestions.
    return [];
  } finally {
    admin?.close();
    // Skip the final check of the target, whose warning would also garble the command line.
    delete io.target.resolved;
  }
}

async function subjects({ before, io }: ValuePlace): Promise<string[]> {
  const { subjectsForCompletion } = await import('../schemas/session.ts');
  const at = before.findLastIndex((word) => /^--schema-registry(?:=|$)/.test(word));
  const url = at < 0 ? undefined : (/=(.*)/.exec(before[at] ?? '')?.[1] ?? before[at + 1]);
  const names = await subjectsForCompletion(url, io, 2 * PATIENCE_MS).catch(() => []);
  return names.filter((name) => PLAIN_NAME.test(name));
}

/** The IDs of the nodes in the cluster that `ottla cluster` runs. */
function clusterNodes({ io, before }: ValuePlace): string[] {
  const name = before.includes('--name') ? before[before.indexOf('--name') + 1] : undefined;
  const folder =
    localInstances(io.env).find((known) => known.name === name)?.directory ?? defaultDirectory('cluster', io.env);
  if (folder === undefined) return [];
  const layout = new ClusterLayout(folder, nodeFileSystem);
  return layout.exists() ? layout.readSpec().nodes.map(({ id }) => String(id)) : [];
}

function entityNames(place: ValuePlace): Promise<string[]> {
  const type = place.before[place.before.indexOf('--entity-type') + 1] ?? '';
  const entities: Readonly<Record<string, Names | undefined>> = { topics, groups, brokers };
  const names = entities[type.replace(/s?$/, 's')];
  return names === undefined ? Promise.resolve([]) : lookUp(names, place);
}

function instanceNames({ tool, io }: ValuePlace): string[] {
  const kindOfTool = { serve: 'broker', cluster: 'cluster' }[tool];
  return localInstances(io.env)
    .filter(({ kind, isRunning }) => (tool === 'stop' ? isRunning : (kindOfTool ?? kind) === kind))
    .map(({ name }) => name);
}

type Values = readonly string[] | ((place: ValuePlace) => readonly string[] | Promise<readonly string[]>);

const configs =
  (entity: string | undefined, form: 'name' | 'name=value'): Values =>
  async (place) =>
    (await import('./config-words.ts')).configWords(place, entity, form);
const addresses: Values = ({ io }) => [...new Set([...localClusters(io.env).map(addressesOf), LOCAL_BROKER])];

/** ottla's own commands select a completion by the name of a value, and Kafka's tools by the name of the option. */
const VALUES: Readonly<Record<string, Values>> = {
  // A new topic needs a name that does not exist yet.
  'topic --topic --topics': (place) =>
    place.tool === 'kafka-topics' && place.before.includes('--create') ? [] : lookUp(topics, place),
  'group --group --group-id': (place) => lookUp((admin) => groups(admin, groupKindOf(place.tool)), place),
  'transactional-id --transactional-id --transactionalId': (place) => lookUp(transactionalIds, place),
  'host:port --bootstrap-server': addresses,
  'profile --profile': ({ tool, before, io }) => {
    if (tool === 'compose') return [];
    return tool === 'profile' && !before.includes('use') ? profileNames(io.env) : clusterNamesOf(io.env);
  },
  'instance broker-name cluster-name': instanceNames,
  node: (place) => (place.tool === 'cluster' ? clusterNodes(place) : lookUp(brokers, place)),
  'broker-or-default': async (place) => [...(await lookUp(brokers, place)), 'default'],
  user: (place) => (place.tool === 'users' && !place.before.includes('create') ? lookUp(users, place) : []),
  principal: (place) => lookUp(users, place),
  'scram-mechanism': Object.keys(ScramMechanism),
  'acl-operation': Object.keys(AclOperation).flatMap((name) =>
    /^(?:UNKNOWN|ANY)$/.test(name) ? [] : operationOption(name),
  ),
  'acl-pattern': ['literal', 'prefixed', 'match', 'any'],
  subject: subjects,
  'schema-type': ['avro', 'protobuf', 'json'],
  shell: ['bash', 'zsh', 'fish'],
  'position offset': ['start', 'end'],
  'topic-config': configs('topic', 'name=value'),
  'topic-config-name': configs('topic', 'name'),
  'broker-config --override': configs('node', 'name=value'),
  'config --config --add-config': configs(undefined, 'name=value'),
  'config-name --delete-config': configs(undefined, 'name'),
  '--entity-name': entityNames,
  '--acknowledgement-mode': ['auto', 'sync', 'async'],
  '--election-type': ['preferred', 'unclean'],
  '--entity-type': ['topics', 'brokers', 'groups', 'users', 'clients', 'ips', 'broker-loggers', 'client-metrics'],
  '--group-protocol': ['classic', 'consumer'],
  '--isolation-level': ['read_committed', 'read_uncommitted'],
  '--offset-reset-strategy': ['earliest', 'latest'],
  '--output': ['text', 'json'],
  '--time': ['earliest', 'latest', 'max-timestamp'],
};

/** The possible values for a name of {@link VALUES}; none when they are unknown. */
export async function valuesAt(name: string, place: ValuePlace): Promise<readonly string[]> {
  const values = Object.entries(VALUES).find(([names]) => names.split(' ').includes(name))?.[1] ?? [];
  return typeof values === 'function' ? values(place) : values;
}
