/** Goal: each metadata record is told in words that a beginner understands, and equal changes of many partitions in one sentence. */
import { expect, test } from 'vitest';
import { MetadataImage } from '../../../src/server/metadata/metadata-image.ts';
import { type MetadataRecord, metadataRecord } from '../../../src/server/metadata/metadata-record.ts';
import { changesOf, changeTexts } from '../../../src/services/web-ui/cluster/change-texts.ts';

const TOPIC_ID = 'XDcvbU2XRhqb5jh6kPpVag';

/** Applies records as one batch and returns their texts. */
function tell(image: MetadataImage, ...records: MetadataRecord[]): string[] {
  const changes = records.flatMap((record) => {
    const told = changesOf(record, image);
    image.apply(record);
    return told;
  });
  return changeTexts(changes).map(({ text }) => text);
}

const partition = (partitionId: number, leader = 1): MetadataRecord =>
  metadataRecord('PartitionRecord', { partitionId, topicId: TOPIC_ID, replicas: [1, 2, 3], isr: [1, 2, 3], leader });
const partitionChange = (partitionId: number, leader: number, isr: number[]): MetadataRecord =>
  metadataRecord('PartitionChangeRecord', { partitionId, topicId: TOPIC_ID, leader, isr });

function withOrders(partitionCount = 1): MetadataImage {
  const image = new MetadataImage();
  const partitions = Array.from({ length: partitionCount }, (_, i) => partition(i));
  tell(image, metadataRecord('TopicRecord', { name: 'orders', topicId: TOPIC_ID }), ...partitions);
  return image;
}

test('an election names the new and the former leader', () => {
  const image = withOrders();
  expect(tell(image, partitionChange(0, 2, [2, 3]))).toEqual([
    'broker 2 leads orders-0 (before: broker 1)',
    'broker 1 left the ISR of orders-0',
  ]);
  expect(tell(image, partitionChange(0, -1, [2, 3]))).toEqual(['no broker leads orders-0 (before: broker 2)']);
  expect(tell(image, partitionChange(0, 1, [1]))).toContain(
    'broker 1 leads orders-0 (before: no leader); unclean election',
  );
  expect(tell(image, partitionChange(0, -2, [1, 2, 3]))).toEqual([
    'broker 2 joined the ISR of orders-0',
    'broker 3 joined the ISR of orders-0',
  ]);
});

test('the same change of many partitions is one sentence', () => {
  const changes = Array.from({ length: 100 }, (_, i) => partitionChange(i, 2, [1, 2, 3]));
  expect(tell(withOrders(100), ...changes)).toEqual([
    'broker 2 leads orders-0, orders-1, orders-2 and 97 more (before: broker 1)',
  ]);
});

test('configs are told with their former value, but secrets are not', () => {
  const image = withOrders();
  const config = (resourceType: number, resourceName: string, name: string, value: string | null): string[] =>
    tell(image, metadataRecord('ConfigRecord', { resourceType, resourceName, name, value }));
  expect(config(2, 'orders', 'retention.ms', '5')).toEqual([
    'retention.ms of topic orders is now 5 (before: the default)',
  ]);
  expect(config(2, 'orders', 'retention.ms', null)).toEqual([
    'retention.ms of topic orders was reset to the default (before: 5)',
  ]);
  expect(config(4, '', 'ssl.keystore.password', 'secret')).toEqual([
    'ssl.keystore.password of all brokers was changed',
  ]);
});

test('a broker that joins, is fenced and comes back gets a sentence for each change', () => {
  const image = new MetadataImage();
  const register = metadataRecord('RegisterBrokerRecord', { brokerId: 2, brokerEpoch: 5, fenced: true });
  expect(tell(image, register)).toEqual(['broker 2 has joined the cluster']);
  expect(tell(image, metadataRecord('UnfenceBrokerRecord', { id: 2, epoch: 5 }))).toEqual(['broker 2 is unfenced']);
  const fence = metadataRecord('FenceBrokerRecord', { id: 2, epoch: 5 });
  expect(tell(image, fence)).toEqual(['broker 2 is fenced']);
  expect(tell(image, fence)).toEqual([]);
});

test("the user's topics come before internal ones", () => {
  const subjects = ['__consumer_offsets-0', '__transaction_state-0', 'orders-0'];
  const changes = subjects.map((subject) => ({ kind: 'isr' as const, prefix: '', subject, suffix: '' }));
  expect(changeTexts(changes)[0]?.text).toBe('orders-0, __consumer_offsets-0, __transaction_state-0');
});
