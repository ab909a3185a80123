import { join } from 'node:path';
import { defaultFolder } from '../base/system/files/user-folders.ts';
import { Cluster, type ClusterEnvironment } from './cluster.ts';
import { ClusterError, portsOf } from './layout.ts';

/**
 * The clusters in the user's data folder: the one of `ottla cluster`, and one for each project of `ottla compose`.
 * Clusters in other folders are not recorded anywhere.
 */
export function knownClusters(
  env: Readonly<Record<string, string | undefined>>,
  environment: ClusterEnvironment,
): Cluster[] {
  const { fileSystem } = environment;
  const defaultDirectory = defaultFolder('cluster', env);
  const projects = defaultFolder('compose', env);
  if (defaultDirectory === undefined || projects === undefined) return [];
  const names = fileSystem.isDirectory(projects) ? fileSystem.list(projects).sort() : [];
  return [defaultDirectory, ...names.map((name) => join(projects, name))].flatMap((directory) => {
    try {
      return Cluster.find(directory, environment) ?? [];
    } catch (error) {
      // The cluster's description cannot be read.
      if (error instanceof ClusterError) return [];
      throw error;
    }
  });
}

/** Finds the cluster that has a running node on a port. */
export function holderOf(port: number, clusters: readonly Cluster[]): Cluster | undefined {
  return clusters.find((cluster) =>
    cluster.nodes.some((node) => portsOf(node).includes(port) && cluster.process(node.id).state() !== 'stopped'),
  );
}
