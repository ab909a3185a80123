import { join } from 'node:path';
import { randomUuid } from '../../../common/base/random.ts';
import { logMismatchError } from '../../raft/replication/log-match.ts';
import type { NodeContext } from '../config/node-context.ts';
import { ControllerChannel } from '../peers/controller-channel.ts';
import { METADATA_DIRECTORY } from '../storage/data-dir.ts';
import { BrokerLifecycle } from './broker-lifecycle.ts';
import { isOtherBrokerShuttingDown } from './controlled-shutdown.ts';
import { ControllerHost } from './controller-host.ts';
import { ControllerRegistrar } from './controller-registrar.ts';
import { DeadNodeDetector } from './dead-nodes.ts';
import { MetadataListener } from './metadata-listener.ts';
import { type MetadataLogOptions, openMetadataLog } from './open-metadata-log.ts';
import { brokerRegistration, controllerRegistration } from './registrations.ts';

export interface KraftOptions extends MetadataLogOptions {
  /** Called after each commit, once the node has all metadata that it knows of. */
  onMetadataCurrent(): void;
  /** Called once when the broker knows all metadata up to its registration. It must start the partitions. */
  onCaughtUp(): void;
  /** Called once when the broker is unfenced and may serve clients. */
  onUnfenced(): void;
}

/**
 * Builds the components that make a node a member of its cluster: the quorum, the controller, registrations and
 * heartbeats.
 */
export function buildKraft(context: NodeContext, options: KraftOptions) {
  const { nodeId, clusterId, incarnationId, node, config, loader, clock, random, logger, reserves } = context;
  const { network, logManager, portOf, onFatal } = options;
  const deadNodes: DeadNodeDetector = new DeadNodeDetector(context, network.connector, () => controller);
  const raft = openMetadataLog(context, options, deadNodes);
  const snapshotEndOffset = raft.status.latestSnapshotId?.offset ?? 0;
  const controllerHost = new ControllerHost({
    nodeId,
    clusterId,
    incarnationId,
    clock,
    random,
    logger: context.loggers.of('controller'),
    leniencies: context.leniencies,
    config,
    loader,
    reserves,
    raft,
    logManager,
    onFatal,
  });
  const { controller } = controllerHost;
  const channel = new ControllerChannel({
    nodeId,
    clock,
    network,
    controller,
    leader: () => raft.leaderEndpoint,
  });
  const registrar = node.roles.has('controller') ? buildRegistrar(context, channel, portOf) : undefined;
  const lifecycle = new BrokerLifecycle({
    clock,
    logger,
    config,
    channel,
    registration: () => brokerRegistration(context, logManager, portOf),
    cordonedDirectories: () =>
      [...logManager.directoryIds].flatMap(([path, id]) => (logManager.isCordoned(path) ? [id] : [])),
    metadataOffset: () => loader.lastAppliedOffset,
    isOtherBrokerShuttingDown: () => isOtherBrokerShuttingDown(loader.image, nodeId),
    onCaughtUp() {
      // A snapshot from before this start cannot contain the new registration, whose offset is the broker epoch.
      if (lifecycle.brokerEpoch >= snapshotEndOffset) options.onCaughtUp();
      else {
        lifecycle.close();
        onFatal(logMismatchError(join(node.metadataLogDir, METADATA_DIRECTORY)));
      }
    },
    onUnfenced: options.onUnfenced,
    onFatal,
  });
  const metadataListener = new MetadataListener({
    clock,
    logger,
    config,
    loader,
    raft,
    onBootstrap: (values) => controllerHost.bootstrap(values),
    onLeaderChange: (leader) => {
      controllerHost.leaderChanged(leader);
      channel.leaderChanged(leader);
      deadNodes.onLeaderChange();
    },
    onMetadataApplied: () => {
      if (raft.hasCaughtUp) options.onMetadataCurrent();
      controllerHost.onMetadataApplied();
      registrar?.onMetadataApplied();
      lifecycle.onMetadataApplied();
    },
    onFatal,
  });
  return { raft, controllerHost, channel, registrar, lifecycle, metadataListener, deadNodes };
}

export type KraftComponents = ReturnType<typeof buildKraft>;

function buildRegistrar(context: NodeContext, channel: ControllerChannel, portOf: KraftOptions['portOf']) {
  const { image, clock, random, logger } = context;
  const incarnationId = randomUuid(random);
  const registration = () => controllerRegistration(context, incarnationId, portOf);
  return new ControllerRegistrar({ clock, logger, image, channel, registration });
}
