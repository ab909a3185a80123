/**
 * Measures what HTTP clients get and cost: the page in a real browser, the metrics and the schema registry. Apache Kafka has
 * none of them, so there is no comparison.
 */
import { Agent, request } from 'node:http';
import { join } from 'node:path';
import type { Browser } from 'playwright-core';
import { createTopicsRequest, createTopicsResponse } from '../src/common/protocol/messages/19-create-topics.ts';
import { ProducerHistory } from '../src/server/broker/diagnostics/producer-history.ts';
import type { ConnectionInfo } from '../src/server/broker/listeners/connection-info.ts';
import type { Partition } from '../src/server/broker/partitions/partition.ts';
import { openPage, startBrowser } from '../test/support/browser.ts';
import { repository, run } from '../test/support/processes.ts';
import { connectTo, produceBatch } from '../test/support/raw-client.ts';
import { againstOtherClone, OTHER_CLONE } from './other-clone.ts';
import { type Broker, median, type Row, startBroker } from './support.ts';

const RECORD_BYTES = 1000;
const RECORDS = 300_000;
const SMALL_WRITES = 40_000;
const LOOKUP_CONNECTIONS = 8;
const LOOKUP_MS = 3000;
/** The first screen is complete when it shows a record with this text. */
const MARK = 'a-live-record';

type Stop = () => unknown;

const urlOf = ({ bootstrap }: Broker): string => `http://${bootstrap}`;

const wait = (ms: number): Promise<void> => new Promise((resolve) => setTimeout(resolve, ms));

async function createTopic(broker: Broker, name: string): Promise<void> {
  const connection = await connectTo(broker.bootstrap);
  const topics = [{ name, numPartitions: 1, replicationFactor: 1 }];
  await connection.send(createTopicsRequest, createTopicsResponse, 5, { topics, timeoutMs: 10_000 });
  connection.close();
}

/** Writes a record every 20 ms, like a small application. */
async function writeLiveRecords(broker: Broker): Promise<Stop> {
  await createTopic(broker, 'live');
  const connection = await connectTo(broker.bootstrap);
  let count = 0;
  // The last record may have no answer when the connection closes.
  const write = (): void => void produceBatch(connection, 'live', 0, [`${MARK} ${count++}`]).catch(() => {});
  const timer = setInterval(write, 20);
  await wait(500);
  return () => {
    clearInterval(timer);
    connection.close();
  };
}

// It runs in the browser. The time begins with the request, and ends with the frame that shows the record.
const NOTE_FIRST_SCREEN = `
  new MutationObserver((_, observer) => {
    const text = location.pathname === '/healthz' ? 'ok' : '${MARK}';
    const isShown = location.pathname === '/flow' ? document.querySelector('.flow-box') : document.body?.textContent.includes(text);
    if (!isShown) return;
    observer.disconnect();
    requestAnimationFrame(() => {
      const { dataset } = document.documentElement;
      dataset.shownMs = performance.now();
      scheduler.postTask(() => { dataset.paintedMs = performance.now(); }, { priority: 'user-blocking' });
    });
  }).observe(document, { childList: true, subtree: true, characterData: true });`;

/** The time from the request of an address until the browser, with an empty cache, shows its first content. */
async function timeToShow(browser: Browser, url: string, end: 'shown' | 'painted' = 'shown'): Promise<number> {
  const context = await browser.newContext();
  const page = await context.newPage();
  await page.addInitScript(NOTE_FIRST_SCREEN);
  // A person types the address into a tab that has been open for a while.
  await wait(500);
  await page.goto(url);
  const shownMs = Number(await page.locator(`html[data-${end}-ms]`).getAttribute(`data-${end}-ms`));
  await context.close();
  return shownMs;
}

/** Each page is the first one of a new broker. A page with one word shows how much of the time is the browser's. */
async function firstScreen(browser: Browser, runs: number): Promise<Row[]> {
  const pages: number[] = [];
  const words: number[] = [];
  for (let i = 0; i < Math.max(runs, 5); i++) {
    const broker = await startBroker('ottla');
    const stopWriting = await writeLiveRecords(broker);
    pages.push(await timeToShow(browser, urlOf(broker)));
    words.push(await timeToShow(browser, `${urlOf(broker)}/healthz`));
    stopWriting();
    await broker.stop();
  }
  return [
    { name: 'request to the first screen with live records', unit: 'ms', ottla: median(pages) },
    { name: 'the same for a page with one word', unit: 'ms', ottla: median(words) },
  ];
}

/** Measures on a new broker of a clone. */
function onNewBroker(measure: (broker: Broker) => Promise<number>): (clone: string) => Promise<number> {
  return async (clone) => {
    const broker = await startBroker('ottla', { clone });
    return measure(broker).finally(() => broker.stop());
  };
}

/** The flow as the first page of a new broker. It is complete when it shows its boxes. */
async function firstFlow(browser: Browser, runs: number): Promise<Row> {
  const times: number[] = [];
  for (let i = 0; i < Math.max(runs, 3); i++) {
    const broker = await startBroker('ottla');
    const stopWriting = await writeLiveRecords(broker);
    times.push(await timeToShow(browser, `${urlOf(broker)}/flow`));
    stopWriting();
    await broker.stop();
  }
  return { name: 'request to the picture of the flow', unit: 'ms', ottla: median(times) };
}

/** The work for the page that a broker does also when nobody watches: it notes the writer of each batch. */
function noteOfWriter(): Row {
  const batches = 5_000_000;
  const history = new ProducerHistory();
  const partition = { topicId: 'a' } as Partition;
  const write = { clientId: 'a', connection: {} as ConnectionInfo, receivedAtMs: 0.5 };
  const before = process.cpuUsage();
  for (let offset = 0; offset < batches; offset++) history.record(partition, offset, offset + 1, write);
  const { user, system } = process.cpuUsage(before);
  return {
    name: 'unwatched broker: noting the writer of a batch',
    unit: 'ns',
    ottla: ((user + system) * 1000) / batches,
  };
}

/** Somebody who watches a broker while it works. */
interface Watcher {
  readonly name: string;
  readonly start: (broker: Broker) => Promise<Stop>;
}

/** Reads the answer of a path until it is stopped, and throws the data away. */
async function readStream(broker: Broker, path: string): Promise<Stop> {
  const controller = new AbortController();
  const response = await fetch(`${urlOf(broker)}${path}`, { signal: controller.signal });
  const read = async (): Promise<void> => {
    for await (const _ of response.body ?? []);
  };
  read().catch(() => {});
  return () => controller.abort();
}

const WATCHERS: readonly Watcher[] = [
  {
    name: 'the page in a browser on this machine',
    start: async (broker) => {
      const browser = await startBrowser();
      await openPage(browser, urlOf(broker));
      return () => browser.close();
    },
  },
  { name: 'the page elsewhere', start: (broker) => readStream(broker, '/_/records/live?q=') },
  {
    name: 'a scrape of the metrics each second',
    start: async (broker) => {
      const scrape = async (): Promise<void> => void (await (await fetch(`${urlOf(broker)}/metrics`)).text());
      await scrape();
      const timer = setInterval(() => void scrape(), 1000);
      return () => clearInterval(timer);
    },
  },
];

const FLOW_WATCHERS: readonly Watcher[] = [
  { name: 'the flow open elsewhere', start: (broker) => readStream(broker, '/_/flow/live') },
  {
    name: 'the flow closed again',
    start: async (broker) => {
      const stop = await readStream(broker, '/_/flow/live');
      await wait(1500);
      stop();
      return () => {};
    },
  },
];

/** Writes records as fast as possible. Returns the throughput in MB/s and the processor time of the broker in s. */
async function produce(broker: Broker): Promise<{ speed: number; cpu: number }> {
  const cpuBefore = broker.cpuSeconds();
  const { stdout, stderr } = await run(
    process.execPath,
    [
      ...[join(repository, 'bin/kafka-producer-perf-test'), '--bootstrap-server', broker.bootstrap, '--topic', 'load'],
      ...['--num-records', String(RECORDS), '--record-size', String(RECORD_BYTES), '--throughput', '-1'],
    ],
    { timeoutMs: 300_000 },
  );
  const speed = Number([...stdout.matchAll(/\(([\d.]+) MB\/sec\)/g)].at(-1)?.[1]);
  if (!(speed > 0)) throw new Error(`the producer failed: ${stderr}`);
  return { speed, cpu: broker.cpuSeconds() - cpuBefore };
}

/** The throughput with a watcher, divided by the one without. Both take turns. */
async function watched(runs: number, { name, start }: Watcher): Promise<Row[]> {
  const broker = await startBroker('ottla');
  await createTopic(broker, 'load');
  await produce(broker);
  const speeds: number[] = [];
  const cpus: number[] = [];
  for (let i = 0; i < runs; i++) {
    const without = await produce(broker);
    const stop = await start(broker);
    const during = await produce(broker).finally(stop);
    speeds.push(during.speed / without.speed);
    cpus.push(during.cpu / without.cpu);
  }
  await broker.stop();
  return [
    { name: `throughput with ${name}, relative`, unit: 'ratio', ottla: median(speeds) },
    { name: `processor time of the broker with ${name}, relative`, unit: 'ratio', ottla: median(cpus) },
  ];
}

/** Sends a request to the registry and waits for the whole answer. */
function call(agent: Agent, url: string, method = 'GET', body = ''): Promise<void> {
  return new Promise((resolve, reject) => {
    const headers = { 'Content-Type': 'application/vnd.schemaregistry.v1+json' };
    const sent = request(url, { agent, method, headers }, (response) => {
      if (response.statusCode !== 200) reject(new Error(`${method} ${url}: status ${response.statusCode}`));
      response.resume().once('end', resolve);
    });
    sent.once('error', reject).end(body);
  });
}

async function registryLookups(runs: number): Promise<Row> {
  const broker = await startBroker('ottla');
  const agent = new Agent({ keepAlive: true, maxSockets: LOOKUP_CONNECTIONS });
  const schema = JSON.stringify({ schema: '{"type":"record","name":"Order","fields":[{"name":"id","type":"long"}]}' });
  await call(agent, `${urlOf(broker)}/subjects/orders-value/versions`, 'POST', schema);
  const rates: number[] = [];
  for (let i = 0; i <= runs; i++) {
    let count = 0;
    const started = performance.now();
    const work = Array.from({ length: LOOKUP_CONNECTIONS }, async () => {
      for (; performance.now() - started < LOOKUP_MS; count++) await call(agent, `${urlOf(broker)}/schemas/ids/1`);
    });
    await Promise.all(work);
    // The first round only warms up.
    if (i > 0) rates.push(count / ((performance.now() - started) / 1000));
  }
  agent.destroy();
  await broker.stop();
  return {
    name: `GET /schemas/ids/1 over ${LOOKUP_CONNECTIONS} connections`,
    unit: 'requests/s',
    ottla: median(rates),
    note: 'one Node.js process is the client',
  };
}

/** The memory of a broker before its first HTTP client, and while a browser shows live records. */
async function memoryOfPage(browser: Browser, runs: number): Promise<Row[]> {
  const before: number[] = [];
  const open: number[] = [];
  for (let i = 0; i < runs; i++) {
    const broker = await startBroker('ottla');
    const stopWriting = await writeLiveRecords(broker);
    before.push(broker.residentMiB());
    const page = await openPage(browser, urlOf(broker));
    await wait(10_000);
    open.push(broker.residentMiB());
    await page.close();
    stopWriting();
    await broker.stop();
  }
  return [
    { name: 'resident memory before the first HTTP client', unit: 'MiB', ottla: median(before) },
    { name: 'resident memory after 10 s with the page open', unit: 'MiB', ottla: median(open) },
  ];
}

export async function firstScreenAlone(runs: number): Promise<Row[]> {
  const browser = await startBrowser();
  const row = { name: 'request to the painted first screen with live records', unit: 'ms' };
  const measure = async (broker: Broker): Promise<number> => {
    const stopWriting = await writeLiveRecords(broker);
    // One clone may lay out the page before the frame and the other within it, so the frame's own work counts here.
    return timeToShow(browser, urlOf(broker), 'painted').finally(stopWriting);
  };
  const rows =
    OTHER_CLONE === undefined
      ? firstScreen(browser, runs)
      : againstOtherClone(OTHER_CLONE, runs, row, onNewBroker(measure));
  return rows.finally(() => browser.close());
}

/** The processor time for a Produce request of one record. The notes for the page are made per request, so they weigh most here. */
async function costOfSmallWrite(broker: Broker): Promise<number> {
  await createTopic(broker, 'load');
  const connection = await connectTo(broker.bootstrap);
  const write = async (requestCount: number): Promise<void> => {
    for (let i = 0; i < requestCount; i += 100)
      await Promise.all(Array.from({ length: 100 }, () => produceBatch(connection, 'load', 0, ['a'])));
  };
  await write(SMALL_WRITES / 2);
  const before = broker.cpuSeconds();
  await write(SMALL_WRITES);
  connection.close();
  return ((broker.cpuSeconds() - before) * 1e6) / SMALL_WRITES;
}

export async function pageAndFriends(runs: number): Promise<Row[]> {
  const rows: Row[] = [];
  const browser = await startBrowser();
  try {
    rows.push(...(await memoryOfPage(browser, runs)));
  } finally {
    await browser.close();
  }
  rows.push(await registryLookups(runs));
  for (const watcher of WATCHERS) rows.push(...(await watched(runs, watcher)));
  return rows;
}

export async function flow(runs: number): Promise<Row[]> {
  const unwatched = { name: 'unwatched broker: processor time for a small Produce', unit: 'µs' };
  if (OTHER_CLONE !== undefined)
    return [noteOfWriter(), ...(await againstOtherClone(OTHER_CLONE, runs, unwatched, onNewBroker(costOfSmallWrite)))];
  const browser = await startBrowser();
  const rows = [await firstFlow(browser, runs).finally(() => browser.close()), noteOfWriter()];
  for (const watcher of FLOW_WATCHERS) rows.push(...(await watched(runs, watcher)));
  return rows;
}
