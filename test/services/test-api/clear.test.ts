/** Goal: `clear` changes no config, and a producer that is given the ids of its topics writes to no other topic. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, onTestFinished, test, vi } from 'vitest';
import { ConfigResourceType, describeConfigs } from '../../../src/client/admin/configs.ts';
import { Producer } from '../../../src/client/producer/producer.ts';
import type { Broker } from '../../../src/index.ts';
import { topicIdsOf } from '../../../src/services/test-api/changes.ts';
import {
  externalClusterSettings,
  externalTestCluster,
} from '../../../src/services/test-api/external-cluster/external-run.ts';
import { removeOwnedRecords } from '../../../src/services/test-api/records/removal.ts';
import { TestApiSession } from '../../../src/services/test-api/session.ts';
import { createTopicAndGroup, RawProducer } from '../../support/raw-transactions.ts';
import { call } from './harness.ts';
import { valuesOf, withAdmin } from './seeds/harness.ts';
import { brokerWith } from './snapshots/harness.ts';

const COMPACTED = 'users:2:1:cleanup.policy=compact';

/** Starts two calls some turns apart, again and again. */
async function expectPolicyKept(broker: Broker, clear: () => Promise<unknown>): Promise<void> {
  for (let turns = 0; turns < 40; turns += 2) {
    await broker.produce('users', [{ key: 'k', value: 'v' }]);
    const first = clear();
    for (let turn = 0; turn < turns; turn++) await new Promise(setImmediate);
    await Promise.all([first, clear()]);
    const resource = { type: ConfigResourceType.TOPIC, name: 'users' };
    const [users] = await withAdmin(broker, (client) =>
      describeConfigs(client, [resource], { names: ['cleanup.policy'] }),
    );
    expect([users?.entries[0]?.value, await valuesOf(broker, 'users')]).toEqual(['compact', []]);
  }
}

test('calls at the same time empty a compacted topic, and leave its policy', async () => {
  const broker = await brokerWith({ topics: [COMPACTED], page: true });
  await expectPolicyKept(broker, async () => expect((await call(broker.url, 'POST /clear', {})).status).toBe(200));
});

test('two processes of a run with OTTLA_USE leave the policy, too', async () => {
  const broker = await brokerWith();
  const env = { OTTLA_USE: broker.bootstrapServers };
  vi.stubEnv('OTTLA_USE', env.OTTLA_USE);
  const guest = await brokerWith({ topics: [COMPACTED] }).finally(() => vi.unstubAllEnvs());
  const target = externalTestCluster(externalClusterSettings(env, '.'), {
    runMarker: '',
    directory: guest.dataDir,
    warn: expect.fail,
  });
  await expectPolicyKept(broker, () => removeOwnedRecords(new TestApiSession(target)));
});

test('a producer with the ids of its topics does not write to a topic that has taken the name', async () => {
  const broker = await brokerWith({ topics: ['orders'] });
  const topicIds = await withAdmin(broker, (client) => topicIdsOf(client, ['orders']));
  const errors: unknown[] = [];
  const properties = new Map([['bootstrap.servers', broker.bootstrapServers]]);
  const producer = await Producer.create(properties, { topicIds, onBatch: ({ error }) => errors.push(error?.message) });
  await producer.connectTopic('orders');
  await broker.deleteTopic('orders');
  await broker.produce('orders', ['theirs']);
  producer.send('orders', { key: null, value: Buffer.from('ours') });
  await producer.flush().finally(() => producer.close());
  expect(errors).toEqual(['somebody else has replaced the topic orders, so it is left alone']);
  expect(await valuesOf(broker, 'orders')).toEqual(['theirs']);
});

test('with OTTLA_USE, a transaction with offsets stays open, because they may be those of somebody else', async () => {
  const broker = await brokerWith({ topics: ['theirs'] });
  await createTopicAndGroup(broker.bootstrapServers, 'billing');
  vi.stubEnv('OTTLA_USE', broker.bootstrapServers);
  const guest = await brokerWith({ topics: ['mine'] }).finally(() => vi.unstubAllEnvs());
  const producer = await RawProducer.start(broker.bootstrapServers, 'theirs');
  await producer.untilWritten('mine', 'open');
  await producer.commitOffset('billing', 'theirs', 0);
  const warning = vi.spyOn(process, 'emitWarning').mockImplementation(() => {});
  onTestFinished(() => warning.mockRestore());
  await guest.clear();
  expect(warning.mock.calls).toEqual([
    [expect.stringContaining('the transaction theirs is open in mine'), 'OttlaWarning'],
  ]);
  expect((await producer.end(true)).errorCode).toBe(0);
});

test("with OTTLA_USE, the settings of the user's own producers do not stop a call", async () => {
  const broker = await brokerWith();
  const path = join(broker.dataDir, 'application.conf');
  writeFileSync(path, 'request.required.acks=1\nmessage.timeout.ms=20000\nretries=0\ntransactional.id=application\n');
  vi.stubEnv('OTTLA_USE', broker.bootstrapServers).stubEnv('OTTLA_COMMAND_CONFIG', path);
  const guest = await brokerWith({ topics: ['mine'] }).finally(() => vi.unstubAllEnvs());
  await guest.produce('mine', ['tea']);
  expect(await valuesOf(broker, 'mine')).toEqual(['tea']);
});
