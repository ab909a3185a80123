import { ClusterError, type NamedListener } from '../../layout.ts';
import { DEFAULT_PORT } from '../../spec/plan.ts';
import { CannotHonour } from '../container/mounted-files.ts';
import { isProtected, protectionOf } from '../container/protection.ts';
import type { ClientListener } from './listeners.ts';
import type { Member } from './plan-nodes.ts';

/** A listener of one broker. */
export interface ServedListener extends NamedListener {
  readonly properties: Readonly<Record<string, string>>;
}

export interface ServedListeners {
  /** The listeners of each broker; all have the same names in the same order. */
  readonly ofMembers: ReadonlyMap<Member, readonly ServedListener[]>;
  readonly remarks: readonly string[];
}

/** A listener that is published on a second port has the name `NAME_port`. */
function listenerNamed({ ports }: Member, name: string): ClientListener | undefined {
  const named = (wanted: string) => ports.listeners.find((listener) => listener.name === wanted);
  return named(name) ?? (ports.published.has(name) ? named(name.replace(/_\d+$/, '')) : undefined);
}

/**
 * Chooses the listeners that every broker of a cluster gets: the published ones, or a single one when none is
 * published. All brokers need the same listeners, because a client finds the other brokers through the listener that it
 * uses. PLAINTEXT listeners come first. A listener whose security cannot be provided is disabled. Throws ClusterError
 * when none is left.
 */
export async function serveListeners(
  brokers: readonly Member[],
  isThisMachine: (host: string) => Promise<boolean>,
): Promise<ServedListeners> {
  const ofMembers = new Map(brokers.map((member): [Member, ServedListener[]] => [member, []]));
  const remarks = new Set<string>();
  const closed: string[] = [];
  const services = brokers.map(({ service }) => service.name).join(', ');
  const chosen = chooseListeners(brokers);
  for (const [name, common] of chosen) {
    try {
      const planned = brokers.map((member) => {
        const listener = listenerNamed(member, name) ?? common;
        return { member, listener, ...protectionOf(member.container, listener, name) };
      });
      for (const { member, listener, properties, leftOut } of planned) {
        const { securityProtocol, advertisedHost: host } = listener;
        // A client compares the advertised host with the certificate, so TLS keeps the host of the file where it can.
        const wantsHost = securityProtocol.endsWith('SSL') && host !== undefined && host !== 'localhost';
        const keepsHost = wantsHost && (await isThisMachine(host));
        if (wantsHost && !keepsHost) {
          const remedy = `if its certificate does not name localhost, add "127.0.0.1 ${host}" to /etc/hosts and run up again`;
          remarks.add(
            `${member.service.name}: the listener ${name} advertises localhost instead of ${host}; ${remedy}`,
          );
        }
        for (const why of leftOut) remarks.add(`${services}: the listener ${name} lacks a mechanism: ${why}`);
        const protocol = isProtected(listener) ? securityProtocol : 'PLAINTEXT';
        ofMembers
          .get(member)
          ?.push({ name, securityProtocol: protocol, properties, ...(keepsHost ? { advertisedHost: host } : {}) });
      }
    } catch (error) {
      if (!(error instanceof CannotHonour)) throw error;
      closed.push(`the listener ${name} stays closed, because ${error.message}`);
    }
  }
  if (closed.length > 0 && closed.length === chosen.length)
    throw new ClusterError(`${services} cannot start: ${closed.join('; ')}`);
  const unpublished = new Set(
    brokers.flatMap(({ ports }) => ports.listeners.filter(isProtected).map(({ name }) => name)),
  );
  // Applications that used such a listener inside the compose network now find only a PLAINTEXT one.
  if (unpublished.size > 0 && !chosen.some(([, listener]) => isProtected(listener)))
    closed.push(`${[...unpublished].join(', ')} stays closed, because the file publishes no port for it`);
  return { ofMembers, remarks: [...closed.map((sentence) => `${services}: ${sentence}`), ...remarks] };
}

/**
 * The names of the listeners to serve, each with a template for brokers that lack it. A secured template is preferred.
 */
function chooseListeners(brokers: readonly Member[]): (readonly [string, ClientListener])[] {
  const all = brokers.flatMap(({ ports }) => ports.listeners);
  const published = new Set(brokers.flatMap(({ ports }) => [...ports.published.keys()]));
  const usual = all.find(({ port }) => port === DEFAULT_PORT) ?? all[0];
  const hasOwnPorts = brokers.some(({ ports }) => ports.published.size > ports.proxied.size);
  if (!hasOwnPorts && usual !== undefined) published.add(usual.name);
  return [...published]
    .flatMap((name) => {
      const listeners = brokers.flatMap((member) => listenerNamed(member, name) ?? []);
      const common = listeners.find(isProtected) ?? listeners[0];
      return common === undefined ? [] : [[name, common] as const];
    })
    .sort(([, one], [, other]) => Number(isProtected(one)) - Number(isProtected(other)));
}
