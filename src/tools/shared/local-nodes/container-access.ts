/** Tells the user and programs how a container reaches the brokers of `--containers`. */
import { type Bridge, containerBridges, MAY_HAVE_BRIDGES } from '../../../base/system/container-bridges.ts';
import type { ClusterSpec } from '../../../cluster/layout.ts';
import { containerListenerOf, containerPortsOf } from '../../../cluster/spec/container-ports.ts';
import { CONTAINER_HOST } from '../../../configs/container-listener.ts';

const HOST_ENTRY = `${CONTAINER_HOST}:host-gateway`;

/** The field `containers` of a ready line. */
export interface ContainerAddresses {
  readonly bootstrapServers: string;
  /** The address of the schema registry, the page and the calls for tests; undefined with `--no-page`. */
  readonly registryUrl: string | undefined;
  /** The entries for `extra_hosts` of a compose file. */
  readonly extraHosts: readonly string[];
  readonly bridges: readonly Bridge[];
}

export function containerAddresses(ports: readonly number[], hasTls: boolean, hasHttp: boolean): ContainerAddresses {
  return {
    bootstrapServers: ports.map((port) => `${CONTAINER_HOST}:${port}`).join(','),
    registryUrl: hasHttp ? `${hasTls ? 'https' : 'http'}://${CONTAINER_HOST}:${ports[0]}` : undefined,
    extraHosts: [HOST_ENTRY],
    bridges: containerBridges(),
  };
}

/** Undefined for a cluster without `--containers`. */
export function containerAddressesOf({ nodes, security, hasPage }: ClusterSpec): ContainerAddresses | undefined {
  const first = nodes.find(({ containerPort }) => containerPort !== undefined);
  if (first === undefined) return undefined;
  const hasTls = containerListenerOf(first)?.securityProtocol.endsWith('SSL') ?? security?.tls === true;
  return containerAddresses(containerPortsOf(nodes), hasTls, hasPage !== false);
}

/** A remark for a Linux machine without a bridge; undefined elsewhere. */
export function missingBridgeText({ bridges }: ContainerAddresses): string | undefined {
  return MAY_HAVE_BRIDGES && bridges.length === 0
    ? 'there is no bridge of Docker or Podman; ottla listens on one as soon as it appears. Docker Desktop needs none'
    : undefined;
}

/** The lines to paste into a service of a compose file. Each sentence begins with `prefix`. */
export function containersText(addresses: ContainerAddresses | undefined, prefix = ''): string {
  if (addresses === undefined) return '';
  const { bootstrapServers, registryUrl } = addresses;
  // An engine in a virtual machine knows the name. With the entry, some lead it to that machine instead, or refuse to start.
  const extraHosts = addresses.extraHosts.filter((entry) => MAY_HAVE_BRIDGES || entry !== HOST_ENTRY);
  const missingBridge = missingBridgeText(addresses);
  return [
    `${prefix}for a container, put this into its service in the compose file:`,
    ...(extraHosts.length === 0 ? [] : ['    extra_hosts:']),
    ...extraHosts.map((entry) => `      - ${JSON.stringify(entry)}`),
    '    environment:',
    `      KAFKA_BOOTSTRAP_SERVERS: ${bootstrapServers}`,
    ...(registryUrl === undefined ? [] : [`      SCHEMA_REGISTRY_URL: ${registryUrl}`]),
    ...(missingBridge === undefined ? [] : [prefix + missingBridge]),
    '',
  ].join('\n');
}
