/**
 * The library with OTTLA_USE: `startBroker` and `startCluster` start nothing, and their calls go to an external
 * cluster.
 */
import { KafkaError } from '../base/kafka-error.ts';
import { workingDirectory } from '../base/system/processes/working-directory.ts';
import { parseHostPort } from '../client/connections/bootstrap.ts';
import { joinRealKafka, settingsOf } from '../control/use/real-kafka.ts';
import { notWithRealKafka, RUN_MARK } from '../control/use/refusal.ts';
import { type StartOptions, unfitForRealKafka } from '../node/options/table.ts';
import { writeFirstState } from './first-state.ts';
import { warnProcess } from './options.ts';
import { suiteHelpers } from './suite-helpers.ts';
import type { TopicDefinition } from './topics.ts';

const NODE_CALLS = ['kill', 'stop', 'start', 'restart', 'pause', 'resume', 'partition', 'heal'];

/** Returns an object with the members of a `Broker` or a `RunningCluster`. Throws KafkaError. */
export async function useRealKafka(
  kind: 'broker' | 'cluster',
  options: StartOptions,
  givenTopics: readonly (TopicDefinition | string)[],
): Promise<unknown> {
  const settings = settingsOf(process.env, workingDirectory());
  const refusal = (what: string): KafkaError => notWithRealKafka(settings, what);
  const [refused] = unfitForRealKafka(options, 'refused');
  if (refused !== undefined) throw new KafkaError('INVALID_CONFIG', refusal(`the option ${refused[0]}`).message);
  const ignored = unfitForRealKafka(options, 'ignored').map(([name]) => name);
  if (ignored.length > 0) warnProcess(`ignored, because OTTLA_USE names a running Kafka: ${ignored.join(', ')}`);
  const { topics = [], seed } = options;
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
    await writeFirstState(session, givenTopics, seed, session.clock.nowMs());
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
  const getters = ['url', 'containers', ...(kind === 'broker' ? [] : ['nodes', 'controllerBootstrapServers'])];
  const common = { clusterId, bootstrapServers: use.address, dataDir: use.folder, close, [Symbol.asyncDispose]: close };
  return Object.defineProperties(
    { ...helpers, ...own, ...common },
    { ...Object.fromEntries(getters.map((name) => [name, { get: refuse(name) }])), [RUN_MARK]: { value: use.mark } },
  );
}
