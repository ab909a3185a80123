/** Measures the start time of a broker, its memory, and the run time of a tool. */
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { apacheKafka, createTempDir, removeTempDir, repository, run } from '../test/support/processes.ts';
import { lines, storeAndServe } from './broker-load.ts';
import { runCommand } from './code-cache.ts';
import { emptyNodeMiB, emptyNodeMs } from './empty-node.ts';
import { OTHER_CLONE } from './other-clone.ts';
import {
  type AnySystem,
  compare,
  median,
  medianRatio,
  mediansOf,
  type Row,
  startBroker,
  systemsWithKfake,
} from './support.ts';

/** Times of a fraction of a second vary much, and more rounds cost little. */
const MIN_SHORT_ROUNDS = 21;
const IDLE_MS = 1000;

function emptyNodeNote(own: readonly number[], empty: readonly number[]): string {
  return `${medianRatio(own, empty).toFixed(2)} times an empty Node program (${median(empty).toFixed(1)})`;
}

interface Starts {
  readonly newMs: number;
  readonly kcatMs: number;
  readonly againMs: number;
}

/** kcat starts after the first Metadata response. An earlier kcat would add its pauses between connections. */
async function startTwice(system: AnySystem): Promise<Starts> {
  const first = await startBroker(system);
  const kcatMs = first.startMs + (await wallMs('kcat', ['-L', '-b', first.bootstrap]));
  await first.stop({ keepDirectory: true });
  const second = await startBroker(system, { directory: first.directory });
  await second.stop();
  return { newMs: first.startMs, kcatMs, againMs: second.startMs };
}

/** Measures the start on an empty data directory, and again after a clean stop. Apache Kafka takes part in `runs` rounds only. */
export async function startTime(runs: number): Promise<Row[]> {
  const systems = systemsWithKfake();
  const found: Record<AnySystem, Starts[]> = { ottla: [], kafka: [], kfake: [] };
  const empty: number[] = [];
  for (let round = 0; round < Math.max(runs, MIN_SHORT_ROUNDS); round++) {
    empty.push(await emptyNodeMs());
    for (const system of systems) if (system !== 'kafka' || round < runs) found[system].push(await startTwice(system));
  }
  const row = (name: string, figure: keyof Starts): Row => {
    const pick = (starts: Starts): number => starts[figure];
    return { name, unit: 'ms', ...mediansOf(found, pick), note: emptyNodeNote(found.ottla.map(pick), empty) };
  };
  return [
    row('a new broker, from spawn to the first Metadata response', 'newMs'),
    row('a new broker, from spawn until kcat has its metadata', 'kcatMs'),
    row('its second start, to the first Metadata response', 'againMs'),
  ];
}

/** Runs a program that must succeed, and returns its stdout. */
async function outputOf(program: string, args: readonly string[], env: NodeJS.ProcessEnv = {}): Promise<string> {
  const { code, stdout, stderr } = await run(program, args, { env });
  if (code !== 0) throw new Error(`${program} ${args.join(' ')} failed: ${stderr}`);
  return stdout;
}

async function wallMs(program: string, args: readonly string[], env?: NodeJS.ProcessEnv): Promise<number> {
  const started = performance.now();
  await outputOf(program, args, env);
  return performance.now() - started;
}

/** Measures `ottla exec -- true`, with and without compiled code, in turns with a Node that does nothing. */
export async function execTime(runs: number): Promise<Row[]> {
  const node = process.execPath;
  const exec = [join(repository, 'bin/ottla'), 'exec', '--', 'true'];
  const [alone, warm, first]: [number[], number[], number[]] = [[], [], []];
  await wallMs(node, exec);
  for (let i = 0; i < Math.max(runs, 7); i++) {
    const cache = createTempDir();
    alone.push(await emptyNodeMs());
    warm.push(await wallMs(node, exec));
    first.push(await wallMs(node, exec, { XDG_CACHE_HOME: cache }));
    removeTempDir(cache);
  }
  return [
    { name: 'ottla exec -- true', unit: 'ms', ottla: median(warm) },
    { name: 'the same as a multiple of an empty Node program', unit: 'times', ottla: median(warm) / median(alone) },
    { name: 'the same without compiled code', unit: 'times', ottla: median(first) / median(alone) },
  ];
}

/** Prints the ms from the import to the first ready broker, and those of a second start in the same process. */
const TWO_STARTS = `
  const started = performance.now();
  const { startBroker } = await import('ottla');
  const first = await startBroker();
  const between = performance.now();
  const second = await startBroker();
  console.log(String([between - started, performance.now() - between]));
  await Promise.all([first.close(), second.close()]);`;

/** Measures `startBroker` of the library, each time in a new process. */
export async function libraryTime(runs: number): Promise<Row[]> {
  const [first, second]: [number[], number[]] = [[], []];
  for (let i = 0; i < Math.max(runs, 7); i++) {
    const times = (await outputOf(process.execPath, ['--input-type=module', '-e', TWO_STARTS])).split(',');
    first.push(Number(times[0]));
    second.push(Number(times[1]));
  }
  return [
    { name: 'startBroker, from the import to ready', unit: 'ms', ottla: median(first) },
    { name: 'a second startBroker in the same process', unit: 'ms', ottla: median(second) },
  ];
}

export async function memory(runs: number): Promise<Row[]> {
  const systems = systemsWithKfake();
  const found: Record<AnySystem, { idle: number; loaded: number }[]> = { ottla: [], kafka: [], kfake: [] };
  const empty: number[] = [];
  const recordBytes = 1024;
  const input = lines(recordBytes, 300e6);
  for (let round = 0; round < runs; round++) {
    empty.push(await emptyNodeMiB(IDLE_MS));
    for (const name of systems) {
      const server = await startBroker(name);
      try {
        await sleep(IDLE_MS);
        const idle = server.residentMiB();
        await storeAndServe({ name, server, target: ['-b', server.bootstrap] }, 'memory', input, recordBytes);
        found[name].push({ idle, loaded: server.residentMiB() });
      } finally {
        await server.stop({ signal: 'SIGKILL' });
      }
    }
  }
  const ownIdle = found.ottla.map(({ idle }) => idle);
  const note = emptyNodeNote(ownIdle, empty);
  return [
    { name: 'resident memory, idle', unit: 'MiB', ...mediansOf(found, ({ idle }) => idle), note },
    { name: 'resident memory after 300 MB in and out', unit: 'MiB', ...mediansOf(found, ({ loaded }) => loaded) },
  ];
}

/** Measures the wall time of `kafka-topics --list`, ottla's and Apache Kafka's, both with ottla's broker. */
export async function toolTime(runs: number): Promise<Row[]> {
  const broker = await startBroker('ottla', { options: ['--topic', 'lines'] });
  const list = ['--bootstrap-server', broker.bootstrap, '--list'];
  const found = await compare(Math.max(runs, 5), async (system) => {
    const started = performance.now();
    if (system === 'ottla') await run(process.execPath, [join(repository, 'bin/kafka-topics'), ...list]);
    else await run(apacheKafka, ['kafka-topics', ...list]);
    return performance.now() - started;
  });
  const startUps = await commandStartUps(broker.bootstrap, Math.max(runs, MIN_SHORT_ROUNDS)).finally(() =>
    broker.stop(),
  );
  return [{ name: 'kafka-topics --list', unit: 'ms', ...found }, ...startUps];
}

/** Measures short commands in turn with an empty Node program and the other clone, so that all see the same load. */
async function commandStartUps(bootstrap: string, runs: number): Promise<Row[]> {
  const rows: Row[] = [];
  for (const line of ['ottla produce lines', 'ottla topics', 'kafka-topics --list']) {
    const timeOf = (clone: string): number => {
      const started = performance.now();
      runCommand(clone, `${line} --bootstrap-server ${bootstrap}`);
      return performance.now() - started;
    };
    const [own, empty, other]: [number[], number[], number[]] = [[], [], []];
    for (let round = 0; round < runs; round++) {
      own.push(timeOf(repository));
      empty.push(await emptyNodeMs());
      if (OTHER_CLONE !== undefined) other.push(timeOf(OTHER_CLONE));
    }
    const toOther = OTHER_CLONE === undefined ? '' : `; ${medianRatio(own, other).toFixed(2)} of the other clone`;
    rows.push({
      name: `${line}, start to exit`,
      unit: 'ms',
      ottla: median(own),
      note: emptyNodeNote(own, empty) + toOther,
    });
  }
  return rows;
}
