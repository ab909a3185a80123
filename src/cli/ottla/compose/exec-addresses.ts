/** Translates container-network addresses in the arguments of `ottla compose exec` to host addresses. */
import { normalizeAddresses, parseHostPort } from '../../../client/connections/bootstrap.ts';
import { connectsToLoopback, isLocalhost, isWildcard } from '../../../common/base/hosts.ts';
import { nodeOnPort } from '../../../instances/running-nodes.ts';
import { serviceKindOf } from '../../../local/compose/project/images.ts';
import { CommandError } from '../../framework/error.ts';
import { allNodes, type ComposeContext, isRunning, portsInUse, registriesOf, registryUrl } from './context.ts';
import type { ToolCredentials } from './exec-credentials.ts';
import { CONFIG_OPTION } from './exec-files.ts';
import { type ProjectCluster, toHostAddress } from './project.ts';

/** Options of Kafka's tools that take the addresses of brokers. */
const ADDRESS_OPTION = /^--?(?:b|bootstrap-servers?|broker-list|bootstrap-controller|brokers)$/;
const ADDRESS_PROPERTY = /(?<=^(?:--[\w.-]+=)?bootstrap\.servers=).*/;
const REGISTRY_PROPERTY = /(?<=^(?:--[\w.-]+=)?schema\.registry\.url=).*/;

/** Splits `--option=value` into two arguments, for the options that get rewritten. */
export function splitOptions(args: readonly string[]): string[] {
  return args.flatMap((arg) => {
    const [, option = '', value = ''] = /^(--?[\w.-]+)=(.*)$/s.exec(arg) ?? [];
    return ADDRESS_OPTION.test(option) || CONFIG_OPTION.test(option) ? [option, value] : [arg];
  });
}

function brokersIn(args: readonly string[]): string[] {
  const lists = args.map((arg, i) => (ADDRESS_OPTION.test(args[i - 1] ?? '') ? arg : ADDRESS_PROPERTY.exec(arg)?.[0]));
  // The --broker-list of kafka-reassign-partitions has ids.
  return lists.flatMap((list) => (list && !/^[\d,\s]+$/.test(list) ? list.trim().split(/[,\s]+/) : []));
}

export function firstBrokerIn(args: readonly string[]): string | undefined {
  return brokersIn(args)[0];
}

/**
 * Throws CommandError for an address that would reach a node of another instance. In a container, `localhost` is never
 * this machine.
 * @param isStrict true to also reject another instance's port that the service lacks, which otherwise means the service
 */
export function checkOwnBrokers(
  args: readonly string[],
  { project, io }: ComposeContext,
  service: string,
  isStrict: boolean,
): void {
  const clusters = project.clusters();
  const ownPorts = allNodes(clusters).flatMap(portsInUse);
  for (const address of brokersIn(args).flatMap((each) => normalizeAddresses(each).split(','))) {
    const given = parseHostPort(address)?.port ?? 0;
    const isOfService = clusters.some(({ metadata }) => metadata.addresses?.[service]?.ports[given] !== undefined);
    const mapped = isStrict && !isOfService ? undefined : toHostAddress(address, clusters, service);
    const { host, port = 0 } = parseHostPort(mapped?.address ?? address) ?? {};
    const isLocal = host !== undefined && (connectsToLoopback(host) || isWildcard(host));
    if (isLocal && !ownPorts.includes(port) && nodeOnPort(port, io.env) !== undefined)
      throw new CommandError(
        'INSTANCE_ERROR',
        `${address} names a broker on port ${port} that is not part of this project`,
        {
          hint: `Name a running broker of the compose file, such as ${addressInContainer(clusters, service)}.`,
        },
      );
  }
}

/** The cluster whose ZooKeeper a tool names. `localhost` means the container of `service`. */
export function clusterOfZooKeeper(
  args: readonly string[],
  { project, file }: ComposeContext,
  service: string,
): ProjectCluster | undefined {
  const keys = args.flatMap((arg) => {
    const [, host = '', port = '', chroot = ''] = /^(?:[\w.-]+=)*([\w.-]+)(:\d+)[^/]*(\/.+)?$/.exec(arg) ?? [];
    const name = isLocalhost(host) ? service : host;
    const hostNames = file?.services.find((each) => each.hostNames.includes(name))?.hostNames ?? [name];
    return hostNames.map((each) => `zk ${each}${chroot && port + chroot}`);
  });
  return project.clusters().find(({ metadata }) => metadata.quorum?.some((key) => keys.includes(key)));
}

export function usesZooKeeper(tool: string, args: readonly string[]): boolean {
  return tool === 'zookeeper-shell' || args.some((arg) => /^--?(?:zookeeper|authorizer-properties)(?:=|$)/.test(arg));
}

/**
 * The address at which the container of a service reaches a broker. `inFile` has a broker's advertised addresses on the
 * compose network.
 */
export function addressInContainer(clusters: readonly ProjectCluster[], service: string): string {
  const brokers = clusters
    .flatMap(({ metadata }) => Object.entries(metadata.addresses ?? {}))
    .filter(([, { ports }]) => ports['0']);
  const [name = 'localhost', broker] = brokers.find(([serviceName]) => serviceName === service) ?? brokers[0] ?? [];
  return broker?.inFile.find((address) => toHostAddress(address, clusters, service)) ?? `${name}:9092`;
}

/** Replaces the addresses of the project's brokers and schema registries by those on this machine. */
export function rewriteArgsForHost(
  { args, usesOwnConfig }: ToolCredentials,
  { project, file }: ComposeContext,
  service: string,
): string[] {
  const clusters = project.clusters();
  const toHostBrokers = (list: string): string =>
    normalizeAddresses(list)
      .split(',')
      .map(
        (address) =>
          toHostAddress(address.trim(), clusters, service)?.[usesOwnConfig ? 'address' : 'internal'] ?? address,
      )
      .join();
  const toHostRegistryUrl = (url: string): string => {
    const [, credentials = '', host = '', path = ''] = /^(?:https?:\/\/)?(.*@)?([^:/]*)(?::\d+)?(.*)$/.exec(url) ?? [];
    const isLocal = isLocalhost(host) || host === '0.0.0.0';
    const name = isLocal ? service : (file?.services.find(({ hostNames }) => hostNames.includes(host))?.name ?? host);
    const [registry] = registriesOf(allNodes(clusters), [name]);
    return registry === undefined ? url : registryUrl(registry).replace('//', () => `//${credentials}`) + path;
  };
  return args.map((arg, i) =>
    ADDRESS_OPTION.test(args[i - 1] ?? '')
      ? toHostBrokers(arg)
      : arg
          .replace(ADDRESS_PROPERTY, toHostBrokers)
          .replace(REGISTRY_PROPERTY, (urls) => urls.split(',').map(toHostRegistryUrl).join()),
  );
}

/** Whether the service at an address runs. Undefined for one that ottla neither runs nor replaces. */
export function isListening(address: string, { project, file }: ComposeContext, service: string): boolean | undefined {
  const { host = address, port = 0 } = parseHostPort(address) ?? {};
  const wanted = isLocalhost(host) || isWildcard(host) ? service : host;
  const named = file?.services.find(({ hostNames }) => hostNames.includes(wanted));
  const node = allNodes(project.clusters()).find((each) => each.service === (named?.name ?? wanted));
  if (node === undefined) return (named && /zookeeper|registry/.test(serviceKindOf(named))) || undefined;
  const { ports = {}, inFile = [] } = node.projectCluster.metadata.addresses?.[node.service] ?? {};
  return port in ports || inFile.some((each) => each.endsWith(`:${port}`)) ? isRunning(node) : undefined;
}
