/** Measures `ottla wait` and `records` by HTTP on large topics: their time, their memory, and the waits of another client. */
import { spawn } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { readFileSync, writeFileSync } from 'node:fs';
import { get, type IncomingMessage } from 'node:http';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { metadataRequest, metadataResponse } from '../../src/common/protocol/messages/03-metadata.ts';
import { type FillOptions, fillTopic } from '../../test/support/filled-topic.ts';
import { repository } from '../../test/support/processes.ts';
import { connectTo } from '../../test/support/raw-client.ts';
import { type Broker, median, type Row, startBroker } from '../support.ts';

interface Shape extends Pick<FillOptions, 'partitions' | 'recordsInBatch' | 'codec'> {
  readonly name: string;
  readonly valueBytes: number;
}

const LARGE: Shape = { name: 'records of 10 kB', partitions: 1, valueBytes: 10_000, recordsInBatch: 10 };
const SHAPES: readonly Shape[] = [
  LARGE,
  { name: 'records of 100 bytes', partitions: 3, valueBytes: 100, recordsInBatch: 1000 },
  { name: '1 kB in 500 partitions, lz4', partitions: 500, valueBytes: 1000, recordsInBatch: 25, codec: 'lz4' },
];
const SLOW_READERS = 8;
const SLOW_SECONDS = 4;
const TEXT = Buffer.from(randomBytes(1 << 20).toString('hex'));

/** A row of one run. */
type Figure = readonly [name: string, unit: string, value: number];

const peakMiB = (pid: number): number =>
  Number(/VmHWM:\s+(\d+)/.exec(readFileSync(`/proc/${pid}/status`, 'utf8'))?.[1]) / 1024;

/** The records of all partitions take turns in time, as with keys. The broker is started again, so that its peak is the read's. */
async function brokerWith({ valueBytes, ...shape }: Shape, megabytes: number): Promise<Broker> {
  const first = await startBroker('ottla', { options: ['--topic', `t:${shape.partitions}`] });
  const startMs = Date.now();
  await fillTopic(first.bootstrap, 't', {
    ...shape,
    batches: (megabytes * 1e6) / valueBytes / shape.recordsInBatch,
    record(batch, i) {
      const at = ((batch * shape.recordsInBatch + i) * valueBytes) % (TEXT.length - valueBytes);
      return [TEXT.subarray(at, at + valueBytes), startMs + Math.floor(batch / shape.partitions) * 1000 + i];
    },
  });
  await first.stop({ keepDirectory: true });
  return startBroker('ottla', { directory: first.directory });
}

async function wait({ bootstrap, directory }: Broker, name: string, ...more: string[]): Promise<Figure[]> {
  const reporter = join(directory, 'peak.cjs');
  // The peak that Linux reports to `resourceUsage` starts at the size of the parent.
  writeFileSync(
    reporter,
    `process.on('exit', () => console.error(require('fs').readFileSync('/proc/self/status', 'utf8')));`,
  );
  const line = ['wait', '--bootstrap-server', bootstrap, '--topic', 't', '--count', '0', ...more];
  const started = performance.now();
  const child = spawn(process.execPath, ['-r', reporter, join(repository, 'bin/ottla'), ...line]);
  child.stdout.resume();
  const [stderr, [code]] = await Promise.all([child.stderr.toArray(), once(child, 'close')]);
  if (code !== 0) throw new Error(`${name} ended with ${code}: ${stderr.join('')}`);
  return [
    [`${name}: time`, 's', (performance.now() - started) / 1000],
    [`${name}: peak memory`, 'MiB', Number(/VmHWM:\s+(\d+)/.exec(stderr.join(''))?.[1]) / 1024],
  ];
}

async function askForRecords({ bootstrap }: Broker): Promise<IncomingMessage> {
  const [response] = await once(get(`http://${bootstrap}/ottla/v1/topics/t/records`, { agent: false }), 'response');
  if (response.statusCode !== 200) throw new Error(`records has answered ${response.statusCode}`);
  return response;
}

async function records(broker: Broker, name: string): Promise<Figure[]> {
  const other = await connectTo(broker.bootstrap);
  const started = performance.now();
  let endedMs: number | undefined;
  const reading = askForRecords(broker)
    .then((response) => once(response.resume(), 'end'))
    .finally(() => {
      endedMs = performance.now();
    });
  let longestMs = 0;
  const asking = async (): Promise<void> => {
    for (; endedMs === undefined; await sleep(2)) {
      const askedMs = performance.now();
      await other.send(metadataRequest, metadataResponse, 9, { topics: [] });
      longestMs = Math.max(longestMs, performance.now() - askedMs);
    }
  };
  await Promise.all([reading, asking()]);
  other.close();
  return [
    [`${name}: time`, 's', ((endedMs ?? Number.NaN) - started) / 1000],
    [`${name}: the broker's peak memory`, 'MiB', peakMiB(broker.pid)],
    [`${name}: the longest wait of another client`, 'ms', longestMs],
  ];
}

async function slowReaders(broker: Broker, name: string): Promise<Figure> {
  const responses = await Promise.all(Array.from({ length: SLOW_READERS }, () => askForRecords(broker)));
  for (const endMs = performance.now() + SLOW_SECONDS * 1000; performance.now() < endMs; await sleep(10))
    for (const response of responses) response.read();
  for (const response of responses) response.destroy();
  return [`${name}, ${SLOW_READERS} slow readers: the broker's peak memory`, 'MiB', peakMiB(broker.pid)];
}

async function measure(shape: Shape, megabytes: number): Promise<Figure[]> {
  const broker = await brokerWith(shape, megabytes);
  const topic = megabytes === 0 ? 'an empty topic' : `${megabytes} MB, ${shape.name}`;
  try {
    return [
      ...(await wait(broker, `ottla wait, ${topic}`)),
      ...(await records(broker, `records by HTTP, ${topic}`)),
      ...(megabytes === 250 ? [await slowReaders(broker, `records by HTTP, ${topic}`)] : []),
      ...(shape === LARGE ? await wait(broker, `ottla wait --output json, ${topic}`, '--output', 'json') : []),
    ];
  } finally {
    await broker.stop();
  }
}

export async function largeReads(runs: number): Promise<Row[]> {
  const all: Figure[][] = [];
  for (let run = 0; run < runs; run++) {
    const figures = await measure(LARGE, 0);
    for (const shape of SHAPES) for (const megabytes of [25, 250]) figures.push(...(await measure(shape, megabytes)));
    all.push(figures);
  }
  return (all[0] ?? []).map(([name, unit], i) => ({
    name,
    unit,
    ottla: median(all.map((figures) => figures[i]?.[2] ?? Number.NaN)),
  }));
}
