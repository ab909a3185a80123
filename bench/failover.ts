/** Measures how long a partition takes no writes after its leader was killed. */

import { setTimeout as sleep } from 'node:timers/promises';
import { describeQuorumRequest, describeQuorumResponse } from '../src/common/protocol/messages/55-describe-quorum.ts';
import { createKafka } from '../test/support/kafkajs.ts';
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

/** The times from the kill until a write with acks=all succeeds. */
interface FailoverTimes {
  /** For a client that retries every few milliseconds. */
  readonly pollingMs: number;
  /** For kafkajs with its default backoff. The application sends again when it gives up. */
  readonly kafkajsMs: number;
}

/**
 * Kills the leader of a partition with SIGKILL. `isController` chooses whether it is also the active controller.
 */
async function failover(brokers: ThreeBrokers, topic: string, isController: boolean): Promise<FailoverTimes> {
  const connection = await connectTo(brokers.nodes[0]?.address ?? '');
  const controller = await activeController(connection);
  const leaders = await leadersOf(connection, topic);
  connection.close();
  const chosen = [...leaders].find(([, leader]) => (leader === controller) === isController);
  if (chosen === undefined) throw new Error(`no partition to fail over: controller ${controller}, ${[...leaders]}`);
  const [partition, leader] = chosen;
  const survivor = brokers.nodes[leader % brokers.nodes.length]?.address ?? '';
  const producer = createKafka(brokers.nodes.map(({ address }) => address).join()).producer();
  const send = (): Promise<boolean> =>
    producer.send({ topic, messages: [{ partition, value: 'record' }] }).then(
      () => true,
      () => false,
    );
  await producer.connect();
  await until('kafkajs writes', send);
  process.kill(brokers.nodes[leader - 1]?.pid ?? 0, 'SIGKILL');
  const killed = performance.now();
  const msUntil = (write: () => Promise<boolean>): Promise<number> =>
    until('writes flow again', write, 60_000).then(() => performance.now() - killed);
  const [pollingMs, kafkajsMs] = await Promise.all([
    msUntil(() => writesAgain(brokers, survivor, topic, partition, leader)),
    msUntil(send),
  ]).finally(() => producer.disconnect());
  return { pollingMs, kafkajsMs };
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
      ...times(({ pollingMs }) => pollingMs),
    });
    rows.push({ name: 'the same for kafkajs', unit: 'ms', ...times(({ kafkajsMs }) => kafkajsMs) });
  }
  return rows;
}
