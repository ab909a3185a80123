import { seededRandom } from '../../../../../src/common/base/random.ts';

export const SESSION_TIMEOUT_MS = 2500;
export const REBALANCE_TIMEOUT_MS = 1500;

/** The properties of the group coordinator, drawn for one seed. */
export function groupProperties(seed: number): Record<string, string> {
  // The cluster's own source starts from the seed itself, and its first draws must not follow these.
  const random = seededRandom(~seed);
  const rarely = (usual: string, ...others: string[]): string =>
    random.int(4) === 0 ? (others[random.int(others.length)] ?? usual) : usual;
  return {
    'group.min.session.timeout.ms': '1000',
    'group.max.size': rarely('100', '2', '3'),
    'group.initial.rebalance.delay.ms': rarely('0', '300'),
    'group.consumer.max.size': rarely('100', '3'),
    'group.consumer.min.session.timeout.ms': '1000',
    'group.consumer.session.timeout.ms': String(SESSION_TIMEOUT_MS),
    'group.consumer.min.heartbeat.interval.ms': '100',
    // 100 ms is the interval of a test broker, which turns on the leniency `quick-groups`.
    'group.consumer.heartbeat.interval.ms': rarely('400', '100'),
    'group.consumer.assignment.interval.ms': rarely('0', '500'),
    'group.consumer.assignors': rarely('uniform,range', 'range,uniform'),
    'group.consumer.migration.policy': rarely('bidirectional', 'upgrade', 'downgrade', 'disabled'),
    'offsets.retention.check.interval.ms': '1000',
  };
}
