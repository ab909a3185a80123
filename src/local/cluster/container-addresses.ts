/** The addresses that brokers with `--containers` have for containers. */
import { type Bridge, containerBridges } from '../../common/base/system/container-bridges.ts';
import { CONTAINER_HOST } from '../../common/configs/container-listener.ts';
import type { ClusterSpec } from './layout.ts';
import { containerListenerOf, containerPortsOf } from './spec/container-ports.ts';

export const HOST_ENTRY = `${CONTAINER_HOST}:host-gateway`;

/** How a container reaches the brokers. It is also the field `containers` of the JSON ready event. */
export interface ContainerAddresses {
  /** `host.docker.internal:port,...` of all brokers. */
  readonly bootstrapServers: string;
  /** The URL of the schema registry, the web UI and the test API; undefined when the brokers serve no HTTP. */
  readonly registryUrl: string | undefined;
  /** The entries for `extra_hosts` or `--add-host`. Only an engine that runs directly on Linux needs them. */
  readonly extraHosts: readonly string[];
  /** The bridges of Docker and Podman that this machine has. */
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
export function containerAddressesOf({
  nodes,
  security,
  hasPage: hasWebUi,
}: ClusterSpec): ContainerAddresses | undefined {
  const first = nodes.find(({ containerPort }) => containerPort !== undefined);
  if (first === undefined) return undefined;
  const hasTls = containerListenerOf(first)?.securityProtocol.endsWith('SSL') ?? security?.tls === true;
  return containerAddresses(containerPortsOf(nodes), hasTls, hasWebUi !== false);
}
