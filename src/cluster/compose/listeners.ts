import { DEFAULT_PORT } from '../plan.ts';
import type { ComposeService } from './file.ts';

/** A listener for clients, as configured in the file. */
export interface ClientListener {
  readonly name: string;
  /** The port in the container. */
  readonly port: number;
  /** The port in advertised.listeners. Some images also listen on this port. */
  readonly advertisedPort: number | undefined;
  readonly securityProtocol: string;
  readonly advertisedHost?: string | undefined;
  /** The address for other services of the file; undefined for a listener that serves this machine. */
  readonly addressInFile: string | undefined;
}

/** The listeners of a service, and the listeners behind its published ports. */
export interface ServicePorts {
  readonly listeners: readonly ClientListener[];
  /** The published ports of this machine by listener name. */
  readonly published: ReadonlyMap<string, number>;
  /** The published container ports without a listener. */
  readonly unserved: readonly number[];
  readonly controllerPorts: readonly number[];
}

export function portsOf(service: ComposeService, properties: ReadonlyMap<string, string>): ServicePorts {
  const controllers = (properties.get('controller.listener.names') ?? 'CONTROLLER')
    .split(',')
    .map((name) => name.trim());
  const bound = endpointsOf(properties.get('listeners'));
  const controllerPorts = [...bound].flatMap(([name, { port }]) => (controllers.includes(name) ? [port] : []));
  const listeners = clientListeners(service, properties, bound, controllers);
  const published = new Map<string, number>();
  const unserved: number[] = [];
  if (service.isOnHostNetwork) for (const { name, port } of listeners) published.set(name, port);
  for (const { host, container } of service.isOnHostNetwork ? [] : service.ports) {
    if (controllerPorts.includes(container)) continue;
    const listener =
      listeners.find(({ port }) => port === container) ??
      listeners.find(({ advertisedPort }) => advertisedPort === container);
    if (listener === undefined) unserved.push(container);
    else published.set(published.has(listener.name) ? `${listener.name}_${host}` : listener.name, host);
  }
  return { listeners, published, unserved, controllerPorts };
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
      const isInFile = endpoint !== undefined && hostNames.includes(endpoint.host);
      const addressInFile = isInFile ? `${endpoint.host}:${endpoint.port}` : undefined;
      const advertisedHost = endpoint?.host || undefined;
      return {
        name,
        port,
        advertisedPort,
        securityProtocol: protocols.get(name) ?? name,
        advertisedHost,
        addressInFile,
      };
    });
  }
  const port = Number(properties.get('port') ?? environment['BROKER_PORT'] ?? DEFAULT_PORT);
  const advertisedPort = Number(properties.get('advertised.port') ?? environment['ADVERTISED_PORT'] ?? port);
  return [{ name: 'PLAINTEXT', port, advertisedPort, securityProtocol: 'PLAINTEXT', addressInFile: undefined }];
}

interface Endpoint {
  readonly host: string;
  readonly port: number;
}

/** Reads a list like `PLAINTEXT://:9092,CONTROLLER://kafka:9093`. */
function endpointsOf(text = ''): Map<string, Endpoint> {
  return new Map(
    text.split(',').flatMap((listener) => {
      const [, name, host = '', port] = /^\s*([\w.-]+):\/\/(.*):(\d+)\s*$/.exec(listener) ?? [];
      return name === undefined ? [] : [[name.toUpperCase(), { host, port: Number(port) }] as const];
    }),
  );
}
