import { parseIsoDuration } from '../../../common/base/text/durations.ts';
import { SHARE_VERSION } from '../../../common/configs/features.ts';
import type { BrokerConfig } from '../../metadata/configs/broker-config.ts';
import { type MetadataImage, RESOURCE_GROUP } from '../../metadata/metadata-image.ts';
import type { DeliverySettings } from '../../share/partition/settings.ts';

const FIRST_LEVEL_WITH_DEAD_LETTERS = 2;
const BY_DURATION = 'by_duration:';

/** The group's own configs within the broker's current bounds, or else the broker's configs. */
export function deliverySettings(config: BrokerConfig, image: MetadataImage, groupId: string): DeliverySettings {
  const configs = image.configs(RESOURCE_GROUP, groupId);
  const text = (name: string): string => configs.get(name)?.trim() ?? '';
  const bounded = (name: string): number => {
    const override = text(`share.${name}`);
    if (override === '') return config.number(`group.share.${name}`);
    const atLeastMin = Math.max(config.number(`group.share.min.${name}`), Number(override));
    return Math.min(config.number(`group.share.max.${name}`), atLeastMin);
  };
  const reset = text('share.auto.offset.reset');
  const topic = text('errors.deadletterqueue.topic.name');
  const hasDeadLetters = topic !== '' && image.featureLevel(SHARE_VERSION) >= FIRST_LEVEL_WITH_DEAD_LETTERS;
  return {
    lockDurationMs: bounded('record.lock.duration.ms'),
    deliveryCountLimit: bounded('delivery.count.limit'),
    maxRecordLocks: bounded('partition.max.record.locks'),
    mayRenew: text('share.renew.acknowledge.enable').toLowerCase() !== 'false',
    readsCommitted: text('share.isolation.level') === 'read_committed',
    autoOffsetReset: reset === 'earliest' ? reset : (parseIsoDuration(reset.slice(BY_DURATION.length)) ?? 'latest'),
    deadLetterTopic: hasDeadLetters ? topic : undefined,
    copiesRecords: text('errors.deadletterqueue.copy.record.enable').toLowerCase() === 'true',
  };
}
