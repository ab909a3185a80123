/**
 * Measures the processor time of a broker per gigabyte, and its throughput. The clients are not ottla's: kcat and Apache
 * Kafka's tools.
 */
import { closeSync, openSync, readdirSync, readFileSync, rmSync, statSync, writeSync } from 'node:fs';
import { join } from 'node:path';
import { apacheKafka, isInstalled, run } from '../test/support/processes.ts';
import { type Server, startFloor } from './floor/start.ts';
import { OTHER_CLONE, pairedRows } from './other-clone.ts';
import {
  type AnySystem,
  type Broker,
  compare,
  hasApacheKafka,
  median,
  mediansOf,
  type Row,
  type System,
  startBroker,
  systems,
  systemsWithKfake,
} from './support.ts';

const SIZES = [
  { recordBytes: 100, records: 3_000_000, roundBytes: 200e6 },
  { recordBytes: 1024, records: 500_000, roundBytes: 400e6 },
];

/** ottla and Apache Kafka have just-in-time compilers, which need some rounds of many requests. */
export const WARM_UP_ROUNDS = 3;
/** A GB has only a thousand requests. So the warm-up sends 15,000 small ones of each kind, which takes less time. */
const WARM_UP = { sizeBytes: 15e6, requestBytes: 3000 };

/**
 * Writes and removes more data than the broker and its client will need, so that they get memory that was in use just
 * before. On a virtual machine, the first use of a memory page costs several times as much as the write itself, and has
 * nothing to do with the broker.
 */
export function warmPageCache(directory: string, sizeBytes: number): void {
  const file = join(directory, 'page-cache-warmer');
  const block = Buffer.alloc(1 << 20, 1);
  const descriptor = openSync(file, 'w');
  for (let at = 0; at < sizeBytes * 3; at += block.length) writeSync(descriptor, block);
  closeSync(descriptor);
  rmSync(file);
}

export function lines(recordBytes: number, sizeBytes: number): Buffer {
  return Buffer.alloc(Math.floor(sizeBytes / recordBytes) * recordBytes, `${'r'.repeat(recordBytes - 1)}\n`);
}

/** The processor time of all threads of a process in seconds. The ticks of /proc/PID/stat are too coarse for a short round. */
export function exactCpuSeconds(pid: number): number {
  const ofThread = (id: string): number =>
    Number.parseInt(readFileSync(`/proc/${pid}/task/${id}/schedstat`, 'utf8'), 10);
  return readdirSync(`/proc/${pid}/task`).reduce((sum, id) => sum + ofThread(id), 0) / 1e9;
}

/** A server, and the options that lead kcat to it. */
export interface Contestant {
  /** `other` is the clone of BENCH_AGAINST. */
  readonly name: AnySystem | 'floor' | 'other';
  readonly server: Server;
  readonly target: readonly string[];
}

async function kcat(
  { target }: Contestant,
  topic: string,
  args: string[],
  input: Buffer | string = '',
): Promise<string> {
  const { code, stdout, stderr } = await run('kcat', [...target, '-t', topic, '-p', '0', ...args], {
    input,
    timeoutMs: 300_000,
  });
  if (code !== 0) throw new Error(`kcat ${args.join(' ')} ended with ${code}: ${stderr}`);
  return stdout;
}

/** kcat succeeds only when it has read `count` records. */
function consuming(count: number, format = ''): string[] {
  return ['-C', '-o', '0', '-c', String(count), '-q', '-f', format];
}

/** The server's processor time in seconds for a GB of payload, and the throughput in MB/s. */
async function perGigabyte({ server }: Contestant, sizeBytes: number, work: () => Promise<unknown>) {
  const [cpuBefore, started] = [exactCpuSeconds(server.pid), performance.now()];
  await work();
  const cpu = ((exactCpuSeconds(server.pid) - cpuBefore) * 1e9) / sizeBytes;
  return { cpu, speed: sizeBytes / 1e3 / (performance.now() - started) };
}

async function warmUp(contestant: Contestant, recordBytes: number): Promise<void> {
  const input = lines(recordBytes, WARM_UP.sizeBytes);
  const smallFetches = ['-X', `max.partition.fetch.bytes=${WARM_UP.requestBytes}`];
  for (let i = 0; i < WARM_UP_ROUNDS; i++) {
    const topic = `warm-up-${recordBytes}-${i}`;
    await kcat(contestant, topic, ['-P', '-X', `batch.size=${WARM_UP.requestBytes}`], input);
    const output = await kcat(contestant, topic, [...consuming(input.length / recordBytes, '%s\n'), ...smallFetches]);
    if (output !== input.toString()) throw new Error(`${contestant.name} has returned other records than it got`);
  }
}

/** Counts allocated blocks, because index files may be sparse. */
function bytesInFiles(directory: string): number {
  return readdirSync(directory, { recursive: true, encoding: 'utf8' })
    .map((name) => statSync(join(directory, name), { throwIfNoEntry: false })?.blocks ?? 0)
    .reduce((sum, blocks) => sum + blocks * 512, 0);
}

/** Runs kcat as producer, then as consumer. Throws unless the server has written the records to files, and serves them all. */
export async function storeAndServe(contestant: Contestant, topic: string, input: Buffer, recordBytes: number) {
  // This creates the topic.
  await kcat(contestant, topic, ['-P'], 'first');
  warmPageCache(contestant.server.directory, input.length);
  const all = consuming(input.length / recordBytes + 1);
  const bytesBefore = bytesInFiles(contestant.server.directory);
  const store = await perGigabyte(contestant, input.length, () => kcat(contestant, topic, ['-P'], input));
  const written = bytesInFiles(contestant.server.directory) - bytesBefore;
  if (written < input.length)
    throw new Error(`${contestant.name} has written only ${written} of ${input.length} bytes to files`);
  return { store, serve: await perGigabyte(contestant, input.length, () => kcat(contestant, topic, all)) };
}

type Load = Awaited<ReturnType<typeof storeAndServe>>;

export interface LoadOptions {
  readonly recordBytes: number;
  readonly roundBytes: number;
  /** The end of the rows' names. */
  readonly how: string;
}

function floorNote(ottla: number, floor: number): string {
  return `a program that only copies needs ${floor.toFixed(2)} s; ottla needs ${(ottla / floor).toFixed(2)} times that`;
}

/** Measures storing and serving. The servers take turns, so that other work on the machine affects all. */
export async function loadRows(runs: number, contestants: readonly Contestant[], options: LoadOptions): Promise<Row[]> {
  const { recordBytes, roundBytes, how } = options;
  const input = lines(recordBytes, roundBytes);
  const found: Record<Contestant['name'], Load[]> = { ottla: [], kafka: [], kfake: [], floor: [], other: [] };
  for (const contestant of contestants) await warmUp(contestant, recordBytes);
  // Round 0 does not count: it compiles the code for large requests.
  for (let round = 0; round <= runs; round++) {
    for (const contestant of round % 2 === 0 ? contestants : contestants.toReversed()) {
      const measured = await storeAndServe(contestant, `load-${recordBytes}-${round}`, input, recordBytes);
      if (round > 0) found[contestant.name].push(measured);
    }
  }
  return (['store', 'serve'] as const).flatMap((step) => {
    const cpuOf = (measured: Load): number => measured[step].cpu;
    const cpu = mediansOf(found, cpuOf);
    const speed = mediansOf(found, (measured) => measured[step].speed);
    const note = floorNote(cpu.ottla, median(found.floor.map(cpuOf)));
    const verb = step === 'store' ? 'produced' : 'consumed';
    const cpuRow = { name: `broker CPU to ${step} a GB, ${how}`, unit: 's' };
    return [
      { ...cpuRow, ...cpu, note },
      ...(found.other.length === 0 ? [] : pairedRows(cpuRow, found.ottla.map(cpuOf), found.other.map(cpuOf)).slice(1)),
      { name: `${verb}, ${how}`, unit: 'MB/s', ...speed, note: 'kcat shares the cores' },
    ];
  });
}

export async function cpuPerGigabyte(runs: number): Promise<Row[]> {
  if (!isInstalled('kcat')) throw new Error('kcat is not installed');
  const rows: Row[] = [];
  const contestants: Contestant[] = [];
  try {
    for (const name of [...systemsWithKfake(), 'floor'] as const) {
      const server = await (name === 'floor' ? startFloor() : startBroker(name));
      contestants.push({ name, server, target: ['-b', server.bootstrap] });
    }
    if (OTHER_CLONE !== undefined) {
      const server = await startBroker('ottla', { clone: OTHER_CLONE });
      contestants.push({ name: 'other', server, target: ['-b', server.bootstrap] });
    }
    for (const size of SIZES) {
      const options = { ...size, how: `${size.recordBytes} B records, kcat` };
      rows.push(...(await loadRows(runs, contestants, options)));
    }
  } finally {
    for (const { server } of contestants) await server.stop({ signal: 'SIGKILL' });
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
    rows.push(
      { name: `kafka-producer-perf-test, ${recordBytes} B`, unit: 'MB/s', ...produced },
      { name: `kafka-consumer-perf-test, ${recordBytes} B`, unit: 'MB/s of fetch', ...fetched },
    );
  }
  return rows;
}
