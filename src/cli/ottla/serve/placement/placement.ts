/** Finds the cluster of a node that is started from its own properties, and starts the node in it. */
import type { Logger } from '../../../../common/base/logger.ts';
import { defaultDirectory } from '../../../../common/base/system/files/user-directories.ts';
import { listOf } from '../../../../common/configs/properties.ts';
import { portOfAddress } from '../../../../instances/nodes.ts';
import type { ServeOptions } from '../../../../instances/options/broker-options.ts';
import { isClassicBroker } from '../../../../instances/options/zookeeper-files.ts';
import { checkNotReserved } from '../../../../instances/ports.ts';
import { startedNodes } from '../../../../instances/running-nodes.ts';
import { acquireLauncherLock } from '../../../../local/cluster/processes/launcher-lock.ts';
import { dryRunNode } from '../../../../node/dry-run.ts';
import { type NodeOptions, type StartedNode, startNode } from '../../../../node/start-node.ts';
import type { CommandContext } from '../../../framework/context.ts';
import type { NodePlacement, StartContext } from './local-nodes.ts';

async function placementOf(start: StartContext): Promise<NodePlacement> {
  const { node, options } = start;
  if (options.isZooKeeper === true) return (await import('./classic-controller.ts')).placeController(start);
  // A classic broker is one configured with `zookeeper.connect`.
  if (isClassicBroker(node.properties, options)) {
    const placement = await (await import('./classic-broker.ts')).placeClassicBroker(start);
    if (placement !== undefined) return placement;
  }
  const hasQuorum = ['voters', 'bootstrap.servers'].some((name) => node.properties.get(`controller.quorum.${name}`));
  // A launcher chooses the id of its cluster.
  if (!hasQuorum || options.clusterDir !== undefined) return {};
  return (await import('./quorum.ts')).placeInQuorum(start);
}

async function resolvePlacement(start: StartContext): Promise<NodePlacement> {
  const placement = await placementOf(start);
  const { env } = start.io;
  // The launcher of a cluster checks its ports itself.
  if (start.options.clusterDir !== undefined || startedNodes(env).length === 0) return placement;
  const { properties, clusterId, http } = { ...start.node, ...placement.node };
  const ports = [
    ...listOf(properties.get('listeners')).map(portOfAddress),
    ...(http?.registryPorts ?? []).map(({ port }) => port),
  ];
  const { directory, meta } = (await import('./local-nodes.ts')).nodeStorageOf(start);
  checkNotReserved(
    ports.flatMap((port) => port || []),
    { clusterId: placement.discovery && (meta?.get('cluster.id') ?? clusterId), directory },
    env,
  );
  return placement;
}

/** A dry run of {@link startInCluster}: throws the errors that can be detected in advance. */
export async function checkInCluster(node: NodeOptions, options: ServeOptions, io: CommandContext): Promise<void> {
  const placement = await resolvePlacement({ node, options, io, lock: async () => {}, warn: () => {} });
  await dryRunNode({ ...node, ...placement.node }, options.dryRun?.ownPorts ?? []);
}

/** @param setDiscovery receives the fields by which later nodes find this one, before the node is open */
export async function startInCluster(
  node: NodeOptions,
  context: Pick<StartContext, 'options' | 'io'> & { readonly logger: Logger },
  setDiscovery: (discovery: NodePlacement['discovery']) => void,
): Promise<StartedNode> {
  let release = (): void => {};
  const lock = async (): Promise<void> => {
    const { env, clock } = context.io;
    // A node also starts where the temporary directory is read-only.
    release = await acquireLauncherLock(`new nodes of ${defaultDirectory('instances', env)}`, clock, () => false).catch(
      () => release,
    );
  };
  try {
    const warnings: string[] = [];
    const placement = await resolvePlacement({ ...context, node, lock, warn: (message) => warnings.push(message) });
    setDiscovery(placement.discovery);
    const onOpened: NodeOptions['onOpened'] = (opened) => {
      for (const message of warnings) context.logger.warn(message);
      node.onOpened?.(opened);
      placement.node?.onOpened?.(opened);
      release();
    };
    return await startNode({ ...node, ...placement.node, onOpened });
  } finally {
    release();
  }
}
