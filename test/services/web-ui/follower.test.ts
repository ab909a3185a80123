/** Goal: a follower learns the high watermark later than a consumer does. Its web UI does not blame the group for that. */
import { expect, onTestFinished, test, vi } from 'vitest';
import { alterConsumerGroupOffsets } from '../../../src/client/admin/groups/group-offsets.ts';
import { KafkaClient } from '../../../src/client/index.ts';
import { systemClock } from '../../../src/common/base/clock.ts';
import { silentLogger } from '../../../src/common/base/logger.ts';
import { systemRandom } from '../../../src/common/base/random.ts';
import { HttpAcceptor } from '../../../src/node/http/acceptor.ts';
import type { BrokerServer } from '../../../src/server/broker/broker-server.ts';
import type { GroupDetail } from '../../../src/services/web-ui/api.ts';
import { clusters, settle } from '../../server/broker/cluster-harness.ts';
import { connectTo, produceBatch } from '../../support/raw-client.ts';
import { until } from '../../support/wait.ts';
import { EventReader } from './event-reader.ts';

const { startAll } = clusters();

function pageOf(broker: BrokerServer): string {
  const http = { allowsRemote: false, allowedHosts: [], command: () => 'ottla' };
  const entry = new HttpAcceptor(broker, { ...http, clock: systemClock, random: systemRandom, logger: silentLogger });
  onTestFinished(() => entry.close());
  entry.open();
  return String(entry.url);
}

test("a commit is compared with the leader's log end", async () => {
  const properties = { 'offsets.topic.replication.factor': '1', 'offsets.topic.num.partitions': '1' };
  const nodes = await startAll([
    { id: 1, roles: 'broker,controller', properties },
    { id: 2, roles: 'broker', properties },
  ]);
  const first = nodes.get(1) as BrokerServer;
  const urls = new Map([...nodes].map(([id, node]) => [id, pageOf(node)]));
  const body = JSON.stringify({ name: 'orders', partitionCount: 1, replicationFactor: 2 });
  expect((await fetch(`${urls.get(1)}/_/topics`, { method: 'POST', body })).status).toBe(200);
  await settle(nodes.values());
  const leaderId = await until('orders has a leader', () => first.view.metadata.topic('orders')?.partitions[0]?.leader);
  const [leader, follower] = [leaderId, 3 - leaderId].map((id) => nodes.get(id)) as [BrokerServer, BrokerServer];
  const connection = await connectTo(leader.view.bootstrapServers);
  onTestFinished(() => connection.close());
  await produceBatch(connection, 'orders', 0, ['a', 'b', 'c']);
  const replica = await until('the follower has its replica', () => follower.view.replica('orders', 0));
  vi.spyOn(replica.log, 'highWatermark', 'get').mockReturnValue(2);
  const client = await KafkaClient.create('admin', new Map([['bootstrap.servers', leader.view.bootstrapServers]]));
  onTestFinished(() => client.close());

  const shownAt = async (offset: number): Promise<GroupDetail> => {
    await alterConsumerGroupOffsets(client, `at-${offset}`, [{ topic: 'orders', partition: 0, offset }]);
    const stream = await EventReader.open(`${urls.get(3 - leaderId)}/_/groups/at-${offset}/live`);
    onTestFinished(() => stream.close().catch(() => {}));
    // The findings may come in a later event.
    for (;;) {
      const group = await stream.next<GroupDetail>('group');
      if (group.lag !== null && (offset === 3 || group.findings.length > 0)) return group;
    }
  };
  const end = { partitions: [{ endOffset: 3 }] };
  expect(await shownAt(3)).toMatchObject({ ...end, logs: [end], lag: 0, findings: [] });
  expect(await shownAt(4)).toMatchObject({ ...end, logs: [end], findings: [{ rule: 'offset-out-of-range' }] });
});
