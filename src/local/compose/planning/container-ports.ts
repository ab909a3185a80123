/** Chooses the ports of `up --containers`, so that the other services of the file need few changes. */
import { CONTAINER_HOST, CONTAINER_HOSTS, defaultContainerPort } from '../../../common/configs/container-listener.ts';
import { isBroker, type NodeSpec } from '../../cluster/layout.ts';
import { containerListenerOf, containerPortsOf, withoutContainerPort } from '../../cluster/spec/container-ports.ts';
import type { ClientListener } from '../container/container.ts';
import type { ComposeService } from '../project/service.ts';
import type { ExistingCluster, PlannedCluster, ServiceAddress } from './plan.ts';
import type { KafkaService } from './plan-nodes.ts';
import type { PortAllocator } from './port-allocator.ts';

export interface ContainerPortContext {
  /** Undefined to keep what the cluster had. */
  readonly hasContainers: boolean | undefined;
  readonly kafkaServices: readonly KafkaService[];
  readonly services: readonly ComposeService[];
  readonly ports: PortAllocator;
  /** Receives the warnings. */
  readonly warnings: string[];
}

/** The listener that advertises `host.docker.internal`. */
function dockerHostListener(kafkaService: KafkaService | undefined): ClientListener | undefined {
  return kafkaService?.ports.listeners.find(({ advertisedHost = '' }) => CONTAINER_HOSTS.includes(advertisedHost));
}

/** The port that the file publishes for that listener. */
function dockerHostPort(kafkaService: KafkaService | undefined): number | undefined {
  return kafkaService?.ports.published.get(dockerHostListener(kafkaService)?.name ?? '') || undefined;
}

/**
 * `ottla compose exec` runs on the host, so only the compose file's own listener for containers may map to the
 * container port.
 */
function withHostPorts(
  address: ServiceAddress,
  { port = 0, containerPort }: NodeSpec,
  kafkaService: KafkaService | undefined,
): ServiceAddress {
  const listenerPort = String(dockerHostListener(kafkaService)?.port);
  const ports = Object.entries(address.ports).map(([innerPort, hostPort]) => [
    innerPort,
    hostPort === containerPort && innerPort !== listenerPort ? port : hostPort,
  ]);
  return { ...address, ports: Object.fromEntries(ports) };
}

/**
 * Uses a listener that advertises `host.docker.internal` as the one for containers, provided that the broker has
 * another one for the host. Returns undefined otherwise.
 */
function withDockerHostListener(node: NodeSpec, port: number | undefined): NodeSpec | undefined {
  const { extraPorts = [], listeners } = node;
  if (port === undefined || extraPorts.length === 0 || ![node.port, ...extraPorts].includes(port)) return undefined;
  if (port !== node.port) return { ...node, containerPort: port };
  // The first listener must be the one for the host, so the two are swapped.
  const [first = 0, ...rest] = extraPorts;
  const swapped = listeners && { listeners: [...listeners.slice(0, 2).reverse(), ...listeners.slice(2)] };
  return { ...node, port: first, extraPorts: [port, ...rest], ...swapped, containerPort: port };
}

/** Gives each broker of a cluster its port for containers. */
export async function assignContainerPorts<F extends ExistingCluster>(
  planned: PlannedCluster<F>,
  { hasContainers, kafkaServices, services, ports, warnings }: ContainerPortContext,
): Promise<PlannedCluster<F>> {
  const existingNodes = planned.existing?.spec.nodes ?? [];
  const nodes = planned.spec.nodes.map(withoutContainerPort);
  const brokers = (hasContainers ?? containerPortsOf(existingNodes).length > 0) ? nodes.filter(isBroker) : [];
  const kafkaServiceOf = ({ id }: NodeSpec) =>
    kafkaServices.find(({ service }) => service.name === planned.serviceNames.get(id));
  const published = services.flatMap((service) => service.ports.map(({ host }) => host));
  const addresses = { ...planned.addresses };
  const withDeclaredListener = brokers.map((node) =>
    withDockerHostListener(node, dockerHostPort(kafkaServiceOf(node))),
  );
  for (const [i, node] of brokers.entries()) {
    const { listeners = [] } = kafkaServiceOf(node)?.ports ?? {};
    const service = planned.serviceNames.get(node.id) ?? '';
    const previousPort = existingNodes.find(({ id }) => id === node.id)?.containerPort;
    const networkPorts = listeners.flatMap(({ networkAddress, advertisedPort }) =>
      networkAddress ? (advertisedPort ?? []) : [],
    );
    const preferred = [previousPort, ...networkPorts, defaultContainerPort(node.port ?? 0)].filter(
      (port) => port === undefined || !published.includes(port),
    );
    const assigned = (withDeclaredListener.includes(undefined) ? undefined : withDeclaredListener[i]) ?? {
      ...node,
      containerPort: await ports.allocate(preferred),
    };
    nodes[nodes.indexOf(node)] = assigned;
    const address = addresses[service];
    if (address !== undefined) addresses[service] = withHostPorts(address, assigned, kafkaServiceOf(node));
    const declaredPort = dockerHostPort(kafkaServiceOf(node));
    if (declaredPort !== undefined && declaredPort !== assigned.containerPort)
      warnings.push(
        `${service}: the port ${declaredPort} serves this machine; give containers ${CONTAINER_HOST}:${assigned.containerPort}`,
      );
    if (containerListenerOf(assigned)?.securityProtocol.endsWith('SSL'))
      warnings.push(
        `${service}: the advertised host for containers is ${CONTAINER_HOST}, so the certificate of the file needs this name`,
      );
  }
  return { ...planned, addresses, spec: { ...planned.spec, nodes } };
}
