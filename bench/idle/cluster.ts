/** Measures what idle partitions cost three brokers: processor time, and the latency of one busy partition beside them. */

import { setTimeout as sleep } from 'node:timers/promises';
import { metadataRequest, metadataResponse } from '../../src/protocol/messages/03-metadata.ts';
import { connectTo, type KafkaConnection } from '../../test/support/raw-client.ts';
import { until } from '../../test/support/wait.ts';
import { createTopic } from '../failover.ts';
import { latencies } from '../latency.ts';
import { hasApacheKafka, median, type Row, type System, systems } from '../support.ts';
import { startThreeBrokers } from '../three-brokers.ts';
import { idleCost } from './idle-cpu.ts';

const PARTITIONS = 3000;
/** The time for the work that follows a creation, before the brokers count as idle. */
const SETTLE_MS = 10_000;

interface Measured {
  readonly aloneMs: number;
  readonly besideMs: number;
  readonly idleSeconds: number;
}

async function leaderOf(connection: KafkaConnection, name: string): Promise<number> {
  const { topics } = await connection.send(metadataRequest, metadataResponse, 9, { topics: [{ name }] });
  return topics[0]?.partitions[0]?.leaderId ?? -1;
}

async function meanLatencyMs(leader: string): Promise<number> {
  const found = await latencies(leader);
  return found.reduce((sum, ms) => sum + ms, 0) / found.length;
}

async function measure(system: System): Promise<Measured> {
  const brokers = await startThreeBrokers(system);
  try {
    const connection = await connectTo(brokers.nodes[0]?.address ?? '');
    await createTopic(connection, 'latency', 1);
    await until('the partition has a leader', async () => (await leaderOf(connection, 'latency')) > 0);
    const leader = brokers.nodes[(await leaderOf(connection, 'latency')) - 1]?.address ?? '';
    // The first round lets both systems compile their code.
    await meanLatencyMs(leader);
    const aloneMs = await meanLatencyMs(leader);
    await createTopic(connection, 'idle', PARTITIONS);
    connection.close();
    await sleep(SETTLE_MS);
    const { cpuSeconds } = await idleCost(brokers.nodes.map(({ pid }) => pid));
    return { aloneMs, besideMs: await meanLatencyMs(leader), idleSeconds: cpuSeconds };
  } finally {
    await brokers.stop();
  }
}

export async function idleCluster(runs: number): Promise<Row[]> {
  const found: Record<System, Measured[]> = { ottla: [], kafka: [] };
  for (let i = 0; i < runs; i++) for (const system of systems) found[system].push(await measure(system));
  const both = (pick: (measured: Measured) => number): Pick<Row, 'ottla' | 'kafka'> => ({
    ottla: median(found.ottla.map(pick)),
    kafka: hasApacheKafka ? median(found.kafka.map(pick)) : undefined,
  });
  const growth = both(({ aloneMs, besideMs }) => besideMs / aloneMs);
  return [
    {
      name: `idle CPU in 20 s, three brokers, ${PARTITIONS} partitions with 3 replicas`,
      unit: 's',
      ...both((m) => m.idleSeconds),
      goal: { atMost: 0.1 },
    },
    {
      name: 'mean latency of one partition, acks=all, alone',
      unit: 'ms',
      ...both((m) => m.aloneMs),
      goal: { atMost: 1 / 3 },
    },
    { name: 'the same beside the idle partitions', unit: 'ms', ...both((m) => m.besideMs) },
    {
      name: 'beside them, divided by alone',
      unit: 'ratio',
      ...growth,
      note: `${growth.ottla <= 1.3 ? 'met' : 'MISSED'} (at most 1.3)`,
    },
  ];
}
