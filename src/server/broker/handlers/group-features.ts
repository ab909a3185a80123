/** Each function throws UNSUPPORTED_VERSION while its kind of group is turned off. */
import { KafkaError } from '../../../common/base/kafka-error.ts';
import { GROUP_VERSION, SHARE_VERSION, STREAMS_VERSION } from '../../../common/configs/features.ts';
import type { BrokerServices } from '../requests/services.ts';

/** Consumer groups (KIP-848) need the cluster's feature and this broker's configuration. */
export const requireConsumerGroups = featureCheck(GROUP_VERSION, 'consumer');
/** Streams groups (KIP-1071) need both, too. */
export const requireStreamsGroups = featureCheck(STREAMS_VERSION, 'streams');
/** Share groups (KIP-932) need only the feature. */
export const requireShareGroups = featureCheck(SHARE_VERSION);

function featureCheck(feature: string, protocol?: string) {
  return ({ image, config }: BrokerServices): void => {
    const isListed = protocol === undefined || config.list('group.coordinator.rebalance.protocols').includes(protocol);
    if (image.featureLevel(feature) < 1 || !isListed) throw new KafkaError('UNSUPPORTED_VERSION');
  };
}
