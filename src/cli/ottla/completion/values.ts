/** The values that complete an option or an argument. */

import { readAllUsers } from '../../../admin/operations/change-users.ts';
import { describeCluster } from '../../../client/admin/cluster/cluster.ts';
import { listGroups } from '../../../client/admin/groups/list-groups.ts';
import { AclOperation, operationOption } from '../../../client/admin/security/acls.ts';
import { ScramMechanism } from '../../../client/admin/security/scram.ts';
import { listTopics } from '../../../client/admin/topics/list-topics.ts';
import { listTransactions } from '../../../client/admin/transactions.ts';
import { KafkaClient } from '../../../client/index.ts';
import { withTimeout } from '../../../common/base/async/deadline.ts';
import { silentLogger } from '../../../common/base/logger.ts';
import { nodeFileSystem } from '../../../common/base/system/files/file-system.ts';
import { defaultDirectory } from '../../../common/base/system/files/user-directories.ts';
import { localInstances } from '../../../instances/instances.ts';
import { profileNames } from '../../../instances/profile-directory.ts';
import { ClusterLayout } from '../../../local/cluster/layout.ts';
import { adminTimeoutProperties, mayBeListening } from '../../connection/ottla-session.ts';
import type { CommandContext } from '../../framework/context.ts';
import { LOCAL_BROKER } from '../../targeting/local-broker.ts';
import { addressesOf, localClusters } from '../../targeting/local-default.ts';
import { clusterNamesOf } from '../../targeting/named-cluster.ts';
import { type GroupKind, groupKindOfListing } from '../../targeting/sibling-tools.ts';
import { findTarget, settingsOf } from '../../targeting/target.ts';

/** The command-line context of the value being completed. */
export interface CompletionContext {
  readonly tool: string;
  /** The words before the value. */
  readonly precedingWords: readonly string[];
  /** The part of the value typed so far. */
  readonly prefix: string;
  readonly io: CommandContext;
}

/** A short timeout, because the user waits for the result of the Tab key. */
const LOOKUP_TIMEOUT_MS = 500;
/** Only shell-safe names are suggested: clients choose group IDs, and the shell inserts a completion unquoted. */
const SHELL_SAFE_NAME = /^[\p{L}\p{N}_][\p{L}\p{N}_.:/@+,-]*$/u;

type NameLookup = (admin: KafkaClient) => Promise<string[]>;

const topics: NameLookup = async (admin) =>
  (await listTopics(admin, { timeoutMs: LOOKUP_TIMEOUT_MS, listInternal: false })).map(({ name }) => name).sort();
const groups = async (admin: KafkaClient, kind?: GroupKind): Promise<string[]> => {
  const result = await listGroups(admin, { timeoutMs: LOOKUP_TIMEOUT_MS });
  const matching = result.groups.filter((group) => kind === undefined || groupKindOfListing(group) === kind);
  return matching.map(({ groupId }) => groupId).sort();
};
const transactionalIds: NameLookup = async (admin) => {
  const result = await listTransactions(admin, { timeoutMs: LOOKUP_TIMEOUT_MS });
  const transactions = [...result.values()].flatMap((brokerResult) =>
    brokerResult instanceof Error ? [] : brokerResult,
  );
  return transactions.map(({ transactionalId }) => transactionalId).sort();
};
const brokers: NameLookup = async (admin) =>
  (await describeCluster(admin, { timeoutMs: LOOKUP_TIMEOUT_MS })).nodes.map(({ id }) => String(id));
const users: NameLookup = async (admin) =>
  [...(await readAllUsers(admin, { timeoutMs: LOOKUP_TIMEOUT_MS })).keys()].sort();

/** The kind of groups that a tool works with; undefined when it works with all. */
function groupKindOf(tool: string): GroupKind | undefined {
  if (tool.includes('share')) return 'share';
  if (tool.includes('streams')) return 'streams';
  return tool.includes('consume') ? 'consumer' : undefined;
}

/** Reads names from the target cluster. Returns none unless the cluster responds quickly. */
async function lookUp(names: NameLookup, { io }: CompletionContext): Promise<string[]> {
  let admin: KafkaClient | undefined;
  try {
    const target = await findTarget({}, io);
    io.target.resolved = target;
    if (!(await withTimeout(io.clock, LOOKUP_TIMEOUT_MS, mayBeListening(target.bootstrapServers, io)))) return [];
    const properties = new Map([
      ...settingsOf(target, io.cwd),
      ['bootstrap.servers', target.bootstrapServers],
      ...adminTimeoutProperties(LOOKUP_TIMEOUT_MS),
    ]);
    const { clock, random } = io;
    admin = await KafkaClient.create('admin', properties, { clock, random, logger: silentLogger, guard: target.guard });
    return (await names(admin)).filter((name) => SHELL_SAFE_NAME.test(name));
  } catch {
    // An error message would disturb the command line, so there are just no suggestions.
    return [];
  } finally {
    admin?.close();
    // Skip the final check of the target, whose warning would also garble the command line.
    delete io.target.resolved;
  }
}

async function subjects({ precedingWords, io }: CompletionContext): Promise<string[]> {
  const { subjectsForCompletion } = await import('../schemas/session.ts');
  const index = precedingWords.findLastIndex((word) => /^--schema-registry(?:=|$)/.test(word));
  const url = index < 0 ? undefined : (/=(.*)/.exec(precedingWords[index] ?? '')?.[1] ?? precedingWords[index + 1]);
  const names = await subjectsForCompletion(url, io, 2 * LOOKUP_TIMEOUT_MS).catch(() => []);
  return names.filter((name) => SHELL_SAFE_NAME.test(name));
}

/** The IDs of the nodes in the cluster that `ottla cluster` runs. */
function clusterNodes({ io, precedingWords }: CompletionContext): string[] {
  const name = precedingWords.includes('--name') ? precedingWords[precedingWords.indexOf('--name') + 1] : undefined;
  const directory =
    localInstances(io.env, { names: [name] }).find((instance) => instance.name === name)?.directory ??
    defaultDirectory('cluster', io.env);
  if (directory === undefined) return [];
  const layout = new ClusterLayout(directory, nodeFileSystem);
  return layout.exists() ? layout.readSpec().nodes.map(({ id }) => String(id)) : [];
}

function entityNames(context: CompletionContext): Promise<string[]> {
  const type = context.precedingWords[context.precedingWords.indexOf('--entity-type') + 1] ?? '';
  const entities: Readonly<Record<string, NameLookup | undefined>> = { topics, groups, brokers };
  const names = entities[type.replace(/s?$/, 's')];
  return names === undefined ? Promise.resolve([]) : lookUp(names, context);
}

function instanceNames({ tool, io }: CompletionContext): string[] {
  const kindOfTool = { serve: 'broker', cluster: 'cluster' }[tool];
  return localInstances(io.env)
    .filter(({ kind, isRunning }) => (tool === 'stop' ? isRunning : (kindOfTool ?? kind) === kind))
    .map(({ name }) => name);
}

type Completer = readonly string[] | ((context: CompletionContext) => readonly string[] | Promise<readonly string[]>);

const configs =
  (entity: string | undefined, form: 'name' | 'name=value'): Completer =>
  async (context) =>
    (await import('./config-candidates.ts')).configCandidates(context, entity, form);
const addresses: Completer = ({ io }) => [...new Set([...localClusters(io.env).map(addressesOf), LOCAL_BROKER])];

/** Keys are space-separated names: the value's placeholder for ottla's own commands, the option for Kafka's tools. */
const COMPLETERS: Readonly<Record<string, Completer>> = {
  // A new topic needs a name that does not exist yet.
  'topic --topic --topics': (context) =>
    context.tool === 'kafka-topics' && context.precedingWords.includes('--create') ? [] : lookUp(topics, context),
  'group --group --group-id': (context) => lookUp((admin) => groups(admin, groupKindOf(context.tool)), context),
  'transactional-id --transactional-id --transactionalId': (context) => lookUp(transactionalIds, context),
  'host:port --bootstrap-server': addresses,
  'profile --profile': ({ tool, precedingWords, io }) => {
    if (tool === 'compose') return [];
    return tool === 'profile' && !precedingWords.includes('use') ? profileNames(io.env) : clusterNamesOf(io.env);
  },
  'instance broker-name cluster-name': instanceNames,
  node: (context) => (context.tool === 'cluster' ? clusterNodes(context) : lookUp(brokers, context)),
  'broker-or-default': async (context) => [...(await lookUp(brokers, context)), 'default'],
  user: (context) =>
    context.tool === 'users' && !context.precedingWords.includes('create') ? lookUp(users, context) : [],
  principal: (context) => lookUp(users, context),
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

/** The possible values for a placeholder or option name; none when they are unknown. */
export async function completeValue(name: string, context: CompletionContext): Promise<readonly string[]> {
  const values = Object.entries(COMPLETERS).find(([names]) => names.split(' ').includes(name))?.[1] ?? [];
  return typeof values === 'function' ? values(context) : values;
}
