import type { Finding } from '../../../admin/doctor/types.ts';
import type { KafkaClient } from '../../../client/index.ts';
import { KafkaError } from '../../../common/base/kafka-error.ts';
import { UNSECURED_LISTENER } from '../../../common/security/setup/client-settings.ts';
import { DOCTOR_TIMEOUT_FINDING } from '../../../services/test-api/findings.ts';
import { remoteBroker } from '../../../services/test-api/remote.ts';
import { TestApiSession } from '../../../services/test-api/session.ts';
import { checkReachable, openTarget } from '../../connection/ottla-session.ts';
import { WaitReporter } from '../../connection/wait-reporter.ts';
import type { CommandContext } from '../../framework/context.ts';
import { CommandError, type ErrorCode } from '../../framework/error.ts';
import { localDiagnostics } from '../../instances/local-diagnostics.ts';
import { localBrokerHttpTargets } from '../../instances/local-http-endpoints.ts';
import { sendCall } from '../test-api/send-call.ts';

/**
 * Collects the doctor's findings: from local ottla brokers, which know their clients, or else through the Kafka
 * protocol.
 */
async function collectFindings(
  client: KafkaClient,
  bootstrapServers: string,
  io: CommandContext,
): Promise<readonly Finding[]> {
  const httpEndpoints = await localBrokerHttpTargets(client, io);
  const results = await Promise.allSettled(
    httpEndpoints.map((endpoint, i) => remoteBroker(i, async () => endpoint).findings()),
  );
  const brokerFindings = results.flatMap((result) => (result.status === 'fulfilled' ? [result.value] : []));
  if (brokerFindings.length > 0)
    return [...brokerFindings.flat(), ...(brokerFindings.length < results.length ? [DOCTOR_TIMEOUT_FINDING] : [])];
  const { Doctor } = await import('../../../admin/doctor/diagnose.ts');
  const { findings, skipped } = await new Doctor(client, { prefix: { command: 'ottla', bootstrapServers } }).examine();
  return [...findings, ...skipped];
}

/**
 * Runs test API calls in this process, using only the Kafka protocol. They therefore work with any cluster, and with
 * the user's own permissions.
 */
export async function withLocalSession<T>(
  io: CommandContext,
  action: (session: TestApiSession) => Promise<T>,
): Promise<T> {
  const { target, settings } = await openTarget(io, { takesUrl: true });
  const { url } = target;
  const remote = url && (await sendCall('clientOptions', {}, io)).properties;
  const bootstrapServers = remote === undefined ? target.bootstrapServers : (remote['bootstrap.servers'] ?? '');
  // The brokers of OTTLA_URL may be down for a while.
  if (url === undefined) await checkReachable(bootstrapServers, io);
  const properties = settings.set('bootstrap.servers', bootstrapServers);
  const session: TestApiSession = new TestApiSession({
    kind: 'cluster',
    connectionInfo: () => ({ bootstrapServers, access: UNSECURED_LISTENER }),
    clientProperties: () => properties,
    clientEnvironment: new WaitReporter(io).environment,
    brokers: () => [],
    diagnosticsSource: (client) => localDiagnostics(client, io, url !== undefined),
    diagnose: async () =>
      url === undefined
        ? session.withClient((client) => collectFindings(client, bootstrapServers, io))
        : ((await sendCall('doctor', {}, io)).findings as Finding[]),
  });
  try {
    return await action(session);
  } catch (error) {
    throw error instanceof KafkaError ? new CommandError(error.errorName as ErrorCode, error.message) : error;
  } finally {
    session.end();
  }
}
