/** Removes an instance: its processes, ottla's files and its records. It needs no free space, and no readable options. */
import { existsSync } from 'node:fs';
import { settleAll } from '../../common/base/async/settle-all.ts';
import { FileInUseError } from '../../common/base/system/files/file-lock.ts';
import { nodeFileSystem } from '../../common/base/system/files/file-system.ts';
import { knownTopics } from '../../common/base/system/files/own-partitions.ts';
import { removeDataDir } from '../../common/base/system/files/safe-removal.ts';
import { hasMetadataRecords } from '../../common/configs/log-dirs.ts';
import { ClusterError, ClusterLayout } from '../../local/cluster/layout.ts';
import { purgeStoredFiles } from '../../local/compose/container/stored-files.ts';
import type { LifecycleContext } from '../context.ts';
import type { InstanceNode, LocalInstance } from '../instance.ts';
import { clustersOf } from '../instance.ts';
import { containsClusterData, listDirectory, readClusterId, removeInstanceRecord } from '../instance-records.ts';
import { unregisterInstance, unregisterMissing } from '../registry.ts';
import { stopInstance, terminateNode } from './stop.ts';

/** False when another cluster has taken a directory over, or when it is an empty mount point. */
function hasOwnFiles(dataDir: string, { clusterId }: InstanceNode): boolean {
  if (clusterId === undefined || containsClusterData(dataDir, clusterId)) return true;
  return (
    readClusterId(dataDir) === undefined &&
    listDirectory(dataDir).some((path) => /-offset-checkpoint$|ottla-security\.json$|[\\/]\.lock$/.test(path))
  );
}

/**
 * True when a cluster without data has left files, such as its credentials, and no other cluster uses the directory.
 */
function hasStaleFiles(layout: ClusterLayout): boolean {
  const ids = layout.nodeIds();
  return (
    (layout.hasComposeState() || [layout.permissionPath, ...ids.map((id) => layout.logPath(id))].some(existsSync)) &&
    !ids.some((id) => containsClusterData(layout.dataDir(id), undefined))
  );
}

/**
 * Returns the files that stay in each directory, because ottla did not create them.
 * @param keepsStoredFiles true to keep the files in the containers and volumes of a compose project
 */
export async function purgeInstance(
  instance: LocalInstance,
  context: LifecycleContext,
  { keepsStoredFiles = false } = {},
): Promise<Map<string, string[]>> {
  const { name, nodes } = instance;
  const clusters = clustersOf(instance);
  // An individually started node may run in a terminal, or belong to a cluster that stays.
  if (clusters.length === 0) await stopInstance(instance, context);
  else await settleAll(nodes.map((node) => terminateNode(node, 'kill', context)));
  const remainingFiles = new Map<string, string[]>();
  try {
    for (const node of nodes.filter(({ cluster }) => cluster === undefined).reverse()) {
      const topics = knownTopics(nodeFileSystem, node.dataDirs);
      const dataDirs = node.dataDirs.filter((each) => hasOwnFiles(each, node)).reverse();
      // The metadata log names the partitions of all directories. It goes last, so that an interrupted removal can be repeated.
      for (const dataDir of dataDirs.sort((a, b) => Number(hasMetadataRecords(a)) - Number(hasMetadataRecords(b))))
        remainingFiles.set(dataDir, removeDataDir(nodeFileSystem, dataDir, topics));
      unregisterInstance({ name: node.name ?? name, directory: node.directory, node: node.entry }, context.env);
    }
  } catch (error) {
    throw error instanceof FileInUseError
      ? new ClusterError(`the data of ${name} cannot be removed: ${error.message}`)
      : error;
  }
  // They go first, because a repeated purge finds them only through a cluster.
  const ofProject = clusters.filter(({ layout }) => instance.kind === 'compose' || layout.hasComposeState());
  if (!keepsStoredFiles) purgeStoredFiles(ofProject.map(({ path }) => path));
  for (const { path, layout } of clusters) {
    if (!instance.isMissing || hasStaleFiles(layout))
      remainingFiles.set(path, new ClusterLayout(path, nodeFileSystem).purge());
    removeInstanceRecord(layout.directory, context.env);
  }
  unregisterMissing(name, context.env);
  return remainingFiles;
}
