/** Goal: on a cluster that is not a local ottla, lists download no records and mark their estimates; and lists take patterns. */

import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, onTestFinished, test } from 'vitest';
import { findRecordTimestamps } from '../../../../src/admin/inspect/record-times.ts';
import { alterConsumerGroupOffsets } from '../../../../src/client/admin/groups/group-offsets.ts';
import { KafkaClient } from '../../../../src/client/index.ts';
import { type Broker, startBroker } from '../../../../src/index.ts';
import type { TopicsEvent } from '../../../../src/services/web-ui/api.ts';
import { EventReader } from '../../../services/web-ui/event-reader.ts';
import { DelayingProxy } from '../../../support/delaying-proxy.ts';
import { ottlaWith } from '../../../support/ottla.ts';
import { createTempDir, removeTempDir } from '../../../support/processes.ts';
import { RawProducer } from '../../../support/raw-transactions.ts';
import { sharedSetup } from '../../../support/shared-setup.ts';
import { InteractiveIo, TestIo } from '../../../support/tool-io.ts';
import { until } from '../../../support/wait.ts';

const HOUR_MS = 3_600_000;
const TIMES = Array.from({ length: 500 }, (_, i) => Date.now() - (500 - i) * HOUR_MS);

let broker: Broker;
let client: KafkaClient;
sharedSetup(async () => {
  const compacted = { name: 'billing.prices', configs: { 'cleanup.policy': 'compact' } };
  const old = { name: 'old', configs: { 'retention.ms': '-1' } };
  // Without HTTP, the tools cannot tell this broker from another Kafka behind a tunnel.
  broker = await startBroker({ topics: [compacted, 'billing.paid', 'plain', old], page: false });
  client = await KafkaClient.create('admin', new Map([['bootstrap.servers', broker.bootstrapServers]]));
  await broker.produce('billing.prices', [{ key: 'k', value: 'v' }]);
  await broker.produce('plain', ['a', 'b']);
  await broker.produce(
    'old',
    TIMES.map((timestamp) => ({ value: 'v', timestamp })),
  );
  // 0 is aborted, 2 is committed, and 1 and 3 are markers.
  const producer = await RawProducer.start(broker.bootstrapServers, 'shop');
  for (const commits of [false, true]) {
    await producer.untilWritten('billing.paid', 'v');
    await producer.end(commits);
  }
  await until('the last marker is written', async () =>
    (await ottla('get-offsets --topic billing.paid')).stdout.includes(':4'),
  );
  const at = (topic: string, offset: number) => ({ topic, partition: 0, offset });
  await alterConsumerGroupOffsets(client, 'done', [at('billing.paid', 3)]);
  await alterConsumerGroupOffsets(client, 'late', [at('billing.paid', 0), at('plain', 1), at('old', 400)]);
  return async () => {
    client.close();
    await broker.close();
  };
});

/** Faults count no requests of ottla's own client ids. */
const ottla = ottlaWith(() => ({ address: broker.bootstrapServers, args: ['-X', 'client.id=guest'] }));

const json = async (line: string) => JSON.parse((await ottla(`${line} --output json`)).stdout);
const namesOf = async (line: string) => (await json(line)).map(({ topic }: { topic: string }) => topic);

async function fetchesOf(work: () => Promise<unknown>): Promise<number> {
  const counter = await broker.fault({ api: 'Fetch' });
  await work();
  const [{ hits = -1 } = {}] = await broker.faults();
  await counter.remove();
  return hits;
}

describe('a guest', () => {
  test.each(['topics', 'topics plain', 'topics describe billing.*', 'groups', 'groups late'])(
    'fetches nothing for %s',
    async (line) => {
      expect(await fetchesOf(async () => expect((await ottla(line)).code).toBe(0))).toBe(0);
    },
  );

  test("fetches nothing to explain a group below the table of Kafka's tool, and suggests commands with its settings", async () => {
    const io = new InteractiveIo();
    const directory = createTempDir();
    const file = join(directory, 'login.properties');
    writeFileSync(file, 'client.id=guest');
    const describing = () => ottla(`consumer-groups --describe --group late --command-config ${file}`, { io });
    expect(await fetchesOf(describing).finally(() => removeTempDir(directory))).toBe(0);
    expect(io.stdout.text).toMatch(/ottla consume .*--command-config/);
  });

  test('marks the counts that may be wrong, and does not take the last marker for a lag', async () => {
    const { stdout, stderr } = await ottla('topics');
    expect(stdout).toMatch(/^billing.paid +1 +~3 .* done, late \(~3 behind\)$/m);
    expect(stdout).toMatch(/^billing.prices +1 +~1 /m);
    // Its first records are older than the broker's memory of producers.
    expect(stdout).toMatch(/^old +1 +~500 /m);
    expect(stdout).toMatch(/^plain +1 +2 /m);
    expect(stderr).toMatch(/^The history of the groups was not seen.*\n$/);
    expect((await ottla('topics', { io: new InteractiveIo() })).stdout).toContain('--exact');
    expect(await json('topics billing.paid')).toMatchObject([{ records: 3, isEstimate: true }]);
    expect(await json('groups done')).toMatchObject([{ lag: 0, isLagEstimate: true }]);
    expect((await ottla('groups late')).stdout).toContain('Lag: ~104');
  });

  test.each([
    ['ui --port 0', { recordCount: 3, isEstimate: true }, false],
    ['ui --port 0 --exact', { recordCount: 1 }, true],
  ])('%s lists topics', async (line, expected, fetches) => {
    const io = new TestIo();
    const serving = ottla(line, { io });
    await until('the page is served', () => io.isInterruptible);
    const url = /http:\S+/.exec(io.stdout.text)?.[0];
    const count = await fetchesOf(async () => {
      await until('the topic is counted', async () => {
        const stream = await EventReader.open(`${url}/_/topics/live`);
        const { topics } = await stream.next<TopicsEvent>('topics').finally(() => stream.close());
        return topics.find(({ name }) => name === 'billing.paid')?.recordCount === expected.recordCount;
      });
      await (await fetch(`${url}/_/doctor`)).text();
    });
    io.interrupt('SIGINT');
    await serving;
    expect(count > 0).toBe(fetches);
  });

  test('reads with --exact', async () => {
    expect(await fetchesOf(() => ottla('topics --exact'))).toBeGreaterThan(0);
    expect((await ottla('topics list --exact')).stdout).not.toContain('~');
    expect(await json('topics describe billing.paid --exact')).toMatchObject([{ records: 1 }]);
    expect(await json('groups late --exact')).toMatchObject([{ lag: 102 }]);
  });
});

describe('a local broker has exact counts', () => {
  test('inside ottla exec', async () => {
    const inExec = { env: { OTTLA_EXEC_CLUSTER_ID: client.metadata.clusterId ?? '' } };
    expect((await ottla('topics', inExec)).stdout).toMatch(/^billing.paid +1 +1 /m);
    expect(JSON.parse((await ottla('groups late --output json', inExec)).stdout)).toMatchObject([{ lag: 102 }]);
  });

  test('when an option gives its address', async () => {
    const local = await startBroker({ topics: [{ name: 'prices', configs: { 'cleanup.policy': 'compact' } }] });
    onTestFinished(() => local.close());
    await local.produce('prices', [{ key: 'k', value: 'v' }]);
    const address = local.bootstrapServers.replace('localhost', '127.0.0.1');
    expect((await ottla('topics', { address })).stdout).toMatch(/^prices +1 +1 /m);
  });
});

test('the times of records are found to a hundredth of their age', async () => {
  const offsets = [0, 137, 499];
  const found = await findRecordTimestamps(
    client,
    offsets.map((offset) => ({ topic: 'old', partition: 0, offset })),
    60_000,
  );
  for (const [i, offset] of offsets.entries())
    expect(Math.abs((found[i] ?? 0) - (TIMES[offset] ?? 0))).toBeLessThan((500 - offset) * HOUR_MS * 0.01);
});

test.each([0, 1])('the time of a record in a burst takes one round of requests, %i ms apart', async (stepMs) => {
  const topic = `burst-${stepMs}`;
  const burstMs = Date.now() - HOUR_MS;
  await broker.produce(
    topic,
    [0, 1, 2].map((at) => ({ value: 'v', timestamp: burstMs + at * stepMs })),
  );
  onTestFinished(async () => void (await ottla(`topics delete ${topic}`)));
  const proxy = await DelayingProxy.start(broker.bootstrapServers);
  const distant = await KafkaClient.create('admin', new Map([['bootstrap.servers', proxy.bootstrap]]));
  onTestFinished(() => {
    distant.close();
    return proxy.close();
  });
  expect(await findRecordTimestamps(distant, [{ topic, partition: 0, offset: 1 }], 60_000)).toEqual([burstMs]);
  // The oldest record, the newest one, and 15 ages.
  expect(proxy.takeTraffic().requests.ListOffsets).toBe(17);
});

describe('a pattern', () => {
  test('filters a list and a description', async () => {
    for (const verb of ['topics', 'topics list', 'topics describe'])
      expect(await namesOf(`${verb} billing.*`)).toEqual(['billing.paid', 'billing.prices']);
    expect(await namesOf('topics plain *l*n* old')).toEqual(['plain', 'billing.paid', 'billing.prices', 'old']);
  });

  test("matches Kafka's own topics only when they are meant", async () => {
    expect(await namesOf('topics *offsets')).toEqual([]);
    expect(await namesOf('topics *offsets --internal')).toEqual(['__consumer_offsets']);
    expect(await namesOf('topics __c*')).toEqual(['__consumer_offsets']);
  });

  test('that matches nothing says so', async () => {
    expect(await ottla('topics x*')).toEqual({ code: 0, stdout: '', stderr: 'No topic matches "x*".\n' });
    expect((await ottla('topics pla.*')).stderr).toContain('Only * is special');
    expect(await ottla('topics describe x*')).toMatchObject({ code: 1, stdout: '' });
  });

  test.each(['create new*', 'alter plain b* -p 2', 'empty plain *', 'delete --if-exists pl*'])(
    'is rejected by %s',
    async (line) => {
      const { code, stderr } = await ottla(`topics ${line}`);
      expect([code, stderr]).toEqual([1, expect.stringContaining('a change takes no pattern')]);
      expect(await json('topics plain')).toMatchObject([{ partitions: 1, records: 2 }]);
    },
  );

  test('is not seen in the value of a config', async () => {
    expect((await ottla('topics alter plain leader.replication.throttled.replicas=*')).code).toBe(0);
  });
});

test('create says that a number is taken as a name', async () => {
  expect((await ottla('topics create a 3')).stderr).toMatch(/^WARNING: 3 is taken as the name of a topic\..* -p 3\n$/);
});
