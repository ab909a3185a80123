import {
  booleanConfig,
  type ConfigDefinition,
  intConfig,
  listConfig,
  longConfig,
  oneOf,
  stringConfig,
} from './config-definition.ts';
import { anyList, atLeast, shareAutoOffsetReset } from './validators.ts';

/** Gives a group config its default from the broker config `group.NAME`. */
const fromBroker = (definition: ConfigDefinition): ConfigDefinition => ({
  ...definition,
  brokerConfigName: `group.${definition.name}`,
});

/** The configs of a group. `brokerConfigName` is the broker config with the default. */
export const GROUP_CONFIGS: readonly ConfigDefinition[] = [
  fromBroker(intConfig('consumer.assignment.interval.ms', '1000', { check: atLeast(0) })),
  fromBroker(booleanConfig('consumer.assignor.offload.enable', 'true', { internal: true })),
  fromBroker(intConfig('consumer.heartbeat.interval.ms', '5000', { check: atLeast(1) })),
  fromBroker(intConfig('consumer.session.timeout.ms', '45000', { check: atLeast(1) })),
  booleanConfig('errors.deadletterqueue.copy.record.enable', 'false'),
  stringConfig('errors.deadletterqueue.topic.name', ''),
  fromBroker(intConfig('share.assignment.interval.ms', '1000', { check: atLeast(0) })),
  fromBroker(booleanConfig('share.assignor.offload.enable', 'true', { internal: true })),
  stringConfig('share.auto.offset.reset', 'latest', { check: shareAutoOffsetReset }),
  fromBroker(intConfig('share.delivery.count.limit', '5', { check: atLeast(2) })),
  fromBroker(intConfig('share.heartbeat.interval.ms', '5000', { check: atLeast(1) })),
  stringConfig('share.isolation.level', 'read_uncommitted', { check: oneOf('read_committed', 'read_uncommitted') }),
  fromBroker(intConfig('share.partition.max.record.locks', '2000', { check: atLeast(100) })),
  fromBroker(intConfig('share.record.lock.duration.ms', '30000', { check: atLeast(1000) })),
  booleanConfig('share.renew.acknowledge.enable', 'true'),
  fromBroker(intConfig('share.session.timeout.ms', '45000', { check: atLeast(1) })),
  fromBroker(longConfig('streams.acceptable.recovery.lag', '10000', { check: atLeast(0), internal: true })),
  fromBroker(intConfig('streams.assignment.interval.ms', '1000', { check: atLeast(0) })),
  stringConfig('streams.assignor.name', null, { brokerConfigName: 'group.streams.assignors' }),
  fromBroker(booleanConfig('streams.assignor.offload.enable', 'true', { internal: true })),
  fromBroker(intConfig('streams.heartbeat.interval.ms', '5000', { check: atLeast(1) })),
  fromBroker(intConfig('streams.initial.rebalance.delay.ms', '3000', { check: atLeast(0) })),
  fromBroker(intConfig('streams.num.standby.replicas', '0', { check: atLeast(0) })),
  fromBroker(intConfig('streams.num.warmup.replicas', '2', { check: atLeast(0), internal: true })),
  fromBroker(listConfig('streams.rack.aware.assignment.tags', '', { check: anyList })),
  fromBroker(intConfig('streams.session.timeout.ms', '45000', { check: atLeast(1) })),
  fromBroker(intConfig('streams.task.offset.interval.ms', '60000', { check: atLeast(1), internal: true })),
];

/** The only value of group.streams.topology.description.plugin.class that comes with Kafka. */
export const IN_MEMORY_DESCRIPTION_PLUGIN = 'org.apache.kafka.server.streams.InMemoryTopologyDescriptionPlugin';

/** Converts an entry of group.streams.assignors, which can be a class name, to the name of the assignor. */
export function taskAssignorName(entry: string): string {
  return entry === 'org.apache.kafka.coordinator.group.streams.assignor.StickyTaskAssignor' ? 'sticky' : entry;
}
