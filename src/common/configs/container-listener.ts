/**
 * The listener of `--containers`. It needs its own port, because port forwarding hides whether a client is in a
 * container.
 */
import { listOf } from './properties.ts';

export const CONTAINER_LISTENER = 'FOR_CONTAINERS';
/** The name of this machine in a container; the listener advertises it. */
export const CONTAINER_HOST = 'host.docker.internal';
/** Podman has a second name, which clients may use for their first connection. */
export const CONTAINER_HOSTS: readonly string[] = [CONTAINER_HOST, 'host.containers.internal'];

const PORT_OFFSET = 20_000;

/** The default container port for a broker's port: 29092 for 9092, and an ephemeral port for 0. */
export function defaultContainerPort(port: number): number {
  if (port === 0) return 0;
  return port + PORT_OFFSET <= 65_535 ? port + PORT_OFFSET : port - PORT_OFFSET;
}

const nameOf = (entry: string): string => entry.replace(/(?<!\s)\s*:.*/s, '').toUpperCase();
const lastPartOf = (entry: string): string => entry.replace(/^.*:\s*/s, '');

export interface NamedPort {
  readonly name: string;
  readonly port: number;
}

/** The entries of `listeners` that are not for controllers. */
export function brokerListenersOf(properties: ReadonlyMap<string, string>): NamedPort[] {
  const controllers = listOf(properties.get('controller.listener.names')).map(nameOf);
  return listOf(properties.get('listeners'))
    .map((entry) => ({ name: nameOf(entry), port: Number(lastPartOf(entry)) }))
    .filter(({ name }) => !controllers.includes(name));
}

/**
 * Adds the container listener to a broker's properties. It inherits the security protocol and the configs of the
 * `template` listener, and replaces it when both have the same port.
 */
export function withContainerListener(
  baseProperties: ReadonlyMap<string, string>,
  port: number,
  template: NamedPort,
): Map<string, string> {
  const properties = new Map(baseProperties);
  const isReplaced = port !== 0 && port === template.port;
  const append = (name: string, entry: string): void => {
    const otherEntries = listOf(baseProperties.get(name)).filter(
      (other) => !isReplaced || nameOf(other) !== template.name,
    );
    properties.set(name, [...otherEntries, entry].join(','));
  };
  const protocols = listOf(baseProperties.get('listener.security.protocol.map'));
  const protocol = lastPartOf(protocols.findLast((entry) => nameOf(entry) === template.name) ?? template.name);
  append('listeners', `${CONTAINER_LISTENER}://localhost:${port}`);
  append('advertised.listeners', `${CONTAINER_LISTENER}://${CONTAINER_HOST}:${port}`);
  append('listener.security.protocol.map', `${CONTAINER_LISTENER}:${protocol}`);
  const prefixOf = (listener: string): string => `listener.name.${listener.toLowerCase()}.`;
  for (const [name, value] of baseProperties) {
    if (!name.startsWith(prefixOf(template.name))) continue;
    properties.set(prefixOf(CONTAINER_LISTENER) + name.slice(prefixOf(template.name).length), value);
    if (isReplaced) properties.delete(name);
  }
  return properties;
}
