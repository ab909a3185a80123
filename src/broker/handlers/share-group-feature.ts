import { KafkaError } from '../../base/kafka-error.ts';
import { SHARE_VERSION } from '../../configs/features.ts';
import type { BrokerServices } from '../requests/services.ts';

/** Throws UNSUPPORTED_VERSION unless the cluster enables share groups (KIP-932). */
export function requireShareGroups({ image }: BrokerServices): void {
  if (image.featureLevel(SHARE_VERSION) < 1) throw new KafkaError('UNSUPPORTED_VERSION');
}
