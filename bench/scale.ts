/** Measures ottla with many partitions and many connections. Apache Kafka is not measured. */
import { apiVersionsRequest, apiVersionsResponse } from '../src/protocol/messages/18-api-versions.ts';
import { createTopicsRequest, createTopicsResponse } from '../src/protocol/messages/19-create-topics.ts';
import { removeFolder, temporaryFolder } from '../test/support/processes.ts';
import { connectTo, type KafkaConnection } from '../test/support/raw-client.ts';
import { IDLE_MS, idleCost } from './idle/idle-cpu.ts';
import { type Row, startBroker } from './support.ts';

const PARTITIONS = 5000;
const CONNECTION_COUNTS = [1000, 10_000];
/** The number of connections that are opened at once. More would overflow the kernel's queue of a listener. */
const WAVE = 250;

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

export async function manyConnections(): Promise<Row[]> {
  const rows: Row[] = [];
  for (const count of CONNECTION_COUNTS) rows.push(...(await connectionRows(count)));
  return rows;
}

async function connectionRows(count: number): Promise<Row[]> {
  const broker = await startBroker('ottla');
  const before = broker.residentMiB();
  const started = performance.now();
  const connections: KafkaConnection[] = [];
  while (connections.length < count) {
    const wave = await Promise.all(Array.from({ length: WAVE }, () => connectTo(broker.bootstrap)));
    await Promise.all(wave.map((connection) => connection.send(apiVersionsRequest, apiVersionsResponse, 2, {})));
    connections.push(...wave);
  }
  const openMs = performance.now() - started;
  const again = performance.now();
  await Promise.all(connections.map((connection) => connection.send(apiVersionsRequest, apiVersionsResponse, 2, {})));
  const roundMs = performance.now() - again;
  const grown = broker.residentMiB() - before;
  const idle = await idleCost([broker.pid]);
  for (const connection of connections) connection.close();
  await broker.stop();
  return [
    { name: `open ${count} connections and ask each for ApiVersions`, unit: 'ms', ottla: openMs },
    { name: `a round of ${count} requests over them`, unit: 'ms', ottla: roundMs },
    { name: `memory of ${count} connections`, unit: 'MiB', ottla: grown },
    { name: `idle CPU in ${IDLE_MS / 1000} s with ${count} connections`, unit: 'ms', ottla: idle.cpuSeconds * 1000 },
  ];
}
