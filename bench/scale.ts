/** Measures many partitions (ottla alone) and many connections. */
import { apiVersionsRequest, apiVersionsResponse } from '../src/protocol/messages/18-api-versions.ts';
import { createTopicsRequest, createTopicsResponse } from '../src/protocol/messages/19-create-topics.ts';
import { removeFolder, temporaryFolder } from '../test/support/processes.ts';
import { connectTo, type KafkaConnection } from '../test/support/raw-client.ts';
import { timed } from './coordinators/harness.ts';
import { IDLE_MS, idleCost } from './idle/idle-cpu.ts';
import { type Broker, median, type Row, startBroker, systems } from './support.ts';

const PARTITIONS = 5000;
const CONNECTION_COUNTS = [1000, 10_000];
/** The number of connections that are opened at once. More would overflow the queue of Kafka's listener, which holds 50. */
const WAVE = 50;

export async function manyPartitions(): Promise<Row[]> {
  const folder = temporaryFolder();
  let broker = await startBroker('ottla', { folder });
  const before = broker.residentMiB();
  const connection = await connectTo(broker.bootstrap);
  const started = performance.now();
  for (let i = 0; i < 10; i++) {
    const topics = [{ name: `many-${i}`, numPartitions: PARTITIONS / 10, replicationFactor: 1 }];
    const response = await connection.send(createTopicsRequest, createTopicsResponse, 5, { topics, timeoutMs: 60_000 });
    if (response.topics[0]?.errorCode !== 0) throw new Error(`creating failed with ${response.topics[0]?.errorCode}`);
  }
  const createMs = performance.now() - started;
  connection.close();
  const grown = broker.residentMiB() - before;
  await broker.stop({ keepFolder: true });
  broker = await startBroker('ottla', { folder });
  const cleanMs = broker.startMs;
  await broker.stop({ signal: 'SIGKILL', keepFolder: true });
  broker = await startBroker('ottla', { folder });
  const uncleanMs = broker.startMs;
  await broker.stop();
  removeFolder(folder);
  return [
    { name: `create ${PARTITIONS} partitions`, unit: 'ms', ottla: createMs },
    { name: `memory of ${PARTITIONS} partitions`, unit: 'MiB', ottla: grown },
    { name: `restart with ${PARTITIONS} partitions, clean`, unit: 'ms', ottla: cleanMs },
    { name: `restart with ${PARTITIONS} partitions, after kill -9`, unit: 'ms', ottla: uncleanMs },
  ];
}

export async function manyConnections(runs: number): Promise<Row[]> {
  const rows: Row[] = [];
  for (const count of CONNECTION_COUNTS) rows.push(...(await connectionRows(count, runs)));
  return rows;
}

function requestOnEach(connections: readonly KafkaConnection[]): Promise<unknown> {
  return Promise.all(connections.map((connection) => connection.send(apiVersionsRequest, apiVersionsResponse, 2, {})));
}

async function openConnections(broker: Broker, count: number, runs: number) {
  const beforeMiB = broker.residentMiB();
  const connections: KafkaConnection[] = [];
  const open = await timed(broker, async () => {
    while (connections.length < count) {
      const wave = await Promise.all(Array.from({ length: WAVE }, () => connectTo(broker.bootstrap)));
      await requestOnEach(wave);
      connections.push(...wave);
    }
  });
  const roundsMs: number[] = [];
  while (roundsMs.length < runs) roundsMs.push((await timed(broker, () => requestOnEach(connections))).wallMs);
  return { openMs: open.wallMs, roundMs: median(roundsMs), grownMiB: broker.residentMiB() - beforeMiB };
}

async function connectionRows(count: number, runs: number): Promise<Row[]> {
  const brokers: Broker[] = [];
  try {
    const measured = [];
    for (const system of systems) {
      const broker = await startBroker(system);
      brokers.push(broker);
      measured.push(await openConnections(broker, count, runs));
    }
    const idle = await Promise.all(brokers.map(({ pid }) => idleCost([pid])));
    const row = (name: string, unit: string, [ottla = Number.NaN, kafka]: number[]): Row => ({
      name,
      unit,
      ottla,
      kafka,
    });
    const openMs = measured.map((m) => m.openMs);
    const roundMs = measured.map((m) => m.roundMs);
    const grownMiB = measured.map((m) => m.grownMiB);
    const idleMs = idle.map(({ cpuSeconds }) => cpuSeconds * 1000);
    return [
      row(`open ${count} connections and ask each for ApiVersions`, 'ms', openMs),
      row(`a round of ${count} requests over them`, 'ms', roundMs),
      row(`memory of ${count} connections`, 'MiB', grownMiB),
      row(`idle CPU in ${IDLE_MS / 1000} s with ${count} connections`, 'ms', idleMs),
    ];
  } finally {
    // This also closes the connections.
    for (const broker of brokers) await broker.stop({ signal: 'SIGKILL' });
  }
}
