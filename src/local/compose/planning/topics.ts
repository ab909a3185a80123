import type { ScramUser } from '../../../common/security/setup/scram-users.ts';
import { ClusterError } from '../../cluster/layout.ts';
import type { ComposeService } from '../project/service.ts';
import { placeholderIn } from '../script/gaps.ts';
import { isReadOnly } from '../script/tools.ts';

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
  /** True when the script has used something before that ottla cannot provide. */
  readonly isGuess?: boolean;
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
  /** True when a topic or config depends on a value that ottla cannot provide. */
  readonly hasDynamicValues: boolean;
}

export interface RecordedCall {
  /** The name of a tool, and its arguments. */
  readonly words: readonly string[];
  /** True when the script has used something before that ottla cannot provide. */
  readonly isGuess: boolean;
}

/** True when a value is unknown that matters here, unlike those for the connection and for formatting. */
function hasUnknownValue(words: readonly string[]): boolean {
  return words.some((word, i) => {
    const option = (word.startsWith('--') ? word.replace(/=.*/s, '') : (words[i - 1] ?? '')).slice(2);
    const matters = words[0] === 'kafka-storage' ? option === 'add-scram' : !CONNECTION_OPTION.test(option);
    return matters && placeholderIn(word) !== undefined;
  });
}

/** Reads the calls of `kafka-topics --create`, `kafka-configs --alter`, `kafka-acls --add` and `kafka-storage --add-scram`. */
export function effectsOfCalls(calls: readonly RecordedCall[], service: string): CommandEffects {
  const commands = calls.map(({ words, isGuess }) => ({
    words,
    isKnown: !hasUnknownValue(words),
    topics: topicOf(words),
    configs: configsOf(words).map((configs) => (isGuess ? { ...configs, isGuess } : configs)),
    grants: [...usersOf(words, service), ...aclsOf(words, service), ...quotasOf(words, service)],
  }));
  const skipped = commands.flatMap(({ words, isKnown, topics, configs, grants }) => {
    const onlyStarts = STARTS_BROKER.test(words[0] ?? '') && !words.includes('--add-scram');
    const isHandled = topics.length + configs.length + grants.length > 0 ? isKnown : onlyStarts;
    return isHandled && !words.some((arg) => arg.startsWith('--delete-config')) ? [] : commandName(words);
  });
  const known = commands.filter(({ isKnown }) => isKnown);
  return {
    topics: known.flatMap(({ topics }) => topics),
    configs: known.flatMap(({ configs }) => configs),
    grants: known.flatMap(({ grants }) => grants),
    skipped: [...new Set(skipped)],
    hasDynamicValues: commands.some(({ isKnown, topics, configs }) => !isKnown && topics.length + configs.length > 0),
  };
}

const STARTS_BROKER = /^kafka-(?:server-start|storage)$/;

/** Names a command of a Kafka tool that changes something, without its values, which may be passwords. Others get no name. */
function commandName(args: readonly string[]): string[] {
  const [tool = ''] = args;
  if (!tool.startsWith('kafka-') || isReadOnly({ name: tool, args })) return [];
  const options = [...(optionsOf(args, tool) ?? [])].flatMap(([name, values]) => {
    if (name === 'entity-type') return `--${name} ${values[0]}`;
    return values.length === 0 || /^(?:add|delete)-/.test(name) ? `--${name}` : [];
  });
  return [[tool, ...options].map((word) => (placeholderIn(word) ? '?' : word)).join(' ')];
}

function parseCount(text = ''): number | undefined {
  return /^\d+$/.test(text) ? Number(text) : undefined;
}

/** Returns the options of a Kafka tool with their values; undefined when the command is another one. */
export function optionsOf(args: readonly string[], tool: string): Map<string, string[]> | undefined {
  if (args[0] !== tool) return undefined;
  const options = new Map<string, string[]>();
  let last: string[] = [];
  for (const arg of args.slice(1)) {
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

export function bootstrapServerOf(options: ReadonlyMap<string, readonly string[]>): string {
  return firstOf(options, 'bootstrap-server', 'broker-list', 'zookeeper')?.split(',')[0] ?? '';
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
  return [
    {
      name,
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
  const users = [...texts.join(',').matchAll(/(SCRAM-SHA-(?:256|512))=\[([^\]]*)\]/g)].flatMap(
    ([, mechanism = '', list = '']) => {
      const fields = pairsOf(list.split(',').map((field) => field.trim().replace(/="(.*)"$/s, '=$1')));
      const name = fields['name'] ?? (configs && firstOf(configs, 'user', 'entity-name'));
      const password = fields['password'];
      return name && password ? { name, password, mechanism } : [];
    },
  );
  const bootstrapServer = configs === undefined ? service : bootstrapServerOf(configs);
  return users.length === 0 ? [] : [{ service, users, command: [], bootstrapServer }];
}

const CONNECTION_OPTION = /^(?:bootstrap-|broker-list$|zookeeper$|command-config$|authorizer|zk-tls-config-file$)/;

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
