/** Measures many partitions (ottla alone) and many connections. */
import { apiVersionsRequest, apiVersionsResponse } from '../src/common/protocol/messages/18-api-versions.ts';
import { createTopicsRequest, createTopicsResponse } from '../src/common/protocol/messages/19-create-topics.ts';
import { createTempDir, removeTempDir } from '../test/support/processes.ts';
import { connectTo, type KafkaConnection } from '../test/support/raw-client.ts';
import { timed } from './coordinators/harness.ts';
import { IDLE_MS, idleCost } from './idle/idle-cpu.ts';
import { inTurns, median, type Row, type System, startBroker } from './support.ts';

const PARTITIONS = 5000;
const MOST_CONNECTIONS = 10_000;
const CONNECTION_COUNTS = [1000, MOST_CONNECTIONS];
/** The number of connections that are opened at once. More would overflow the queue of Kafka's listener, which holds 50. */
const WAVE = 50;

export async function manyPartitions(): Promise<Row[]> {
  const directory = createTempDir();
  let broker = await startBroker('ottla', { directory });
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
  await broker.stop({ keepDirectory: true });
  broker = await startBroker('ottla', { directory });
  const cleanMs = broker.startMs;
  await broker.stop({ signal: 'SIGKILL', keepDirectory: true });
  broker = await startBroker('ottla', { directory });
  const uncleanMs = broker.startMs;
  await broker.stop();
  removeTempDir(directory);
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

async function measureConnections(system: System, count: number, runs: number) {
  const broker = await startBroker(system);
  const connections: KafkaConnection[] = [];
  try {
    const beforeMiB = broker.residentMiB();
    const open = await timed(broker, async () => {
      while (connections.length < count) {
        const wave = await Promise.all(Array.from({ length: WAVE }, () => connectTo(broker.bootstrap)));
        connections.push(...wave);
        await requestOnEach(wave);
      }
    });
    const roundsMs: number[] = [];
    while (roundsMs.length < runs) roundsMs.push((await timed(broker, () => requestOnEach(connections))).wallMs);
    const grownMiB = broker.residentMiB() - beforeMiB;
    const idleMs = count === MOST_CONNECTIONS ? (await idleCost([broker.pid])).cpuSeconds * 1000 : 0;
    return { openMs: open.wallMs, roundMs: median(roundsMs), grownMiB, idleMs };
  } finally {
    await broker.stop({ signal: 'SIGKILL' });
    for (const connection of connections) connection.close();
  }
}

// One system runs at a time, because a process can often have only 20,000 open files.
async function connectionRows(count: number, runs: number): Promise<Row[]> {
  const both = await inTurns(1, 0, (system) => measureConnections(system, count, runs));
  const idle = {
    name: `idle CPU in ${IDLE_MS / 1000} s with ${count} connections`,
    unit: 'ms',
    ...both((m) => m.idleMs),
  };
  return [
    { name: `open ${count} connections and ask each for ApiVersions`, unit: 'ms', ...both((m) => m.openMs) },
    { name: `a round of ${count} requests over them`, unit: 'ms', ...both((m) => m.roundMs) },
    { name: `memory of ${count} connections`, unit: 'MiB', ...both((m) => m.grownMiB) },
    ...(count === MOST_CONNECTIONS ? [idle] : []),
  ];
}
