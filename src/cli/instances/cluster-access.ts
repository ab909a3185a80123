import type { ClientAccess } from '../../instances/client-access.ts';
import type { Cluster } from '../../local/cluster/cluster.ts';
import { clientSecurityOf } from '../../local/cluster/security/access.ts';

/** Undefined unless the cluster is secured with `--user` or `--tls`. */
export function clientAccessOf(cluster: Cluster): ClientAccess | undefined {
  const access = clientSecurityOf(cluster);
  if (access.users.length === 0 && !access.tls) return undefined;
  const { layout, bootstrapServers, spec } = cluster;
  return { ...access, directory: layout.directory, bootstrapServers, acls: spec.security?.acls === true };
}
