/**
 * Measures the processor time of a broker per gigabyte, and its throughput. The clients are not ottla's: kcat and Apache
 * Kafka's tools.
 */
import { closeSync, openSync, rmSync, writeSync } from 'node:fs';
import { join } from 'node:path';
import { apacheKafka, isInstalled, run } from '../test/support/processes.ts';
import {
  type Broker,
  compare,
  hasApacheKafka,
  median,
  type Row,
  type System,
  startBroker,
  systems,
} from './support.ts';

const SIZES = [
  { recordBytes: 100, records: 3_000_000 },
  { recordBytes: 1024, records: 500_000 },
];

/**
 * Both brokers have just-in-time compilers, which need some warm-up. A fetch returns about 1 MB, so a GB is about a
 * thousand calls.
 */
export const WARM_UP_ROUNDS = 3;
const ROUND_BYTES = 1e9;

/**
 * Writes and removes more data than the broker and its client will need, so that they get memory that was in use just
 * before. On a virtual machine, the first use of a memory page costs several times as much as the write itself, and has
 * nothing to do with the broker.
 */
export function warmPageCache(folder: string, sizeBytes: number): void {
  const file = join(folder, 'page-cache-warmer');
  const block = Buffer.alloc(1 << 20, 1);
  const descriptor = openSync(file, 'w');
  for (let at = 0; at < sizeBytes * 3; at += block.length) writeSync(descriptor, block);
  closeSync(descriptor);
  rmSync(file);
}

export function lines(recordBytes: number, sizeBytes: number): Buffer {
  return Buffer.alloc(Math.floor(sizeBytes / recordBytes) * recordBytes, `${'r'.repeat(recordBytes - 1)}\n`);
}

/**
 * Runs kcat as producer, then as consumer. Returns the broker's processor time in seconds per GB of payload, and the
 * throughput in MB/s.
 */
export async function load(broker: Broker, input: Buffer, topic: string, target = ['-b', broker.bootstrap]) {
  const gigabytes = input.length / 1e9;
  warmPageCache(broker.folder, input.length);
  const cpuBefore = broker.cpuSeconds();
  const userBefore = broker.userSeconds();
  const started = performance.now();
  const produced = await run('kcat', ['-P', ...target, '-t', topic, '-p', '0'], {
    input,
    timeoutMs: 300_000,
  });
  if (produced.code !== 0) throw new Error(`kcat could not produce: ${produced.stderr}`);
  const cpuProduced = broker.cpuSeconds();
  const producedAt = performance.now();
  const count = ['-C', ...target, '-t', topic, '-p', '0', '-e', '-q', '-f', ''];
  const consumed = await run('kcat', count, { timeoutMs: 300_000 });
  if (consumed.code !== 0) throw new Error(`kcat could not consume: ${consumed.stderr}`);
  return {
    produceCpu: (cpuProduced - cpuBefore) / gigabytes,
    consumeCpu: (broker.cpuSeconds() - cpuProduced) / gigabytes,
    userCpu: (broker.userSeconds() - userBefore) / gigabytes,
    produceMBps: input.length / 1e3 / (producedAt - started),
    consumeMBps: input.length / 1e3 / (performance.now() - producedAt),
  };
}

export type Load = Awaited<ReturnType<typeof load>>;

export async function cpuPerGigabyte(runs: number): Promise<Row[]> {
  if (!isInstalled('kcat')) throw new Error('kcat is not installed');
  const rows: Row[] = [];
  for (const { recordBytes } of SIZES) {
    const input = lines(recordBytes, ROUND_BYTES);
    const found: Record<System, Load[]> = { ottla: [], kafka: [] };
    const brokers = new Map<System, Broker>();
    for (const system of systems) brokers.set(system, await startBroker(system));
    // The brokers take turns, so that other work on the machine affects both.
    for (let i = -WARM_UP_ROUNDS; i < runs; i++) {
      for (const [system, broker] of brokers) {
        const measured = await load(broker, input, `load-${i + WARM_UP_ROUNDS}`);
        if (i >= 0) found[system].push(measured);
      }
    }
    for (const broker of brokers.values()) await broker.stop();
    const both = (pick: (load: Load) => number) => ({
      ottla: median(found.ottla.map(pick)),
      ...(hasApacheKafka ? { kafka: median(found.kafka.map(pick)) } : {}),
    });
    const size = `${recordBytes} B records, kcat`;
    const part = { note: 'part of the first' };
    rows.push(
      {
        name: `broker CPU to take and serve a GB, ${size}`,
        unit: 's',
        ...both((l) => l.produceCpu + l.consumeCpu),
        goal: { atMost: 0.5 },
      },
      { name: `the same without the kernel's share, ${size}`, unit: 's', ...both((l) => l.userCpu), ...part },
      { name: `broker CPU to take a GB, ${size}`, unit: 's', ...both((l) => l.produceCpu), ...part },
      { name: `broker CPU to serve a GB, ${size}`, unit: 's', ...both((l) => l.consumeCpu), ...part },
      { name: `produced, ${size}`, unit: 'MB/s', ...both((l) => l.produceMBps), note: 'kcat shares the cores' },
      { name: `consumed, ${size}`, unit: 'MB/s', ...both((l) => l.consumeMBps), note: 'kcat shares the cores' },
    );
  }
  return rows;
}

/** Runs Apache Kafka's own performance tools against both brokers. */
export async function clientThroughput(runs: number): Promise<Row[]> {
  if (!hasApacheKafka) return [];
  const rows: Row[] = [];
  for (const { recordBytes, records } of SIZES) {
    const consumed: Record<System, number[]> = { ottla: [], kafka: [] };
    const brokers = new Map<System, Broker>();
    for (const system of systems) brokers.set(system, await startBroker(system));
    let round = 0;
    const produced = await compare(runs, async (system) => {
      const bootstrap = brokers.get(system)?.bootstrap ?? '';
      const topic = `perf-${round++}`;
      const produce = ['--topic', topic, '--num-records', String(records), '--record-size', String(recordBytes)];
      const out = await run(
        apacheKafka,
        [
          'kafka-producer-perf-test',
          ...produce,
          '--throughput',
          '-1',
          '--producer-props',
          `bootstrap.servers=${bootstrap}`,
        ],
        { timeoutMs: 300_000 },
      );
      const consume = ['--bootstrap-server', bootstrap, '--topic', topic, '--num-records', String(records)];
      const read = await run(apacheKafka, ['kafka-consumer-perf-test', ...consume], { timeoutMs: 300_000 });
      consumed[system].push(Number(read.stdout.trimEnd().split('\n').at(-1)?.split(', ')[8]));
      return Number([...out.stdout.matchAll(/\(([\d.]+) MB\/sec\)/g)].at(-1)?.[1]);
    });
    for (const broker of brokers.values()) await broker.stop();
    const fetched = { ottla: median(consumed.ottla), kafka: median(consumed.kafka) };
    const goal = { atLeast: 1.5 };
    const note = 'the goal holds where the broker, not the client, is the limit';
    rows.push(
      { name: `kafka-producer-perf-test, ${recordBytes} B`, unit: 'MB/s', ...produced, goal, note },
      { name: `kafka-consumer-perf-test, ${recordBytes} B`, unit: 'MB/s of fetch', ...fetched, goal, note },
    );
  }
  return rows;
}
