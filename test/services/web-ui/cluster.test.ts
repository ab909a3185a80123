/** Goal: the screen Cluster tells all changes of the metadata in words, and shows the metadata of earlier moments. */
import { cpSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, expect, test } from 'vitest';
import { systemClock } from '../../../src/common/base/clock.ts';
import * as batch from '../../../src/common/records/record-batch.ts';
import type { Broker } from '../../../src/index.ts';
import type { ClusterHistory, ClusterOverview } from '../../../src/services/web-ui/api.ts';
import { MetadataHistory } from '../../../src/services/web-ui/cluster/history.ts';
import { brokers } from '../../server/broker/harness.ts';
import { createTempDir, removeTempDir } from '../../support/processes.ts';
import { EventReader } from './event-reader.ts';

const { start } = brokers();
const streams: EventReader[] = [];
afterEach(() => Promise.all(streams.splice(0).map((stream) => stream.close())));

async function open(broker: Broker): Promise<EventReader> {
  const stream = await EventReader.open(`${broker.url}/_/cluster/live`);
  streams.push(stream);
  return stream;
}

function send(broker: Broker, method: string, path: string, body: unknown = {}): Promise<Response> {
  return fetch(`${broker.url}/_/${path}`, { method, body: JSON.stringify(body) });
}

async function at(broker: Broker, offset: number): Promise<ClusterOverview> {
  const response = await fetch(`${broker.url}/_/cluster/at?offset=${offset}`);
  expect(response.status).toBe(200);
  return (await response.json()) as ClusterOverview;
}

test('a browser gets the past first and then each new change; each leads to the state after it', async () => {
  const broker = await start({ page: true, topics: [{ name: 'orders', partitions: 2 }] });
  const stream = await open(broker);
  const view = await stream.next<ClusterOverview>('cluster');
  expect(view).toMatchObject({ activeController: 1, topicCount: 1, partitionCount: 2, underReplicated: 0, offline: 0 });
  expect(view.nodes).toMatchObject([{ id: 1, state: 'running', isActiveController: true, partitionsLed: 2 }]);
  const past = await stream.next<ClusterHistory>('history');
  const texts = past.events.map(({ text }) => text);
  expect(past).toMatchObject({ isFirst: true, sinceMs: null });
  expect(texts).toContain('controller 1 is active, in epoch 1');
  expect(texts.slice(-2)).toEqual(['topic orders was created', 'broker 1 leads the new orders-0, orders-1']);

  await send(broker, 'PUT', 'topics/orders/configs', { 'retention.ms': '5000' });
  const configured = await stream.next<ClusterHistory>('history');
  expect(configured).toMatchObject({
    isFirst: false,
    events: [{ kind: 'config', text: 'retention.ms of topic orders is now 5000 (before: the default)' }],
  });
  await send(broker, 'DELETE', 'topics/orders');
  const deleted = await stream.next<ClusterHistory>('history');
  expect(deleted.events.map(({ text }) => text)).toEqual(['topic orders was deleted']);

  const offsetOf = (history: ClusterHistory): number => history.events.at(-1)?.offset ?? -1;
  expect(await at(broker, offsetOf(configured))).toMatchObject({
    topicCount: 1,
    partitionCount: 2,
    activeController: 1,
  });
  expect(await at(broker, offsetOf(deleted))).toMatchObject({ topicCount: 0, partitions: [] });
});

/** A broker that has written several snapshots of its metadata, one topic after the other. */
async function withSnapshots(): Promise<Broker> {
  const config = { 'metadata.log.max.record.bytes.between.snapshots': 400 };
  const broker = await start({ page: true, config });
  for (let i = 0; i < 12; i++) await send(broker, 'POST', 'topics', { name: `topic-${i}` });
  return broker;
}

test('earlier moments are read from snapshots and the log after them', async () => {
  const broker = await withSnapshots();
  const stream = await open(broker);
  const { events } = await stream.next<ClusterHistory>('history');
  const created = events.filter(({ kind }) => kind === 'topic');
  expect(created).toHaveLength(12);
  for (const [i, { offset }] of created.entries()) expect((await at(broker, offset)).topicCount).toBe(i + 1);
});

/** Copies the metadata of a broker as they are when all before the oldest snapshot was deleted. Returns the new log start. */
function copyWithoutBeginning(dataDir: string, to: string): number {
  const directory = join(to, '__cluster_metadata-0');
  cpSync(join(dataDir, '__cluster_metadata-0'), directory, { recursive: true });
  const [, oldest = ''] = readdirSync(directory).filter((name) => name.endsWith('.checkpoint'));
  const logStartOffset = Number(oldest.slice(0, 20));
  const wholeLog = join(directory, `${'0'.repeat(20)}.log`);
  const bytes = readFileSync(wholeLog);
  let position = 0;
  while (batch.baseOffset(bytes, position) < logStartOffset) position += batch.batchSizeBytes(bytes, position);
  writeFileSync(join(directory, `${oldest.slice(0, 20)}.log`), bytes.subarray(position));
  rmSync(wholeLog);
  return logStartOffset;
}

test('when the beginning of the log is deleted, the past begins with the oldest snapshot', async () => {
  const broker = await withSnapshots();
  const lastOffset = (await (await open(broker)).next<ClusterOverview>('cluster')).offset ?? 0;
  const directory = createTempDir();
  const logStartOffset = copyWithoutBeginning(broker.dataDir, directory);
  expect(logStartOffset).toBeGreaterThan(0);
  const quorum = { highWatermark: lastOffset + 1, logStartOffset, leader: { leaderId: 1, epoch: 1 } };
  const history = new MetadataHistory(directory, () => quorum, systemClock);
  await history.update();
  expect(history.sinceMs).toBeGreaterThan(0);
  expect(history.events[0]?.offset).toBeGreaterThanOrEqual(logStartOffset);
  expect(history.events.at(-1)?.text).toContain('topic-11');
  expect(await history.overviewAt(lastOffset)).toMatchObject({ topicCount: 12, activeController: 1 });
  await expect(history.overviewAt(logStartOffset - 2)).rejects.toThrow(`starts at offset ${logStartOffset}`);
  removeTempDir(directory);
});

test('a web UI without ottla cluster says why it cannot control nodes', async () => {
  const broker = await start({ page: true });
  const response = await send(broker, 'POST', 'cluster/nodes/1', { action: 'kill' });
  expect(response.status).toBe(422);
  expect(await response.text()).toContain('was not started by ottla cluster');
  expect((await fetch(`${broker.url}/_/cluster/at?offset=soon`)).status).toBe(400);
});
