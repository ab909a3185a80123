/** Goal: brokers report unclean elections and the acknowledged records that a failover drops, and nothing after a harmless one. */
import { describe, expect, onTestFinished, test } from 'vitest';
import type { RuleContext } from '../../../../../src/admin/doctor/context.ts';
import { foundBy } from '../../../../admin/doctor/harness.ts';
import { ReplicaCluster } from './replica-cluster.ts';

/** Topic t has the replicas 1 and 2, and both have offsets 0-1. Broker 3 has no replica. */
async function clusterOf(isUncleanEnabled = false): Promise<ReplicaCluster> {
  const cluster = new ReplicaCluster();
  onTestFinished(() => cluster.close());
  cluster.start(3);
  await cluster.withTopic([[1, 2]]);
  const configs = [{ name: 'unclean.leader.election.enable', configOperation: 0, value: String(isUncleanEnabled) }];
  const resources = [{ resourceType: 2, resourceName: 't', configs }];
  cluster.controller.response('incrementalAlterConfigs', { resources, validateOnly: false }, { isForwarded: false });
  await write(cluster, 1, ['a', 'b']);
  return cluster;
}

async function write(cluster: ReplicaCluster, id: number, values: string[], acks = -1): Promise<void> {
  const produced = cluster.produce(cluster.get(id), values, acks);
  await cluster.until('the write is acknowledged', () => produced.outcome === 'NONE');
}

async function untilLeader(cluster: ReplicaCluster, id: number): Promise<void> {
  await cluster.until(`${id} leads`, () => cluster.leader()?.id === id, 60_000);
  await cluster.run(500);
}

async function rejoin(cluster: ReplicaCluster, id: number): Promise<void> {
  cluster.heal();
  if (cluster.broker(id) === undefined) cluster.start(id);
  await cluster.run(3000);
  await cluster.untilInSync(2);
  await cluster.run(500);
}

/** The doctor's sentences on all running brokers, each once. */
function sentences(cluster: ReplicaCluster): string[] {
  const findings = cluster.alive.flatMap(({ replicaManager: { replication } }) => {
    const brokerView = { dataLosses: () => replication.dataLoss.list() };
    const facts = { brokerView, prefix: { command: 'ottla', bootstrapServers: '' } };
    return foundBy('records-truncated', facts as unknown as RuleContext);
  });
  return [...new Set(findings.map(({ sentence }) => sentence))];
}

describe('an unclean election', () => {
  /** Broker 1 dies as the only replica with `values`, and broker 2 takes over. */
  async function elect(values: string[], isByConfig = true): Promise<ReplicaCluster> {
    const cluster = await clusterOf(isByConfig);
    cluster.kill(2);
    await cluster.until('the ISR is 1', () => cluster.get(1).partition().isr.length === 1);
    if (values.length > 0) await write(cluster, 1, values);
    cluster.kill(1);
    cluster.start(2);
    if (!isByConfig) {
      await cluster.run(5000);
      expect(sentences(cluster)).toEqual([]);
      const topicPartitions = [{ topic: 't', partitions: [0] }];
      cluster.controller.response('electLeaders', { electionType: 1, topicPartitions, timeoutMs: 1000 });
    }
    await untilLeader(cluster, 2);
    return cluster;
  }
  const UNKNOWN = [expect.stringMatching(/^t-0 may have lost records in an unclean .* until broker 1 is back\./)];
  const LOST = [expect.stringMatching(/^t-0 lost offsets 2-4 in an unclean leader election\./)];

  test.each([true, false])('is reported at once, and with its offsets later (by config: %s)', async (isByConfig) => {
    const cluster = await elect(['c', 'd', 'e'], isByConfig);
    expect(sentences(cluster)).toEqual(UNKNOWN);
    await write(cluster, 2, ['f', 'g', 'h', 'i']);
    await rejoin(cluster, 1);
    expect(sentences(cluster)).toEqual(LOST);
    expect(cluster.story).toContainEqual(expect.stringContaining('broker 2: t-0 may have lost records'));
    expect(cluster.story).toContainEqual(expect.stringContaining('broker 1: t-0 lost offsets 2-4'));
  });

  test('is remembered through restarts, for an hour', async () => {
    const cluster = await elect(['c', 'd', 'e']);
    cluster.kill(3);
    cluster.kill(2);
    cluster.start(2);
    await untilLeader(cluster, 2);
    expect(sentences(cluster)).toEqual(UNKNOWN);
    await rejoin(cluster, 1);
    cluster.kill(1);
    cluster.start(3);
    await rejoin(cluster, 1);
    expect(sentences(cluster)).toEqual(LOST);
    const { clock } = cluster.get(1);
    const laterMs = clock.nowMs() + 60 * 60_000;
    clock.nowMs = () => laterMs;
    expect(sentences(cluster)).toEqual([]);
  });

  test('that has lost nothing is over when the former leader is back', async () => {
    const cluster = await elect([]);
    expect(sentences(cluster)).toEqual(UNKNOWN);
    await rejoin(cluster, 1);
    expect(sentences(cluster)).toEqual([]);
  });

  test('of the last leader after its crash is no loss', async () => {
    const cluster = await clusterOf();
    cluster.kill(2);
    await cluster.until('the ISR is 1', () => cluster.get(1).partition().isr.length === 1);
    await write(cluster, 1, ['c']);
    cluster.kill(1);
    cluster.start(1);
    await untilLeader(cluster, 1);
    expect(sentences(cluster)).toEqual([]);
  });
});

test('a tracker that throws fails no write, and keeps no replica from truncating', async () => {
  const cluster = await clusterOf();
  const fail = (): never => {
    throw new Error('the tracker is broken');
  };
  const { dataLoss } = cluster.get(1).replicaManager.replication;
  Object.assign(dataLoss, { recordEarlyAck: fail, recordTruncation: fail, metadataChanged: fail });
  cluster.separate(1, 2);
  await write(cluster, 1, ['c', 'd'], 1);
  cluster.isolate(1);
  await untilLeader(cluster, 2);
  await rejoin(cluster, 1);
  expect(cluster.get(1).values()).toEqual(['a', 'b']);
  expect(sentences(cluster)).toEqual([]);
});

describe.each(['kill', 'isolate'] as const)('a clean failover after %s', (failure) => {
  /** Broker 1 appends offsets 2-3, which broker 2 never gets. */
  async function failOver(cluster: ReplicaCluster, acks: number): Promise<void> {
    cluster.separate(1, 2);
    cluster.produce(cluster.get(1), ['c', 'd'], acks);
    cluster[failure](1);
    await untilLeader(cluster, 2);
    await rejoin(cluster, 1);
    expect(cluster.get(1).values()).not.toContain('c');
  }

  test('reports the lost records of acks=1', async () => {
    const cluster = await clusterOf();
    await failOver(cluster, 1);
    expect(sentences(cluster)).toEqual([expect.stringMatching(/^t-0 lost offsets 2-3 in a leader change: .*acks=1/)]);
  });

  test('does not report unacknowledged records, even behind replicated ones of acks=1', async () => {
    const cluster = await clusterOf();
    await write(cluster, 1, ['early'], 1);
    await cluster.run(5000);
    await failOver(cluster, -1);
    expect(sentences(cluster)).toEqual([]);
  });
});
