import { KafkaError } from '../../base/kafka-error.ts';
import { GROUP_VERSION, STREAMS_VERSION } from '../../configs/features.ts';
import type { BrokerServices } from '../requests/services.ts';

/** Throws UNSUPPORTED_VERSION unless the cluster and this broker's configuration enable consumer groups (KIP-848). */
export function requireConsumerGroups({ image, config }: BrokerServices): void {
  const protocols = config.list('group.coordinator.rebalance.protocols');
  if (image.featureLevel(GROUP_VERSION) < 1 || !protocols.includes('consumer'))
    throw new KafkaError('UNSUPPORTED_VERSION');
}

/** Throws UNSUPPORTED_VERSION unless the cluster and this broker's configuration enable streams groups (KIP-1071). */
export function requireStreamsGroups({ image, config }: BrokerServices): void {
  const protocols = config.list('group.coordinator.rebalance.protocols');
  if (image.featureLevel(STREAMS_VERSION) < 1 || !protocols.includes('streams'))
    throw new KafkaError('UNSUPPORTED_VERSION');
}
