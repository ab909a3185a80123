/**
 * Explains a stalled call by causes that only the client can know, because the cluster is healthy: a wrong tunnel, or a
 * quota.
 */
import { PeerError } from '../../common/network/errors.ts';
import { tunnelTo } from '../../common/network/tunnels.ts';
import type { KafkaClient } from '../client.ts';
import type { OperationWait, WaitSubject } from '../waits.ts';
import { routeText, WRONG_BROKER_HINT, wrongBrokerText } from './broker-identity.ts';

interface ClientSideCause {
  readonly text: string;
  readonly hint: string;
}

function timeoutSettingOf({ config }: KafkaClient, { isWrite, partition, topic, coordinatorKey }: WaitSubject): string {
  if (config.kind !== 'producer' || (topic ?? coordinatorKey) === undefined) return 'default.api.timeout.ms';
  return isWrite && partition !== undefined ? 'delivery.timeout.ms' : 'max.block.ms';
}

export function findClientSideCause(
  client: KafkaClient,
  { subject, brokerError, connectionError }: OperationWait,
): ClientSideCause | undefined {
  const { metadata, config, network, environment } = client;
  const node = subject.node ?? metadata.topics.get(subject.topic ?? '')?.partitions[subject.partition ?? -1]?.leaderId;
  const ids = node === undefined ? subject.brokers : [node];
  const broker = metadata.brokers.get(ids?.[0] ?? -1);
  if (brokerError !== undefined && brokerError.errorName !== 'REQUEST_TIMED_OUT') {
    const isMisdirected =
      connectionError === undefined && ['NOT_LEADER_OR_FOLLOWER', 'NOT_COORDINATOR'].includes(brokerError.errorName);
    if (!isMisdirected || broker === undefined || tunnelTo(config.tunnels, broker) === undefined) return undefined;
    const text = `${routeText(broker, config.tunnels)} may not lead to broker ${broker.id}: the response is ${brokerError.errorName}`;
    return { text, hint: WRONG_BROKER_HINT };
  }
  const misrouted = [...(environment.guard?.misrouted.values() ?? [])].find(({ id }) => ids?.includes(id) ?? true);
  if (misrouted !== undefined) return { text: wrongBrokerText(misrouted, config.tunnels), hint: WRONG_BROKER_HINT };
  const isConnected =
    connectionError === undefined || (connectionError instanceof PeerError && connectionError.kind === 'silent');
  const text =
    isConnected && (ids === undefined || broker !== undefined) ? network.throttle.describe(broker) : undefined;
  if (text === undefined) return undefined;
  return { text, hint: `Raise the quota, or allow more time with ${timeoutSettingOf(client, subject)}` };
}
