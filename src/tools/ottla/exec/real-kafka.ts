/** `ottla exec` with OTTLA_USE: the command and the test API at OTTLA_URL use an external Kafka cluster. */
import { resolve } from 'node:path';
import { runCall } from '../../../control/calls.ts';
import { joinRealKafka, settingsOf } from '../../../control/use/real-kafka.ts';
import { notWithRealKafka } from '../../../control/use/refusal.ts';
import { writeStartSeed } from '../../../instances/lifecycle/start-seed.ts';
import { EXEC_CLUSTER_VARIABLE, EXEC_DIRECTORY_VARIABLE } from '../../../instances/running-nodes.ts';
import { flagOf, type StartOptions, unfitForRealKafka } from '../../../node/options/table.ts';
import { clientVariables } from '../../../security/setup/client-settings.ts';
import type { CommandContext } from '../../framework/context.ts';
import { lifecycleOf } from '../../instances/lifecycle-context.ts';
import { openControlPort, report } from './control-port.ts';
import type { PrivateCluster } from './private-cluster.ts';
import { addressVariables, REGISTRY_VARIABLES } from './variables.ts';

/** Throws KafkaError. Closing removes the topics and groups of the run. */
export async function useRealKafka(options: StartOptions, io: CommandContext): Promise<PrivateCluster> {
  const { topics = [], seed } = options;
  const settings = settingsOf(io.env, io.cwd);
  const [refused] = unfitForRealKafka(options, 'refused');
  if (refused !== undefined) throw notWithRealKafka(settings, flagOf(refused[1]));
  const warn = (text: string): void => report(io, text);
  // No warning for `--brokers 1`: it is the default, and the Java package passes it explicitly.
  const { brokers, ...withoutBrokers } = options;
  for (const [, option] of unfitForRealKafka(brokers === 1 ? withoutBrokers : options, 'ignored'))
    warn(`${flagOf(option)} is ignored, because OTTLA_USE names a running Kafka`);
  let unhook = (): void => {};
  const names = topics.map(({ name }) => name);
  const run = await joinRealKafka(settings, names, warn, (end) => {
    unhook = io.onInterrupt(end);
  }).catch((error: unknown) => {
    unhook();
    throw error;
  });
  const { target } = run.session;
  // The exit code stays the command's; the next run deletes what is left.
  const leave = () => run.close().catch((error: Error) => warn(`the run's topics are not removed: ${error.message}`));
  try {
    for (const topic of topics) await runCall(run.session, 'createTopic', topic);
    if (seed !== undefined) await writeStartSeed(target, { seed, startedMs: 0 }, lifecycleOf(io, io.name));
    // The test API acts with the credentials of OTTLA_COMMAND_CONFIG, so it requires them from its callers.
    const security = { users: target.forClients().access.users, tls: false, acls: false };
    const control = await openControlPort({ target, security, keyStore: undefined, brokerUrl: () => '' }, io);
    // The variables of a registry stay as the user has set them.
    const addresses = Object.entries(addressVariables(settings.address, false)).filter(
      ([name]) => !REGISTRY_VARIABLES.some((other) => other === name),
    );
    // A caller of OTTLA_URL needs the credentials. The files are the user's, because ottla writes none for this Kafka.
    const credentials = {
      ...clientVariables(target.forClients().access, ''),
      OTTLA_COMMAND_CONFIG: io.env['OTTLA_COMMAND_CONFIG'] && resolve(io.cwd, io.env['OTTLA_COMMAND_CONFIG']),
      OTTLA_SASL_MECHANISM: settings.properties.get('sasl.mechanism'),
      OTTLA_SECURITY_PROTOCOL: settings.properties.get('security.protocol')?.toUpperCase(),
      KCAT_CONFIG: io.env['KCAT_CONFIG'],
    };
    return {
      variables: {
        ...Object.fromEntries(addresses),
        ...credentials,
        OTTLA_URL: control.url,
        [EXEC_CLUSTER_VARIABLE]: undefined,
        [EXEC_DIRECTORY_VARIABLE]: undefined,
      },
      close() {
        control.close();
        return leave();
      },
    };
  } catch (error) {
    await leave();
    throw error;
  } finally {
    unhook();
  }
}
