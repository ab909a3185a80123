/** The hints of `up --containers`: how the compose file's other services, running in Docker, reach the brokers. */
import { shellWord } from '../../../base/system/shell-word.ts';
import { safeLine } from '../../../base/text/escape.ts';
import { registryPort } from '../../../cluster/compose/planning/schema-registry.ts';
import type { ComposeFile } from '../../../cluster/compose/project/file.ts';
import { type ContainerAddresses, containerAddressesOf } from '../../../cluster/container-addresses.ts';
import { CONTAINER_HOST } from '../../../configs/container-listener.ts';
import { containersText } from '../../instances/container-access.ts';
import { allNodes, registriesOf, registryUrl } from './context.ts';
import type { ProjectCluster } from './project.ts';

/** The addresses on the compose network, such as `kafka:29092`, whose port reaches the same service on this machine. */
function keptAddresses(found: ProjectCluster, file: ComposeFile): string[] {
  const nodes = allNodes([found]);
  const ports = nodes.map(({ id }) => found.cluster.node(id).containerPort);
  const ofBrokers = nodes
    .flatMap(({ service }) => found.notes.addresses?.[service]?.inFile ?? [])
    .filter((address) => ports.some((port) => address.endsWith(`:${port}`)));
  const ofRegistries = registriesOf(nodes).flatMap(({ service, port }) => {
    const registry = file.allServices.find(({ name }) => name === service);
    return registry !== undefined && registryPort(registry).container === port ? `${service}:${port}` : [];
  });
  return [...ofBrokers, ...ofRegistries];
}

/** Undefined for a cluster without `--containers`. `dockerServices` are the services that ottla does not run. */
export function composeContainers(
  found: ProjectCluster,
  file: ComposeFile,
  notRun: readonly string[],
): { addresses: ContainerAddresses; text: string } | undefined {
  const common = containerAddressesOf(found.cluster.spec);
  if (common === undefined) return undefined;
  const kept = keptAddresses(found, file);
  const [registry] = registriesOf(allNodes([found]));
  const addresses = {
    ...common,
    registryUrl: registry ? registryUrl(registry).replace('localhost', CONTAINER_HOST) : common.registryUrl,
    extraHosts: [
      ...new Set([...common.extraHosts, ...kept.map((address) => address.replace(/(?<!\d)\d+$/, 'host-gateway'))]),
    ],
  };
  const lines = [
    kept.length > 0 && `with these extra_hosts, a container may also keep ${kept.join(', ')}`,
    // Without --no-deps, Docker would start the file's own brokers on the same ports.
    notRun.length > 0 &&
      `start the other services with: docker compose up --no-deps ${notRun.map((name) => shellWord(name)).join(' ')}`,
  ];
  return {
    addresses,
    text: containersText(addresses) + lines.map((line) => (line ? `${safeLine(line)}\n` : '')).join(''),
  };
}
