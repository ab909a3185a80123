/** Goal: whatever a test has done, the doctor has no alarm after `restore` or `clear`, and says of no group that it has missed records. */
import type { Consumer } from 'kafkajs';
import { expect, onTestFinished, test } from 'vitest';
import { setOffsets } from '../../../../src/admin/operations/reset-group.ts';
import { type Random, seededRandom } from '../../../../src/common/base/random.ts';
import type { Broker } from '../../../../src/index.ts';
import { seedsOf } from '../../../support/seeds.ts';
import { LONG_TIMEOUT } from '../../../support/wait.ts';
import { withAdmin } from '../seeds/harness.ts';
import { brokerWith, consumerOf, kafkaOf } from './harness.ts';

const SEEDS = seedsOf(1, 2);
const ROUNDS = 5;
const STEPS = 7;
const TOPICS = ['orders', 'audit'];
const SEED = {
  topics: [{ name: 'prices', records: ['tea', 'pears'] }],
  groups: [{ id: 'seeded', offsets: { prices: 'latest' } }],
} as const;

function setOffset(broker: Broker, groupId: string, offset: number): Promise<unknown> {
  return withAdmin(broker, (client) =>
    setOffsets({ client }, groupId, 'classic', [{ topic: 'audit', partition: 0, offset }]),
  );
}

/** The things that a test may do. Each leaves its clients to `close`, which runs before the return. */
function actionsOf(
  broker: Broker,
  random: Random,
  close: (() => Promise<void>)[],
): Record<string, () => Promise<unknown>> {
  const kafka = kafkaOf(broker, 'test');
  const topic = (): string => TOPICS[random.int(TOPICS.length)] ?? '';
  const name = (kind: string): string => `${kind}-${random.int(1_000_000)}`;
  const producer = async (options = {}) => {
    const one = kafka.producer({ ...options, retry: { retries: 5, initialRetryTime: 10 } });
    close.push(() => one.disconnect());
    await one.connect();
    return one;
  };
  const transaction = async () => {
    const open = await (await producer({ transactionalId: name('transaction') })).transaction();
    await open.send({ topic: topic(), messages: [{ value: 'a' }, { value: 'b' }] });
    return open;
  };
  const admin = kafka.admin();
  close.push(() => admin.disconnect());
  const consume = async (groupId: string, fromBeginning: boolean): Promise<Consumer> => {
    const consumer = kafka.consumer({ groupId, heartbeatInterval: 100, maxWaitTimeInMs: 20 });
    close.push(() => consumer.disconnect());
    await consumer.subscribe({ topic: topic(), fromBeginning });
    await consumer.run({ eachMessage: async () => {} });
    return consumer;
  };
  const rejectedWrite = async (to: string, value: string) =>
    (await producer({ allowAutoTopicCreation: false })).send({ topic: to, messages: [{ value }] }).catch(() => {});
  const endOfAudit = async (): Promise<number> => Number((await admin.fetchTopicOffsets('audit'))[0]?.high);
  return {
    produce: () => broker.produce(topic(), ['a', 'b', 'c']),
    commit: async () => (await transaction()).commit(),
    abort: async () => (await transaction()).abort(),
    leaveOpen: transaction,
    readAll: () => consume(name('group'), true),
    readLatest: () => consume(name('group'), false),
    resetToEnd: async () => setOffset(broker, 'resting', await endOfAudit()),
    resetToZero: () => setOffset(broker, name('group'), 0),
    async deleteRecords() {
      const partitions = [{ partition: 0, offset: String(await endOfAudit()) }];
      await admin.deleteTopicRecords({ topic: 'audit', partitions });
    },
    newTopic: () => broker.produce(name('topic'), ['a']),
    tooLarge: () => rejectedWrite(topic(), 'x'.repeat(2_000_000)),
    missingTopic: () => rejectedWrite('odrers', 'a'),
    rebalance: () => broker.rebalance('billing'),
    expire: () => broker.waitForGroup('billing', LONG_TIMEOUT).then(() => broker.expireMember('billing')),
    fault: () =>
      broker.fault({ api: 'OffsetCommit', clientId: 'billing', error: 'COORDINATOR_LOAD_IN_PROGRESS', times: 2 }),
  };
}

test.each(SEEDS)('the doctor reports nothing after a restore, seed %i', async (seed) => {
  const random = seededRandom(seed);
  const broker = await brokerWith({ topics: ['orders:2', 'audit'], seed: SEED });
  await consumerOf(kafkaOf(broker, 'billing'), 'billing', 'orders');
  // An application that never commits.
  const cache = kafkaOf(broker, 'cache').consumer({ groupId: 'cache', heartbeatInterval: 100, maxWaitTimeInMs: 50 });
  onTestFinished(() => cache.disconnect());
  await cache.subscribe({ topic: 'audit', fromBeginning: true });
  if (seed % 2 === 0) await cache.run({ autoCommit: false, eachMessage: async () => {} });
  await setOffset(broker, 'resting', 0);
  await broker.waitForGroup('billing', LONG_TIMEOUT);
  const state = await broker.remember();
  const done: string[] = [];
  const expectQuiet = async (): Promise<void> => {
    const alarms = (await broker.doctor()).filter(
      ({ rule, severity, sentence }) =>
        severity !== 'note' || rule.startsWith('records-') || /skipped|deleted|lost/.test(sentence),
    );
    expect(alarms, done.join(' ')).toEqual([]);
  };
  for (let round = 0; round < ROUNDS; round++) {
    const close: (() => Promise<void>)[] = [];
    const actions = Object.entries(actionsOf(broker, random, close));
    for (let step = 0; step < STEPS; step++) {
      const [name = '', run] = actions[random.int(actions.length)] ?? [];
      done.push(name);
      await run?.();
      if (name === 'expire' || name === 'rebalance') await broker.waitForGroup('billing', LONG_TIMEOUT);
    }
    await Promise.all(close.map((one) => one()));
    // With no time for it, the application's work is cut off.
    const timeoutMs = random.int(3) === 0 ? 0 : 300;
    const isClear = random.int(4) === 0;
    done.push(isClear ? 'CLEAR' : `RESTORE(${timeoutMs})`);
    await (isClear ? broker.clear({ reseed: true }) : broker.restore(state, { timeoutMs }));
    await expectQuiet();
    // The next test begins.
    await broker.produce(
      'orders',
      [0, 1].map((partition) => ({ partition, value: 'next' })),
    );
    await broker.waitForGroup('billing', { lag: 0, ...LONG_TIMEOUT });
    await expectQuiet();
  }
});
