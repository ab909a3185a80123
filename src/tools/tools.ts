import type { ToolModule } from './shared/tool.ts';

/** All commands by name. A process runs only the modules of the command that it needs. */
const TOOLS: Readonly<Record<string, () => Promise<ToolModule>>> = {
  'kafka-acls': () => import('./kafka/acls/command.ts'),
  'kafka-broker-api-versions': () => import('./kafka/broker-api-versions/command.ts'),
  'kafka-client-metrics': () => import('./kafka/client-metrics/command.ts'),
  'kafka-cluster': () => import('./kafka/cluster/command.ts'),
  'kafka-configs': () => import('./kafka/configs/command.ts'),
  'kafka-console-consumer': () => import('./kafka/console-consumer/command.ts'),
  'kafka-console-producer': () => import('./kafka/console-producer/command.ts'),
  'kafka-console-share-consumer': () => import('./kafka/console-share-consumer/command.ts'),
  'kafka-consumer-groups': () => import('./kafka/consumer-groups/command.ts'),
  'kafka-consumer-perf-test': () => import('./kafka/consumer-perf-test/command.ts'),
  'kafka-delegation-tokens': () => import('./kafka/delegation-tokens/command.ts'),
  'kafka-delete-records': () => import('./kafka/delete-records/command.ts'),
  'kafka-dump-log': () => import('./kafka/dump-log/command.ts'),
  'kafka-e2e-latency': () => import('./kafka/e2e-latency/command.ts'),
  'kafka-features': () => import('./kafka/features/command.ts'),
  'kafka-get-offsets': () => import('./kafka/get-offsets/command.ts'),
  'kafka-groups': () => import('./kafka/groups/command.ts'),
  'kafka-leader-election': () => import('./kafka/leader-election/command.ts'),
  'kafka-log-dirs': () => import('./kafka/log-dirs/command.ts'),
  'kafka-metadata-quorum': () => import('./kafka/metadata-quorum/command.ts'),
  'kafka-producer-perf-test': () => import('./kafka/producer-perf-test/command.ts'),
  'kafka-reassign-partitions': () => import('./kafka/reassign-partitions/command.ts'),
  'kafka-replica-verification': () => import('./kafka/replica-verification/command.ts'),
  'kafka-run-class': () => import('./kafka/run-class/command.ts'),
  'kafka-server-start': () => import('./kafka/server-start/command.ts'),
  'kafka-server-stop': () => import('./kafka/server-stop/command.ts'),
  'kafka-share-consumer-perf-test': () => import('./kafka/share-consumer-perf-test/command.ts'),
  'kafka-share-groups': () => import('./kafka/share-groups/command.ts'),
  'kafka-storage': () => import('./kafka/storage/command.ts'),
  'kafka-streams-application-reset': () => import('./kafka/streams-application-reset/command.ts'),
  'kafka-streams-groups': () => import('./kafka/streams-groups/command.ts'),
  'kafka-topics': () => import('./kafka/topics/command.ts'),
  'kafka-transactions': () => import('./kafka/transactions/command.ts'),
  'kafka-verifiable-consumer': () => import('./kafka/verifiable-consumer/command.ts'),
  'kafka-verifiable-producer': () => import('./kafka/verifiable-producer/command.ts'),
  'kafka-verifiable-share-consumer': () => import('./kafka/verifiable-share-consumer/command.ts'),
  cluster: () => import('./ottla/cluster/command.ts'),
  compose: () => import('./ottla/compose/command.ts'),
  consume: () => import('./ottla/consume/command.ts'),
  doctor: () => import('./ottla/doctor/command.ts'),
  produce: () => import('./ottla/produce/command.ts'),
  profile: () => import('./ottla/profile/command.ts'),
  serve: () => import('./ottla/serve/command.ts'),
  ps: () => import('./ottla/ps/command.ts'),
  stop: () => import('./ottla/stop/command.ts'),
  logs: () => import('./ottla/logs/command.ts'),
  purge: () => import('./ottla/purge/command.ts'),
  exec: () => import('./ottla/exec/command.ts'),
  ready: () => import('./ottla/ready/command.ts'),
  wait: () => import('./ottla/wait/command.ts'),
  seed: () => import('./ottla/seed/command.ts'),
  clear: () => import('./ottla/clear/command.ts'),
  force: () => import('./ottla/force/command.ts'),
  fault: () => import('./ottla/fault/command.ts'),
  requests: () => import('./ottla/requests/command.ts'),
  completion: () => import('./ottla/completion/command.ts'),
  groups: () => import('./ottla/groups/command.ts'),
  topics: () => import('./ottla/topics/command.ts'),
  ui: () => import('./ottla/ui/command.ts'),
};

/** Second names, for common typing mistakes. */
const ALIASES: Readonly<Record<string, string>> = {
  'kafka-topic': 'kafka-topics',
  faults: 'fault',
  group: 'groups',
  topic: 'topics',
};

export function toolNames(): string[] {
  return Object.keys({ ...TOOLS, ...ALIASES }).sort();
}

/** Loads a tool by Kafka's name, with or without `kafka-` and `.sh`. Returns undefined for an unknown name. */
export async function loadTool(command: string): Promise<ToolModule | undefined> {
  const plain = command.replace(/\.sh$/, '');
  const name = [plain, `kafka-${plain}`].find((candidate) => toolNames().includes(candidate));
  return name === undefined ? undefined : TOOLS[ALIASES[name] ?? name]?.();
}
