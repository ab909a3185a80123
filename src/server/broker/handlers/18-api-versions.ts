/**
 * ApiVersions, key 18: the APIs in the dispatch table that this listener serves, and the feature levels
 * (KIP-584). The dispatcher responds to unknown versions (KIP-511).
 *
 * v3: the client's name and version are checked. v4: features with a minimum of 0 are listed; older clients cannot read
 * them. v5: the client may name the cluster and the node that it wants to reach (KIP-1242).
 */
import { KafkaError } from '../../../common/base/kafka-error.ts';
import { SUPPORTED_FEATURES } from '../../../common/configs/features.ts';
import type { ApiVersionsRequest } from '../../../common/protocol/messages/18-api-versions.ts';
import { apiVersionsRequest, apiVersionsResponse } from '../../../common/protocol/messages/18-api-versions.ts';
import { defineHandler } from '../requests/handler.ts';
import type { RequestContext } from '../requests/request-context.ts';
import type { BrokerServices } from '../requests/services.ts';

const FIRST_VERSION_WITH_CLIENT_SOFTWARE = 3;
const FIRST_VERSION_WITH_LEVEL_0 = 4;
/** GetTelemetrySubscriptions and PushTelemetry. Kafka always serves them, but lists them only when it has a receiver. */
const TELEMETRY_KEYS = [71, 72];
/** Ids of clusters have 22 characters. */
const MAX_ID_LENGTH = 40;
// The names and versions of clients appear in logs and metrics, so only these characters are allowed.
const SOFTWARE_NAME = /^[a-zA-Z0-9](?:[a-zA-Z0-9\-.]*[a-zA-Z0-9])?$/;

export const apiVersions = defineHandler({
  request: apiVersionsRequest,
  response: apiVersionsResponse,
  versions: { min: 0, max: 5 },
  listeners: ['broker', 'controller'],
  permissions: [],
  handle(services, request, context, reply) {
    validate(services, request, context);
    const { apiVersion, connection, listener } = context;
    connection.saslSession?.onApiVersionsSent();
    if (apiVersion >= FIRST_VERSION_WITH_CLIENT_SOFTWARE) {
      connection.clientSoftwareName = request.clientSoftwareName;
      connection.clientSoftwareVersion = request.clientSoftwareVersion;
    }
    if (listener.type === 'broker') services.logger.debug?.(connectionLine(context));
    const apis = services.dispatch.advertisedApis(listener.type);
    reply({
      apiKeys: services.monitoring.telemetry.isEnabled
        ? apis
        : apis.filter(({ apiKey }) => !TELEMETRY_KEYS.includes(apiKey)),
      supportedFeatures: supportedFeatures(apiVersion),
      finalizedFeaturesEpoch: services.kraft.metadataOffset(),
      finalizedFeatures: finalizedFeatures(services),
    });
  },
  errorResponse: (error) => ({ errorCode: error.code }),
});

/** The log line for a client on a new connection. */
function connectionLine({ clientId, connection }: RequestContext): string {
  const { clientSoftwareName: name, clientSoftwareVersion: version, remoteAddress, remotePort } = connection;
  const software = name === 'unknown' ? '' : ` (${name} ${version})`;
  return `client ${JSON.stringify(clientId)}${software} connects from ${remoteAddress}:${remotePort}`;
}

function validate(services: BrokerServices, request: ApiVersionsRequest, context: RequestContext): void {
  if (context.apiVersion >= FIRST_VERSION_WITH_CLIENT_SOFTWARE) {
    const { clientSoftwareName, clientSoftwareVersion } = request;
    if (!SOFTWARE_NAME.test(clientSoftwareName) || !SOFTWARE_NAME.test(clientSoftwareVersion)) {
      throw new KafkaError('INVALID_REQUEST');
    }
  }
  const { clusterId, nodeId } = request;
  // Before authentication, Kafka does not reveal whether the ids are right.
  if (context.connection.saslSession?.state === 'versions' || (clusterId === null && nodeId === -1)) return;
  if (clusterId === null || nodeId === -1) throw new KafkaError('INVALID_REQUEST');
  if (clusterId === services.clusterId && nodeId === services.nodeId) return;
  const isSameCluster = clusterId === services.clusterId;
  const describe = () => {
    const expected = isSameCluster ? `node ${nodeId}` : `cluster ${JSON.stringify(clusterId.slice(0, MAX_ID_LENGTH))}`;
    const found = isSameCluster ? `node ${services.nodeId}` : `cluster ${services.clusterId}`;
    return `expects ${expected} at this address, but reached ${found}; two brokers share an address, or a port is forwarded to the wrong one`;
  };
  services.diagnostics.onClientProblem({
    kind: 'other-broker-expected',
    client: context.connection,
    clientId: context.clientId,
    describe,
    logger: services.logger,
    isAlwaysLogged: true,
  });
  throw new KafkaError('REBOOTSTRAP_REQUIRED');
}

function supportedFeatures(apiVersion: number) {
  const features = [];
  for (const [name, { min, max }] of SUPPORTED_FEATURES) {
    if (apiVersion >= FIRST_VERSION_WITH_LEVEL_0 || min > 0) features.push({ name, minVersion: min, maxVersion: max });
  }
  return features;
}

function finalizedFeatures(services: BrokerServices) {
  const levels = new Map(services.image.features);
  const { kraftVersion } = services.kraft.raft.status;
  if (kraftVersion > 0) levels.set('kraft.version', kraftVersion);
  return [...levels].map(([name, level]) => ({ name, maxVersionLevel: level, minVersionLevel: level }));
}
