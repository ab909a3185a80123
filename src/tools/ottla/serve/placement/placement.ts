/** Finds the cluster of a node that is started from its own properties, and starts the node in it. */

import type { Logger } from '../../../../base/logger.ts';
import { defaultDirectory } from '../../../../base/system/files/user-directories.ts';
import { takeLauncherLock } from '../../../../cluster/processes/launcher-lock.ts';
import { type NodeOptions, type StartedNode, startNode } from '../../../../node/start-node.ts';
import type { Placement, Start } from './local-nodes.ts';
import { isClassicBroker } from './zookeeper-files.ts';

async function place(start: Start): Promise<Placement> {
  const { node, options } = start;
  if (options.isZooKeeper === true) return (await import('./classic-controller.ts')).placeController(start);
  if (isClassicBroker(node.properties, options)) return (await import('./classic-broker.ts')).placeClassicBroker(start);
  const hasQuorum = ['voters', 'bootstrap.servers'].some((name) => node.properties.get(`controller.quorum.${name}`));
  // A launcher chooses the id of its cluster.
  if (!hasQuorum || options.clusterDir !== undefined) return {};
  return (await import('./quorum.ts')).placeInQuorum(start);
}

/** @param describe gets the fields for the node's note, before the node is open */
export async function startInCluster(
  node: NodeOptions,
  context: Pick<Start, 'options' | 'io'> & { readonly logger: Logger },
  describe: (note: Placement['note']) => void,
): Promise<StartedNode> {
  let release = (): void => {};
  const lock = async (): Promise<void> => {
    const { env, clock } = context.io;
    // A node also starts where the temporary directory is read-only.
    release = await takeLauncherLock(`new nodes of ${defaultDirectory('instances', env)}`, clock, () => false).catch(
      () => release,
    );
  };
  try {
    const warnings: string[] = [];
    const placement = await place({ ...context, node, lock, warn: (message) => warnings.push(message) });
    describe(placement.note);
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
