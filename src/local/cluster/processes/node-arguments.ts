import { realpathSync } from 'node:fs';
import type { Cluster } from '../cluster.ts';
import type { NodeSpec } from '../layout.ts';
import { initialControllers } from '../spec/server-properties.ts';

/** The `ottla serve` command line of a cluster's node. Its properties file must exist. */
export function nodeArguments(
  { spec, layout, securityDowngradeFlags }: Cluster,
  node: NodeSpec,
  skipsFsync: boolean,
): string[] {
  const controllers = initialControllers(spec);
  const voters = node.isInitialVoter ? ['--initial-controllers', controllers] : [];
  const { clusterId, hasPage: hasWebUi = true, allowedHosts = [], nodeFlags = {} } = spec;
  return [
    // The real path, because some systems identify the process only by its command line.
    ...['serve', '--output', 'json', '--config', realpathSync(layout.propertiesPath(node.id))],
    ...['--cluster-dir', layout.directory, '--cluster-id', clusterId, '--directory-id', node.directoryId],
    ...['--faults', layout.faultsPath(node.id), ...voters, '--controllers-at', controllers],
    ...Object.entries(node.registryPorts ?? {}).flatMap(([name, port]) => [
      node.openRegistries?.includes(name) ? '--open-schema-registry' : '--schema-registry',
      String(port),
    ]),
    ...allowedHosts.flatMap((name) => ['--allowed-host', name]),
    ...(node.containerPort === undefined ? [] : ['--containers']),
    ...(skipsFsync ? ['--unsynced'] : []),
    ...(hasWebUi ? [] : ['--no-page']),
    ...Object.entries(nodeFlags).map(([flag, value]) => (value === true ? flag : `${flag}=${value}`)),
    // Outside of compose the launcher checks for security downgrades itself, so its nodes need not reject them.
    ...(layout.fileSystem.exists(layout.composeStatePath)
      ? securityDowngradeFlags
      : ['--no-users', '--no-acls', '--no-tls']),
  ];
}
