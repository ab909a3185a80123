/** The cluster id of a KRaft node whose directories are not formatted. All nodes of one quorum must get the same. */

import { createHash } from 'node:crypto';
import type { Clock } from '../../../../common/base/clock.ts';
import { hintText } from '../../../../common/base/text/hint.ts';
import { hasMetadataRecords } from '../../../../common/configs/log-dirs.ts';
import { listOf } from '../../../../common/configs/properties.ts';
import { tcpConnector } from '../../../../common/network/connector.ts';
import { PeerConnection } from '../../../../common/network/peer-connection.ts';
import {
  describeClusterRequest,
  describeClusterResponse,
} from '../../../../common/protocol/messages/60-describe-cluster.ts';
import type { ServerAddress } from '../../../../instances/node-addresses.ts';
import { addressKey, addressOf } from '../../../../instances/node-addresses.ts';
import { invalidConfigError } from '../../../../instances/options/zookeeper-files.ts';
import { type RecordSummary, recordSummaries } from '../../../../instances/record-index.ts';
import {
  type LocalNode,
  lastPropertiesOf,
  type NodePlacement,
  type NodeProperties,
  nodeStorageOf,
  otherNodes,
  type StartContext,
} from './local-nodes.ts';

const DESCRIBE_TIMEOUT_MS = 1000;
const CONTROLLER_ENDPOINT = 2;

function controllersIn(properties: NodeProperties): ServerAddress[] {
  const list = properties.get('controller.quorum.voters') || properties.get('controller.quorum.bootstrap.servers');
  return listOf(list).map((text) => addressOf(text));
}

/** A deterministic id: the same on every node and machine, in any start order. */
function deriveClusterId(keys: readonly string[]): string {
  const digest = createHash('sha256')
    .update([...new Set(keys)].sort().join())
    .digest()
    .subarray(0, 16);
  // An id that begins with a dash would look like an option.
  return digest.toString('base64url').replace(/^-/, 'A');
}

/** The cluster id of a running controller, possibly Apache Kafka's; undefined when it returns none. */
function fetchClusterId({ host, port }: ServerAddress, clock: Clock): Promise<string | undefined> {
  const connection = new PeerConnection({ host, port, clientId: 'ottla', connector: tcpConnector, clock });
  return new Promise((resolve) => {
    const body = { endpointType: CONTROLLER_ENDPOINT };
    connection.send(
      describeClusterRequest,
      describeClusterResponse,
      body,
      DESCRIBE_TIMEOUT_MS,
      ({ response }) => {
        connection.close();
        resolve(response?.clusterId || undefined);
      },
      1,
    );
  });
}

/** The address keys of a node's configured controllers, and of its own controller listeners. */
function quorumKeys(properties: NodeProperties): { configured: string[]; local: string[] } {
  const names = listOf(properties.get('controller.listener.names')?.toUpperCase());
  const listeners = [...listOf(properties.get('listeners')), ...listOf(properties.get('advertised.listeners'))];
  const controllerListeners = listeners.filter((listener) =>
    names.includes(listener.replace(/:.*/s, '').toUpperCase()),
  );
  return {
    configured: controllersIn(properties).map(addressKey),
    local: controllerListeners.map((listener) => addressKey(addressOf(listener))),
  };
}

/**
 * The id that a node on this machine has for the quorum. A stopped cluster that already has our node id is another project's. A
 * broker with metadata does not count: new controllers with its id would make it delete its partitions.
 */
function clusterIdOfLocalPeers(peers: readonly LocalNode[], nodeId: string, isOnlyVoter: boolean): string | undefined {
  const hasOurNodeId = ({ clusterId }: LocalNode): boolean =>
    peers.some((other) => other.clusterId === clusterId && String(other.node.nodeId) === nodeId);
  const isEligible = (peer: LocalNode): boolean =>
    (peer.isRunning || !hasOurNodeId(peer)) &&
    (peer.node.roles.includes('controller') ? !isOnlyVoter : !peer.dataDirs.some(hasMetadataRecords));
  return peers.find(isEligible)?.clusterId;
}

export async function placeInQuorum(start: StartContext): Promise<NodePlacement> {
  const { node, options, io } = start;
  const { properties, initialControllers } = node;
  const { configured, local } = quorumKeys(properties);
  const discovery = { quorum: [...new Set([...configured, ...local])] };
  const { directory, meta } = nodeStorageOf(start);
  if (meta !== undefined || node.clusterId !== undefined) return { discovery };
  const roles = listOf(properties.get('process.roles') ?? 'broker,controller');
  const nodeId = properties.get('node.id') ?? properties.get('broker.id') ?? '1';
  const voters = initialControllers?.map(addressKey) ?? configured;
  const isStatic = initialControllers !== undefined || Boolean(properties.get('controller.quorum.voters'));
  const isOnlyVoter =
    roles.includes('controller') && (isStatic ? voters.length === 1 : configured.every((key) => local.includes(key)));
  await start.lock();
  const keysOf = (other: LocalNode) => other.node.quorum ?? Object.values(quorumKeys(lastPropertiesOf(other))).flat();
  const derived = deriveClusterId(voters);
  // A stopped cluster counts only when it has a node that this one may join.
  const isJoinable = (other: RecordSummary): boolean =>
    other.kind === 'broker' && String(other.nodeId) !== nodeId && !(isOnlyVoter && other.isController);
  const ids = new Set([
    derived,
    ...recordSummaries(io.env)
      .filter(isJoinable)
      .map(({ clusterId }) => clusterId),
  ]);
  const peers = otherNodes(directory, { where: ({ clusterId }) => ids.has(clusterId) }, io.env).filter((other) =>
    keysOf(other).some((key) => voters.includes(key)),
  );
  // Nearly all single nodes name the same voter, and two clusters on this machine must not share an id.
  const isTaken = (isOnlyVoter && roles.includes('broker')) || peers.some(({ clusterId }) => clusterId === derived);
  const newId = isTaken ? undefined : derived;
  if (isOnlyVoter) return { node: { clusterId: clusterIdOfLocalPeers(peers, nodeId, true) ?? newId }, discovery };
  const queryControllers = async (): Promise<string | undefined> => {
    const name = listOf(properties.get('controller.listener.names'))[0] ?? 'CONTROLLER';
    const isSecured = listOf(properties.get('listener.security.protocol.map')).some((pair) =>
      pair.startsWith(`${name}:S`),
    );
    const controllers = isSecured
      ? []
      : controllersIn(properties).filter((address) => !local.includes(addressKey(address)));
    return (await Promise.all(controllers.map((address) => fetchClusterId(address, io.clock)))).find(Boolean);
  };
  const found = (await queryControllers()) ?? clusterIdOfLocalPeers(peers, nodeId, false);
  if (
    found === undefined &&
    roles.includes('controller') &&
    !isStatic &&
    configured.some((key) => local.includes(key))
  ) {
    throw invalidConfigError(
      `${directory} is not formatted, and controller.quorum.bootstrap.servers does not tell the first voters of a new cluster`,
      hintText`List them in controller.quorum.voters, as ID@HOST:PORT. Or format each node with one cluster id:\n  [[kafka-storage format -t ID -c ${options.configFile ?? 'FILE'} --initial-controllers ...]]`,
    );
  }
  return { node: { clusterId: found ?? newId }, discovery };
}
