/** Goal: a value that could not be read is shown as unknown with its reason, and a broker's error response is not taken for success. */
import { describe, expect, onTestFinished, test } from 'vitest';
import { alterConsumerGroupOffsets } from '../../../../src/client/admin/groups/group-offsets.ts';
import { KafkaClient } from '../../../../src/client/index.ts';
import { type Broker, startBroker } from '../../../../src/index.ts';
import { readGroup } from '../../../../src/services/test-api/groups/status.ts';
import { DelayingProxy, KAFKA_2_8 } from '../../../support/delaying-proxy.ts';
import { ottla, ottlaWith } from '../../../support/ottla.ts';
import { SecuredBroker, saslPlainSettings } from '../../../support/secured-broker.ts';
import { sharedSetup } from '../../../support/shared-setup.ts';

async function commit(address: string, groupId: string, topic: string): Promise<void> {
  const client = await KafkaClient.create('admin', new Map([['bootstrap.servers', address]]));
  await alterConsumerGroupOffsets(client, groupId, [{ topic, partition: 0, offset: 0 }]).finally(() => client.close());
}

describe('with missing permissions', () => {
  let broker: SecuredBroker;
  const as = (user: string, line: string) =>
    ottla(line, {
      address: broker.address(),
      args: ['--command-config', broker.settingsFile(saslPlainSettings(user))],
    });
  const json = async (user: string, line: string) => JSON.parse((await as(user, `${line} --json`)).stdout);
  sharedSetup(async () => {
    broker = await SecuredBroker.start();
    await as('admin', 'topics create orders -c retention.ms=1h');
    await commit(broker.address('PLAINTEXT'), 'billing', 'orders');
    for (const user of ['alice', 'bob']) await broker.allow(user, '--operation Read --topic orders');
    await broker.allow('bob', '--operation Describe --cluster');
    return () => broker.close();
  });

  test('the configs, size and groups of a topic are unknown', async () => {
    const unavailable = {
      configs: 'missing permission: DescribeConfigs on the topic',
      size: 'missing permission: Describe on the cluster',
      groups: 'missing permission: Describe on the cluster',
    };
    expect(await json('alice', 'topics describe orders')).toMatchObject([{ configs: {}, readBy: [], unavailable }]);
    expect((await as('alice', 'topics')).stdout).toMatch(/^orders +1 +0 +- +unknown +unknown$/m);
    const { stdout, stderr } = await as('alice', 'topics describe orders -c');
    expect(stdout).toContain('Groups: unknown');
    expect(stderr).toContain(`Could not read the configs of orders: ${unavailable.configs}.`);
    expect((await json('admin', 'topics describe orders'))[0]).not.toHaveProperty('unavailable');
  });

  test('the members and offsets of a listed group are unknown', async () => {
    const reason = 'missing permission: Describe on the group';
    expect(await json('bob', 'groups')).toMatchObject([
      { members: null, unavailable: { members: reason, offsets: reason } },
    ]);
    expect((await as('bob', 'groups')).stderr).toContain(`Could not read the offsets of billing: ${reason}.`);
    expect((await as('bob', 'groups describe billing')).stdout).toContain('members unknown, lag unknown');
    expect((await json('bob', 'topics'))[0].unavailable.groups).toBe(`group billing: ${reason}`);
  });
});

describe('with error responses', () => {
  let broker: Broker;
  let old: DelayingProxy;
  // Faults spare ottla's own client ids.
  const asApp = ottlaWith(() => ({ address: broker.bootstrapServers, args: ['-X', 'client.id=app'] }));
  sharedSetup(async () => {
    broker = await startBroker({ topics: ['orders', 'a', 'zebra'], page: false });
    await commit(broker.bootstrapServers, 'billing', 'orders');
    old = await DelayingProxy.start(broker.bootstrapServers, { maxVersions: KAFKA_2_8 });
    return async () => {
      await old.close();
      await broker.close();
    };
  });

  async function fail(rule: Parameters<Broker['fault']>[0]): Promise<void> {
    const fault = await broker.fault(rule);
    onTestFinished(() => fault.remove());
  }

  test('the error of ListOffsets explains the missing records and lag', async () => {
    await fail({ api: 'ListOffsets', error: 'UNKNOWN_SERVER_ERROR' });
    expect((await asApp('topics orders')).stderr).toMatch(
      /Could not read the offsets of orders: .*UNKNOWN_SERVER_ERROR/,
    );
    expect((await asApp('groups')).stderr).toMatch(/Could not read the whole lag of billing: .*UNKNOWN_SERVER_ERROR/);
  });

  test('a name that belongs to a topic marked for deletion is no existing topic', async () => {
    await fail({ api: 'CreateTopics', error: 'TOPIC_ALREADY_EXISTS' });
    const { code, stderr } = await asApp('topics create gone --if-not-exists', { address: old.bootstrap });
    expect([code, stderr]).toEqual([1, expect.stringContaining('Its deletion ends when')]);
    expect((await asApp('topics create orders --if-not-exists', { address: old.bootstrap })).code).toBe(0);
  });

  test('a group that an old broker describes as Dead does not exist', async () => {
    const client = await KafkaClient.create('admin', new Map([['bootstrap.servers', old.bootstrap]]));
    expect(await readGroup(client, 'nope').finally(() => client.close())).toBeUndefined();
  });

  test("kafka-configs describes topics in the order of Kafka's tool", async () => {
    const { stdout } = await ottla('kafka-configs --describe --entity-type topics', {
      address: broker.bootstrapServers,
    });
    expect(stdout.match(/(?<=for topic )\S+/g)).toEqual(['zebra', 'a', 'orders', '__consumer_offsets']);
  });
});
