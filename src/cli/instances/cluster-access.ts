import { attempt } from '../../common/base/errors.ts';
import type { ClientAccess } from '../../instances/client-access.ts';
import { clusterEnvironment } from '../../instances/context.ts';
import { clustersOf, type LocalInstance } from '../../instances/instance.ts';
import { Cluster } from '../../local/cluster/cluster.ts';
import { clientSecurityOf } from '../../local/cluster/security/access.ts';
import type { CommandContext } from '../framework/context.ts';

/** Undefined unless `ottla cluster` has created the instance, and its files can be read. */
export function managedClusterOf(instance: LocalInstance, io: CommandContext): Cluster | undefined {
  const [managed] = instance.kind === 'cluster' && !instance.isMissing ? clustersOf(instance) : [];
  return managed && attempt(() => Cluster.open(managed.path, clusterEnvironment(io)));
}

/** Undefined unless the cluster is secured with `--user` or `--tls`. */
export function clientAccessOf(cluster: Cluster): ClientAccess | undefined {
  const access = clientSecurityOf(cluster);
  if (access.users.length === 0 && !access.tls) return undefined;
  const { layout, bootstrapServers, spec } = cluster;
  return { ...access, directory: layout.directory, bootstrapServers, acls: spec.security?.acls === true };
}
