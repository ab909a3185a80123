import type { RequestHeader } from '../../../common/protocol/header.ts';
import type { ConnectionInfo } from '../listeners/connection-info.ts';
import type { BrokerServices } from './services.ts';

/** Reports a request in a version that Kafka 4 has removed (KIP-896), to the log and the doctor. */
export function reportRemovedVersion(
  { listeners, monitoring }: BrokerServices,
  apiName: string,
  header: RequestHeader,
  connection: ConnectionInfo,
  isRejected = false,
): void {
  const clientId = header.clientId ?? '';
  listeners.problems.reportRemovedFeature(monitoring.loggers.of('requests'), connection, clientId, {
    id: 'request-version',
    isRejected,
    describe: () => ({
      action: `sends ${apiName} version ${header.apiVersion}`,
      onKafka4: 'closes the connection',
      advice: 'Remove any setting that pins an old Kafka version, or upgrade the library',
    }),
  });
}
