/** Detects whether a cluster's brokers are local ottla brokers, and finds their HTTP endpoints. */
import { KafkaError } from '../../base/kafka-error.ts';
import { HTTP_SIGN } from '../../base/own-clients.ts';
import { describeCluster } from '../../client/admin/cluster/cluster.ts';
import { ConfigResourceType, describeConfigs } from '../../client/admin/configs.ts';
import { askOnce, isSnapshot } from '../../client/admin/snapshot.ts';
import { parseHostPort } from '../../client/connections/bootstrap.ts';
import type { KafkaClient } from '../../client/index.ts';
import { allowedTo } from '../../client/refusals/allowed.ts';
import { ifAnswered, resultOf } from '../../client/results.ts';
import { isLoopback } from '../../http/addresses.ts';
import { type HttpTarget, routeOf } from '../../http/client.ts';
import { EXEC_CLUSTER_VARIABLE, runningNodes } from '../../instances/running-nodes.ts';
import type { CommandContext } from '../framework/context.ts';

const SIGN_TIMEOUT_MS = 2000;

/**
 * Detects ottla brokers that serve HTTP, by a marker config that Apache Kafka does not have. Throws KafkaError on a
 * timeout.
 */
async function servesHttp(client: KafkaClient): Promise<boolean> {
  const options = { names: [HTTP_SIGN], timeoutMs: SIGN_TIMEOUT_MS };
  // The broker would log the authorization failure, and would deny this user's HTTP requests too.
  if (!(await allowedTo(client, options)).onCluster('DESCRIBE_CONFIGS')) return false;
  const result = await resultOf(describeConfigs(client, [{ type: ConfigResourceType.BROKER, name: '' }], options));
  const [answer] = result instanceof KafkaError ? [{ error: result, entries: [] }] : result;
  if (answer?.error?.errorName === 'REQUEST_TIMED_OUT') throw answer.error;
  return answer?.entries.some(({ name }) => name === HTTP_SIGN) ?? false;
}

interface Members {
  readonly clusterId: string | null | undefined;
  readonly nodes: readonly { readonly id: number; readonly host: string; readonly port: number }[];
}

/** The brokers of a cluster that ottla runs on this machine. */
async function runningHere({ clusterId, nodes }: Members, client: KafkaClient, io: CommandContext, isOttla = false) {
  const url = io.env['OTTLA_URL'];
  const isOfUrl = nodes.some(({ host, port }) => url?.replace(/\/$/, '').endsWith(`//${host}:${port}`));
  // Nodes of `ottla exec` and of the library are not registered as running, so that tools in other terminals do not
  // pick them up.
  const isKnown = isOttla || isOfUrl || io.env[EXEC_CLUSTER_VARIABLE] === clusterId;
  const noted = isKnown
    ? []
    : runningNodes(io.env).filter((node) => node.clusterId === clusterId && node.roles.includes('broker'));
  const takesAll =
    isKnown ||
    (noted.length === 0 &&
      nodes.every(({ host }) => isLoopback(host)) &&
      (await askOnce(client, HTTP_SIGN, () => servesHttp(client))));
  return takesAll ? nodes.map(({ id, host, port }) => ({ nodeId: id, bootstrapServers: `${host}:${port}` })) : noted;
}

/** True when the brokers are ottla's, here or on another machine. */
export async function areOttlaBrokers(client: KafkaClient, io: CommandContext): Promise<boolean> {
  return !(await isRemote({ isNamed: true }, client, io)) || servesHttp(client);
}

/**
 * True for a cluster where downloads may be slow or cost money: the user has named it, and ottla does not run it on this machine.
 * A loopback address alone proves nothing, because it may be a tunnel.
 */
export async function isRemote(
  { isNamed }: { readonly isNamed: boolean },
  client: KafkaClient,
  io: CommandContext,
): Promise<boolean> {
  if (!isNamed) return false;
  // The cached metadata saves a round trip, which could also go to an unresponsive broker.
  const { clusterId, brokers } = client.metadata;
  const members = clusterId ? { clusterId, nodes: [...brokers.values()] } : await ifAnswered(describeCluster(client));
  return members === undefined || !(await ifAnswered(runningHere(members, client, io)))?.length;
}

/**
 * The HTTP endpoints of the cluster's brokers that ottla runs on this machine, with the TLS and the credentials of the client.
 * @param isOttla true when the caller knows that all brokers are ottla's
 */
export async function localBrokers(client: KafkaClient, io: CommandContext, isOttla = false): Promise<HttpTarget[]> {
  const { metadata } = client;
  const known = { clusterId: metadata.clusterId, nodes: [...metadata.brokers.values()] };
  const { clusterId, nodes } = isSnapshot(client) && known.clusterId ? known : await describeCluster(client);
  const running = await runningHere({ clusterId, nodes }, client, io, isOttla);
  if (running.length === 0) return [];
  const route = await routeOf(client);
  return running.flatMap(({ nodeId, bootstrapServers }) => {
    // Credentials go only to the listener that the client uses.
    const isPlain = client.config.securityProtocol === 'PLAINTEXT';
    const address = isPlain ? parseHostPort(bootstrapServers) : nodes.find(({ id }) => id === nodeId);
    return address === undefined
      ? []
      : [{ address, route, clock: io.clock, javaOptions: client.environment.javaOptions }];
  });
}
