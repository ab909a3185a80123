/** Measures the start time of a broker, its memory, and the run time of a tool. */
import { execFileSync } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { buildRelease, RELEASES } from '../test/e2e/releases/builds.ts';
import { apacheKafka, createTempDir, removeTempDir, repository, run } from '../test/support/processes.ts';
import { compare, hasApacheKafka, median, type Row, type System, startBroker, systems } from './support.ts';

/**
 * Measures the time from spawning a broker to its first Metadata response, and to the end of a `kcat -L` that starts then. An
 * earlier kcat would add its pauses between connections. The data folder was used before, and the last stop was clean.
 */
export async function startTime(runs: number): Promise<Row[]> {
  const folders = new Map<System, string>();
  for (const system of systems) {
    const folder = createTempDir();
    folders.set(system, folder);
    await (await startBroker(system, { folder })).stop({ keepFolder: true });
  }
  const withKcat: Record<System, number[]> = { ottla: [], kafka: [] };
  const found = await compare(Math.max(runs, 5), async (system) => {
    const broker = await startBroker(system, { folder: folders.get(system) ?? '' });
    withKcat[system].push(broker.startMs + (await wallMs('kcat', ['-L', '-b', broker.bootstrap])));
    await broker.stop({ keepFolder: true });
    return broker.startMs;
  });
  for (const folder of folders.values()) removeTempDir(folder);
  const kcat = { ottla: median(withKcat.ottla), kafka: hasApacheKafka ? median(withKcat.kafka) : undefined };
  return [
    { name: 'spawn to first answered Metadata', unit: 'ms', ...found },
    { name: 'spawn until kcat has its metadata', unit: 'ms', ...kcat },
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
    alone.push(await wallMs(node, ['-e', '0']));
    warm.push(await wallMs(node, exec));
    first.push(await wallMs(node, exec, { XDG_CACHE_HOME: cache }));
    removeTempDir(cache);
  }
  return [
    { name: 'ottla exec -- true', unit: 'ms', ottla: median(warm) },
    { name: 'the same as a multiple of node -e 0', unit: 'times', ottla: median(warm) / median(alone) },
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
  const loaded = { ottla: [] as number[], kafka: [] as number[] };
  const idle = await compare(Math.min(runs, 3), async (system) => {
    const broker = await startBroker(system);
    await new Promise((resolve) => setTimeout(resolve, 1000));
    const before = broker.residentMiB();
    const input = Buffer.from(`${'m'.repeat(1023)}\n`.repeat(300_000));
    await run('kcat', ['-P', '-b', broker.bootstrap, '-t', 'memory'], { input, timeoutMs: 120_000 });
    await run('kcat', ['-C', '-b', broker.bootstrap, '-t', 'memory', '-e', '-q', '-f', ''], { timeoutMs: 120_000 });
    loaded[system].push(broker.residentMiB());
    await broker.stop();
    return before;
  });
  const after = { ottla: Math.max(...loaded.ottla), ...(hasApacheKafka ? { kafka: Math.max(...loaded.kafka) } : {}) };
  return [
    { name: 'resident memory, idle', unit: 'MiB', ...idle },
    { name: 'resident memory after 300 MB in and out', unit: 'MiB', ...after },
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
  const startUps = await commandStartUps(broker.bootstrap, Math.max(runs, 21)).finally(() => broker.stop());
  return [{ name: 'kafka-topics --list', unit: 'ms', ...found }, ...startUps];
}

/** Measures short commands in turn with the last release's and an empty Node program, so that all see the same load. */
async function commandStartUps(bootstrap: string, runs: number): Promise<Row[]> {
  const release = RELEASES.at(-1) ?? '';
  const { root } = await buildRelease(release, { hasTypes: false });
  const timeOf = (args: readonly string[]): number => {
    const started = performance.now();
    execFileSync(process.execPath, args, { input: 'one line\n', stdio: 'pipe' });
    return performance.now() - started;
  };
  const directory = createTempDir();
  const emptyProgram = join(directory, 'empty.cjs');
  writeFileSync(emptyProgram, '');
  const rows = ['ottla produce lines', 'ottla topics', 'kafka-topics --list'].map((name): Row => {
    const [file = '', ...words] = [...name.split(' '), '--bootstrap-server', bootstrap];
    const programs = [[join(repository, 'bin', file), ...words], [join(root, 'bin', file), ...words], [emptyProgram]];
    // The first round fills the cache of compiled code.
    const rounds = Array.from({ length: runs + 1 }, () => programs.map(timeOf)).slice(1);
    const ratioTo = (other: number): string =>
      median(rounds.map((round) => (round[0] ?? 0) / (round[other] ?? 1))).toFixed(2);
    const note = `${ratioTo(1)} of ${release}; ${ratioTo(2)} of an empty Node program`;
    return { name: `${name}, start to exit`, unit: 'ms', ottla: median(rounds.map(([own = 0]) => own)), note };
  });
  removeTempDir(directory);
  return rows;
}
