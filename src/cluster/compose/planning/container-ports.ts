/** Chooses the ports of `up --containers`, so that the other services of the file need few changes. */
import { CONTAINER_HOST, CONTAINER_HOSTS, usualContainerPort } from '../../../configs/container-listener.ts';
import { isBroker, type NodeSpec } from '../../layout.ts';
import { containerListenerOf, containerPortsOf, withoutContainerPort } from '../../spec/container-ports.ts';
import type { ComposeService } from '../project/service.ts';
import type { ClientListener } from './listeners.ts';
import type { FormerCluster, PlannedCluster, ServiceAddress } from './plan.ts';
import type { Member } from './plan-nodes.ts';
import type { PortChoice } from './port-choice.ts';

export interface ContainerSurroundings {
  /** Undefined to keep what the cluster had. */
  readonly hasContainers: boolean | undefined;
  readonly members: readonly Member[];
  readonly services: readonly ComposeService[];
  readonly ports: PortChoice;
  /** Receives the warnings. */
  readonly warnings: string[];
}

/** The listener that advertises `host.docker.internal`. */
function listenerOfFile(member: Member | undefined): ClientListener | undefined {
  return member?.ports.listeners.find(({ advertisedHost = '' }) => CONTAINER_HOSTS.includes(advertisedHost));
}

/** The port that the file publishes for that listener. */
function portOfFile(member: Member | undefined): number | undefined {
  return member?.ports.published.get(listenerOfFile(member)?.name ?? '') || undefined;
}

/**
 * `ottla compose exec` runs on the host, so only the compose file's own listener for containers may map to the
 * container port.
 */
function withHostPorts(
  address: ServiceAddress,
  { port = 0, containerPort }: NodeSpec,
  member: Member | undefined,
): ServiceAddress {
  const own = String(listenerOfFile(member)?.port);
  const ports = Object.entries(address.ports).map(([inside, here]) => [
    inside,
    here === containerPort && inside !== own ? port : here,
  ]);
  return { ...address, ports: Object.fromEntries(ports) };
}

/**
 * Uses a listener that advertises `host.docker.internal` as the one for containers, provided that the broker has
 * another one for the host. Returns undefined otherwise.
 */
function withListenerOfFile(node: NodeSpec, port: number | undefined): NodeSpec | undefined {
  const { extraPorts = [], listeners } = node;
  if (port === undefined || extraPorts.length === 0 || ![node.port, ...extraPorts].includes(port)) return undefined;
  if (port !== node.port) return { ...node, containerPort: port };
  // The first listener must be the one for the host, so the two are swapped.
  const [first = 0, ...rest] = extraPorts;
  const swapped = listeners && { listeners: [...listeners.slice(0, 2).reverse(), ...listeners.slice(2)] };
  return { ...node, port: first, extraPorts: [port, ...rest], ...swapped, containerPort: port };
}

/** Gives each broker of a cluster its port for containers. */
export async function placeContainerPorts<F extends FormerCluster>(
  planned: PlannedCluster<F>,
  { hasContainers, members, services, ports, warnings }: ContainerSurroundings,
): Promise<PlannedCluster<F>> {
  const formerNodes = planned.former?.spec.nodes ?? [];
  const nodes = planned.spec.nodes.map(withoutContainerPort);
  const brokers = (hasContainers ?? containerPortsOf(formerNodes).length > 0) ? nodes.filter(isBroker) : [];
  const memberOf = ({ id }: NodeSpec) => members.find(({ service }) => service.name === planned.serviceNames.get(id));
  const published = services.flatMap((service) => service.ports.map(({ host }) => host));
  const addresses = { ...planned.addresses };
  const ofFile = brokers.map((node) => withListenerOfFile(node, portOfFile(memberOf(node))));
  for (const [i, node] of brokers.entries()) {
    const { listeners = [] } = memberOf(node)?.ports ?? {};
    const service = planned.serviceNames.get(node.id) ?? '';
    const former = formerNodes.find(({ id }) => id === node.id)?.containerPort;
    const inFile = listeners.flatMap(({ addressInFile, advertisedPort }) =>
      addressInFile ? (advertisedPort ?? []) : [],
    );
    const preferred = [former, ...inFile, usualContainerPort(node.port ?? 0)].filter(
      (port) => port === undefined || !published.includes(port),
    );
    const placed = (ofFile.includes(undefined) ? undefined : ofFile[i]) ?? {
      ...node,
      containerPort: await ports.free(preferred),
    };
    nodes[nodes.indexOf(node)] = placed;
    const address = addresses[service];
    if (address !== undefined) addresses[service] = withHostPorts(address, placed, memberOf(node));
    const told = portOfFile(memberOf(node));
    if (told !== undefined && told !== placed.containerPort)
      warnings.push(
        `${service}: the port ${told} serves this machine; give containers ${CONTAINER_HOST}:${placed.containerPort}`,
      );
    if (containerListenerOf(placed)?.securityProtocol.endsWith('SSL'))
      warnings.push(
        `${service}: the advertised host for containers is ${CONTAINER_HOST}, so the certificate of the file needs this name`,
      );
  }
  return { ...planned, addresses, spec: { ...planned.spec, nodes } };
}
