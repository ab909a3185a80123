/** Goal: `ottla produce` and `ottla consume --tail` ask nothing twice, and large input travels in full requests. */
import { expect, onTestFinished, test } from 'vitest';
import { tool as topics } from '../../../../src/cli/kafka/topics/command.ts';
import { command as consume } from '../../../../src/cli/ottla/consume/command.ts';
import { command as produce } from '../../../../src/cli/ottla/produce/command.ts';
import { startBroker } from '../../../../src/index.ts';
import { DelayingProxy } from '../../../support/delaying-proxy.ts';
import { SecuredBroker, saslPlainSettings } from '../../../support/secured-broker.ts';
import { sharedSetup } from '../../../support/shared-setup.ts';
import { ToolFixture } from '../../../support/tool-fixture.ts';
import { runCaptured } from '../../../support/tool-io.ts';

const LINE_COUNT = 4000;
/** 4 MB, which are 250 batches of `batch.size`. */
const LINES = Array.from({ length: LINE_COUNT }, (_, i) => `${String(i).padEnd(999, '.')}\n`).join('');
/** Keeps the time that reading takes from closing batches. */
const PATIENT = ['-X', 'linger.ms=60000'];
const SUCCESS = { code: 0, stderr: '' };

let bench: ToolFixture;
let proxy: DelayingProxy;
sharedSetup(async () => {
  bench = await ToolFixture.start([{ name: 'one' }, { name: 'many' }, { name: 'tail', partitions: 3 }]);
  proxy = await DelayingProxy.start(bench.broker.bootstrapServers);
  return async () => {
    await proxy.close();
    await bench.close();
  };
});

test('one record takes one connection, one Metadata and no config', async () => {
  proxy.takeTraffic();
  expect(await runCaptured(produce, ['one', '-b', proxy.bootstrap], { stdin: 'a\n' })).toMatchObject(SUCCESS);
  expect(proxy.takeTraffic().requests).toEqual({
    ApiVersions: 1,
    Metadata: 1,
    InitProducerId: 1,
    DescribeCluster: 1,
    DescribeTopicPartitions: 1,
    Produce: 1,
  });
});

test('the hint about a schema and --schema ask for the leader of _schemas once', async () => {
  const broker = await startBroker({ topics: ['typed'], page: true });
  const distant = await DelayingProxy.start(broker.bootstrapServers);
  onTestFinished(async () => {
    await distant.close();
    await broker.close();
  });
  const body = JSON.stringify({ schema: '"string"' });
  const headers = { 'content-type': 'application/json' };
  await fetch(`${broker.url}/subjects/typed-value/versions`, { method: 'POST', headers, body });
  const { stderr } = await runCaptured(produce, ['typed', '-b', distant.bootstrap], { stdin: 'a\n' });
  expect(stderr).toContain('typed has a schema');
  // Metadata: one for each of the three connections, and one beside each ListOffsets.
  expect(distant.takeTraffic().requests).toMatchObject({ DescribeTopicPartitions: 1, ListOffsets: 2, Metadata: 5 });
  const encoded = await runCaptured(produce, ['typed', '--schema', '-b', distant.bootstrap], { stdin: '"a"\n' });
  expect([encoded.code, distant.takeTraffic().requests]).toMatchObject([
    0,
    { DescribeTopicPartitions: 1, ApiVersions: 3 },
  ]);
});

test('a large chunk of input waits for the limit of its topic, and fills the requests', async () => {
  proxy.takeTraffic();
  const line = ['many', '-b', proxy.bootstrap, ...PATIENT];
  expect(await runCaptured(produce, line, { stdin: LINES })).toMatchObject(SUCCESS);
  const { requests } = proxy.takeTraffic();
  expect(requests).toMatchObject({ Metadata: 1, InitProducerId: 1, DescribeCluster: 1, DescribeConfigs: 1 });
  expect(requests.Produce).toBeLessThanOrEqual(5);
  expect((await bench.run(consume, ['many', '--exit'])).stdout).toBe(LINES);
});

test.each([[false], [true]])('--tail asks once for each thing; at a terminal: %s', async (terminal) => {
  for (const partition of [0, 1, 2]) await bench.produce('tail', partition, 2);
  proxy.takeTraffic();
  const line = ['tail', '--tail', '12', '--exit', '-b', proxy.bootstrap];
  expect(await runCaptured(consume, line, { terminal })).toMatchObject({ code: 0 });
  const { requests, trace } = proxy.takeTraffic();
  expect(requests, trace).toMatchObject({ ListOffsets: 2, DescribeProducers: 1, Fetch: 1 });
  // On a slow machine the watch for changed topics begins, with a connection of its own.
  if (requests.ApiVersions === 1) expect(requests.Metadata, trace).toBe(1);
});

test('batches grow for a user who may not read the config, and shrink to a lower limit', async () => {
  const broker = await SecuredBroker.start();
  const guarded = await DelayingProxy.start(broker.address());
  onTestFinished(async () => {
    await guarded.close();
    await broker.close();
  });
  await broker.allow('alice', '--operation Write --topic wide --topic narrow');
  const login = ['-b', guarded.bootstrap, '--command-config', broker.settingsFile(saslPlainSettings('alice'))];
  const send = async (topic: string, limitBytes: number, ...options: string[]) => {
    await broker.run(
      topics,
      'admin',
      `--create --if-not-exists --topic ${topic} --config max.message.bytes=${limitBytes}`,
    );
    expect(await runCaptured(produce, [topic, ...login, ...PATIENT, ...options], { stdin: LINES })).toMatchObject(
      SUCCESS,
    );
    const { requests } = guarded.takeTraffic();
    expect(requests.DescribeConfigs).toBeUndefined();
    return requests.Produce;
  };
  expect(await send('wide', 1_048_588)).toBeLessThanOrEqual(6);
  // The oversized first megabyte takes 31 requests, and the rest 50. Without shrinking, each megabyte would take 31.
  expect(await send('narrow', 100_000)).toBeLessThan(110);
  // Without idempotence, a batch could overtake one that is split.
  expect(await send('narrow', 100_000, '-X', 'acks=1')).toBeGreaterThanOrEqual(250);
  expect((await broker.run(consume, 'admin', 'narrow --exit')).stdout).toBe(LINES + LINES);
});
