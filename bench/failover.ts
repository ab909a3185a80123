/** Measures how long a partition takes no writes after its leader was killed. */

import { setTimeout as sleep } from 'node:timers/promises';
import { describeQuorumRequest, describeQuorumResponse } from '../src/common/protocol/messages/55-describe-quorum.ts';
import { connectTo, type KafkaConnection, produceBatch } from '../test/support/raw-client.ts';
import { until } from '../test/support/wait.ts';
import { inTurns, type Row } from './support.ts';
import { createTopic, leadersOf, startThreeBrokers, type ThreeBrokers, type Timeouts } from './three-brokers.ts';

/** Kafka's default for `broker.heartbeat.interval.ms`. */
const HEARTBEAT_MS = 2000;

async function activeController(connection: KafkaConnection): Promise<number> {
  const topics = [{ topicName: '__cluster_metadata', partitions: [{ partitionIndex: 0 }] }];
  const response = await connection.send(describeQuorumRequest, describeQuorumResponse, 1, { topics });
  return response.topics[0]?.partitions[0]?.leaderId ?? -1;
}

async function writesAgain(brokers: ThreeBrokers, survivor: string, topic: string, partition: number, dead: number) {
  try {
    const asked = await connectTo(survivor);
    const leader = (await leadersOf(asked, topic)).get(partition) ?? -1;
    asked.close();
    const address = brokers.nodes[leader - 1]?.address;
    if (leader === dead || address === undefined) return false;
    const to = await connectTo(address);
    await produceBatch(to, topic, partition, ['again']);
    to.close();
    return true;
  } catch {
    return false;
  }
}

/**
 * Kills the leader of a partition with SIGKILL. `isController` chooses whether it is also the active controller. Returns
 * the time in ms until a write with acks=all to the partition succeeds.
 */
export async function failover(brokers: ThreeBrokers, topic: string, isController: boolean): Promise<number> {
  const connection = await connectTo(brokers.nodes[0]?.address ?? '');
  const controller = await activeController(connection);
  const leaders = await leadersOf(connection, topic);
  connection.close();
  const chosen = [...leaders].find(([, leader]) => (leader === controller) === isController);
  if (chosen === undefined) throw new Error(`no partition to fail over: controller ${controller}, ${[...leaders]}`);
  const [partition, leader] = chosen;
  const survivor = brokers.nodes[leader % brokers.nodes.length]?.address ?? '';
  process.kill(brokers.nodes[leader - 1]?.pid ?? 0, 'SIGKILL');
  const killed = performance.now();
  await until('writes flow again', () => writesAgain(brokers, survivor, topic, partition, leader), 60_000);
  return performance.now() - killed;
}

export async function failoverTimes(runs: number, timeouts: Timeouts = 'kafka'): Promise<Row[]> {
  const rows: Row[] = [];
  for (const isController of [false, true]) {
    const times = await inTurns(runs, 0, async (system, round) => {
      const brokers = await startThreeBrokers(system, [], timeouts);
      try {
        const connection = await connectTo(brokers.nodes[0]?.address ?? '');
        await createTopic(connection, 'replicated', 3);
        connection.close();
        // A session counts from the last heartbeat. So the kills are spread evenly over the time between two heartbeats.
        await sleep((HEARTBEAT_MS * (round + 0.5)) / runs);
        return await failover(brokers, 'replicated', isController);
      } finally {
        await brokers.stop();
      }
    });
    const who = isController ? 'a leader that is the active controller' : 'a leader';
    rows.push({
      name: `kill -9 of ${who} until writes flow`,
      unit: 'ms',
      note: timeouts === 'kafka' ? "Kafka's timeouts" : 'defaults',
      ...times((ms) => ms),
    });
  }
  return rows;
}
