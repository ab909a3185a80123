import { ClusterError, type NamedListener } from '../../cluster/layout.ts';
import { DEFAULT_PORT } from '../../cluster/spec/plan.ts';
import type { ClientListener } from '../container/container.ts';
import { UnsupportedSecurityError } from '../container/mounted-files.ts';
import { hasSecurity, listenerSecurityOf } from '../container/security.ts';
import type { KafkaService } from './plan-nodes.ts';

/** A listener of one broker. */
export interface ServedListener extends NamedListener {
  readonly properties: Readonly<Record<string, string>>;
}

export interface ServedListeners {
  /** The listeners of each broker; all have the same names in the same order. */
  readonly byBroker: ReadonlyMap<KafkaService, readonly ServedListener[]>;
  readonly warnings: readonly string[];
}

/** A listener that is published on a second port has the name `NAME_port`. */
function listenerNamed({ ports }: KafkaService, name: string): ClientListener | undefined {
  const named = (listenerName: string) => ports.listeners.find((listener) => listener.name === listenerName);
  return named(name) ?? (ports.published.has(name) ? named(name.replace(/_\d+$/, '')) : undefined);
}

/**
 * Chooses the listeners that every broker of a cluster gets: the published ones, or a single one when none is
 * published. All brokers need the same listeners, because a client finds the other brokers through the listener that it
 * uses. PLAINTEXT listeners come first. A listener whose security cannot be provided is disabled. Throws ClusterError
 * when none is left.
 */
export async function planListeners(
  brokers: readonly KafkaService[],
  resolvesToLoopback: (host: string) => Promise<boolean>,
): Promise<ServedListeners> {
  const byBroker = new Map(brokers.map((broker): [KafkaService, ServedListener[]] => [broker, []]));
  const warnings = new Set<string>();
  const disabledReasons: string[] = [];
  const services = brokers.map(({ service }) => service.name).join(', ');
  const selected = chooseListeners(brokers);
  for (const [name, template] of selected) {
    try {
      const planned = brokers.map((broker) => {
        const listener = listenerNamed(broker, name) ?? template;
        return { broker, listener, ...listenerSecurityOf(broker.container, listener, name) };
      });
      for (const { broker, listener, properties, skipReasons } of planned) {
        const { securityProtocol, advertisedHost: host } = listener;
        // A client compares the advertised host with the certificate, so TLS keeps the host of the file where it can.
        const wantsHost = securityProtocol.endsWith('SSL') && host !== undefined && host !== 'localhost';
        const keepsHost = wantsHost && (await resolvesToLoopback(host));
        if (wantsHost && !keepsHost) {
          const hint = `if its certificate does not name localhost, add "127.0.0.1 ${host}" to /etc/hosts and run up again`;
          warnings.add(`${broker.service.name}: the listener ${name} advertises localhost instead of ${host}; ${hint}`);
        }
        for (const reason of skipReasons)
          warnings.add(`${services}: the listener ${name} lacks a mechanism: ${reason}`);
        const protocol = hasSecurity(listener) ? securityProtocol : 'PLAINTEXT';
        byBroker
          .get(broker)
          ?.push({ name, securityProtocol: protocol, properties, ...(keepsHost ? { advertisedHost: host } : {}) });
      }
    } catch (error) {
      if (!(error instanceof UnsupportedSecurityError)) throw error;
      disabledReasons.push(`the listener ${name} stays closed, because ${error.message}`);
    }
  }
  if (disabledReasons.length > 0 && disabledReasons.length === selected.length)
    throw new ClusterError(`${services} cannot start: ${disabledReasons.join('; ')}`);
  const unpublished = new Set(
    brokers.flatMap(({ ports }) => ports.listeners.filter(hasSecurity).map(({ name }) => name)),
  );
  // Applications that used such a listener inside the compose network now find only a PLAINTEXT one.
  if (unpublished.size > 0 && !selected.some(([, listener]) => hasSecurity(listener)))
    disabledReasons.push(`${[...unpublished].join(', ')} stays closed, because the file publishes no port for it`);
  return { byBroker, warnings: [...disabledReasons.map((message) => `${services}: ${message}`), ...warnings] };
}

/**
 * The names of the listeners to serve, each with a template for brokers that lack it. A secured template is preferred.
 */
function chooseListeners(brokers: readonly KafkaService[]): (readonly [string, ClientListener])[] {
  const all = brokers.flatMap(({ ports }) => ports.listeners);
  const published = new Set(brokers.flatMap(({ ports }) => [...ports.published.keys()]));
  const defaultListener = all.find(({ port }) => port === DEFAULT_PORT) ?? all[0];
  const hasOwnPorts = brokers.some(({ ports }) => ports.published.size > ports.proxied.size);
  if (!hasOwnPorts && defaultListener !== undefined) published.add(defaultListener.name);
  return [...published]
    .flatMap((name) => {
      const listeners = brokers.flatMap((broker) => listenerNamed(broker, name) ?? []);
      const template = listeners.find(hasSecurity) ?? listeners[0];
      return template === undefined ? [] : [[name, template] as const];
    })
    .sort(([, one], [, other]) => Number(hasSecurity(one)) - Number(hasSecurity(other)));
}
