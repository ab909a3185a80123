/** Goal: a guess is a warning only when records are really unread, and a member that reads nothing is named. */
import { expect, test } from 'vitest';
import { isTypo } from '../../../src/admin/doctor/typo.ts';
import { brokers } from '../../server/broker/harness.ts';
import { findingOf, practice } from './harness.ts';

const { start } = brokers();
const { consume, call } = practice();
const ORDERS = { name: 'orders', records: ['a'] };

test('names that differ by a typo are similar, and names of siblings are not', () => {
  const among = (pairs: string): string[] =>
    pairs.split(', ').filter((pair) => isTypo(...(pair.split(' ') as [string, string])));
  const slips =
    'ordres orders, order orders, Orders orders, user_events user-events, userevents user.events, paymant payment';
  expect(among(slips)).toEqual(slips.split(', '));
  expect(
    among(
      'letters.de letters.fr, orders-v1 orders-v2, queue1 queue11, topicA topicB, orders orders-eu, order-created order-updated',
    ),
  ).toEqual([]);
});

test('a similar name is a warning when a client has made the topic by naming it', async () => {
  const broker = await start({ topics: [ORDERS, { name: 'order' }, { name: 'tickets' }] });
  await Promise.all(['ordres', 'order', 'tikcets'].map((topic) => consume(broker, topic, topic)));
  const found = (await broker.doctor()).filter(({ rule }) => rule === 'topic-misspelled');
  expect(found.map(({ about, severity }) => [about.topic, severity])).toEqual([
    ['ordres', 'warning'],
    ['order', 'note'],
  ]);
});

test('a shared group id that leaves records unread comes before the status', async () => {
  const broker = await start({ topics: [ORDERS, { name: 'mails', records: ['b'] }] });
  await consume(broker, 'service', 'orders');
  await consume(broker, 'service', 'mails');
  await broker.produce('orders', ['c']);
  await broker.produce('mails', ['d']);
  const { doctor, skip } = await call(broker);
  skip(400_000);
  await findingOf('different-subscriptions', () => doctor.examineGroup('service'));
  const [first] = await doctor.examineGroup('service');
  expect(first).toMatchObject({
    rule: 'different-subscriptions',
    sentence: expect.stringContaining('no subscriber is assigned'),
  });
  expect(first?.severity).not.toBe('note');
});

test('a pattern that matches no topic gets a warning', async () => {
  const broker = await start({ topics: [ORDERS] });
  await consume(broker, 'panel', /^sensor-/);
  const { severity, sentence } = await findingOf('member-without-topics', () => broker.doctor());
  expect([severity, sentence]).toEqual([
    'warning',
    'Group panel has 1 member without a topic. The subscription is empty, or its pattern matches no topic.',
  ]);
});
