import { join } from 'node:path';
import { isLocalhost } from '../../../common/base/hosts.ts';
import { METADATA_TOPIC } from '../../../common/base/internal-topics.ts';
import type { Logger } from '../../../common/base/logger.ts';
import { systemErrorOf } from '../../../common/base/system/files/disk-error.ts';
import { storageError } from '../../../common/base/system/files/storage-error.ts';
import type { Uuid } from '../../../common/base/uuid.ts';
import type { NodeNetwork } from '../../../common/network/node-network.ts';
import type { LogManager } from '../../log/log-manager.ts';
import type { MetadataImage } from '../../metadata/metadata-image.ts';
import { raftConfigFrom } from '../../raft/raft-config.ts';
import { RaftNode } from '../../raft/raft-node.ts';
import type { RaftEndpoint } from '../../raft/raft-types.ts';
import type { HostAndPort, NodeConfig } from '../config/node-config.ts';
import type { NodeContext } from '../config/node-context.ts';
import { NetworkRaftTransport } from '../peers/raft-transport.ts';
import { type DataDirs, METADATA_DIRECTORY, type QuorumFormatMode } from '../storage/data-dir.ts';
import type { DeadNodeDetector } from './dead-nodes.ts';

/** A first voter of a new cluster's quorum, as in `--initial-controllers ID@HOST:PORT:DIRECTORY_ID`. */
export interface InitialController {
  readonly id: number;
  readonly host: string;
  readonly port: number;
  readonly directoryId: Uuid;
}

const DEFAULT_CONTROLLER_PORT = 9093;

/**
 * The address of this node's controller. A single node needs no such listener, but its voter record has an address.
 * @param boundPort returns the port that a listener is bound to
 */
function controllerEndpoint(
  node: NodeConfig,
  boundPort: (listenerName: string) => number,
  name = node.controllerListenerName,
): RaftEndpoint {
  const listener = node.listeners.find((config) => config.name === name);
  // A listener on all addresses has no host. The other nodes reach it at the one in `controller.quorum.voters`.
  const voter = node.quorumVoters.find(({ id }) => id === node.nodeId);
  const host = listener?.advertised?.host || listener?.boundHost || voter?.host || 'localhost';
  const port = listener?.advertised?.port || boundPort(name) || defaultControllerPort(node);
  return { name, host, port };
}

/** The addresses of all controller listeners, first the one that nodes use. */
function controllerEndpoints(node: NodeConfig, boundPort: (listenerName: string) => number): RaftEndpoint[] {
  const names = node.listeners.filter(({ type }) => type === 'controller').map(({ name }) => name);
  return [...new Set([node.controllerListenerName, ...names])].map((name) => controllerEndpoint(node, boundPort, name));
}

/** The port after the broker's port, as in Kafka's own server.properties: 9092 and 9093. */
function defaultControllerPort({ listeners }: NodeConfig): number {
  const port = listeners.find(({ type }) => type === 'broker')?.port ?? 0;
  return port > 0 && port < 65_535 ? port + 1 : DEFAULT_CONTROLLER_PORT;
}

/** How the quorum is formatted when the directory is new. */
export function quorumFormatMode(
  node: NodeConfig,
  initialControllers: readonly InitialController[] | undefined,
  boundPort: (listenerName: string) => number,
): QuorumFormatMode {
  if (!node.roles.has('controller')) return { kind: 'none' };
  const { controllerListenerName: name, quorumBootstrapServers, quorumVoters } = node;
  if (initialControllers !== undefined) {
    const voters = initialControllers.map(({ id, directoryId, host, port }) => {
      return { id, directoryId, endpoints: [{ name, host, port }] };
    });
    return { kind: 'dynamic', voters };
  }
  if (quorumVoters.length > 0) return { kind: 'static' };
  const endpoint = controllerEndpoint(node, boundPort);
  // In Kafka's own server.properties, the bootstrap server is the node itself; such a node is formatted with --standalone.
  const isStandalone = quorumBootstrapServers.every(
    ({ host, port }) => port === endpoint.port && isSameHost(host, endpoint),
  );
  return isStandalone ? { kind: 'standalone', endpoint } : { kind: 'dynamic', voters: undefined };
}

function isSameHost(host: string, endpoint: RaftEndpoint): boolean {
  return host === endpoint.host || (isLocalhost(host) && isLocalhost(endpoint.host));
}

const METADATA_LOG = { topic: METADATA_TOPIC, partition: 0 };

export interface MetadataLogOptions {
  readonly dataDirs: DataDirs;
  readonly network: NodeNetwork;
  readonly logManager: LogManager;
  portOf(listenerName: string): number;
  onFatal(error: unknown): void;
}

/** Opens a node's metadata log and its replication: as a voter, or as an observer on a node without the controller role. */
export function openMetadataLog(
  context: NodeContext,
  options: MetadataLogOptions,
  deadNodes: DeadNodeDetector,
): RaftNode {
  const { fileSystem, clock, random, loggers, config, node, controllerAddresses } = context;
  const logger = loggers.of('raft');
  const { dataDirs, network, logManager, portOf, onFatal } = options;
  const isController = node.roles.has('controller');
  restrictMetadataPermissions(context, logger);
  const addressOverrides = new Map<string, HostAndPort>();
  const raft = new RaftNode({
    nodeId: node.nodeId,
    directoryId: dataDirs.metadataDirectoryId,
    clusterId: dataDirs.clusterId,
    directory: join(node.metadataLogDir, METADATA_DIRECTORY),
    config: raftConfigFrom(config),
    canBecomeVoter: isController,
    bootstrapServers: node.quorumBootstrapServers,
    staticVoters: node.quorumVoters,
    localListeners: isController ? controllerEndpoints(node, portOf) : [],
    listenerName: node.controllerListenerName,
    transport: new NetworkRaftTransport(node.nodeId, network, (known) => ({
      ...known,
      ...addressOverrides.get(keyOf(known)),
    })),
    isLeaderDead: (leader, error) => deadNodes.onLeaderFetchFailed(leader, error),
    recoveryPoint: logManager.metadataRecoveryPoint,
    bootstrap: dataDirs.bootstrap,
    // Records from before a loss were restored, or fetched again.
    onLogOpened: (timestampAt) =>
      logManager.corruptionRegistry.remove(
        METADATA_LOG,
        ({ firstOffset, foundMs }) => (timestampAt(firstOffset) ?? foundMs) < foundMs,
      ),
    onCorruption: (corruption) => logManager.corruptionRegistry.record(METADATA_LOG, corruption),
    onTruncation: () => logManager.checkpointMetadataLog(),
    fileSystem,
    clock,
    random,
    logger,
    onFatal: (error) => {
      const systemError = systemErrorOf(error);
      onFatal(systemError === undefined ? error : storageError(node.metadataLogDir, systemError));
    },
  });
  // The map's key is the old address. If the log gets a newer address for a voter later, that one is used.
  for (const { id, endpoints } of raft.status.voters) {
    const known = endpoints.find(({ name }) => name === node.controllerListenerName);
    const currentAddress = controllerAddresses?.find((address) => address.id === id);
    if (known !== undefined && currentAddress !== undefined)
      addressOverrides.set(keyOf({ id, ...known }), currentAddress);
  }
  logManager.trackMetadataLog(() => raft.recoveryPoint);
  return raft;
}

/** The metadata log of a secured node holds SCRAM credentials, tokens and passwords, so only its owner may read it. */
function restrictMetadataPermissions({ node, fileSystem }: NodeContext, logger: Logger): void {
  const isAllPlaintext = node.listeners.every(({ securityProtocol }) => securityProtocol === 'PLAINTEXT');
  if (isAllPlaintext && node.authorizer === undefined) return;
  const directory = join(node.metadataLogDir, METADATA_DIRECTORY);
  fileSystem.makeDirectory(directory);
  for (const path of [directory, join(node.metadataLogDir, 'bootstrap.checkpoint')]) {
    try {
      if (fileSystem.exists(path)) fileSystem.restrictToOwner?.(path);
    } catch (error) {
      logger.warn(`${path} holds credentials, and other users may be able to read it: ${String(error)}`);
    }
  }
}

function keyOf({ id, host, port }: { readonly id: number } & HostAndPort): string {
  return `${id}@${host}:${port}`;
}

/** All known addresses of a node, from the quorum and from the metadata. */
export function addressesOf(nodeId: number, raft: RaftNode, image: MetadataImage): HostAndPort[] {
  const voter = raft.status.voters.find(({ id }) => id === nodeId);
  const broker = image.brokers.get(nodeId);
  const controller = image.controllers.get(nodeId);
  return [...(voter?.endpoints ?? []), ...(broker?.listeners ?? []), ...(controller?.listeners ?? [])];
}
