import { groupBy } from '../../../common/base/get-or-insert.ts';
import { isLocalhost, isWildcard } from '../../../common/base/hosts.ts';
import { listOf } from '../../../common/configs/properties.ts';
import { serviceKindOf } from '../project/images.ts';
import type { ComposeService } from '../project/service.ts';

/** Returns the properties that decide which cluster a broker belongs to. */
export type QuorumSettings = (broker: ComposeService) => ReadonlyMap<string, string>;

/** Disjoint sets. A key that belongs to two sets joins them. */
class UnionFind {
  readonly #parents = new Map<string, string>();

  find(key: string): string {
    let root = key;
    while (this.#parents.has(root)) root = this.#parents.get(root) ?? root;
    if (root !== key) this.#parents.set(key, root);
    return root;
  }

  join(one: string, other: string): void {
    const [from, to] = [this.find(one), this.find(other)];
    if (from !== to) this.#parents.set(from, to);
  }
}

const hostOf = (address: string): string => address.trim().replace(/^.*@/, '').replace(/:\d.*/, '');

/**
 * Groups brokers into clusters. Brokers of one cluster have the same controller quorum, or the same ZooKeeper and
 * chroot. A broker that names neither is a cluster of its own, unless its roles show that it needs other nodes.
 */
export function clustersOf(
  brokers: readonly ComposeService[],
  services: readonly ComposeService[],
  settingsOf: QuorumSettings,
): ComposeService[][] {
  const union = new UnionFind();
  // The servers of a ZooKeeper ensemble belong together; brokers may name any of them.
  for (const zookeeper of services.filter((service) => serviceKindOf(service) === 'zookeeper')) {
    const { ZOO_SERVERS = '', ZOOKEEPER_SERVERS = '' } = zookeeper.environment;
    for (const server of `${ZOO_SERVERS} ${ZOOKEEPER_SERVERS}`.split(/[\s;,]+/)) {
      const host = server.replace(/^server\.\d+=/, '').replace(/:.*/, '');
      if (!isWildcard(host)) union.join(`zk ${host}`, `zk ${zookeeper.name}`);
    }
  }
  for (const broker of brokers)
    for (const key of keysOf(broker, settingsOf(broker))) union.join(`broker ${broker.name}`, key);
  for (const { name, hostNames } of brokers)
    for (const host of hostNames) union.join(`broker ${host}`, `broker ${name}`);
  return [...groupBy(brokers, ({ name }) => union.find(`broker ${name}`)).values()];
}

/** Returns keys that identify a cluster's quorum. Brokers of another file with one of these keys belong to it too. */
export function quorumKeysOf(brokers: readonly ComposeService[], settingsOf: QuorumSettings): string[] {
  return [...new Set(brokers.flatMap((broker) => [`broker ${broker.name}`, ...keysOf(broker, settingsOf(broker))]))];
}

function zooKeeperOf(broker: ComposeService, properties: ReadonlyMap<string, string>) {
  const connect = properties.get('zookeeper.connect') ?? broker.environment['ZOOKEEPER_CONNECT'];
  const [, hosts = '', chroot = ''] = /^([^/]*)(\/.*)?$/.exec(connect ?? '') ?? [];
  return { hosts, chroot };
}

/** The addresses, each with the chroot, at which Docker would publish the ZooKeeper of a cluster's brokers. */
export function publishedZooKeeper(
  brokers: readonly ComposeService[],
  services: readonly ComposeService[],
  settingsOf: QuorumSettings,
): string[] {
  const servers = services.filter((service) => serviceKindOf(service) === 'zookeeper');
  // Brokers may name only a part of their ensemble.
  const isOnlyCluster = services.filter((service) => serviceKindOf(service) === 'broker').length === brokers.length;
  const addresses = brokers.flatMap((broker) => {
    const { hosts, chroot } = zooKeeperOf(broker, settingsOf(broker));
    const ports = listOf(hosts).flatMap((address) => {
      const namedServer = servers.find(({ hostNames }) => hostNames.includes(hostOf(address)));
      const port = Number(/:(\d+)$/.exec(address)?.[1]);
      return servers.flatMap((server) => {
        const serverPorts = server.isOnHostNetwork ? [port] : server.ports.map(({ host }) => host);
        return isOnlyCluster || (namedServer ? server === namedServer : serverPorts.includes(port)) ? serverPorts : [];
      });
    });
    return ports.filter(Boolean).map((port) => `localhost:${port}${chroot}`);
  });
  return [...new Set(addresses)];
}

function keysOf(broker: ComposeService, properties: ReadonlyMap<string, string>): string[] {
  const { hosts, chroot } = zooKeeperOf(broker, properties);
  if (hosts !== '') {
    // Brokers with different chroots in one ZooKeeper belong to different clusters.
    return chroot === '' || chroot === '/'
      ? hosts.split(',').map((host) => `zk ${hostOf(host)}`)
      : [`zk ${hosts}${chroot}`];
  }
  const voters = properties.get('controller.quorum.voters') ?? properties.get('controller.quorum.bootstrap.servers');
  const controllers = (voters ?? '')
    .split(',')
    .map(hostOf)
    .filter((host) => host !== '');
  // On the host network all brokers have the same host name, so the ports make the difference.
  if (controllers.length > 1 && new Set(controllers).size === 1) return [`voters ${voters}`];
  const others = controllers.filter((host) => !isLocalhost(host));
  if (others.length > 0) return others.map((host) => `broker ${host}`);
  const roles = properties.get('process.roles') ?? 'broker,controller';
  return roles.includes('broker') && roles.includes('controller') ? [] : ['the quorum that is not named'];
}
