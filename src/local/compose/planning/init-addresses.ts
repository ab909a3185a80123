/** Tells whether the address in an init script leads to a broker of the project. */
import { attempt } from '../../../common/base/errors.ts';
import { isLocalhost, isOwnHost, isWildcard } from '../../../common/base/hosts.ts';
import { nodeFileSystem } from '../../../common/base/system/files/file-system.ts';
import { Container } from '../container/container.ts';
import { itemsOf, mapOf, namesOf, textOf } from '../document/yaml-values.ts';
import type { ComposeFile } from '../project/file.ts';
import { serviceKindOf } from '../project/images.ts';
import type { ComposeService } from '../project/service.ts';
import { placeholderIn } from '../script/gaps.ts';
import type { ServiceAddress } from './plan.ts';

/** The names under which a container reaches this machine. */
const DOCKER_HOST = /^(?:(?:host|gateway)\.(?:docker|containers)\.internal|172\.17\.0\.1|host-gateway)$/;
/** The variables and configs with which a server listens, or finds its ZooKeeper. */
const ADDRESS_SETTING = /listeners|advertised|(?:^|[_.])port|zookeeper.connect$/i;
const [KAFKA_PORT, ZOOKEEPER_PORT] = [9092, 2181];

/** A broker or ZooKeeper of the project. */
interface Server extends Pick<ComposeService, 'name' | 'hostNames' | 'ports' | 'isOnHostNetwork'> {
  /** Its other host names, and the ports on which it listens. */
  readonly words: readonly string[];
}

const definitionOf = ({ document }: ComposeFile, name: string) => mapOf(mapOf(document['services'])[name]);

function serverOf(service: ComposeService, file: ComposeFile): Server {
  const { name, hostNames, environment } = service;
  const properties = attempt(() => new Container(service, nodeFileSystem).properties) ?? new Map<string, string>();
  const settings = [...Object.entries(environment), ...properties].filter(([key]) => ADDRESS_SETTING.test(key));
  const { networks, domainname } = definitionOf(file, name);
  const domains = ['default', ...namesOf(networks)].flatMap((key) => [
    key,
    `${file.project}_${key}`,
    textOf(mapOf(mapOf(file.document['networks'])[key])['name'] ?? domainname),
  ]);
  const words = [
    ...settings.flatMap(([, value]) => value.split(/[\s,:/]+/)),
    ...Object.values(mapOf(networks)).map((network) => textOf(mapOf(network)['ipv4_address'])),
    ...hostNames.flatMap((host) => [host, ...domains.map((domain) => `${host}.${domain}`)]),
    ...[ZOOKEEPER_PORT, ...(properties.has('listeners') ? [] : [KAFKA_PORT])].map(String),
  ];
  return { ...service, words: words.map((word) => word.toLowerCase()) };
}

/** Compose also names a container PROJECT-SERVICE-1. Its first version used `_`, and left `-` out of the project's name. */
function isContainerName(host: string, project: string, service: string): boolean {
  const [, start = ''] = /^(.+)[-_]\d+$/.exec(host) ?? [];
  return start.replaceAll(/[-_]/g, '') === (project + service).replaceAll(/[-_]/g, '').toLowerCase();
}

/** What a host name stands for in the `links` and `extra_hosts` of a service. */
function targetOf(host: string, { links, extra_hosts: extra }: Record<string, unknown>): string {
  const pairs = [
    ...itemsOf(links).map((link) => textOf(link).split(':').reverse()),
    ...itemsOf(extra).map((entry) => textOf(entry).split(/[:=]/)),
    ...Object.entries(mapOf(extra)),
  ];
  return textOf(pairs.find(([alias]) => alias === host)?.[1] ?? host).toLowerCase();
}

/**
 * Returns a function that gives an address the name of the service to which it leads, or undefined when it leads out of the
 * project. An unknown address stays as it is.
 * @param brokers those that this `up` starts, and those that an earlier one has started, maybe from another file
 */
export function addressFinder(
  file: ComposeFile,
  brokers: Readonly<Record<string, ServiceAddress>>,
): (addresses: string, caller: ComposeService) => string | undefined {
  const services = file.allServices.filter((each) => serviceKindOf(each) !== 'broker' || each.name in brokers);
  const others = Object.entries(brokers).filter(([name]) => services.every((service) => service.name !== name));
  const servers = (): Server[] => [
    ...services
      .filter((each) => /^(?:broker|zookeeper)$/.test(serviceKindOf(each)))
      .map((each) => serverOf(each, file)),
    ...others.map(([name, { hostNames, ports }]) => ({
      name,
      hostNames,
      ports: Object.entries(ports).map(([container, host]) => ({ host, container: Number(container) })),
      isOnHostNetwork: false,
      words: [...hostNames, String(ZOOKEEPER_PORT)],
    })),
  ];
  let all: Server[] | undefined;
  const find = (address: string, caller: ComposeService): string | undefined => {
    const [, written = '', portText] = /^(?:\w+:\/\/)?\[?([^/]*?)\]?(?::(\w+))?(?:\/|$)/.exec(address) ?? [];
    if (placeholderIn(address) || Object.values(brokers).some(({ hostNames }) => hostNames.includes(written)))
      return address;
    all ??= servers();
    const definition = definitionOf(file, caller.name);
    const host = targetOf(written, definition);
    const port = Number(portText ?? ZOOKEEPER_PORT);
    const isLoopback = host === '' || isLocalhost(host) || isWildcard(host);
    const isThisMachine = isLoopback ? caller.isOnHostNetwork : DOCKER_HOST.test(host) || isOwnHost(host);
    const networkOwner = /^service:(.*)/.exec(textOf(definition['network_mode']))?.[1] ?? caller.name;
    if (isLoopback && !isThisMachine && networkOwner in brokers) return `${networkOwner}:${port}`;
    // The address of a ZooKeeper stands for the brokers that use it.
    const user = all.find(({ name, words }) => name in brokers && words.includes(host));
    const isZooKeeper = all.some(({ name, hostNames }) => !(name in brokers) && hostNames.includes(host));
    if (isZooKeeper) return user ? `${user.name}:${port}` : address;
    const reachable = all.filter(
      ({ name, words }) =>
        isLoopback || isThisMachine || words.includes(host) || isContainerName(host, file.project, name),
    );
    const published = reachable.flatMap(({ name, ports }) =>
      ports.flatMap((each) => (each.host === port ? `${name}:${each.container}` : [])),
    );
    const listens = ({ ports, words }: Server): boolean =>
      words.includes(String(port)) || ports.some(({ container }) => container === port);
    const listening = reachable.filter((each) => (!isThisMachine || each.isOnHostNetwork) && listens(each));
    const [found] = [...published, ...listening.map(({ name }) => `${name}:${port}`)];
    // In Docker, this is the script's own container. Which broker it means stays a guess.
    return found && isLoopback && !isThisMachine ? address : found;
  };
  // A client passes over the addresses that it cannot reach.
  return (addresses, caller) =>
    addresses
      .split(',')
      .map((address) => address.trim() && find(address.trim(), caller))
      .find(Boolean);
}
