/** Goal: a KIP-848 group has Kafka's heartbeat, and is assigned at once unless the user or `--like-kafka` decides the interval. */
import { expect, test } from 'vitest';
import { lenienciesOf } from '../../../../src/common/configs/leniencies.ts';
import { groupCoordinatorConfig } from '../../../../src/server/broker/groups/coordinator-config.ts';
import { BrokerConfig } from '../../../../src/server/metadata/configs/broker-config.ts';
import { GroupHarness } from '../harness.ts';

function joinAll({ count = 2, broker = {}, group = {}, likeKafka = false }) {
  const config = new BrokerConfig(new Map(Object.entries(broker)));
  const harness = new GroupHarness(groupCoordinatorConfig(config, lenienciesOf(likeKafka))).load();
  harness.groupConfigs.set('g', new Map(Object.entries(group)));
  const join = { groupId: 'g', rebalanceTimeoutMs: 60_000, subscribedTopicNames: ['orders'], topicPartitions: [] };
  const responses = Array.from({ length: count }, (_, i) =>
    harness.consumerHeartbeat(1, { ...join, memberId: `m${i}` }).now(),
  );
  const state = harness.describeConsumer(0, { groupIds: ['g'] }).now().groups[0]?.groupState;
  return [...responses.slice(-2).map(({ heartbeatIntervalMs }) => heartbeatIntervalMs), state];
}

test.each([
  [{}, [5000, 5000, 'Reconciling']],
  [{ count: 21 }, [5000, 5000, 'Reconciling']],
  [{ count: 22 }, [5000, 5000, 'Assigning']],
  [{ likeKafka: true }, [5000, 5000, 'Assigning']],
  [{ broker: { 'group.consumer.min.assignment.interval.ms': '500' } }, [5000, 5000, 'Assigning']],
  [{ group: { 'consumer.heartbeat.interval.ms': '6000' } }, [6000, 6000, 'Reconciling']],
  [{ broker: { 'group.consumer.assignment.interval.ms': '1000' } }, [5000, 5000, 'Assigning']],
  [{ group: { 'consumer.assignment.interval.ms': '1000' } }, [5000, 5000, 'Assigning']],
])('with %j, the last two heartbeat intervals and the state are %j', (setup, expected) => {
  expect(joinAll(setup)).toEqual(expected);
});

test.each([
  ['100', false, true],
  ['101', false, false],
  ['100', true, false],
])('with an interval of %s ms and likeKafka %s, heartbeats count as quick: %s', (intervalMs, likeKafka, expected) => {
  const names = ['group.consumer.heartbeat.interval.ms', 'group.consumer.min.heartbeat.interval.ms'];
  const config = new BrokerConfig(new Map(names.map((name) => [name, intervalMs])));
  expect(groupCoordinatorConfig(config, lenienciesOf(likeKafka)).hasQuickHeartbeats).toBe(expected);
});
