/** Measures large seeds beside `ottla produce --input json`, and the late seeds of a suite beside its early ones. */
import { appendFileSync, readFileSync, writeFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { join } from 'node:path';
import {
  createTempDir,
  type RunOptions,
  removeTempDir,
  repository,
  run,
  type ServedBroker,
  serve,
} from '../../test/support/processes.ts';
import { cpuSeconds, median, type Row } from '../support.ts';

const RECORD_COUNTS = [100_000, 1_000_000];
const SEED_COUNTS = [100, 1000];
const LINES_A_WRITE = 10_000;
const TIMEOUT_MS = 600_000;
/** Makes a process print its own use of the machine when it ends. */
const REPORT = "process.on('exit',()=>console.error(JSON.stringify(process.resourceUsage())))";

/** The processor time of all processes of a job, and the peak memory of the largest. */
interface Cost {
  readonly seconds: number;
  readonly mib: number;
}

function peakMiB(pid: number): number {
  return Number(/VmHWM:\s+(\d+)/.exec(readFileSync(`/proc/${pid}/status`, 'utf8'))?.[1]) / 1024;
}

function writeFiles(directory: string, count: number): void {
  writeFileSync(join(directory, 'kafka.yaml'), 'topics: [{ name: orders, partitions: 3, recordsFile: orders.jsonl }]');
  writeFileSync(join(directory, 'orders.jsonl'), '');
  const line = (id: number): string =>
    `${JSON.stringify({ key: `customer-${id % 1000}`, value: { id, item: 'green tea', cups: id % 7, price: 1.25 } })}\n`;
  for (let first = 0; first < count; first += LINES_A_WRITE)
    appendFileSync(
      join(directory, 'orders.jsonl'),
      Array.from({ length: LINES_A_WRITE }, (_, i) => line(first + i)).join(''),
    );
}

/** The cost of a command and of the broker's work for it. */
async function costOf(broker: ServedBroker, args: readonly string[], options: RunOptions): Promise<Cost> {
  const { pid } = broker.ready;
  const before = cpuSeconds(pid);
  const node = ['--import', `data:text/javascript,${REPORT}`, join(repository, 'bin/ottla')];
  const { code, stderr } = await run(
    process.execPath,
    [...node, ...args, '--bootstrap-server', broker.bootstrap],
    options,
  );
  if (code !== 0) throw new Error(`ottla ${args.join(' ')} failed: ${stderr}`);
  const used: NodeJS.ResourceUsage = JSON.parse(stderr.trimEnd().split('\n').at(-1) ?? '');
  return {
    seconds: cpuSeconds(pid) - before + (used.userCPUTime + used.systemCPUTime) / 1e6,
    mib: Math.max(peakMiB(pid), used.maxRSS / 1024),
  };
}

/** One round of all jobs. The first is the one to compare with. */
async function costsOfJobs(cwd: string): Promise<Map<string, Cost>> {
  const costs = new Map<string, Cost>();
  const options = { cwd, timeoutMs: TIMEOUT_MS };
  const withBroker = async (args: readonly string[], work: (broker: ServedBroker) => Promise<void>): Promise<void> => {
    const broker = await serve(args, options);
    await work(broker).finally(() => broker.stop());
  };
  await withBroker(['--topic', 'orders:3'], async (broker) => {
    const input = readFileSync(join(cwd, 'orders.jsonl'));
    const args = ['produce', '--topic', 'orders', '--input', 'json'];
    costs.set('ottla produce --input json', await costOf(broker, args, { ...options, input }));
  });
  await withBroker([], async (broker) => {
    costs.set('ottla seed', await costOf(broker, ['seed', 'kafka.yaml'], options));
  });
  await withBroker(['--seed', 'kafka.yaml'], async (broker) => {
    costs.set('a start with --seed', { seconds: cpuSeconds(broker.ready.pid), mib: peakMiB(broker.ready.pid) });
    costs.set('ottla clear --reseed', await costOf(broker, ['clear', '--reseed'], options));
  });
  return costs;
}

async function largeSeeds(directory: string, count: number, runs: number): Promise<Row[]> {
  writeFiles(directory, count);
  const rounds: Map<string, Cost>[] = [];
  for (let round = 0; round < runs; round++) rounds.push(await costsOfJobs(directory));
  const figure = (job: string, part: keyof Cost): number =>
    median(rounds.flatMap((costs) => costs.get(job)?.[part] ?? []));
  const jobs = [...(rounds[0]?.keys() ?? [])];
  return jobs.flatMap((job) => {
    const name = `${job}, ${count.toLocaleString('en-US')} records`;
    const note = `${(figure(job, 'seconds') / figure(jobs[0] ?? job, 'seconds')).toFixed(2)} of produce`;
    return [
      { name: `${name}: processor time with the broker`, unit: 's', ottla: figure(job, 'seconds'), note },
      { name: `${name}: peak of the larger process`, unit: 'MiB', ottla: figure(job, 'mib') },
    ];
  });
}

/** The processor time of each test of a suite, which has its own seed of 100 kB and a `clear`. */
async function timesOfSuite(count: number): Promise<number[]> {
  const library: typeof import('../../src/index.ts') = createRequire(join(repository, 'bench/'))('../dist/index.js');
  const broker = await library.startBroker({ topics: ['orders'] });
  const times: number[] = [];
  try {
    for (let i = 0; i < count; i++) {
      const before = process.cpuUsage();
      await broker.seed({ topics: [{ name: 'orders', records: [`${i} ${'x'.repeat(100_000)}`] }] });
      await broker.clear();
      const { user, system } = process.cpuUsage(before);
      times.push((user + system) / 1000);
    }
  } finally {
    await broker.close();
  }
  return times;
}

async function lateSeeds(runs: number): Promise<Row[]> {
  const suites: number[][] = [];
  for (let round = 0; round < runs; round++) suites.push(await timesOfSuite(Math.max(...SEED_COUNTS) + 5));
  const around = (number: number): number => median(suites.flatMap((times) => times.slice(number - 5, number + 5)));
  return SEED_COUNTS.map((number) => ({
    name: `the ${number}th seed of a suite and its clear: processor time`,
    unit: 'ms',
    ottla: around(number),
    note: `${(around(number) / around(10)).toFixed(2)} of the 10th`,
  }));
}

export async function costOfSeeds(runs: number): Promise<Row[]> {
  const directory = createTempDir();
  const rows: Row[] = [];
  try {
    for (const count of RECORD_COUNTS) rows.push(...(await largeSeeds(directory, count, runs)));
  } finally {
    removeTempDir(directory);
  }
  return [...rows, ...(await lateSeeds(runs))];
}
