/**
 * When the environment variable OTTLA_USE names an external cluster, `startBroker` and `startCluster` start nothing,
 * and return a handle to that cluster.
 */

import { parseHostPort } from '../client/connections/bootstrap.ts';
import { KafkaError } from '../common/base/kafka-error.ts';
import { workingDirectory } from '../common/base/system/processes/working-directory.ts';
import { type StartOptions, unsupportedOnExternalCluster } from '../node/options/table.ts';
import { externalClusterSettings, startExternalRun } from '../services/test-api/external-cluster/external-run.ts';
import { needsOttlaBrokerError, RUN_MARKER } from '../services/test-api/external-cluster/unsupported.ts';
import { writeInitialData } from './initial-data.ts';
import { warnProcess } from './options.ts';
import { suiteHelpers } from './suite-helpers.ts';
import type { TopicDefinition } from './topics.ts';

const NODE_CONTROL_METHODS = ['kill', 'stop', 'start', 'restart', 'pause', 'resume', 'partition', 'heal'];

/** Returns an object with the members of a `Broker` or a `RunningCluster`. Throws KafkaError. */
export async function useExternalCluster(
  kind: 'broker' | 'cluster',
  options: StartOptions,
  topicDefinitions: readonly (TopicDefinition | string)[],
): Promise<unknown> {
  const settings = externalClusterSettings(process.env, workingDirectory());
  const unsupportedError = (feature: string): KafkaError => needsOttlaBrokerError(settings, feature);
  const [rejected] = unsupportedOnExternalCluster(options, 'rejected');
  if (rejected !== undefined)
    throw new KafkaError('INVALID_CONFIG', unsupportedError(`the option ${rejected[0]}`).message);
  const ignored = unsupportedOnExternalCluster(options, 'ignored').map(([name]) => name);
  if (ignored.length > 0) warnProcess(`ignored, because OTTLA_USE names a running Kafka: ${ignored.join(', ')}`);
  const { topics = [], seed } = options;
  const { external, session, clusterId, nodeId, close } = await startExternalRun(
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
    await writeInitialData(session, topicDefinitions, seed, session.clock.nowMs());
  } catch (error) {
    await close().catch(() => {});
    throw error;
  }
  const throwUnsupported = (feature: string) => (): never => {
    throw unsupportedError(feature);
  };
  const kindSpecific =
    kind === 'broker'
      ? { nodeId, ...parseHostPort(external.address.split(',')[0] ?? ''), fail: throwUnsupported('fail') }
      : Object.fromEntries(NODE_CONTROL_METHODS.map((name) => [name, () => Promise.reject(unsupportedError(name))]));
  const getters = ['url', 'containers', ...(kind === 'broker' ? [] : ['nodes', 'controllerBootstrapServers'])];
  const common = {
    clusterId,
    bootstrapServers: external.address,
    dataDir: external.directory,
    close,
    [Symbol.asyncDispose]: close,
  };
  return Object.defineProperties(
    { ...helpers, ...kindSpecific, ...common },
    {
      ...Object.fromEntries(getters.map((name) => [name, { get: throwUnsupported(name) }])),
      [RUN_MARKER]: { value: external.runMarker },
    },
  );
}
