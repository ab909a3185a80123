/** The hints of `up --containers`: how the compose file's other services, running in Docker, reach the brokers. */
import { shellWord } from '../../../common/base/system/shell-word.ts';
import { safeLine } from '../../../common/base/text/escape.ts';
import { CONTAINER_HOST } from '../../../common/configs/container-listener.ts';
import { type ContainerAddresses, containerAddressesOf } from '../../../local/cluster/container-addresses.ts';
import { registryPort } from '../../../local/compose/planning/schema-registry.ts';
import type { ComposeFile } from '../../../local/compose/project/file.ts';
import { containersText } from '../../instances/container-access.ts';
import { allNodes, registriesOf, registryUrl } from './context.ts';
import type { ProjectCluster } from './project.ts';

/** The addresses on the compose network, such as `kafka:29092`, whose port reaches the same service on this machine. */
function reusableAddresses(projectCluster: ProjectCluster, file: ComposeFile): string[] {
  const nodes = allNodes([projectCluster]);
  const ports = nodes.map(({ id }) => projectCluster.cluster.node(id).containerPort);
  const brokerAddresses = nodes
    .flatMap(({ service }) => projectCluster.metadata.addresses?.[service]?.inFile ?? [])
    .filter((address) => ports.some((port) => address.endsWith(`:${port}`)));
  const registryAddresses = registriesOf(nodes).flatMap(({ service, port }) => {
    const registry = file.allServices.find(({ name }) => name === service);
    return registry !== undefined && registryPort(registry).container === port ? `${service}:${port}` : [];
  });
  return [...brokerAddresses, ...registryAddresses];
}

/** Undefined for a cluster without `--containers`. `dockerServices` are the services that ottla does not run. */
export function composeContainers(
  projectCluster: ProjectCluster,
  file: ComposeFile,
  dockerServices: readonly string[],
): { addresses: ContainerAddresses; text: string } | undefined {
  const common = containerAddressesOf(projectCluster.cluster.spec);
  if (common === undefined) return undefined;
  const reusable = reusableAddresses(projectCluster, file);
  const [registry] = registriesOf(allNodes([projectCluster]));
  const addresses = {
    ...common,
    registryUrl: registry ? registryUrl(registry).replace('localhost', CONTAINER_HOST) : common.registryUrl,
    extraHosts: [
      ...new Set([...common.extraHosts, ...reusable.map((address) => address.replace(/(?<!\d)\d+$/, 'host-gateway'))]),
    ],
  };
  const lines = [
    reusable.length > 0 && `with these extra_hosts, a container may also keep ${reusable.join(', ')}`,
    // Without --no-deps, Docker would start the file's own brokers on the same ports.
    dockerServices.length > 0 &&
      `start the other services with: docker compose up --no-deps ${dockerServices.map((name) => shellWord(name)).join(' ')}`,
  ];
  return {
    addresses,
    text: containersText(addresses) + lines.map((line) => (line ? `${safeLine(line)}\n` : '')).join(''),
  };
}
