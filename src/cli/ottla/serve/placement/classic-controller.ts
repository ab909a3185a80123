/**
 * The KRaft controller that `zookeeper-server-start` runs instead of ZooKeeper. Its cluster is called "classic": the
 * brokers are configured with `zookeeper.connect`.
 */

import { existsSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { attempt } from '../../../../common/base/errors.ts';
import { nodeFileSystem } from '../../../../common/base/system/files/file-system.ts';
import { BROKER_SETTINGS_FILE_NAME, OWNER_ONLY } from '../../../../common/base/system/files/safe-removal.ts';
import { BOOTSTRAP_FEATURE_LEVELS, ELR_VERSION } from '../../../../common/configs/features.ts';
import { propertiesText, readPropertiesFile } from '../../../../common/configs/properties.ts';
import { isClassicClusterId, newClassicClusterId } from '../../../../instances/classic-clusters.ts';
import { RUNNING } from '../../../../instances/instances.ts';
import { invalidConfigError } from '../../../../instances/options/zookeeper-files.ts';
import {
  type NodePlacement,
  type NodeProperties,
  nodeStorageOf,
  otherNodes,
  type StartContext,
} from './local-nodes.ts';

/** The properties that a KRaft controller reads. With ZooKeeper, a broker was the controller, so they are in the brokers' files. */
const CONTROLLER_PROPERTY =
  /^(?:num\.partitions|default\.replication\.factor|delete\.topic\.enable|min\.insync\.replicas|message\.max\.bytes|compression\..*|unclean\.leader\..*|auto\.leader\..*|leader\.imbalance\..*|delegation\.token\..*|log\.(?!dirs?$).*)$/;

/** Passes a broker's cluster-wide properties to the controller. The last broker to start wins. */
export function shareSettings(properties: NodeProperties, controllerDirectory: string): void {
  const shared = Object.fromEntries([...properties].filter(([name]) => CONTROLLER_PROPERTY.test(name)));
  const path = join(controllerDirectory, BROKER_SETTINGS_FILE_NAME);
  nodeFileSystem.writeFileAtomically(path, propertiesText(shared), OWNER_ONLY);
}

function warnOfNewCluster({ node, warn, io }: StartContext, directory: string): void {
  const zooKeeperDataDir = join(dirname(directory), 'version-2');
  if (existsSync(zooKeeperDataDir))
    warn(`${zooKeeperDataDir} holds the data of a real ZooKeeper, which is neither read nor changed`);
  const port = node.properties.get('controller.quorum.voters')?.replace(/^.*:/, '');
  const brokers = otherNodes(directory, RUNNING, io.env).filter(
    (other) => other.isRunning && other.node.zooKeeper?.some((key) => key.split('/')[0] === `localhost:${port}`),
  );
  if (brokers.length === 0) return;
  const names = brokers.map(({ name }) => name).join(', ');
  warn(`this controller begins a new cluster, which these running brokers are not part of: ${names}`);
}

export function placeController(start: StartContext): NodePlacement {
  const { io } = start;
  const { directory, meta } = nodeStorageOf(start);
  if (meta === undefined) warnOfNewCluster(start, directory);
  else if (meta.has('cluster.id') && !isClassicClusterId(meta.get('cluster.id')))
    throw invalidConfigError(`${directory} holds the data of another node`, 'Choose another dataDir.');
  let readSettings = (): void => {};
  return {
    node: {
      clusterId: meta === undefined ? newClassicClusterId(io.random) : undefined,
      // With eligible leader replicas, the controller's min.insync.replicas would override that of the brokers' files (KIP-966).
      featureLevels: new Map([...BOOTSTRAP_FEATURE_LEVELS].filter(([name]) => name !== ELR_VERSION)),
      servesFourLetterCommands: true,
      // A broker shares its settings before it connects, so they are in effect before its first request.
      onConnection: () => readSettings(),
      onOpened({ config }) {
        readSettings = () => {
          const shared = attempt(() => readPropertiesFile(join(directory, BROKER_SETTINGS_FILE_NAME), '.'));
          if (shared !== undefined) config.updateShared(shared);
        };
        readSettings();
      },
    },
  };
}
