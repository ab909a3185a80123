import type { ScramUser } from '../../../common/security/setup/scram-users.ts';
import { ClusterError } from '../../cluster/layout.ts';
import type { ComposeService } from '../project/service.ts';
import { commandsOf, type ReadScript } from '../shell/shell.ts';
import { UNKNOWN } from '../shell/words.ts';

/** A topic that the compose file creates. */
export interface DeclaredTopic {
  readonly name: string;
  /** The default is the brokers' `num.partitions`. */
  readonly partitions: number | undefined;
  /** The default is the brokers' `default.replication.factor`. */
  readonly replicationFactor: number | undefined;
  readonly configs: Readonly<Record<string, string>>;
  /** The address of a broker inside the compose network: `kafka:29092`. */
  readonly bootstrapServer: string;
}

/** Reads `KAFKA_CREATE_TOPICS`: `name:partitions:replicas[:cleanup.policy],...`. Debezium's images call it `CREATE_TOPICS`. */
export function topicsOfVariable({ name: service, environment }: ComposeService): DeclaredTopic[] {
  const separator = environment['KAFKA_CREATE_TOPICS_SEPARATOR'] || ',';
  const text = environment['KAFKA_CREATE_TOPICS'] ?? environment['CREATE_TOPICS'] ?? '';
  return text.split(separator).flatMap((topic) => {
    const [name = '', partitions = '', replicas = '', policy = ''] = topic.split(':').map((part) => part.trim());
    if (topic.trim() === '') return [];
    if (name === '' || !/^\d*$/.test(partitions) || !/^\d*$/.test(replicas)) {
      throw new ClusterError(`KAFKA_CREATE_TOPICS has name:partitions:replicas, received ${JSON.stringify(topic)}`);
    }
    const configs: Record<string, string> = policy === '' ? {} : { 'cleanup.policy': policy };
    return [
      {
        name,
        partitions: parseCount(partitions),
        replicationFactor: parseCount(replicas),
        configs,
        bootstrapServer: service,
      },
    ];
  });
}

/** Configs that the compose file sets for a topic with `kafka-configs --alter`. */
export interface DeclaredConfigs {
  readonly topic: string;
  readonly configs: Readonly<Record<string, string>>;
  readonly bootstrapServer: string;
}

/** Users, ACLs or quotas that a service of the compose file creates. */
export interface DeclaredGrant {
  readonly service: string;
  readonly users: readonly ScramUser[];
  /** A command of `kafka-acls` or `kafka-configs`, without the options for the connection; empty for users. */
  readonly command: readonly string[];
  readonly bootstrapServer: string;
}

/** The topics, configs, users, ACLs and quotas that the command of a service makes. */
export interface CommandEffects {
  readonly topics: readonly DeclaredTopic[];
  readonly configs: readonly DeclaredConfigs[];
  readonly grants: readonly DeclaredGrant[];
  /** The other commands of Kafka's tools, such as `kafka-topics --delete`. */
  readonly skipped: readonly string[];
  /** True when a topic or config depends on a value that is known only when the script runs. */
  readonly hasDynamicValues: boolean;
}

/**
 * Finds `kafka-topics --create`, `kafka-configs --alter`, `kafka-acls --add` and `kafka-storage --add-scram` in a service's
 * command and its scripts. `readScript` takes the path inside the container.
 */
export function effectsOfCommand(
  { name, command, environment }: ComposeService,
  readScript: ReadScript,
): CommandEffects {
  const commands = commandsOf(command, environment, { readScript }).map((args) => ({
    args,
    topics: topicOf(args),
    configs: configsOf(args),
    grants: [...usersOf(args, name), ...aclsOf(args, name), ...quotasOf(args, name)],
  }));
  const isStatic = (declared: object): boolean =>
    !JSON.stringify({ ...declared, bootstrapServer: '' }).includes(UNKNOWN);
  const skipped = commands.flatMap(({ args, topics, configs, grants }) => {
    const found = [...topics, ...configs, ...grants];
    const isHandled = found.length > 0 ? found.every(isStatic) : args.some((arg) => STARTS_BROKER.test(toolOf(arg)));
    return isHandled && !args.some((arg) => arg.startsWith('--delete-config')) ? [] : commandName(args);
  });
  return {
    topics: commands.flatMap(({ topics }) => topics).filter(isStatic),
    configs: commands.flatMap(({ configs }) => configs).filter(isStatic),
    grants: commands.flatMap(({ grants }) => grants).filter(isStatic),
    skipped: [...new Set(skipped)],
    hasDynamicValues: !commands.every(({ topics, configs }) => [...topics, ...configs].every(isStatic)),
  };
}

const STARTS_BROKER = /^kafka-(?:server-start|storage)$/;

const toolOf = (arg: string): string => arg.replace(/^.*\/|\.sh$/g, '');

const READ_ONLY_TOOL = /^kafka-(?:broker-api-versions|get-offsets|log-dirs|dump-log|groups|jmx)$/;
const READ_ONLY_ARG =
  /^(?:--(?:list|describe|help|version|verify|generate|dry-run)|list|describe(?:-producers)?|cluster-id|list-endpoints|find-hanging)$/;

/** True for a command that changes nothing. Scripts use such commands to wait for the broker, or to show their result. */
function isReadOnlyCommand(tool: string, args: readonly string[]): boolean {
  if (tool.endsWith('console-consumer')) return !args.some((arg) => /^--group\b|group\.id=/.test(arg));
  // `--topic list` names a topic.
  const isAction = (arg: string, i: number): boolean => arg.startsWith('--') || !args[i - 1]?.startsWith('--');
  return READ_ONLY_TOOL.test(tool) || args.some((arg, i) => READ_ONLY_ARG.test(arg) && isAction(arg, i));
}

/** Names a command of a Kafka tool that changes something, without its values, which may be passwords. Others get no name. */
function commandName(args: readonly string[]): string[] {
  // A tool may follow `exec` or `timeout 10`. A host may have such a name, too, and `cub kafka-ready` only waits.
  const tool = args
    .map(toolOf)
    .find((name, i) => /^kafka-(?!ready$)[a-z0-9-]+$/.test(name) && (i === 0 || args[i + 1]?.startsWith('--')));
  if (tool === undefined || isReadOnlyCommand(tool, args)) return [];
  const options = [...(optionsOf(args, tool) ?? [])].flatMap(([name, values]) => {
    if (name === 'entity-type') return `--${name} ${values[0]}`;
    return values.length === 0 || /^(?:add|delete)-/.test(name) ? `--${name}` : [];
  });
  return [[tool, ...options].join(' ').replaceAll(UNKNOWN, '?')];
}

function parseCount(text = ''): number | undefined {
  return /^\d+$/.test(text) ? Number(text) : undefined;
}

/** Returns the options of a Kafka tool with their values; undefined when the command is another one. */
function optionsOf(args: readonly string[], tool: string): Map<string, string[]> | undefined {
  const start = args.findIndex((arg) => toolOf(arg) === tool);
  if (start < 0) return undefined;
  const options = new Map<string, string[]>();
  let last: string[] = [];
  for (const arg of args.slice(start + 1)) {
    const [, name, value] = /^--?([a-z][\w-]*)(?:=(.*))?$/s.exec(arg) ?? [];
    if (name === undefined) {
      last.push(arg);
    } else {
      last = options.get(name) ?? [];
      if (value !== undefined) last.push(value);
      options.set(name, last);
    }
  }
  return options;
}

function firstOf(options: ReadonlyMap<string, readonly string[]>, ...names: string[]): string | undefined {
  return names.map((name) => options.get(name)?.[0]).find((value) => value !== undefined);
}

function bootstrapServerOf(options: ReadonlyMap<string, readonly string[]>): string {
  return firstOf(options, 'bootstrap-server', 'broker-list')?.split(',')[0] ?? '';
}

function pairsOf(texts: readonly string[]): Record<string, string> {
  return Object.fromEntries(texts.map((text) => [text.replace(/=.*$/s, ''), text.replace(/^[^=]*=?/, '')]));
}

function topicOf(args: readonly string[]): DeclaredTopic[] {
  const options = optionsOf(args, 'kafka-topics');
  const name = options && firstOf(options, 'topic');
  if (options === undefined || !options.has('create') || name === undefined || name === '') return [];
  const [partitions, replicationFactor] = ['partitions', 'replication-factor'].map((option) =>
    firstOf(options, option),
  );
  // An unknown count is marked in the name, because the parsed numbers cannot carry the mark.
  const unknownMarker = [partitions, replicationFactor].some((value) => value?.includes(UNKNOWN)) ? UNKNOWN : '';
  return [
    {
      name: name + unknownMarker,
      partitions: parseCount(partitions),
      replicationFactor: parseCount(replicationFactor),
      configs: pairsOf(options.get('config') ?? []),
      bootstrapServer: bootstrapServerOf(options),
    },
  ];
}

function configsOf(args: readonly string[]): DeclaredConfigs[] {
  const options = optionsOf(args, 'kafka-configs');
  const topic = options && (firstOf(options, 'topic') ?? firstOf(options, 'entity-name'));
  const isOfTopic = options?.has('topic') === true || (options && firstOf(options, 'entity-type')) === 'topics';
  const added = options && firstOf(options, 'add-config');
  if (options === undefined || !isOfTopic || !topic || !added || !options.has('alter')) return [];
  return [{ topic, configs: Object.fromEntries(addedConfigs(added)), bootstrapServer: bootstrapServerOf(options) }];
}

/** Reads the value of `--add-config`. Values with commas are in brackets: `a=[b,c],d=e`. */
function addedConfigs(text: string): [string, string][] {
  const pairs = [...text.matchAll(/(?<![^=,])([^=,]+)=(?:\[([^\]]*)\]|([^,]*))/g)];
  return pairs.map(([, name = '', list, value = '']) => [name.trim(), list ?? value]);
}

/** The users of `kafka-configs --alter --entity-type users` and of `kafka-storage format --add-scram`. */
function usersOf(args: readonly string[], service: string): DeclaredGrant[] {
  const configs = optionsOf(args, 'kafka-configs');
  const texts = configs?.get('add-config') ?? optionsOf(args, 'kafka-storage')?.get('add-scram') ?? [];
  const users = [...texts.join(',').matchAll(/(SCRAM-SHA-(?:256|512))=\[([^\]]*)\]/g)].map(
    ([, mechanism = '', list = '']) => {
      const fields = pairsOf(list.split(',').map((field) => field.trim().replace(/="(.*)"$/s, '=$1')));
      const name = fields['name'] ?? (configs && firstOf(configs, 'user', 'entity-name'));
      return { name: name ?? UNKNOWN, password: fields['password'] ?? UNKNOWN, mechanism };
    },
  );
  const bootstrapServer = configs === undefined ? service : bootstrapServerOf(configs);
  return users.length === 0 ? [] : [{ service, users, command: [], bootstrapServer }];
}

const CONNECTION_OPTION = /^(?:bootstrap-|command-config$|authorizer|zk-tls-config-file$)/;

function aclsOf(args: readonly string[], service: string): DeclaredGrant[] {
  const options = optionsOf(args, 'kafka-acls');
  if (options === undefined || !options.has('add')) return [];
  const aclArgs = [...options]
    .filter(([name]) => !CONNECTION_OPTION.test(name))
    .flatMap(([name, values]) =>
      values.length === 0 ? [`--${name}`] : values.flatMap((value) => [`--${name}`, value]),
    );
  return [{ service, users: [], command: ['kafka-acls', ...aclArgs], bootstrapServer: bootstrapServerOf(options) }];
}

const ENTITY_OPTION = /^--(?:entity-(?:type|name|default)|(?:user|client|ip)(?:-defaults)?)(?:=|$)/;

/** The quotas of `kafka-configs --alter` for users, clients and addresses. */
function quotasOf(args: readonly string[], service: string): DeclaredGrant[] {
  const options = optionsOf(args, 'kafka-configs');
  if (options === undefined || !options.has('alter')) return [];
  // The order of these options tells which name belongs to which type.
  const entity = args.filter((arg, i) => ENTITY_OPTION.test(arg.startsWith('--') ? arg : (args[i - 1] ?? '')));
  const hasQuotas =
    entity.length > 0 && (options.get('entity-type') ?? []).every((type) => /^(?:user|client|ip)s$/.test(type));
  // With ZooKeeper, one command could set passwords and quotas.
  const quotas = addedConfigs(firstOf(options, 'add-config') ?? '').filter(([name]) => !name.startsWith('SCRAM-'));
  if (!hasQuotas || quotas.length === 0) return [];
  const command = [
    'kafka-configs',
    '--alter',
    ...entity,
    '--add-config',
    quotas.map((pair) => pair.join('=')).join(','),
  ];
  return [{ service, users: [], command, bootstrapServer: bootstrapServerOf(options) }];
}
