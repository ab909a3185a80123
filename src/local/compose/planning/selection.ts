import { ClusterError } from '../../cluster/layout.ts';
import { propertiesOf } from '../container/image-variables.ts';
import type { ComposeFile } from '../project/file.ts';
import { serviceKindOf } from '../project/images.ts';
import type { ComposeService } from '../project/service.ts';
import { clustersOf, type QuorumSettings } from './quorums.ts';
import { clusterOfRegistry } from './schema-registry.ts';

/**
 * Keeps only the named services, the services that they depend on, and the other brokers of their clusters, because a quorum
 * needs all its nodes. A named service needs no active profile. An empty list keeps all services. `servedRegistries` names the
 * schema registries that brokers serve now; they stay. Throws ClusterError for an unknown name.
 */
export function selectServices(
  file: ComposeFile,
  names: readonly string[],
  servedRegistries: readonly string[] = [],
  settingsOf: QuorumSettings = propertiesOf,
): ComposeFile {
  if (names.length === 0) return file;
  const byName = new Map(file.services.map((service) => [service.name, service]));
  const selected = new Set<string>();
  for (const name of names) {
    if (!byName.has(name)) {
      throw new ClusterError(`the file has no service ${name}; it has ${[...byName.keys()].join(', ')}`);
    }
    selected.add(name);
  }
  for (const name of selected) for (const other of byName.get(name)?.dependsOn ?? []) selected.add(other);
  const brokers = file.services.filter((service) => serviceKindOf(service) === 'broker');
  const clusters = clustersOf(brokers, file.services, settingsOf);
  const registries = file.services.filter((service) => serviceKindOf(service) === 'registry');
  const brokersFor = (registry: ComposeService): readonly ComposeService[] =>
    clusterOfRegistry(registry, clusters, (cluster) => cluster.flatMap(({ hostNames }) => hostNames)) ?? [];
  for (const registry of registries)
    if (selected.has(registry.name)) for (const { name } of brokersFor(registry)) selected.add(name);
  for (const cluster of clusters)
    if (cluster.some(({ name }) => selected.has(name))) for (const { name } of cluster) selected.add(name);
  for (const registry of registries)
    if (servedRegistries.includes(registry.name) && brokersFor(registry).some(({ name }) => selected.has(name)))
      selected.add(registry.name);
  const withActiveProfile = (service: ComposeService): ComposeService =>
    names.includes(service.name) || servedRegistries.includes(service.name) ? { ...service, profiles: [] } : service;
  return { ...file, services: file.services.filter(({ name }) => selected.has(name)).map(withActiveProfile) };
}
