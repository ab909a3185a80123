/** Goal: the configs and loggers of brokers and of mere controllers can be read and changed, and have their effect. */

import { expect, test } from 'vitest';
import { tool as configs } from '../../../src/cli/kafka/configs/command.ts';
import { tool as features } from '../../../src/cli/kafka/features/command.ts';
import { silentLogger } from '../../../src/common/base/logger.ts';
import { attributes, CODEC_MASK } from '../../../src/common/records/record-batch.ts';
import { sendRawRequest, sendUntilSuccess } from '../../support/side-by-side.ts';
import { runCaptured } from '../../support/tool-io.ts';
import { until } from '../../support/wait.ts';
import { clusters, type TestNode, THREE_COMBINED } from './cluster-harness.ts';

const { plan } = clusters();
const PATIENT = { 'broker.session.timeout.ms': '30000' };

async function lone({ properties, ...node }: Partial<TestNode> = {}) {
  const { start } = await plan([
    { id: 1, roles: 'broker,controller', ...node, properties: { ...PATIENT, ...properties } },
  ]);
  const broker = await start(1);
  return { start, broker, address: broker.bootstrapServers };
}

test('a topic that a broker creates by itself has the defaults of the controller, unless the broker has its own', async () => {
  const { start } = await plan([
    { id: 1, roles: 'broker' },
    { id: 2, roles: 'broker', properties: { 'num.partitions': '1' } },
    {
      id: 3,
      roles: 'controller',
      properties: { ...PATIENT, 'num.partitions': '3', 'default.replication.factor': '2' },
    },
  ]);
  const nodes = await Promise.all([1, 2, 3].map(start));
  const replicaCounts = [];
  for (const { bootstrapServers, internals, node } of nodes.slice(0, 2)) {
    const name = `of-${node.nodeId}`;
    await sendRawRequest(bootstrapServers, [3, 12, { topics: [{ name }] }]);
    const { partitions } = await until('the topic exists', () => internals.loader.image.topic(name));
    replicaCounts.push(partitions.map(({ replicas }) => replicas.length));
  }
  expect(replicaCounts).toEqual([[2, 2, 2], [2]]);
});

test('kafka-configs --bootstrap-controller changes configs and loggers of every controller, active or not', async () => {
  const properties = { 'controller.quorum.fetch.timeout.ms': '10000' };
  const { start } = await plan([1, 2].map((id) => ({ id, roles: 'controller', properties })));
  const nodes = await Promise.all([start(1), start(2)]);
  await until('both are registered', () =>
    nodes.every(({ internals }) => internals.loader.image.controllers.size === 2),
  );
  const run = (line: string) =>
    runCaptured(configs, ['--bootstrap-controller', nodes[0].bootstrapServers, ...line.split(' ')]);
  for (const {
    config,
    node: { nodeId },
  } of nodes) {
    expect(await run(`--broker ${nodeId} --alter --add-config max.connections=10${nodeId}`)).toMatchObject({
      stderr: '',
    });
    await until('the node has the config', () => config.number('max.connections') === 100 + nodeId);
    expect((await run(`--broker ${nodeId} --describe`)).stdout).toContain(`max.connections=10${nodeId}`);
    expect((await run(`--broker-logger ${nodeId} --describe`)).stdout).toContain('org.apache.kafka.raft=INFO');
    await run(`--broker-logger ${nodeId} --alter --add-config org.apache.kafka=ERROR`);
    expect((await run(`--broker-logger ${nodeId} --describe`)).stdout).toContain('org.apache.kafka.raft=ERROR');
  }
});

test('the level of a logger decides which lines its part writes', async () => {
  const lines: string[] = [];
  const logger = { ...silentLogger, info: (line: string) => void lines.push(line) };
  const { address } = await lone({ environment: { logger, logLevel: 'WARN' } });
  const linesAfter = async (name: string, ...change: string[]): Promise<string[]> => {
    await runCaptured(configs, ['--bootstrap-server', address, '--broker-logger', '1', '--alter', ...change]);
    lines.length = 0;
    await sendUntilSuccess(address, [3, 12, { topics: [{ name }] }]);
    await sendRawRequest(address, [18, 0, {}]);
    return lines.flatMap((line) => /^topic \w is created|^client/.exec(line)?.[0] ?? []);
  };
  const resources = [{ resourceType: 8, resourceName: '1', configs: [{ name: 'root', value: 'DEBUG' }] }];
  await sendRawRequest(address, [44, 1, { resources, validateOnly: true }]);
  expect(await linesAfter('a', '--add-config', 'state.change.logger=INFO')).toEqual(['topic a is created']);
  expect(await linesAfter('b', '--add-config', 'kafka=DEBUG')).toEqual(['topic b is created', 'client']);
  expect(await linesAfter('c', '--delete-config', 'kafka,state.change.logger')).toEqual([]);
});

test('a quota needs an address or a name that has one', async () => {
  const { address } = await lone({
    environment: {
      addressOfHost: (name, done) => queueMicrotask(() => done(name === 'known' ? '10.0.0.7' : undefined)),
    },
  });
  const entries = ['10.0.0.1', 'known', 'not-an-address', '300.0.0.1'].map((entityName) => ({
    entity: [{ entityType: 'ip', entityName }],
    ops: [{ key: 'connection_creation_rate', value: 5 }],
  }));
  expect(await sendRawRequest(address, [49, 1, { entries }])).toMatchObject({
    entries: [0, 0, 42, 42].map((errorCode) => ({ errorCode })),
  });
});

test('DescribeConfigs has documentation when it is requested, and says when a config has no effect', async () => {
  const { address } = await lone();
  const resources = [{ resourceType: 4, resourceName: '1', configurationKeys: ['num.io.threads'] }];
  const text = 'The number of threads that handle requests. It has no effect in ottla: one thread does all the work.';
  for (const documentation of [text, null]) {
    const response = await sendRawRequest(address, [
      32,
      4,
      { resources, includeDocumentation: documentation !== null },
    ]);
    expect(response).toMatchObject({ results: [{ configs: [{ documentation }] }] });
  }
});

test('a start with features at level 0 names the command that raises them', async () => {
  const warnings: string[] = [];
  const logger = { ...silentLogger, warn: (line: string) => void warnings.push(line) };
  const { start, broker, address } = await lone({ environment: { logger } });
  expect(warnings).toEqual([]);
  const names = ['transaction.version', 'share.version', 'streams.version'];
  await runCaptured(features, [
    '--bootstrap-server',
    address,
    'disable',
    ...names.flatMap((name) => ['--feature', name]),
  ]);
  await broker.close();
  const { bootstrapServers, internals } = await start(1);
  const [, command = ''] = /run: kafka-features (.*)/.exec(warnings.join('\n')) ?? [];
  await runCaptured(features, ['--bootstrap-server', bootstrapServers, ...command.split(' ')]);
  expect(command).toContain('upgrade');
  expect(names.map((name) => internals.loader.image.featureLevel(name))).toEqual([2, 2, 1]);
});

test('offsets.topic.compression.codec compresses offsets, and they are there after a restart', async () => {
  const { start, broker, address } = await lone({
    properties: { 'offsets.topic.compression.codec': '1', 'offsets.topic.num.partitions': '1' },
  });
  await sendUntilSuccess(address, [3, 12, { topics: [{ name: 't' }] }]);
  await sendUntilSuccess(address, [10, 3, { key: 'g' }]);
  const topics = [{ name: 't', partitions: [{ committedOffset: 7 }] }];
  await sendUntilSuccess(address, [8, 8, { groupId: 'g', topics }]);
  const chunks = broker.internals.logManager.get('__consumer_offsets', 0)?.readSkippingCorruption(0, 1000).chunks ?? [];
  expect(attributes(Buffer.concat(chunks), 0) & CODEC_MASK).toBe(1);
  await broker.close();
  const { bootstrapServers } = await start(1);
  await sendUntilSuccess(bootstrapServers, [9, 7, { groupId: 'g', topics: null }]);
  expect(await sendRawRequest(bootstrapServers, [9, 7, { groupId: 'g', topics: null }])).toMatchObject({ topics });
});

test('a node without a quorum gives up after server.max.startup.time.ms', async () => {
  const { start } = await plan(
    THREE_COMBINED.map((node) => ({ ...node, properties: { 'server.max.startup.time.ms': '50' } })),
  );
  await expect(start(1)).rejects.toThrow('not ready within server.max.startup.time.ms');
});
