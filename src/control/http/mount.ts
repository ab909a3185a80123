/**
 * Mounts the HTTP test API on a broker's port, and the route through which other processes run operations on this
 * broker.
 */

import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { SECURITY_FILE_NAMES } from '../../base/system/files/safe-removal.ts';
import type { BrokerView } from '../../broker/broker-view.ts';
import { CONTAINER_LISTENER } from '../../configs/container-listener.ts';
import { isLoopback } from '../../http/addresses.ts';
import { isControlPath, type RouteRequest } from '../../http/answer.ts';
import type { AccessRule, Mount } from '../../http/mount.ts';
import { Router } from '../../http/router.ts';
import { localOperations, OPERATIONS_PATH, remoteBroker } from '../remote.ts';
import type { BrokerHandle, Target } from '../target.ts';
import { type ControlContext, findCluster, nodesFromInside, type OwnBroker, permissionOf } from './context.ts';
import { brokerOperationRoute, controlRoutes } from './routes.ts';

const ACCESS: AccessRule = {
  name: 'test calls',
  // Loopback callers are allowed even when the broker listens on all addresses.
  isRestricted: (_, { remoteAddress }) => !isLoopback(remoteAddress),
  denialOf: (_, user) => ({
    text: `${user.name} may not use the test calls. They run with the permissions of the broker itself, so only the users in super.users may use them.`,
    request: 'a test call',
    missing: [],
  }),
};

/** `ottla ui` has none of these routes: its credentials must not be usable for calls that wipe an external cluster. */
export function control(context: ControlContext): Mount {
  const { broker, own } = context;
  const routesOf = (view: BrokerView, { operations }: OwnBroker) => {
    const permission = () => permissionOf(context);
    const targetOf = (request: RouteRequest): Target => targetFromInside(context, view, request);
    return [...controlRoutes({ targetOf, permission }), brokerOperationRoute(operations, permission)];
  };
  return {
    owns: ({ path }) => isControlPath(path) || path.startsWith(OPERATIONS_PATH),
    access: ACCESS,
    handler: new Router(broker && own ? routesOf(broker, own) : []),
  };
}

/** The bootstrap servers for a request that arrived on the container listener; undefined otherwise. */
function serversForContainers({ metadata, port }: BrokerView, { headers }: RouteRequest): string | undefined {
  if (!headers.host?.endsWith(`:${port(CONTAINER_LISTENER)}`)) return undefined;
  return [...metadata.brokers.values()]
    .sort((one, other) => one.id - other.id)
    .flatMap(({ listeners }) => listeners.filter(({ name }) => name === CONTAINER_LISTENER))
    .map((listener) => `${listener.host}:${listener.port}`)
    .join(',');
}

/**
 * Connection settings for the brokers' first listener. The route replaces the placeholder user with the caller's
 * credentials.
 */
function forClients(
  context: ControlContext,
  broker: BrokerView,
  request: RouteRequest,
): ReturnType<Target['forClients']> {
  const { securityProtocol } = broker.firstListener;
  const caFile = join(context.clusterDirectory ?? broker.node.logDirs[0] ?? '', SECURITY_FILE_NAMES.ca);
  const tls = securityProtocol.endsWith('SSL');
  return {
    bootstrapServers:
      serversForContainers(broker, request) || (findCluster(context)?.bootstrapServers ?? broker.bootstrapServers),
    access: {
      users: securityProtocol.startsWith('SASL') ? [{ name: '', password: '' }] : [],
      tls,
      caFile: tls && existsSync(caFile) ? caFile : undefined,
    },
  };
}

/** The cluster as one of its brokers sees it. */
function targetFromInside(context: ControlContext, broker: BrokerView, request: RouteRequest): Target {
  const { metadata, node } = broker;
  const nodes = nodesFromInside(context, request);
  const brokerOf = (id: number): BrokerHandle[] => {
    const { own } = context;
    if (id === node.nodeId && own) return [{ id, operations: localOperations(own.operations), findings: own.findings }];
    const other = context.httpOf(id);
    return other === undefined ? [] : [remoteBroker(id, async () => other)];
  };
  return {
    kind: metadata.brokers.size > 1 ? 'cluster' : 'broker',
    nodes,
    cuts: findCluster(context)?.cuts,
    forClients: () => forClients(context, broker, request),
    clientProperties: () => context.clientProperties,
    clientEnvironment: context.clientEnvironment,
    folder: () => context.clusterDirectory ?? node.logDirs[0] ?? '',
    brokers() {
      // The metadata lags behind when a node stops, so prefer the launcher's state.
      const states = new Map(nodes?.nodes.map(({ id, state }) => [id, state]));
      const runs = (id: number, isFenced: boolean): boolean =>
        states.has(id) ? states.get(id) === 'running' : !isFenced;
      const others = [...metadata.brokers.values()].filter(({ id, fenced }) => id !== node.nodeId && runs(id, fenced));
      return [node.nodeId, ...others.map(({ id }) => id)].flatMap(brokerOf);
    },
  };
}
