/** `ottla exec` with OTTLA_USE: the command and the test API at OTTLA_URL use an external Kafka cluster. */
import { resolve } from 'node:path';
import { clientVariables } from '../../../common/security/setup/client-settings.ts';
import { writeStartSeed } from '../../../instances/lifecycle/start-seed.ts';
import { EXEC_CLUSTER_VARIABLE, EXEC_DIRECTORY_VARIABLE } from '../../../instances/running-nodes.ts';
import { flagOf, type StartOptions, unsupportedOnExternalCluster } from '../../../node/options/table.ts';
import { runCall } from '../../../services/test-api/calls.ts';
import { externalClusterSettings, startExternalRun } from '../../../services/test-api/external-cluster/external-run.ts';
import { needsOttlaBrokerError } from '../../../services/test-api/external-cluster/unsupported.ts';
import type { CommandContext } from '../../framework/context.ts';
import { createLifecycleContext } from '../../instances/lifecycle-context.ts';
import type { TemporaryCluster } from './temporary-cluster.ts';
import { openTestApiPort, report } from './test-api-port.ts';
import { addressVariables, REGISTRY_VARIABLES } from './variables.ts';

/** Throws KafkaError. Closing removes the topics and groups of the run. */
export async function useExternalCluster(options: StartOptions, io: CommandContext): Promise<TemporaryCluster> {
  const { topics = [], seed } = options;
  const settings = externalClusterSettings(io.env, io.cwd);
  const [unsupported] = unsupportedOnExternalCluster(options, 'rejected');
  if (unsupported !== undefined) throw needsOttlaBrokerError(settings, flagOf(unsupported[1]));
  const warn = (text: string): void => report(io, text);
  // No warning for `--brokers 1`: it is the default, and the Java package passes it explicitly.
  const { brokers, ...withoutBrokers } = options;
  for (const [, option] of unsupportedOnExternalCluster(brokers === 1 ? withoutBrokers : options, 'ignored'))
    warn(`${flagOf(option)} is ignored, because OTTLA_USE names a running Kafka`);
  let removeSignalHandler = (): void => {};
  const names = topics.map(({ name }) => name);
  const run = await startExternalRun(settings, names, warn, (end) => {
    removeSignalHandler = io.onInterrupt(end);
  }).catch((error: unknown) => {
    removeSignalHandler();
    throw error;
  });
  const { target } = run.session;
  // The exit code stays the command's; the next run deletes what is left.
  const cleanUp = () => run.close().catch((error: Error) => warn(`the run's topics are not removed: ${error.message}`));
  try {
    for (const topic of topics) await runCall(run.session, 'createTopic', topic);
    if (seed !== undefined) await writeStartSeed(target, { seed, startedMs: 0 }, createLifecycleContext(io, io.name));
    // The test API acts with the credentials of OTTLA_COMMAND_CONFIG, so it requires them from its callers.
    const security = { users: target.connectionInfo().access.users, tls: false, acls: false };
    const testApi = await openTestApiPort({ target, security, keyStore: undefined, brokerUrl: () => '' }, io);
    // The variables of a registry stay as the user has set them.
    const addresses = Object.entries(addressVariables(settings.address, false)).filter(
      ([name]) => !REGISTRY_VARIABLES.some((other) => other === name),
    );
    // A caller of OTTLA_URL needs the credentials. The files are the user's, because ottla writes none for this Kafka.
    const credentials = {
      ...clientVariables(target.connectionInfo().access, ''),
      OTTLA_COMMAND_CONFIG: io.env['OTTLA_COMMAND_CONFIG'] && resolve(io.cwd, io.env['OTTLA_COMMAND_CONFIG']),
      OTTLA_SASL_MECHANISM: settings.properties.get('sasl.mechanism'),
      OTTLA_SECURITY_PROTOCOL: settings.properties.get('security.protocol')?.toUpperCase(),
      KCAT_CONFIG: io.env['KCAT_CONFIG'],
    };
    return {
      variables: {
        ...Object.fromEntries(addresses),
        ...credentials,
        OTTLA_URL: testApi.url,
        [EXEC_CLUSTER_VARIABLE]: undefined,
        [EXEC_DIRECTORY_VARIABLE]: undefined,
      },
      close() {
        testApi.close();
        return cleanUp();
      },
    };
  } catch (error) {
    await cleanUp();
    throw error;
  } finally {
    removeSignalHandler();
  }
}
