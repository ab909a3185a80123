import type { BrokerView } from '../../broker/broker-view.ts';

/** The id of the controller that leads the cluster, as far as a node knows; undefined while there is none. */
export function activeController(broker: BrokerView): number | undefined {
  const { hasLeader, leader } = broker.quorum();
  return hasLeader ? leader.leaderId : undefined;
}
