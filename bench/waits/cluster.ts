/** Measures how long writes with acks=all wait on three brokers: for a new partition, and for a killed node. */
import { setTimeout as sleep } from 'node:timers/promises';
import { connectTo, type KafkaConnection, produceBatch } from '../../test/support/raw-client.ts';
import { failoverTimes } from '../failover.ts';
import { inTurns, median, type Row, type System } from '../support.ts';
import { createTopic, leadersOf, startThreeBrokers } from '../three-brokers.ts';

const TOPICS = 21;
const LEADER_TIMEOUT_MS = 30_000;

/** Returns the connection to the broker that knows that it leads the topic's only partition. */
async function leaderOf(connections: readonly KafkaConnection[], topic: string): Promise<KafkaConnection> {
  for (const deadlineMs = performance.now() + LEADER_TIMEOUT_MS; performance.now() < deadlineMs; await sleep(1))
    for (const [i, connection] of connections.entries())
      if ((await leadersOf(connection, topic)).get(0) === i + 1) return connection;
  throw new Error(`${topic} gets no leader`);
}

/** Kafka's leader rejects writes until it has created the log. */
async function writeMs(leader: KafkaConnection, topic: string): Promise<number> {
  for (const startMs = performance.now(); ; await sleep(1)) {
    try {
      await produceBatch(leader, topic, 0, ['record']);
      return performance.now() - startMs;
    } catch (error) {
      if (performance.now() - startMs > LEADER_TIMEOUT_MS) throw error;
    }
  }
}

async function firstWrites(system: System): Promise<{ firstMs: number; secondMs: number }> {
  const brokers = await startThreeBrokers(system, [], 'own');
  try {
    const connections = await Promise.all(brokers.nodes.map(({ address }) => connectTo(address)));
    const admin = await connectTo(brokers.nodes[0]?.address ?? '');
    const [first, second]: [number[], number[]] = [[], []];
    for (let i = 0; i < TOPICS; i++) {
      await createTopic(admin, `new-${i}`, 1);
      const leader = await leaderOf(connections, `new-${i}`);
      for (const times of [first, second]) times.push(await writeMs(leader, `new-${i}`));
    }
    return { firstMs: median(first), secondMs: median(second) };
  } finally {
    await brokers.stop();
  }
}

export async function clusterWaits(runs: number): Promise<Row[]> {
  const writes = await inTurns(runs, 0, firstWrites);
  return [
    ...(await failoverTimes(runs, 'own')),
    { name: 'first write to a new partition', unit: 'ms', ...writes(({ firstMs }) => firstMs) },
    { name: 'second write', unit: 'ms', ...writes(({ secondMs }) => secondMs) },
    { name: 'first write against the second', unit: 'times', ...writes(({ firstMs, secondMs }) => firstMs / secondMs) },
  ];
}
