/** Goal: the doctor says that no controller leads only when a broker keeps the question, and not when a Kafka rejects it. */
import { afterEach, expect, test } from 'vitest';
import { listGroupsRequest, listGroupsResponse } from '../../../src/common/protocol/messages/16-list-groups.ts';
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
import { FakeCluster } from '../../client/fake-cluster.ts';
import { fastForwardClock } from '../../support/fast-forward-clock.ts';
import { practice } from './harness.ts';

const CLUSTER_AUTHORIZATION_FAILED = 31;
const { call } = practice(fastForwardClock());
const started: FakeCluster[] = [];
afterEach(async () => {
  for (const cluster of started.splice(0)) await cluster.close();
});

/** A Kafka with one broker that answers all but DescribeQuorum. */
async function startKafka() {
  const cluster = await FakeCluster.start(1);
  started.push(cluster);
  const broker = cluster.broker(1);
  const nodes = [{ brokerId: 1, host: '127.0.0.1', port: broker.port }];
  broker.on(describeClusterRequest, describeClusterResponse, () => ({
    clusterId: 'fake-cluster',
    controllerId: 1,
    brokers: nodes,
  }));
  broker.on(describeLogDirsRequest, describeLogDirsResponse, () => ({ results: [{ logDir: '/data' }] }));
  broker.on(listGroupsRequest, listGroupsResponse, () => ({ groups: [] }));
  const examine = async () => {
    const { doctor } = await call(cluster.bootstrap);
    const { findings, checked } = await doctor.examine();
    return { rules: findings.map(({ rule }) => rule), isChecked: checked.includes('a controller leads the cluster') };
  };
  return { broker, examine };
}

test('a broker that keeps the question knows no leader', async () => {
  const { broker, examine } = await startKafka();
  broker.on(describeQuorumRequest, describeQuorumResponse, () => 'silence');
  expect(await examine()).toEqual({ rules: ['no-active-controller'], isChecked: false });
});

test('a Kafka that does not know the question, rejects it or hangs up causes no finding', async () => {
  const { broker, examine } = await startKafka();
  const nothing = { rules: [], isChecked: false };
  expect(await examine()).toEqual(nothing);
  broker.on(describeQuorumRequest, describeQuorumResponse, () => ({ errorCode: CLUSTER_AUTHORIZATION_FAILED }));
  expect(await examine()).toEqual(nothing);
  broker.on(describeQuorumRequest, describeQuorumResponse, () => 'close');
  expect(await examine()).toEqual(nothing);
});

test('a voter is reported only when it still lags after its next fetch is due', async () => {
  const { broker, examine } = await startKafka();
  let lagsMs = [60_000, 0];
  broker.on(describeQuorumRequest, describeQuorumResponse, () => {
    const currentVoters = [0, lagsMs.shift() ?? 0].map((lagMs, at) => ({
      replicaId: at + 1,
      lastCaughtUpTimestamp: 1_000_000 - lagMs,
    }));
    return { topics: [{ topicName: '__cluster_metadata', partitions: [{ leaderId: 1, currentVoters }] }] };
  });
  expect(await examine()).toEqual({ rules: [], isChecked: true });
  lagsMs = [5000, 5000];
  expect(await examine()).toEqual({ rules: [], isChecked: true });
  lagsMs = [5001, 5001];
  expect(await examine()).toEqual({ rules: ['controller-missing'], isChecked: true });
});
