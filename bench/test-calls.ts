/** Measures `clear` and the delay of a wait, through the built library and by HTTP. */
import { Agent, request } from 'node:http';
import { createRequire } from 'node:module';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Broker, SuiteHelpers } from '../src/index.ts';
import { repository } from '../test/support/processes.ts';
import { median, percentile, type Row } from './support.ts';

const TOPICS = Array.from({ length: 20 }, (_, i) => `topic-${i}`);
const RECORDS = Array.from({ length: 10 }, (_, i) => `record ${i}`);
const ROUNDS_A_RUN = 10;

interface Front {
  readonly name: string;
  clear(reseed: boolean): Promise<unknown>;
  wait(topic: string): Promise<unknown>;
}

function libraryFront(broker: SuiteHelpers): Front {
  return {
    name: 'library',
    clear: (reseed) => broker.clear({ reseed }),
    wait: (topic) => broker.waitForRecords(topic, 1, { timeoutMs: 30_000 }),
  };
}

function httpFront({ url }: Broker, agent: Agent): Front {
  const send = (method: string, path: string, body = ''): Promise<void> =>
    new Promise((resolve, reject) => {
      const sent = request(`${url}/ottla/v1${path}`, { method, agent }, (response) => {
        const { statusCode } = response;
        response
          .resume()
          .on('end', () => (statusCode === 200 ? resolve() : reject(new Error(`${path}: ${statusCode}`))));
      });
      sent.on('error', reject).end(body);
    });
  return {
    name: 'HTTP',
    clear: (reseed) => send('POST', '/clear', JSON.stringify({ reseed })),
    wait: (topic) => send('GET', `/topics/${topic}/records?count=1&timeoutMs=30000`),
  };
}

async function rowOf(name: string, rounds: number, measure: (round: number) => Promise<number>): Promise<Row> {
  const times: number[] = [];
  for (let round = 0; round < rounds; round++) times.push(await measure(round));
  const ottla = median(times);
  return { name, unit: 'ms', ottla, note: `90th percentile ${percentile(times, 0.9).toFixed(1)}` };
}

async function timeOfClear(broker: Broker, front: Front, reseed: boolean): Promise<number> {
  for (const topic of TOPICS) await broker.produce(topic, RECORDS);
  const startedMs = performance.now();
  await front.clear(reseed);
  return performance.now() - startedMs;
}

/** The time counts from the acknowledgement of the record. Pauses of many lengths meet each phase of a wait. */
async function delayOfWait(
  broker: Broker,
  front: Front,
  topic: string,
  isLate: boolean,
  round: number,
): Promise<number> {
  if (!isLate) await broker.createTopic(topic);
  const ended = front.wait(topic).then(() => performance.now());
  await sleep(30 + ((round * 37) % 100));
  if (isLate) await broker.createTopic(topic);
  await broker.produce(topic, ['record']);
  const writtenMs = performance.now();
  return Math.max(0, (await ended) - writtenMs);
}

export async function testCalls(runs: number): Promise<Row[]> {
  const library: typeof import('../src/index.ts') = createRequire(join(repository, 'bench/'))('../dist/index.js');
  const rounds = runs * ROUNDS_A_RUN;
  const rows: Row[] = [];
  for (const isHttp of [false, true]) {
    const seed = { topics: TOPICS.map((name) => ({ name, records: RECORDS })) };
    const broker = await library.startBroker({ page: true, seed });
    const agent = new Agent({ keepAlive: true });
    const front = isHttp ? httpFront(broker, agent) : libraryFront(broker);
    const add = async (name: string, measure: (round: number) => Promise<number>) =>
      rows.push(await rowOf(`${name}, ${front.name}`, rounds, measure));
    try {
      await add('clear of 20 topics', () => timeOfClear(broker, front, false));
      await add('clear and reseed of 20 topics', () => timeOfClear(broker, front, true));
      await add('from a record to the end of its wait', (i) => delayOfWait(broker, front, `known-${i}`, false, i));
      await add('the same with a new topic', (i) => delayOfWait(broker, front, `late-${i}`, true, i));
    } finally {
      agent.destroy();
      await broker.close();
    }
  }
  return rows;
}
