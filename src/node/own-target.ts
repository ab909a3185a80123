import type { Clock } from '../base/clock.ts';
import { CONTROL_CLIENT_ID } from '../base/own-clients.ts';
import type { BrokerOperations } from '../broker/operations.ts';
import { localOperations } from '../control/remote.ts';
import type { BrokerHandle, Target } from '../control/target.ts';
import type { GuardedBroker } from '../http/guard.ts';
import { OPEN_ACCESS } from '../security/setup/client-settings.ts';
import { innerEnvironment, innerProperties } from './http/client-settings.ts';

/**
 * The TestCluster for a broker's own process. Its clients have the broker's permissions, so they need no
 * authentication.
 */
export function ownTarget(
  broker: GuardedBroker & Pick<BrokerHandle, 'findings'> & { readonly operations: BrokerOperations },
  clock: Clock,
): Target {
  const { view, operations, findings } = broker;
  return {
    kind: view.metadata.brokers.size > 1 ? 'cluster' : 'broker',
    forClients: () => ({ bootstrapServers: view.bootstrapServers, access: OPEN_ACCESS }),
    clientProperties: () => innerProperties(view),
    clientEnvironment: { clock, ...innerEnvironment(broker, CONTROL_CLIENT_ID, clock) },
    brokers: () => [{ id: view.node.nodeId, operations: localOperations(operations), findings }],
    folder: () => view.node.logDirs[0] ?? '',
  };
}
