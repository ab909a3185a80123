/** All commands, in the sections of `ottla help --all`. A process loads only the modules of the command that it runs. */
import type { CommandList, CommandModule } from './framework/command-list.ts';
import type { CommandDeclaration } from './framework/declaration.ts';
import type { Tool } from './framework/tool.ts';
import type { FORMATS } from './kafka/console/schema-formats.ts';

type Loaders = Readonly<Record<string, () => Promise<CommandModule>>>;

const schemaConsole = (format: keyof typeof FORMATS, role: 'producer' | 'consumer') => async () => ({
  tool: (await import('./kafka/schema-console/command.ts'))[role](format),
});

export const SECTIONS: Readonly<Record<string, Loaders>> = {
  'Local brokers': {
    start: () => import('./ottla/start/command.ts'),
    stop: () => import('./ottla/stop/command.ts'),
    restart: () => import('./ottla/restart/command.ts'),
    ps: () => import('./ottla/ps/command.ts'),
    status: () => import('./ottla/status/command.ts'),
    logs: () => import('./ottla/logs/command.ts'),
    purge: () => import('./ottla/purge/command.ts'),
    serve: () => import('./ottla/serve/command.ts'),
    exec: () => import('./ottla/exec/command.ts'),
    ready: () => import('./ottla/ready/command.ts'),
    doctor: () => import('./ottla/doctor/command.ts'),
    'kafka-server-start': () => import('./kafka/server-start/command.ts'),
    'kafka-server-stop': () => import('./kafka/server-stop/command.ts'),
  },
  'Local clusters': {
    cluster: () => import('./ottla/cluster/command.ts'),
    compose: () => import('./ottla/compose/command.ts'),
    'zookeeper-server-start': () => import('./kafka/zookeeper-server-start/command.ts'),
    'zookeeper-server-stop': () => import('./kafka/zookeeper-server-stop/command.ts'),
    'zookeeper-shell': () => import('./kafka/zookeeper-shell/command.ts'),
  },
  'Testing and fault injection': {
    wait: () => import('./ottla/wait/command.ts'),
    seed: () => import('./ottla/seed/command.ts'),
    clear: () => import('./ottla/clear/command.ts'),
    force: () => import('./ottla/force/command.ts'),
    fault: () => import('./ottla/fault/command.ts'),
    requests: () => import('./ottla/requests/command.ts'),
  },
  'Topics and records': {
    topics: () => import('./ottla/topics/command.ts'),
    produce: () => import('./ottla/produce/command.ts'),
    consume: () => import('./ottla/consume/command.ts'),
    tail: () => import('./ottla/tail/command.ts'),
    schemas: () => import('./ottla/schemas/command.ts'),
    ui: () => import('./ottla/ui/command.ts'),
    'kafka-topics': () => import('./kafka/topics/command.ts'),
    'kafka-console-producer': () => import('./kafka/console-producer/command.ts'),
    'kafka-console-consumer': () => import('./kafka/console-consumer/command.ts'),
    'kafka-console-share-consumer': () => import('./kafka/console-share-consumer/command.ts'),
    'kafka-get-offsets': () => import('./kafka/get-offsets/command.ts'),
    'kafka-delete-records': () => import('./kafka/delete-records/command.ts'),
  },
  'Records with schemas': {
    'kafka-avro-console-producer': schemaConsole('avro', 'producer'),
    'kafka-avro-console-consumer': schemaConsole('avro', 'consumer'),
    'kafka-protobuf-console-producer': schemaConsole('protobuf', 'producer'),
    'kafka-protobuf-console-consumer': schemaConsole('protobuf', 'consumer'),
    'kafka-json-schema-console-producer': schemaConsole('json-schema', 'producer'),
    'kafka-json-schema-console-consumer': schemaConsole('json-schema', 'consumer'),
  },
  'Consumer groups': {
    groups: () => import('./ottla/groups/command.ts'),
    'kafka-groups': () => import('./kafka/groups/command.ts'),
    'kafka-consumer-groups': () => import('./kafka/consumer-groups/command.ts'),
    'kafka-share-groups': () => import('./kafka/share-groups/command.ts'),
    'kafka-streams-groups': () => import('./kafka/streams-groups/command.ts'),
    'kafka-streams-application-reset': () => import('./kafka/streams-application-reset/command.ts'),
  },
  'Configuration and security': {
    configs: () => import('./ottla/configs/command.ts'),
    acls: () => import('./ottla/acls/command.ts'),
    users: () => import('./ottla/users/command.ts'),
    'kafka-configs': () => import('./kafka/configs/command.ts'),
    'kafka-acls': () => import('./kafka/acls/command.ts'),
    'kafka-client-metrics': () => import('./kafka/client-metrics/command.ts'),
    'kafka-delegation-tokens': () => import('./kafka/delegation-tokens/command.ts'),
  },
  'Brokers and controllers': {
    brokers: () => import('./ottla/brokers/command.ts'),
    'kafka-cluster': () => import('./kafka/cluster/command.ts'),
    'kafka-broker-api-versions': () => import('./kafka/broker-api-versions/command.ts'),
    'kafka-features': () => import('./kafka/features/command.ts'),
    'kafka-metadata-quorum': () => import('./kafka/metadata-quorum/command.ts'),
    'kafka-leader-election': () => import('./kafka/leader-election/command.ts'),
    'kafka-preferred-replica-election': () => import('./kafka/preferred-replica-election/command.ts'),
    'kafka-reassign-partitions': () => import('./kafka/reassign-partitions/command.ts'),
    'kafka-replica-verification': () => import('./kafka/replica-verification/command.ts'),
    'kafka-log-dirs': () => import('./kafka/log-dirs/command.ts'),
    'kafka-transactions': () => import('./kafka/transactions/command.ts'),
  },
  'Log directories': {
    'kafka-storage': () => import('./kafka/storage/command.ts'),
    'kafka-dump-log': () => import('./kafka/dump-log/command.ts'),
  },
  'Profiles and shell': {
    profile: () => import('./ottla/profile/command.ts'),
    completion: () => import('./ottla/completion/command.ts'),
    'kafka-run-class': () => import('./kafka/run-class/command.ts'),
  },
  'Performance and verification': {
    'kafka-producer-perf-test': () => import('./kafka/producer-perf-test/command.ts'),
    'kafka-consumer-perf-test': () => import('./kafka/consumer-perf-test/command.ts'),
    'kafka-share-consumer-perf-test': () => import('./kafka/share-consumer-perf-test/command.ts'),
    'kafka-e2e-latency': () => import('./kafka/e2e-latency/command.ts'),
    'kafka-verifiable-producer': () => import('./kafka/verifiable-producer/command.ts'),
    'kafka-verifiable-consumer': () => import('./kafka/verifiable-consumer/command.ts'),
    'kafka-verifiable-share-consumer': () => import('./kafka/verifiable-share-consumer/command.ts'),
  },
};

export const COMMANDS: ReadonlyMap<string, Loaders[string]> = new Map(Object.values(SECTIONS).flatMap(Object.entries));

/** True for the name of one of Kafka's scripts, each of which is also a `bin` entry of the package. */
export function isScriptName(name: string): boolean {
  return /^(?:kafka|zookeeper)-/.test(name);
}

/** The name of a Kafka tool after `ottla`. It keeps its `kafka-` where ottla has a command of the short name. */
export function shortName(name: string): string {
  const short = name.replace(/^kafka-/, '');
  return COMMANDS.has(short) ? name : short;
}

export async function loadCommand(name: string): Promise<CommandDeclaration | Tool | undefined> {
  const module = await COMMANDS.get(name)?.();
  return module && ('tool' in module ? module.tool : module.command);
}

/** The key of {@link COMMANDS} for a name or an alias. Kafka's tools work with or without `kafka-` and `.sh`. */
export async function resolveCommandName(input: string): Promise<string | undefined> {
  const baseName = input.replace(/\.sh$/, '').replace(/^kafka-topic$/, 'kafka-topics');
  const name = [baseName, `kafka-${baseName}`].find((candidate) => COMMANDS.has(candidate));
  if (name !== undefined) return name;
  for (const [commandName, load] of COMMANDS) {
    const module = isScriptName(commandName) ? undefined : await load();
    if (module !== undefined && 'command' in module && module.command.aliases?.includes(baseName)) return commandName;
  }
  return undefined;
}

export const COMMAND_LIST: CommandList = {
  loaders: COMMANDS,
  load: loadCommand,
  resolve: resolveCommandName,
  shortName,
  isScriptName,
  nearest: async (...args) => (await import('./suggestions/nearest-command.ts')).nearestCommand(...args),
};
