/** Assembles a node: its data directory, security, broker and HTTP server. */

import type { Finding } from '../admin/doctor/types.ts';
import { type Clock, systemClock } from '../common/base/clock.ts';
import { attempt } from '../common/base/errors.ts';
import { originsSuffix, settingsOfError } from '../common/base/setting-origins.ts';
import { ephemeralFileSystem, nodeFileSystem } from '../common/base/system/files/file-system.ts';
import { makeBrokerDirectory } from '../common/base/system/files/temporary-directory.ts';
import { hintedMessageOf, hintText, withMessage } from '../common/base/text/hint.ts';
import { logDirsText, resolveLogDirsOption } from '../common/configs/log-dirs.ts';
import { quickGroupDefaults } from '../common/configs/quick-groups.ts';
import type { ClientSecurityInfo } from '../common/security/setup/client-settings.ts';
import { ClusterLayout } from '../local/cluster/layout.ts';
import { readTestApiPermission } from '../local/cluster/test-api-permission.ts';
import type { BrokerView } from '../server/broker/broker-view.ts';
import {
  type BrokerEnvironment,
  BrokerServer,
  type BrokerServerOptions,
  type ListenFunction,
  systemEnvironment,
  tcpListenInBackground,
} from '../server/broker/index.ts';
import type { BrokerOperations } from '../server/broker/operations.ts';
import type { TestCluster } from '../services/test-api/test-cluster.ts';
import type { ContainerOptions } from './containers.ts';
import { EphemeralData } from './ephemeral-data.ts';
import { HttpAcceptor, type HttpOptions } from './http/acceptor.ts';
import { prepareSecurity, type SecurityRequest, securityDowngradeWarning } from './security/prepare.ts';
import type { SecuredBroker } from './security/secure-broker.ts';

export interface NodeOptions extends Omit<BrokerServerOptions, 'beforeOpening' | 'beforeServing' | 'onOpened'> {
  /** The data directory, unless the properties have `log.dirs`. Without a `path` it is a new temporary directory. */
  readonly dataDirectory?: { readonly path?: string | undefined; readonly isEphemeral: boolean } | undefined;
  readonly security: SecurityRequest;
  /** Undefined for a node without web UI, schema registry and metrics. */
  readonly http: HttpOptions | undefined;
  /** True to serve the test API calls that destroy data or disrupt clients, although the directory is not ephemeral. */
  readonly allowsControl?: boolean;
  /** Set to accept clients in containers. */
  readonly containers?: ContainerOptions | undefined;
  /**
   * Set for a dry run, which stops before it locks the directory. It binds free ports instead of `ownPorts`, which the
   * running node holds.
   */
  readonly dryRun?: { readonly ownPorts: readonly number[] | 'all' };
  /** True for a test broker, whose groups get a short heartbeat interval by default. */
  readonly isForTests?: boolean;
  /** The directory of the cluster that this node belongs to, when a launcher has started it. */
  readonly clusterDirectory?: string | undefined;
  /** True when the timers and sockets of the node must not keep the process running. */
  readonly isInBackground?: boolean;
  /** Called when the directory and the ports are open. From then on the node can be stopped, even while it waits for a quorum. */
  readonly onOpened?: (
    node: Pick<BrokerServer, 'close' | 'isolateFrom' | 'clusterId' | 'view' | 'config' | 'isNew'>,
  ) => void;
  /** Called for each accepted connection, before its first request. */
  readonly onConnection?: () => void;
  /** Writes the initial data, after the node serves clients and before it is announced. A failure aborts startup. */
  readonly prepare?: ((view: BrokerView, target: () => Promise<TestCluster>) => Promise<void>) | undefined;
  /** Tells the user that the node is ready. A failure ends the start. */
  readonly announce?: (node: StartedNode) => Promise<void>;
}

export interface StartedNode {
  readonly broker: BrokerView;
  readonly operations: BrokerOperations;
  /** Runs the doctor on this broker. */
  findings(): Promise<readonly Finding[]>;
  readonly http: Pick<HttpAcceptor, 'url' | 'localUrl' | 'registryUrls'> | undefined;
  /** The settings for clients; undefined unless ottla's own options protect the node. */
  readonly access: ClientSecurityInfo | undefined;
  /** Stops the node cleanly, and removes ephemeral data. */
  close(): Promise<void>;
}

/** The doctor is part of the HTTP service, but also runs for a broker that serves no HTTP. */
const WITHOUT_HTTP: HttpOptions = { allowsRemote: false, allowedHosts: [], command: () => 'ottla' };

const backgroundClock: Clock = {
  nowMs: () => systemClock.nowMs(),
  monotonicMs: () => systemClock.monotonicMs(),
  schedule: (delayMs, run) => systemClock.schedule(delayMs, run, true),
};

function withListenOptions(environment: BrokerEnvironment, { onConnection, dryRun }: NodeOptions): BrokerEnvironment {
  if (onConnection === undefined && dryRun === undefined) return environment;
  const listen: ListenFunction = (options) =>
    environment.listen({
      ...options,
      port: dryRun?.ownPorts === 'all' || dryRun?.ownPorts.includes(options.port) ? 0 : options.port,
      onStream(stream) {
        onConnection?.();
        options.onStream(stream);
      },
    });
  return { ...environment, listen };
}

/** The nodes of a local cluster share their fault rules, and its `--allow-control` applies to all of them. */
function faultsOptions(
  { clusterDirectory, faults }: NodeOptions,
  allowsControl: boolean,
): BrokerServerOptions['faults'] {
  const layout = clusterDirectory ? new ClusterLayout(clusterDirectory, nodeFileSystem) : undefined;
  const isAllowed = (): boolean => allowsControl || (layout && readTestApiPermission(layout))?.isForAll === true;
  return { ...faults, allowsControl: isAllowed, journalPath: layout?.faultRulesPath };
}

/**
 * Starts a node. Resolves when it serves clients. Throws what {@link BrokerServer.start} throws, and the system's error when the
 * temporary directory cannot be made.
 */
export async function startNode(options: NodeOptions): Promise<StartedNode> {
  const { dataDirectory, isInBackground = false } = options;
  const background = isInBackground && { clock: backgroundClock, listen: tcpListenInBackground };
  const baseEnvironment = withListenOptions({ ...systemEnvironment, ...background, ...options.environment }, options);
  const containers =
    options.containers && new (await import('./containers.ts')).ContainerAccess(baseEnvironment, options.containers);
  const environment = containers === undefined ? baseEnvironment : { ...baseEnvironment, listen: containers.listen };
  const configured = containers?.addListener(options.properties) ?? options.properties;
  const { clock, random, logger } = environment;
  const path =
    dataDirectory?.path ?? (dataDirectory && !options.properties.has('log.dirs') ? makeBrokerDirectory() : undefined);
  const usesShortHeartbeats = options.isForTests === true && environment.leniencies.has('quick-groups');
  const defaults = usesShortHeartbeats ? quickGroupDefaults(options.properties) : new Map<string, string>();
  if (path !== undefined)
    defaults.set('log.dirs', logDirsText(dataDirectory?.path === undefined ? [path] : resolveLogDirsOption(path, '.')));
  const properties = new Map([...defaults, ...configured]);
  const ephemeral = dataDirectory?.isEphemeral ? new EphemeralData(path, logger) : undefined;
  // Fully ephemeral data needs no fsync.
  const isFullyEphemeral =
    ephemeral && properties.get('log.dirs') === defaults.get('log.dirs') && !properties.has('metadata.log.dir');
  const allowsControl = options.allowsControl === true || ephemeral !== undefined;
  let server: BrokerServer | undefined;
  let http: HttpAcceptor | undefined;
  const close = async (): Promise<void> => {
    http?.close();
    await server?.close();
    ephemeral?.remove();
  };
  let secured: SecuredBroker | undefined;
  try {
    secured = await prepareSecurity(properties, options.security, environment);
    server = await BrokerServer.start({
      ...options,
      properties,
      ...secured?.options,
      onConfigured: options.dryRun ? secured?.checkDowngrade : undefined,
      isEphemeral: isFullyEphemeral,
      faults: faultsOptions(options, allowsControl),
      userChanges: secured?.options.userChanges ?? options.userChanges,
      environment: isFullyEphemeral ? { ...environment, fileSystem: ephemeralFileSystem } : environment,
      onOpened(opened) {
        if (ephemeral !== undefined) ephemeral.broker = opened;
        const shared = { clock, random, logger: opened.logger, isInBackground, allowsControl, containers };
        http = new HttpAcceptor(opened, { ...(options.http ?? WITHOUT_HTTP), ...shared });
        if (options.http !== undefined) http.open();
        options.onOpened?.(opened);
      },
    });
    const { view: broker, operations } = server;
    if (ephemeral !== undefined) ephemeral.path = broker.node.logDirs[0];
    await http?.openRegistryPorts();
    const findings = async () => (await http?.findings()) ?? [];
    const served = options.http === undefined || options.http.isDiagnosticsOnly ? undefined : http;
    const node = { broker, operations, findings, http: served, access: secured?.listenerSecurityOf(server), close };
    const localBroker = { view: broker, gateway: server.gateway, operations, findings };
    await options.prepare?.(broker, async () =>
      (await import('./in-process-test-cluster.ts')).inProcessTestCluster(localBroker, clock),
    );
    await options.announce?.(node);
    // The warning comes last, where the user looks.
    const warning = securityDowngradeWarning(broker, secured);
    if (warning !== undefined) server.logger.warn(warning);
    return node;
  } catch (error) {
    attempt(() => secured?.rollBack());
    await close();
    if (error instanceof Error && environment.origins !== undefined)
      withMessage(
        error,
        hintText`${hintedMessageOf(error)}${originsSuffix(settingsOfError(error), environment.origins)}`,
      );
    throw error;
  }
}
