/** Goal: the doctor names the checks that could not run, hides no finding without a count, and takes a late answer for no other cause. */
import { describe, expect, test } from 'vitest';
import { finalizeDiagnosis, mergeBrokerDiagnoses } from '../../../src/admin/doctor/diagnosis.ts';
import type { Diagnosis } from '../../../src/admin/doctor/types.ts';
import { ConfigResourceType } from '../../../src/client/admin/configs.ts';
import { alterConsumerGroupOffsets } from '../../../src/client/admin/groups/group-offsets.ts';
import { listGroupsRequest, listGroupsResponse } from '../../../src/common/protocol/messages/16-list-groups.ts';
import {
  describeConfigsRequest,
  describeConfigsResponse,
} from '../../../src/common/protocol/messages/32-describe-configs.ts';
import {
  describeLogDirsRequest,
  describeLogDirsResponse,
} from '../../../src/common/protocol/messages/35-describe-log-dirs.ts';
import {
  describeQuorumRequest,
  describeQuorumResponse,
} from '../../../src/common/protocol/messages/55-describe-quorum.ts';
import {
  describeClusterRequest,
  describeClusterResponse,
} from '../../../src/common/protocol/messages/60-describe-cluster.ts';
import type { Broker } from '../../../src/index.ts';
import { FakeCluster } from '../../client/fake-cluster.ts';
import { brokers } from '../../server/broker/harness.ts';
import { fastForwardClock } from '../../support/fast-forward-clock.ts';
import { ottla } from '../../support/ottla.ts';
import { practice } from './harness.ts';

const { start } = brokers();
const { call } = practice();
const clock = fastForwardClock();
const fastForward = practice(clock);
const topics = [{ name: 'orders', records: ['a'] }];

const run = ({ bootstrapServers }: Broker, ...words: string[]) =>
  ottla(['doctor', ...words], { address: bootstrapServers });

async function withGroups(broker: Broker, count: number, offset: number): Promise<void> {
  const { client } = await call(broker);
  const commit = (_: unknown, at: number) =>
    alterConsumerGroupOffsets(client, `app${at}`, [{ topic: 'orders', partition: 0, offset }]);
  await Promise.all(Array.from({ length: count }, commit));
}

describe('a broker of the library', () => {
  test('gives the commands its accounts, and nothing else by HTTP', async () => {
    const broker = await start({ topics });
    expect((await run(broker)).stdout).toMatch(/All is well\. \d+ checks passed;/);
    await withGroups(broker, 1, 1);
    expect((await run(broker)).stdout).toContain('Group app0 skipped 1 record of orders-0');
    expect((await ottla('groups', { address: broker.bootstrapServers })).stderr).toBe('');
    const closed = [
      'GET /',
      'GET /metrics',
      'GET /subjects',
      'GET /_/topics',
      'GET /ottla/v1',
      'POST /ottla/v1/clear',
      'POST /_/steer/forget',
      'POST /_/steer/requests',
    ];
    for (const route of closed) {
      const [method = '', path] = route.split(' ');
      expect((await fetch(`http://${broker.bootstrapServers}${path}`, { method })).status, route).toBe(403);
    }
  });

  test('without HTTP, all commands say what is missing', async () => {
    const broker = await start({ topics, page: false });
    await withGroups(broker, 1, 1);
    const { findings, unchecked, headline }: Diagnosis = JSON.parse((await run(broker, '--output', 'json')).stdout);
    expect(findings.map(({ rule }) => rule)).toEqual(
      expect.arrayContaining(['history-not-examined', 'clients-not-examined']),
    );
    expect(unchecked).toEqual(expect.arrayContaining(['members are stable', 'no fault is active']));
    expect(headline).toBe('Nothing is known to be wrong');
    const { stderr } = await ottla('groups', { address: broker.bootstrapServers });
    expect(stderr).toContain('The history of the groups was not seen');
  });

  test('each of many findings is named or counted, and so are the groups beyond the limit', async () => {
    const broker = await start({ topics });
    await withGroups(broker, 503, 0);
    const text = (await run(broker)).stdout.replace(/\s+/g, ' ');
    expect(new Set(text.match(/Group app\d+ has no active members/g)).size).toBe(7);
    expect(text).toContain('493 more findings of rule group-without-members');
    expect(text).toContain('Not checked: 3 more groups');
    expect((await broker.doctor()).filter(({ rule }) => rule === 'group-without-members')).toHaveLength(500);
    const { stderr } = await ottla('groups', { address: broker.bootstrapServers });
    expect(stderr).toContain('498 more groups have problems.');
  });
});

test('a broker that does not tell its clients takes "All is well" away', async () => {
  const own: Diagnosis = JSON.parse((await run(await start({}), '--output', 'json')).stdout);
  expect(finalizeDiagnosis(mergeBrokerDiagnoses(own, [own, own])).headline).toBe('All is well');
  const { headline, findings } = finalizeDiagnosis(mergeBrokerDiagnoses(own, [own, undefined]));
  expect(headline).toBe('Nothing is known to be wrong');
  expect(findings).toMatchObject([{ rule: 'clients-not-examined', sentence: expect.stringContaining('1 broker') }]);
});

test('a broker that greets and then is late does not ask for authentication', async ({ onTestFinished }) => {
  const cluster = await FakeCluster.start(1);
  onTestFinished(() => cluster.close());
  cluster.broker(1).on(describeClusterRequest, describeClusterResponse, () => 'silence');
  const { code, stdout } = await ottla('doctor', { address: cluster.bootstrap, clock });
  expect(code).toBe(2);
  expect(stdout).toContain('has answered at first, and then not in time');
});

test('late answers of a single broker are named, and are no lost controller and no dead broker', async ({
  onTestFinished,
}) => {
  const cluster = await FakeCluster.start(1);
  onTestFinished(() => cluster.close());
  const broker = cluster.broker(1);
  const nodes = [{ brokerId: 1, host: '127.0.0.1', port: broker.port }];
  broker.on(describeClusterRequest, describeClusterResponse, () => ({
    clusterId: 'fake-cluster',
    controllerId: 1,
    brokers: nodes,
  }));
  broker.on(listGroupsRequest, listGroupsResponse, () => ({ groups: [] }));
  broker.on(describeQuorumRequest, describeQuorumResponse, () => 'silence');
  broker.on(describeLogDirsRequest, describeLogDirsResponse, () => 'silence');
  const configs = [{ name: 'process.roles', value: 'broker,controller' }];
  broker.on(describeConfigsRequest, describeConfigsResponse, () => ({
    results: [{ resourceType: ConfigResourceType.BROKER, resourceName: '1', configs }],
  }));
  const { findings, skipped } = await (await fastForward.call(cluster.bootstrap)).doctor.examine();
  expect(findings).toEqual([]);
  expect(skipped.filter(({ rule }) => rule === 'not-examined').map(({ sentence }) => sentence)).toEqual([
    'Not checked: controller quorum (no response in time).',
    'Not checked: disk space (no response in time).',
  ]);
});
