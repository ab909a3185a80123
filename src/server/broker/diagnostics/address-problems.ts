import { isOttlaClient } from '../../../common/base/client-ids.ts';
import { isLoopback } from '../../../common/base/hosts.ts';
import { CONTAINER_LISTENER } from '../../../common/configs/container-listener.ts';
import type { MetadataResponseInput } from '../../../common/protocol/messages/03-metadata.ts';
import type { ConnectionInfo } from '../listeners/connection-info.ts';
import type { RequestContext } from '../requests/request-context.ts';
import type { ClientProblems } from './problem-tracker.ts';
import { MAX_APPLICATION_TOPICS } from './rejections/rejection-tracker.ts';

/** Records advertised addresses that the client probably cannot reach. */
export function recordAddressProblems(
  problems: ClientProblems,
  nodeId: number,
  context: RequestContext,
  response: MetadataResponseInput,
): void {
  const { topics = [] } = response;
  if (topics.length > MAX_APPLICATION_TOPICS) return;
  const leadsAny = topics.some(({ partitions = [] }) => partitions.some(({ leaderId }) => leaderId === nodeId));
  const leadsAll = topics.every(
    ({ errorCode = 0, partitions = [] }) => errorCode === 0 && partitions.every(({ leaderId }) => leaderId === nodeId),
  );
  // A client that needs a partition of this broker must connect to the address in this response.
  const advertised = response.brokers?.find((broker) => broker.nodeId === nodeId);
  if (leadsAny && advertised !== undefined) checkAdvertisedAddress(problems, context, advertised, leadsAll);
}

/** @param mustConnect true when the client can do nothing without a connection to this address */
export function checkAdvertisedAddress(
  problems: ClientProblems,
  { connection, clientId }: RequestContext,
  advertised: { readonly host?: string | undefined; readonly port?: number | undefined },
  mustConnect: boolean,
): void {
  const { host = '', port = 0 } = advertised;
  if (connection.isPastBootstrap || isOttlaClient(clientId) || isSameAddress(host, port, connection)) return;
  const { remoteAddress, localAddress, localPort } = connection;
  const isOnThisMachine = isLoopback(remoteAddress) || remoteAddress === localAddress;
  const advertisesLoopback = isLoopback(host.toLowerCase());
  // `ottla doctor` can test the address for a client on this machine. From another machine, a loopback address is
  // certainly wrong.
  const isUncertain = !isOnThisMachine && !advertisesLoopback;
  if (isUncertain && !mustConnect) return;
  problems.report({
    kind: 'unreachable-address',
    client: connection,
    clientId,
    describe: () =>
      `fetches metadata but never connects to the broker: it probably cannot reach the advertised address ${host}:${port}`,
    subject: {
      isUncertain,
      isAddressLocal: !isOnThisMachine && advertisesLoopback && port === localPort,
      ...(isOnThisMachine && { advertisedToLocalClient: { host, port } }),
    },
  });
}

/**
 * True when the client is connected to the advertised address. Port forwarding can cause a false positive, which the
 * broker cannot detect.
 */
function isSameAddress(host: string, port: number, { localAddress, localPort, listener }: ConnectionInfo): boolean {
  if (listener.name === CONTAINER_LISTENER) return port === localPort;
  return port === localPort && (host === localAddress || (host === 'localhost' && isLoopback(localAddress)));
}
