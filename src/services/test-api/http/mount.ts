/**
 * Mounts the HTTP test API on a broker's port, and the route through which other processes run operations on this
 * broker.
 */

import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { isLoopback } from '../../../common/base/hosts.ts';
import { SECURITY_FILE_NAMES } from '../../../common/base/system/files/safe-removal.ts';
import { CONTAINER_LISTENER } from '../../../common/configs/container-listener.ts';
import type { AccessRule, Mount } from '../../../http/mount.ts';
import { isTestApiPath, type RouteRequest } from '../../../http/route.ts';
import { Router } from '../../../http/router.ts';
import type { BrokerView } from '../../../server/broker/broker-view.ts';
import { localOperations, OPERATIONS_PATH, remoteBroker } from '../remote.ts';
import type { BrokerHandle, TestCluster } from '../test-cluster.ts';
import { findCluster, type LocalBroker, nodeControlForRequest, permissionOf, type TestApiContext } from './context.ts';
import { brokerOperationRoute, testApiRoutes } from './routes.ts';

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
export function testApiMount(context: TestApiContext): Mount {
  const { broker, localBroker } = context;
  const routesOf = (view: BrokerView, { operations }: LocalBroker) => {
    const permission = () => permissionOf(context);
    const targetOf = (request: RouteRequest): TestCluster => testClusterForRequest(context, view, request);
    return [...testApiRoutes({ targetOf, permission }), brokerOperationRoute(operations, permission)];
  };
  return {
    matches: ({ path }) => isTestApiPath(path) || path.startsWith(OPERATIONS_PATH),
    access: ACCESS,
    handler: new Router(broker && localBroker ? routesOf(broker, localBroker) : []),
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
function connectionInfo(
  context: TestApiContext,
  broker: BrokerView,
  request: RouteRequest,
): ReturnType<TestCluster['connectionInfo']> {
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
function testClusterForRequest(context: TestApiContext, broker: BrokerView, request: RouteRequest): TestCluster {
  const { metadata, node } = broker;
  const nodes = nodeControlForRequest(context, request);
  const brokerOf = (id: number): BrokerHandle[] => {
    const { localBroker } = context;
    if (id === node.nodeId && localBroker)
      return [{ id, operations: localOperations(localBroker.operations), findings: localBroker.findings }];
    const other = context.httpTargetOf(id);
    return other === undefined ? [] : [remoteBroker(id, async () => other)];
  };
  return {
    kind: metadata.brokers.size > 1 ? 'cluster' : 'broker',
    nodes,
    networkPartitions: findCluster(context)?.networkPartitions,
    connectionInfo: () => connectionInfo(context, broker, request),
    clientProperties: () => context.clientProperties,
    clientEnvironment: context.clientEnvironment,
    directory: () => context.clusterDirectory ?? node.logDirs[0] ?? '',
    brokers() {
      // The metadata lags behind when a node stops, so prefer the launcher's state.
      const states = new Map(nodes?.nodes.map(({ id, state }) => [id, state]));
      const isRunning = (id: number, isFenced: boolean): boolean =>
        states.has(id) ? states.get(id) === 'running' : !isFenced;
      const others = [...metadata.brokers.values()].filter(
        ({ id, fenced }) => id !== node.nodeId && isRunning(id, fenced),
      );
      return [node.nodeId, ...others.map(({ id }) => id)].flatMap(brokerOf);
    },
  };
}
