import { isLocalhost } from '../../../common/base/hosts.ts';
import { DEFAULT_PORT } from '../../cluster/spec/plan.ts';
import type { ClientListener, Container } from '../container/container.ts';
import { excerpt } from '../document/parse-context.ts';
import { serviceKindOf } from '../project/images.ts';
import type { ComposeService } from '../project/service.ts';

/** The listeners of a service, and the listeners behind its published ports. */
export interface ServicePorts {
  readonly listeners: readonly ClientListener[];
  /** The published ports of this machine by listener name. */
  readonly published: ReadonlyMap<string, number>;
  /** The names in `published` whose port another service of the file publishes, each with the name of this service. */
  readonly proxied: ReadonlyMap<string, string>;
  /** The published container ports without a listener. */
  readonly unserved: readonly number[];
  readonly controllerPorts: readonly number[];
}

/** Throws ClusterError for a listener that cannot be parsed, when an unsecured one might replace it. */
export function servicePortsOf(container: Container): ServicePorts {
  const { service, properties } = container;
  const controllers = (properties.get('controller.listener.names') ?? 'CONTROLLER')
    .split(',')
    .map((name) => name.trim());
  const bound = endpointsOf(properties.get('listeners'));
  const controllerPorts = [...bound].flatMap(([name, { port }]) => (controllers.includes(name) ? [port] : []));
  const listeners = clientListeners(service, properties, bound, controllers);
  checkListeners(container, listeners);
  const published = new Map<string, number>();
  const unserved: number[] = [];
  if (service.isOnHostNetwork) for (const { name, port } of listeners) published.set(name, port);
  for (const { host, container: containerPort } of service.isOnHostNetwork ? [] : service.ports) {
    if (controllerPorts.includes(containerPort)) continue;
    const listener =
      listeners.find(({ port }) => port === containerPort) ??
      listeners.find(({ advertisedPort }) => advertisedPort === containerPort);
    if (listener === undefined) unserved.push(containerPort);
    else published.set(published.has(listener.name) ? `${listener.name}_${host}` : listener.name, host);
  }
  return { listeners, published, proxied: new Map(), unserved, controllerPorts };
}

const isDockerHost = (host: string): boolean =>
  isLocalhost(host.replace(/^\[|\]$/g, '')) || host === 'host.docker.internal';

/**
 * Adds the advertised ports that a proxy in front of the broker publishes. ottla runs no proxy, so the broker listens
 * there itself. `tryReserve` returns false when a port is in use.
 */
export async function withProxiedPorts(
  ports: ServicePorts,
  container: Container,
  services: readonly ComposeService[],
  tryReserve: (port: number) => Promise<boolean>,
): Promise<ServicePorts> {
  const [published, proxied] = [new Map(ports.published), new Map<string, string>()];
  for (const { name, advertisedHost: host = '', advertisedPort: port } of ports.listeners) {
    if (port === undefined || [...published.values()].includes(port)) continue;
    const proxy = services.find(
      (service) =>
        service.ports.some((other) => other.host === port) &&
        (isDockerHost(host) || service.hostNames.includes(host)) &&
        serviceKindOf(service) === 'other',
    );
    if (proxy === undefined) continue;
    if (await tryReserve(port)) {
      const servedName = published.has(name) ? `${name}_${port}` : name;
      published.set(servedName, port);
      proxied.set(servedName, proxy.name);
    } else {
      container.warn(`the listener ${name} does not get the port ${port} of ${proxy.name}, because it is in use`);
    }
  }
  return { ...ports, published, proxied };
}

/** Kafka does not start with a listener that it cannot read, or that has no protocol. */
function checkListeners(container: Container, listeners: readonly ClientListener[]): void {
  const { properties } = container;
  const protocols = properties.get('listener.security.protocol.map') ?? '';
  for (const property of ['listeners', 'advertised.listeners']) {
    for (const entry of (properties.get(property) ?? '').split(',')) {
      const name = /(?<![\w.-])([\w.-]+):\/\//.exec(entry)?.[1]?.toUpperCase();
      const isKnown = listeners.some((listener) => listener.name === name);
      // The start script fills in `_{PORT_COMMAND}` or `$(...)`.
      if (entry.trim() === '' || endpointsOf(entry).size > 0 || (isKnown && /_\{|\$/.test(entry))) continue;
      const reason = `${excerpt(entry.trim())} in ${property} is not NAME://HOST:PORT`;
      if (!isKnown && /SSL|SASL/i.test(entry + protocols)) throw container.files.startupError(reason);
      container.warn(reason);
    }
  }
  const hasSecurity = [...properties.keys()].some((name) => /sasl\.(?:jaas|enabled)|ssl\.keystore/.test(name));
  // Other images may bring a map of their own.
  const isMapComplete = protocols !== '' || /^(?:apache\/kafka|confluentinc\/cp-)/.test(container.service.image);
  for (const { name, securityProtocol } of listeners) {
    if (/^PLAINTEXT$|SSL|SASL/.test(securityProtocol)) continue;
    const reason = `listener.security.protocol.map names no security protocol of Kafka for the listener ${name}`;
    if (hasSecurity || container.jaasPath !== undefined) throw container.files.startupError(reason);
    if (isMapComplete) container.warn(`${reason}; it is served as PLAINTEXT`);
  }
}

function clientListeners(
  { environment, hostNames }: ComposeService,
  properties: ReadonlyMap<string, string>,
  bound: ReadonlyMap<string, Endpoint>,
  controllers: readonly string[],
): ClientListener[] {
  const advertised = endpointsOf(properties.get('advertised.listeners'));
  const protocols = new Map(
    (properties.get('listener.security.protocol.map') ?? '').split(',').map((pair) => {
      const [name = '', protocol = ''] = pair.split(':').map((part) => part.trim().toUpperCase());
      return [name, protocol];
    }),
  );
  const names = [...new Set([...bound.keys(), ...advertised.keys()])].filter((name) => !controllers.includes(name));
  if (names.length > 0) {
    return names.map((name) => {
      const endpoint = advertised.get(name);
      const advertisedPort = endpoint?.port;
      const port = bound.get(name)?.port ?? advertisedPort ?? DEFAULT_PORT;
      const isOnComposeNetwork = endpoint !== undefined && hostNames.includes(endpoint.host);
      const networkAddress = isOnComposeNetwork ? `${endpoint.host}:${endpoint.port}` : undefined;
      const advertisedHost = endpoint?.host || undefined;
      return {
        name,
        port,
        advertisedPort,
        securityProtocol: protocols.get(name) ?? name,
        advertisedHost,
        networkAddress,
      };
    });
  }
  const port = Number(properties.get('port') ?? environment['BROKER_PORT'] ?? DEFAULT_PORT);
  const advertisedPort = Number(properties.get('advertised.port') ?? environment['ADVERTISED_PORT'] ?? port);
  return [{ name: 'PLAINTEXT', port, advertisedPort, securityProtocol: 'PLAINTEXT', networkAddress: undefined }];
}

interface Endpoint {
  readonly host: string;
  readonly port: number;
}

/** Reads a list like `PLAINTEXT://:9092,CONTROLLER://kafka:9093`. */
export function endpointsOf(text = ''): Map<string, Endpoint> {
  return new Map(
    text.split(',').flatMap((listener) => {
      const [, name, host = '', port] = /^\s*([\w.-]+):\/\/(.*):(\d+)\s*$/.exec(listener) ?? [];
      return name === undefined ? [] : [[name.toUpperCase(), { host, port: Number(port) }] as const];
    }),
  );
}
