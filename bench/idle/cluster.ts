/** Measures what idle partitions cost three brokers: processor time, and the latency of one busy partition beside them. */

import { connectTo } from '../../test/support/raw-client.ts';
import { until } from '../../test/support/wait.ts';
import { latencies } from '../latency.ts';
import { inTurns, type Row, type System } from '../support.ts';
import { createTopic, leadersOf, startThreeBrokers, untilLogsExist } from '../three-brokers.ts';
import { idleCost, untilQuiet } from './idle-cpu.ts';

const PARTITIONS = 3000;

interface Measured {
  readonly aloneMs: number;
  readonly besideMs: number;
  readonly idleSeconds: number;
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
    const leaderId = async (): Promise<number> => (await leadersOf(connection, 'latency')).get(0) ?? -1;
    await until('the partition has a leader', async () => (await leaderId()) > 0);
    const leader = brokers.nodes[(await leaderId()) - 1]?.address ?? '';
    // The first round lets both systems compile their code.
    await meanLatencyMs(leader);
    const aloneMs = await meanLatencyMs(leader);
    await createTopic(connection, 'idle', PARTITIONS);
    connection.close();
    await untilLogsExist(brokers, 'idle', PARTITIONS);
    const pids = brokers.nodes.map(({ pid }) => pid);
    await untilQuiet(pids);
    const { cpuSeconds } = await idleCost(pids);
    return { aloneMs, besideMs: await meanLatencyMs(leader), idleSeconds: cpuSeconds };
  } finally {
    await brokers.stop();
  }
}

export async function idleCluster(runs: number): Promise<Row[]> {
  const both = await inTurns(runs, 0, measure);
  const growth = both(({ aloneMs, besideMs }) => besideMs / aloneMs);
  return [
    {
      name: `idle CPU in 20 s, three brokers, ${PARTITIONS} partitions with 3 replicas`,
      unit: 's',
      ...both((m) => m.idleSeconds),
    },
    {
      name: 'mean latency of one partition, acks=all, alone',
      unit: 'ms',
      ...both((m) => m.aloneMs),
    },
    { name: 'the same beside the idle partitions', unit: 'ms', ...both((m) => m.besideMs) },
    {
      name: 'beside them, divided by alone',
      unit: 'ratio',
      ...growth,
    },
  ];
}
