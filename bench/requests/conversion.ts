/** Measures the broker's CPU time for converting message format 1, beside Apache Kafka 3.9. The two take turns, after a warm-up. */
import { seededRandom } from '../../src/common/base/random.ts';
import { produceRequest, produceResponse } from '../../src/common/protocol/messages/00-produce.ts';
import { fetchRequest, fetchResponse } from '../../src/common/protocol/messages/01-fetch.ts';
import { metadataRequest, metadataResponse } from '../../src/common/protocol/messages/03-metadata.ts';
import { MessageCursor } from '../../src/common/records/message-sets/message.ts';
import { startKafka3 } from '../../test/support/kafka-3.ts';
import { messageSetOf, OLD_CODECS } from '../../test/support/message-sets.ts';
import { createTempDir, freePort, removeTempDir } from '../../test/support/processes.ts';
import { connectTo, type KafkaConnection, produceBatch } from '../../test/support/raw-client.ts';
import { until } from '../../test/support/wait.ts';
import { cpuSecondsDuring } from '../idle/idle-cpu.ts';
import { type Broker, hasApacheKafka, inTurns, type Row, startBroker } from '../support.ts';

const TOPIC = 'conversion';
const WARM_UP_ROUNDS = 5;
const REQUESTS = 400;
const SET_BYTES = 64_000;
const VALUE_BYTES = [100, 1000];

type Node = Pick<Broker, 'bootstrap' | 'pid' | 'stop'>;

async function startKafka(): Promise<Node> {
  const [directory, port] = [createTempDir(), await freePort()];
  const kafka = await startKafka3(directory, 'AAAAAAAAAAAAAAAAAAABAA', {
    'process.roles': 'broker,controller',
    'node.id': '1',
    listeners: `PLAINTEXT://127.0.0.1:${port},CONTROLLER://127.0.0.1:${port + 1}`,
    'controller.listener.names': 'CONTROLLER',
    'controller.quorum.voters': `1@127.0.0.1:${port + 1}`,
  });
  const stop = () => kafka.stop('SIGKILL').then(() => removeTempDir(directory));
  return { bootstrap: `127.0.0.1:${port}`, pid: kafka.child.pid ?? 0, stop };
}

async function createTopic({ bootstrap }: Node): Promise<void> {
  const connection = await connectTo(bootstrap);
  await connection.send(metadataRequest, metadataResponse, 1, { topics: [{ name: TOPIC }] });
  await until(
    'the topic accepts records',
    async () => (await produceBatch(connection, TOPIC, 0, ['']).catch(() => -1)) >= 0,
  );
  connection.close();
}

/** Returns the offset of the first message. */
async function produce(connection: KafkaConnection, records: Buffer): Promise<number> {
  const body = { acks: 1, timeoutMs: 10_000, topicData: [{ name: TOPIC, partitionData: [{ index: 0, records }] }] };
  const offsets: number[] = [];
  while (offsets.length < REQUESTS) {
    const result = (await connection.send(produceRequest, produceResponse, 2, body)).responses[0]
      ?.partitionResponses[0];
    if (result?.errorCode !== 0) throw new Error(`Produce has failed with ${result?.errorCode}`);
    offsets.push(result.baseOffset);
  }
  return Math.min(...offsets);
}

async function consume(connection: KafkaConnection, firstOffset: number): Promise<void> {
  for (let fetchOffset = firstOffset; ;) {
    const topics = [{ topic: TOPIC, partitions: [{ partition: 0, fetchOffset, partitionMaxBytes: 2 ** 20 }] }];
    const result = (await connection.send(fetchRequest, fetchResponse, 3, { topics })).responses[0]?.partitions[0];
    if (!result?.records?.length) throw new Error(`Fetch has no records, and the error ${result?.errorCode}`);
    for (const message = new MessageCursor(result.records); message.next();) fetchOffset = message.offset + 1;
    if (fetchOffset === result.highWatermark) return;
  }
}

/** The CPU time in ms for each MB of values. */
async function measure({ bootstrap, pid }: Node, records: Buffer): Promise<Record<'Produce v2' | 'Fetch v3', number>> {
  const connection = await connectTo(bootstrap);
  const cost = async (work: () => Promise<void>) =>
    ((await cpuSecondsDuring(pid, work)) * 1e9) / (REQUESTS * SET_BYTES);
  let firstOffset = 0;
  const producing = await cost(async () => {
    firstOffset = await produce(connection, records);
  });
  const fetching = await cost(() => consume(connection, firstOffset));
  connection.close();
  return { 'Produce v2': producing, 'Fetch v3': fetching };
}

export async function costOfConversion(runs: number): Promise<Row[]> {
  const ottla = await startBroker('ottla');
  const nodes = { ottla, kafka: hasApacheKafka ? await startKafka() : ottla };
  for (const node of Object.values(nodes)) await createTopic(node);
  const random = seededRandom(1);
  const rows: Row[] = [];
  for (const valueBytes of VALUE_BYTES) {
    const messages = Array.from({ length: SET_BYTES / valueBytes }, () => {
      const fields = Array.from({ length: valueBytes / 10 }, (_, i) => `"field${i}":${random.int(10_000)}`);
      return { key: null, value: fields.join().slice(0, valueBytes), timestamp: Date.now() };
    });
    for (const codec of OLD_CODECS) {
      const records = messageSetOf(1, codec, messages);
      const medians = await inTurns(runs, WARM_UP_ROUNDS, (system) => measure(nodes[system], records));
      for (const api of ['Produce v2', 'Fetch v3'] as const) {
        const name = `broker CPU for ${api}, values of ${valueBytes} bytes, codec ${codec}`;
        rows.push({ name, unit: 'ms/MB', ...medians((costs) => costs[api]), note: 'Kafka 3.9' });
      }
    }
  }
  for (const node of new Set(Object.values(nodes))) await node.stop();
  return rows;
}
