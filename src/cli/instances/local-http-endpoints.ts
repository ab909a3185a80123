/** Detects whether a cluster's brokers are local ottla brokers, and finds their HTTP endpoints. */

import { describeCluster } from '../../client/admin/cluster/cluster.ts';
import { ConfigResourceType, describeConfigs } from '../../client/admin/configs.ts';
import { cachedRequest, isSnapshotMode } from '../../client/admin/snapshot.ts';
import { parseHostPort } from '../../client/connections/bootstrap.ts';
import { getAuthorizedOperations } from '../../client/diagnostics/authorized-operations.ts';
import type { KafkaClient } from '../../client/index.ts';
import { ignoreKafkaError, resultOf } from '../../client/results.ts';
import { SERVES_HTTP_CONFIG } from '../../common/base/client-ids.ts';
import { isLoopback } from '../../common/base/hosts.ts';
import { KafkaError } from '../../common/base/kafka-error.ts';
import { type HttpTarget, httpConnectOptionsOf } from '../../http/client.ts';
import { EXEC_CLUSTER_VARIABLE, runningNodes } from '../../instances/running-nodes.ts';
import type { CommandContext } from '../framework/context.ts';

const PROBE_TIMEOUT_MS = 2000;

/**
 * Detects ottla brokers that serve HTTP, by a marker config that Apache Kafka does not have. Throws KafkaError on a
 * timeout.
 */
async function servesHttp(client: KafkaClient): Promise<boolean> {
  const options = { names: [SERVES_HTTP_CONFIG], timeoutMs: PROBE_TIMEOUT_MS };
  // The broker would log the authorization failure, and would deny this user's HTTP requests too.
  if (!(await getAuthorizedOperations(client, options)).onCluster('DESCRIBE_CONFIGS')) return false;
  const result = await resultOf(describeConfigs(client, [{ type: ConfigResourceType.BROKER, name: '' }], options));
  const [response] = result instanceof KafkaError ? [{ error: result, entries: [] }] : result;
  if (response?.error?.errorName === 'REQUEST_TIMED_OUT') throw response.error;
  return response?.entries.some(({ name }) => name === SERVES_HTTP_CONFIG) ?? false;
}

interface ClusterNodes {
  readonly clusterId: string | null | undefined;
  readonly nodes: readonly { readonly id: number; readonly host: string; readonly port: number }[];
}

/** The brokers of a cluster that ottla runs on this machine. */
async function findLocalBrokers(
  { clusterId, nodes }: ClusterNodes,
  client: KafkaClient,
  io: CommandContext,
  isOttla = false,
) {
  const url = io.env['OTTLA_URL'];
  const matchesUrl = nodes.some(({ host, port }) => url?.replace(/\/$/, '').endsWith(`//${host}:${port}`));
  // Nodes of `ottla exec` and of the library are not registered as running, so that tools in other terminals do not
  // pick them up.
  const isKnown = isOttla || matchesUrl || io.env[EXEC_CLUSTER_VARIABLE] === clusterId;
  const running = isKnown ? [] : await cachedRequest(client, 'running-nodes', async () => runningNodes(io.env));
  const registered = running.filter((node) => node.clusterId === clusterId && node.roles.includes('broker'));
  const areAllLocal =
    isKnown ||
    (registered.length === 0 &&
      nodes.every(({ host }) => isLoopback(host)) &&
      (await cachedRequest(client, SERVES_HTTP_CONFIG, () => servesHttp(client))));
  return areAllLocal
    ? nodes.map(({ id, host, port }) => ({ nodeId: id, bootstrapServers: `${host}:${port}` }))
    : registered;
}

/** True when the brokers are ottla's, here or on another machine. */
export async function areOttlaBrokers(client: KafkaClient, io: CommandContext): Promise<boolean> {
  return !(await isRemote({ isExplicit: true }, client, io)) || servesHttp(client);
}

/**
 * True for a cluster where downloads may be slow or cost money: the user has named it, and ottla does not run it on this machine.
 * A loopback address alone proves nothing, because it may be a tunnel.
 */
export async function isRemote(
  { isExplicit }: { readonly isExplicit: boolean },
  client: KafkaClient,
  io: CommandContext,
): Promise<boolean> {
  if (!isExplicit) return false;
  // The cached metadata saves a round trip, which could also go to an unresponsive broker.
  const { clusterId, brokers } = client.metadata;
  const cluster = clusterId
    ? { clusterId, nodes: [...brokers.values()] }
    : await ignoreKafkaError(describeCluster(client));
  return cluster === undefined || !(await ignoreKafkaError(findLocalBrokers(cluster, client, io)))?.length;
}

/**
 * The HTTP endpoints of the cluster's brokers that ottla runs on this machine, with the TLS and the credentials of the client.
 * @param isOttla true when the caller knows that all brokers are ottla's
 */
export async function localBrokerHttpTargets(
  client: KafkaClient,
  io: CommandContext,
  isOttla = false,
): Promise<(HttpTarget & { readonly nodeId: number })[]> {
  const { metadata } = client;
  const cached = { clusterId: metadata.clusterId, nodes: [...metadata.brokers.values()] };
  const { clusterId, nodes } = isSnapshotMode(client) && cached.clusterId ? cached : await describeCluster(client);
  const running = await findLocalBrokers({ clusterId, nodes }, client, io, isOttla);
  if (running.length === 0) return [];
  const route = await httpConnectOptionsOf(client);
  return running.flatMap(({ nodeId, bootstrapServers }) => {
    // Credentials go only to the listener that the client uses.
    const isPlaintext = client.config.securityProtocol === 'PLAINTEXT';
    const address = isPlaintext ? parseHostPort(bootstrapServers) : nodes.find(({ id }) => id === nodeId);
    return address === undefined
      ? []
      : [{ nodeId, address, route, clock: io.clock, javaOptions: client.environment.javaOptions }];
  });
}
