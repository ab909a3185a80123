import { hostAndPort, isWildcard } from '../../../common/base/hosts.ts';
import { configError, type KafkaError } from '../../../common/base/kafka-error.ts';
import type { ListenerInfo, ListenerType } from './connection-info.ts';

/** One entry of `listeners`. */
export interface ListenerConfig extends ListenerInfo {
  /** The port to listen on; 0 takes a free one. */
  readonly port: number;
  /** The address in advertised.listeners; undefined when the listener is not listed there. */
  readonly advertised: { readonly host: string; readonly port: number } | undefined;
}

interface ParsedListener {
  readonly name: string;
  readonly host: string;
  readonly port: number;
}

const SECURITY_PROTOCOLS: readonly ListenerInfo['securityProtocol'][] = [
  'PLAINTEXT',
  'SSL',
  'SASL_PLAINTEXT',
  'SASL_SSL',
];

const ENDPOINT = /^([A-Za-z0-9_.-]+):\/\/(?:\[([^\]]*)\]|([^[\]:/]*)):(-?\d+)$/;

/** The id of a security protocol in broker registrations. */
export function securityProtocolId(protocol: ListenerInfo['securityProtocol']): number {
  return SECURITY_PROTOCOLS.indexOf(protocol);
}

function invalidValueError(option: string, value: string, reason: string, ...related: readonly string[]): KafkaError {
  return configError(`Invalid value ${value} for configuration ${option}: ${reason}`, option, ...related);
}

function parseEndpoints(option: string, text: string): ParsedListener[] {
  const parts = text
    .split(',')
    .map((part) => part.trim())
    .filter((part) => part !== '');
  return parts.map((part) => {
    const match = ENDPOINT.exec(part);
    const port = Number(match?.[4] ?? -1);
    if (match === null || port < 0 || port > 65_535) {
      throw invalidValueError(option, text, `${part} is not of the form NAME://host:port`);
    }
    return { name: (match[1] ?? '').toUpperCase(), host: match[2] ?? match[3] ?? '', port };
  });
}

function protocolOf(name: string, map: ReadonlyMap<string, string>): ListenerInfo['securityProtocol'] {
  const protocolName = map.get(name) ?? name;
  const protocol = SECURITY_PROTOCOLS.find((known) => known === protocolName);
  if (protocol === undefined) {
    throw configError(
      `no security protocol is defined for listener ${name}`,
      'listeners',
      'listener.security.protocol.map',
    );
  }
  return protocol;
}

function parseProtocolMap(text: string): Map<string, string> {
  const map = new Map<string, string>();
  for (const part of text.split(',')) {
    const [name, protocol] = part.split(':').map((side) => side.trim().toUpperCase());
    if (name !== undefined && name !== '' && protocol !== undefined) map.set(name, protocol);
  }
  return map;
}

/** The security protocol of the controllers' listener, which a node that is only a broker does not have itself. */
export function controllerProtocol(
  listenerName: string,
  securityProtocolMap: string,
): ListenerInfo['securityProtocol'] {
  return protocolOf(listenerName, new Map([[listenerName, 'PLAINTEXT'], ...parseProtocolMap(securityProtocolMap)]));
}

/** The unparsed configs that define a node's listeners. */
export interface RawListenerConfig {
  /** `process.roles`. */
  readonly roles: ReadonlySet<'broker' | 'controller'>;
  readonly listeners: string;
  readonly advertisedListeners: string | undefined;
  readonly controllerListenerNames: readonly string[];
  readonly securityProtocolMap: string;
}

/** Parses `listeners` and its related options. Throws KafkaError INVALID_CONFIG. */
export function parseListeners(raw: RawListenerConfig): ListenerConfig[] {
  const controllerNames = raw.controllerListenerNames.map((name) => name.toUpperCase());
  const protocols = parseProtocolMap(raw.securityProtocolMap);
  // Kafka does the same: a controller listener without an entry is PLAINTEXT as long as the map has its default value.
  for (const name of controllerNames) if (!protocols.has(name)) protocols.set(name, 'PLAINTEXT');
  const advertised = new Map(
    parseEndpoints('advertised.listeners', raw.advertisedListeners ?? '').map((endpoint) => [endpoint.name, endpoint]),
  );
  const seen = new Set<string>();
  const listeners = parseEndpoints('listeners', raw.listeners).map((endpoint): ListenerConfig => {
    if (seen.has(endpoint.name))
      throw invalidValueError('listeners', raw.listeners, 'each listener must have a different name');
    seen.add(endpoint.name);
    const type: ListenerType = controllerNames.includes(endpoint.name) ? 'controller' : 'broker';
    const securityProtocol = protocolOf(endpoint.name, protocols);
    return {
      name: endpoint.name,
      type,
      securityProtocol,
      // Kafka's examples write 0.0.0.0 for all addresses; an empty host means the same.
      boundHost: isWildcard(endpoint.host) ? '' : endpoint.host,
      port: endpoint.port,
      advertised: advertised.get(endpoint.name),
    };
  });
  for (const name of advertised.keys()) {
    if (!seen.has(name)) {
      throw invalidValueError(
        'advertised.listeners',
        raw.advertisedListeners ?? '',
        `listeners has no listener ${name}`,
        'listeners',
      );
    }
  }
  if ([...advertised.values()].some(({ host }) => host === '0.0.0.0')) {
    throw configError(
      'requirement failed: advertised.listeners cannot use the nonroutable meta-address 0.0.0.0. Use a routable IP address.',
      'advertised.listeners',
    );
  }
  checkRoles(raw, listeners);
  return listeners;
}

function checkRoles({ roles, listeners: text }: RawListenerConfig, listeners: readonly ListenerConfig[]): void {
  const hasBroker = listeners.some(({ type }) => type === 'broker');
  const hasController = listeners.some(({ type }) => type === 'controller');
  if (roles.has('broker') !== hasBroker) {
    const reason = hasBroker
      ? 'a node whose process.roles is controller can only have the listeners in controller.listener.names'
      : 'at least one listener must not be a controller listener';
    throw invalidValueError('listeners', text, reason, 'process.roles', 'controller.listener.names');
  }
  if (!roles.has('controller') && hasController) {
    throw invalidValueError(
      'listeners',
      text,
      'a node whose process.roles is broker cannot have a controller listener',
      'process.roles',
      'controller.listener.names',
    );
  }
}

/** The first broker listener, or the first listener if there is none. Throws INVALID_CONFIG when there are no listeners. */
export function firstListener(listeners: readonly ListenerConfig[]): ListenerConfig {
  const listener = listeners.find(({ type }) => type === 'broker') ?? listeners[0];
  if (listener === undefined) throw configError('there is no listener', 'listeners');
  return listener;
}

/** The `host:port` of a listener for clients on this machine. */
export function clientAddress(
  { name, boundHost, advertised }: ListenerConfig,
  portOf: (listenerName: string) => number,
): string {
  const host = advertised?.host || boundHost || 'localhost';
  return hostAndPort(host, advertised?.port || portOf(name));
}
