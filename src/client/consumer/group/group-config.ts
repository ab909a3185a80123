import type { ConfigDefinitions } from '../../config-parser.ts';

const DEFAULT_ASSIGNORS =
  'org.apache.kafka.clients.consumer.RangeAssignor,org.apache.kafka.clients.consumer.CooperativeStickyAssignor';

/** Settings of group members, with Kafka's defaults. */
export const groupDefinitions = {
  'group.id': { type: 'string' },
  'group.instance.id': { type: 'string' },
  'group.protocol': { type: 'string', default: 'classic', oneOf: ['CONSUMER', 'CLASSIC'], ignoreCase: true },
  'group.remote.assignor': { type: 'string' },
  'session.timeout.ms': { type: 'int', default: '45000', min: 1 },
  'heartbeat.interval.ms': { type: 'int', default: '3000', min: 1 },
  'max.poll.interval.ms': { type: 'int', default: '300000', min: 1 },
  'partition.assignment.strategy': { type: 'list', default: DEFAULT_ASSIGNORS },
  'enable.auto.commit': { type: 'boolean', default: 'true' },
  'auto.commit.interval.ms': { type: 'int', default: '5000', min: 0 },
  'allow.auto.create.topics': { type: 'boolean', default: 'true' },
  'exclude.internal.topics': { type: 'boolean', default: 'true', isIgnored: true },
  'client.rack': { type: 'string', default: '' },
} as const satisfies ConfigDefinitions;
