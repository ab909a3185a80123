/** Tells whether the address in an init script leads to a broker of the project. */
import { isLocalhost, isOwnHost, isWildcard } from '../../../common/base/hosts.ts';
import { serviceKindOf } from '../container/images.ts';
import type { ComposeService } from '../project/service.ts';
import { placeholderIn } from '../script/gaps.ts';
import type { ServiceAddress } from './plan.ts';

/** The names under which a container reaches this machine. */
const DOCKER_HOST = /^(?:(?:host|gateway)\.(?:docker|containers)\.internal|172\.17\.0\.1)$/;
/** The default ports of Kafka and ZooKeeper. */
const DEFAULT_PORTS = [9092, 2181];

/** A broker or ZooKeeper of the project. */
export type Server = Pick<ComposeService, 'name' | 'hostNames' | 'ports' | 'environment' | 'isOnHostNetwork'>;

/** Those of the file, and the brokers that another file has started in the same project. */
export function serversOf(
  services: readonly ComposeService[],
  stored: Readonly<Record<string, ServiceAddress>>,
): Server[] {
  const others = Object.entries(stored).filter(([name]) => services.every((service) => service.name !== name));
  return [
    ...services.filter((service) => /^(?:broker|zookeeper)$/.test(serviceKindOf(service))),
    ...others.map(([name, { hostNames, ports, inFile }]) => ({
      name,
      hostNames,
      ports: Object.entries(ports).map(([container, host]) => ({ host, container: Number(container) })),
      environment: { KAFKA_ADVERTISED_LISTENERS: inFile.join() },
      isOnHostNetwork: false,
    })),
  ];
}

/** The host names and ports in the variables with which a server listens, or finds its ZooKeeper. */
function namesAndPortsOf({ environment }: Server): string[] {
  return Object.entries(environment).flatMap(([name, value]) =>
    /LISTENERS|ADVERTISED|PORT|ZOOKEEPER_CONNECT$/.test(name) ? value.split(/[\s,:/]+/) : [],
  );
}

function listensOn(server: Server, port: number): boolean {
  const published = server.ports.map(({ container }) => container);
  return [...DEFAULT_PORTS, ...published, ...namesAndPortsOf(server).map(Number)].includes(port);
}

/** Compose also names a container PROJECT-SERVICE-1. */
function hasHostName(server: Server, host: string): boolean {
  const [, start = ''] = /^(.+)[-_]\d+$/.exec(host) ?? [];
  return (
    [...server.hostNames, ...namesAndPortsOf(server)].includes(host) ||
    ['-', '_'].some((each) => start.endsWith(each + server.name))
  );
}

/**
 * The address with the name of the service to which it leads; undefined when it leads out of the project. An unknown
 * address stays as it is, and so does that of any service in the file, which may be a proxy.
 * @param caller the service whose script has the address
 */
export function addressInProject(
  address: string,
  caller: ComposeService,
  services: readonly ComposeService[],
  servers: readonly Server[],
): string | undefined {
  const [, host = '', portText] = /^(?:\w+:\/\/)?\[?([^,/]*?)\]?(?::(\w+))?(?:[,/]|$)/.exec(address.trim()) ?? [];
  if (placeholderIn(address) || [...services, ...servers].some(({ hostNames }) => hostNames.includes(host)))
    return address;
  const port = Number(portText ?? DEFAULT_PORTS[1]);
  const isLoopback = host === '' || isLocalhost(host) || isWildcard(host);
  const isThisMachine = isLoopback ? caller.isOnHostNetwork : DOCKER_HOST.test(host) || isOwnHost(host);
  if (isLoopback && !isThisMachine && servers.some(({ name }) => name === caller.name)) return `${caller.name}:${port}`;
  const reachable = isLoopback || isThisMachine ? servers : servers.filter((server) => hasHostName(server, host));
  for (const { name, ports } of reachable) {
    const published = ports.find((each) => each.host === port);
    if (published !== undefined) return `${name}:${published.container}`;
  }
  const server = reachable.find((each) => (!isThisMachine || each.isOnHostNetwork) && listensOn(each, port));
  return server && `${server.name}:${port}`;
}
