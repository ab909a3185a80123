import type { ContainerAddresses } from '../local/cluster/container-addresses.ts';
import type { ClientAccess, securityJson } from './client-access.ts';
export interface ReadyEvent {
  readonly event: 'ready';
  readonly nodeId: number;
  readonly clusterId: string;
  readonly bootstrapServers: string;
  readonly dataDir: string;
  /** The address of the web UI. */
  readonly url?: string | undefined;
  readonly registryUrl?: string | undefined;
  readonly pid: number;
  /** The name in `ottla ps`. */
  readonly name?: string | undefined;
  readonly security?: ReturnType<typeof securityJson> | undefined;
  readonly containers?: ContainerAddresses | undefined;
  /** Set when the broker was already running. */
  readonly wasRunning?: true;
  /** The options that differ from those of the running broker. */
  readonly otherOptions?: readonly string[];
}

/**
 * Everything that is printed at startup, as plain data without passwords. With `--detach`, the launcher prints it for
 * the broker.
 */
export interface StartupInfo {
  readonly ready: ReadyEvent;
  readonly clientAccess?: ClientAccess | undefined;
  /** The lines about the web UI, the registry and containers. */
  readonly details?: string;
  readonly securityProtocol?: string;
  /** A warning about the broker's advertised address. */
  readonly wrongAddress?: string | undefined;
  /** True omits the getting-started commands. */
  readonly hasTopics?: boolean;
}
