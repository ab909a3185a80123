/** The library with OTTLA_USE: `startBroker` and `startCluster` start nothing, and their calls go to a real Kafka. */
import { KafkaError } from '../base/kafka-error.ts';
import { parseHostPort } from '../client/connections/bootstrap.ts';
import type { SeedSource } from '../control/seeds/memory.ts';
import { joinRealKafka, settingsOf } from '../control/use/real-kafka.ts';
import { notWithRealKafka, RUN_MARK } from '../control/use/refusal.ts';
import { writeFirstState } from './first-state.ts';
import { warnProcess } from './options.ts';
import { suiteHelpers } from './suite-helpers.ts';
import { type TopicDefinition, topicDefinitions } from './topics.ts';

/** A test that gives one of these relies on it. */
const IMPOSSIBLE = ['config', 'users', 'tls', 'acls', 'schemaRegistry', 'dataDir', 'clusterId', 'port'];
/** A test passes or fails the same without these. */
const WITHOUT_EFFECT = ['brokers', 'controllers', 'replicationFactor', 'host', 'page', 'keepAlive'];
const NODE_CALLS = ['kill', 'stop', 'start', 'restart', 'pause', 'resume', 'partition', 'heal'];

function isSet(options: object, name: string): boolean {
  const value: unknown = Reflect.get(options, name);
  return typeof value === 'object' && name === 'config' ? Object.keys(value ?? {}).length > 0 : Boolean(value);
}

/** Returns an object with the members of a `Broker` or a `RunningCluster`. Throws KafkaError. */
export async function useRealKafka(
  kind: 'broker' | 'cluster',
  options: { readonly topics?: readonly (TopicDefinition | string)[] },
  seed: SeedSource | undefined,
): Promise<unknown> {
  const settings = settingsOf(process.env, process.cwd());
  const refusal = (what: string): KafkaError => notWithRealKafka(settings, what);
  const impossible = IMPOSSIBLE.find((name) => isSet(options, name));
  if (impossible !== undefined) throw new KafkaError('INVALID_CONFIG', refusal(`the option ${impossible}`).message);
  const ignored = WITHOUT_EFFECT.filter((name) => isSet(options, name));
  if (ignored.length > 0) warnProcess(`ignored, because OTTLA_USE names a running Kafka: ${ignored.join(', ')}`);
  const topics = topicDefinitions(options.topics);
  const { use, session, clusterId, nodeId, close } = await joinRealKafka(
    settings,
    topics.map(({ name }) => name),
    warnProcess,
  );
  const helpers = suiteHelpers(session);
  try {
    await Promise.all(
      topics.map(({ name, partitions = -1, replicationFactor = -1, configs = {} }) =>
        helpers.createTopic({ name, partitions, replicationFactor, configs }),
      ),
    );
    await writeFirstState(session, options.topics, seed);
  } catch (error) {
    await close().catch(() => {});
    throw error;
  }
  const refuse = (what: string) => (): never => {
    throw refusal(what);
  };
  const own =
    kind === 'broker'
      ? { nodeId, ...parseHostPort(use.address.split(',')[0] ?? ''), fail: refuse('fail') }
      : Object.fromEntries(NODE_CALLS.map((name) => [name, () => Promise.reject(refusal(name))]));
  const getters = kind === 'broker' ? ['url'] : ['url', 'nodes', 'controllerBootstrapServers'];
  const common = { clusterId, bootstrapServers: use.address, dataDir: use.folder, close, [Symbol.asyncDispose]: close };
  return Object.defineProperties(
    { ...helpers, ...own, ...common },
    { ...Object.fromEntries(getters.map((name) => [name, { get: refuse(name) }])), [RUN_MARK]: { value: use.mark } },
  );
}
