import { TEST_API_CLIENT_ID } from '../common/base/client-ids.ts';
import type { Clock } from '../common/base/clock.ts';
import { UNSECURED_LISTENER } from '../common/security/setup/client-settings.ts';
import type { GuardedBroker } from '../http/guard.ts';
import type { BrokerOperations } from '../server/broker/operations.ts';
import { localOperations } from '../services/test-api/remote.ts';
import type { BrokerHandle, TestCluster } from '../services/test-api/test-cluster.ts';
import { internalClientEnvironment, internalClientProperties } from './http/client-settings.ts';

/**
 * The TestCluster for a broker's own process. Its clients have the broker's permissions, so they need no
 * authentication.
 */
export function inProcessTestCluster(
  broker: GuardedBroker & Pick<BrokerHandle, 'findings'> & { readonly operations: BrokerOperations },
  clock: Clock,
): TestCluster {
  const { view, operations, findings } = broker;
  return {
    kind: view.metadata.brokers.size > 1 ? 'cluster' : 'broker',
    connectionInfo: () => ({ bootstrapServers: view.bootstrapServers, access: UNSECURED_LISTENER }),
    clientProperties: () => internalClientProperties(view),
    clientEnvironment: { clock, ...internalClientEnvironment(broker, TEST_API_CLIENT_ID, clock) },
    brokers: () => [{ id: view.node.nodeId, operations: localOperations(operations), findings }],
    directory: () => view.node.logDirs[0] ?? '',
  };
}
