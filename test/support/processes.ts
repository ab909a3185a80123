import { type ChildProcessWithoutNullStreams, spawn } from 'node:child_process';
import { existsSync, mkdtempSync, readFileSync, realpathSync, rmSync } from 'node:fs';
import { createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { delimiter, dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { IS_WINDOWS } from './system.ts';
import { until } from './wait.ts';

/**
 * The nearest parent directory that has a package.json. A bundled benchmark is not in the same directory as its source.
 */
function findRepository(): string {
  let directory = dirname(fileURLToPath(import.meta.url));
  while (!existsSync(join(directory, 'package.json'))) directory = dirname(directory);
  return directory;
}

/** The repository's root directory. */
export const repository = findRepository();
/** The script that runs the released Apache Kafka 4.4.0: any of its tools, or a broker. */
export const apacheKafka = join(repository, 'test/support/apache-kafka/kafka');

export interface ProcessResult {
  readonly stdout: string;
  readonly stderr: string;
  /** null when a signal ended the process. */
  readonly code: number | null;
}

export interface RunOptions {
  readonly input?: string | Buffer;
  readonly timeoutMs?: number;
  readonly env?: NodeJS.ProcessEnv;
  readonly cwd?: string;
}

/**
 * Runs a command and waits for its end. Throws an Error with its output when it takes longer than `timeoutMs` (default 60
 * s).
 */
export async function run(command: string, args: readonly string[], options: RunOptions = {}): Promise<ProcessResult> {
  const child = spawn(command, args, { cwd: options.cwd ?? repository, env: { ...process.env, ...options.env } });
  const stdout: Buffer[] = [];
  const stderr: Buffer[] = [];
  child.stdout.on('data', (chunk: Buffer) => stdout.push(chunk));
  child.stderr.on('data', (chunk: Buffer) => stderr.push(chunk));
  // A process may end without reading its input; tests see that in the result.
  child.stdin.on('error', () => {});
  child.stdin.end(options.input ?? '');
  const timeoutMs = options.timeoutMs ?? 60_000;
  return new Promise((resolve, reject) => {
    const timer = setTimeout(() => {
      child.kill('SIGKILL');
      const output = `${Buffer.concat(stdout)}\n${Buffer.concat(stderr)}`.slice(-4000);
      reject(new Error(`${command} ${args.join(' ')} took longer than ${timeoutMs} ms; its output: ${output}`));
    }, timeoutMs);
    child.on('error', (error) => {
      clearTimeout(timer);
      reject(error);
    });
    child.on('close', (code) => {
      clearTimeout(timer);
      resolve({ stdout: Buffer.concat(stdout).toString(), stderr: Buffer.concat(stderr).toString(), code });
    });
  });
}

/** With NODE_EXTRA_CA_CERTS, each start of Node reads all root certificates, which takes longer than most tools do. */
function withoutExtraCertificates(options: RunOptions): RunOptions {
  return { ...options, env: { NODE_EXTRA_CA_CERTS: undefined, ...options.env } };
}

/** The environment for a program that downloads packages: restores NODE_EXTRA_CA_CERTS, which the test setup unsets. */
export function packageRegistryEnv(): NodeJS.ProcessEnv {
  return { NODE_EXTRA_CA_CERTS: process.env['REGISTRY_CA_CERTS'] ?? process.env['NODE_EXTRA_CA_CERTS'] };
}

/** Runs one of ottla's own tools as a process, from the package in `root`. */
export function ottla(
  tool: string,
  args: readonly string[],
  options: RunOptions = {},
  root = repository,
): Promise<ProcessResult> {
  return run(process.execPath, [join(root, 'bin', tool), ...args], withoutExtraCertificates(options));
}

/** All background processes that still run. */
const running = new Set<ChildProcessWithoutNullStreams>();

/** A failed test or a stopped benchmark must not leave brokers running. */
export function killBackgroundProcesses(): void {
  for (const child of running) child.kill('SIGKILL');
}

/** Returns false when the process is no running broker. */
async function requestBrokerStop(pid: number | undefined, env: NodeJS.ProcessEnv): Promise<boolean> {
  const { runningNodes } = await import('../../src/instances/running-nodes.ts');
  const { requestStop } = await import('../../src/common/base/system/processes/signals.ts');
  const node = runningNodes(env).find((found) => found.pid === pid);
  if (node !== undefined) requestStop(node);
  return node !== undefined;
}

/** The progress line of a slow shutdown. It is filtered out, because it depends on the speed of the machine. */
const SLOW_STOP = /^waiting for .*; (?:Ctrl-C again|another SIG\w+) ends this at once\n/m;

export class BackgroundProcess {
  readonly child: ChildProcessWithoutNullStreams;
  readonly #env: NodeJS.ProcessEnv;
  stdout = '';
  stderr = '';
  /** Undefined while the process runs. */
  exit: { code: number | null; signal: NodeJS.Signals | null } | undefined;

  constructor(command: string, args: readonly string[], options: RunOptions = {}) {
    this.#env = { ...process.env, ...options.env };
    this.child = spawn(command, args, { cwd: options.cwd ?? repository, env: this.#env });
    if (running.add(this.child).size === 1) process.on('exit', killBackgroundProcesses);
    this.child.stdout.on('data', (chunk: Buffer) => {
      this.stdout += chunk.toString();
    });
    this.child.stderr.on('data', (chunk: Buffer) => {
      this.stderr += chunk.toString().replace(SLOW_STOP, '');
    });
    this.child.stdin.on('error', () => {});
    this.child.on('close', (code, signal) => {
      this.exit = { code, signal };
      running.delete(this.child);
      if (running.size === 0) process.off('exit', killBackgroundProcesses);
    });
  }

  /** Waits until stdout matches the pattern. Throws an Error with the output when the process ends first. */
  async untilPrinted(pattern: RegExp, timeoutMs = 60_000): Promise<RegExpExecArray> {
    return until(
      `${this.child.spawnfile} prints ${pattern}`,
      () => {
        const match = pattern.exec(this.stdout);
        if (match !== null) return match;
        if (this.exit !== undefined) throw new Error(`it ended with ${this.exit.code}: ${this.stdout} ${this.stderr}`);
        return undefined;
      },
      timeoutMs,
    ).catch((error: Error) => {
      if (this.exit === undefined)
        error.message += `; its output: ${this.stdout.slice(-1000)} ${this.stderr.slice(-1000)}`;
      throw error;
    });
  }

  /** Sends a signal, and waits until the process has ended. On Windows a broker is asked to stop, as by kafka-server-stop. */
  async stop(signal: NodeJS.Signals = 'SIGTERM', timeoutMs = 60_000): Promise<{ code: number | null }> {
    const isStopRequested = IS_WINDOWS && signal !== 'SIGKILL' && (await requestBrokerStop(this.child.pid, this.#env));
    if (this.exit === undefined && !isStopRequested) this.child.kill(signal);
    return until(`${this.child.spawnfile} ends after ${signal}`, () => this.exit, timeoutMs);
  }
}

/** The output of `ottla serve --output json` when the broker is ready. */
export interface ServeReady {
  readonly event: 'ready';
  readonly nodeId: number;
  readonly clusterId: string;
  readonly bootstrapServers: string;
  readonly dataDir: string;
  readonly pid: number;
}

/** A broker process. */
export interface ServedBroker {
  readonly process: BackgroundProcess;
  readonly ready: ServeReady;
  readonly bootstrap: string;
  stop(signal?: NodeJS.Signals): Promise<{ code: number | null }>;
}

/** Starts `ottla serve` on a free port. Without `dataDir`, the broker is ephemeral. */
export async function serve(
  args: readonly string[] = [],
  options: RunOptions & { dataDir?: string } = {},
): Promise<ServedBroker> {
  const storageArgs = options.dataDir === undefined ? ['--ephemeral'] : ['--data-dir', options.dataDir];
  const port = args.includes('--port') ? [] : ['--port', '0'];
  const all = [join(repository, 'bin/ottla'), 'serve', '--output', 'json', ...port, ...storageArgs, ...args];
  const broker = new BackgroundProcess(process.execPath, all, withoutExtraCertificates(options));
  const [line] = await broker.untilPrinted(/\{.*"event":"ready".*\}/, options.timeoutMs);
  const ready = JSON.parse(line) as ServeReady;
  return { process: broker, ready, bootstrap: ready.bootstrapServers, stop: (signal) => broker.stop(signal) };
}

/**
 * The options of a process that dies when it keeps more objects than fit into a heap of this size. Garbage and the load of
 * the machine do not count, and neither do the contents of buffers.
 */
export function withHeapOf(mebibytes: number): RunOptions {
  return { env: { NODE_OPTIONS: `${process.env['NODE_OPTIONS'] ?? ''} --max-old-space-size=${mebibytes}` } };
}

/** The resident memory of a broker's process. */
export function residentBytes({ ready }: ServedBroker): number {
  return 1024 * Number(/VmRSS:\s+(\d+) kB/.exec(readFileSync(`/proc/${ready.pid}/status`, 'utf8'))?.[1] ?? 0);
}

/** Linux reports CPU time in hundredths of a second. */
const TICK_MS = 10;

/** The CPU time that a broker has used since its start; 0 when it has exited. */
export function cpuMs({ process: { exit }, ready }: ServedBroker): number {
  if (exit !== undefined) return 0;
  const stat = readFileSync(`/proc/${ready.pid}/stat`, 'utf8');
  const [user, system] = stat
    .slice(stat.lastIndexOf(')') + 2)
    .split(' ')
    .slice(11, 13);
  return (Number(user) + Number(system)) * TICK_MS;
}

/** Above 10080, the highest port that `fetch` and browsers reject. */
const FIRST_PORT = 10_100;
const FIRST_RESERVATION_PORT = 30_000;
const PORT_GROUPS = 2475;
const PORTS_PER_GROUP = 4;
/**
 * `ottla cluster` gives its controllers the ports this far above those of its brokers. These, too, are below the ports that
 * systems use for outgoing connections and for port 0.
 */
const CONTROLLER_PORT_OFFSET = 10_000;

function isPortFree(port: number): Promise<boolean> {
  return new Promise((resolve) => {
    const server = createServer();
    server.once('error', () => resolve(false));
    server.listen(port, '127.0.0.1', () => server.close(() => resolve(true)));
  });
}

/**
 * Reserves a group of ports until this process ends, also against tests in other processes: the caller may not listen
 * there yet, or may restart its server. The reservation is a socket on a port of its own.
 */
function reserve(group: number): Promise<boolean> {
  return new Promise((resolve) => {
    const server = createServer().unref();
    server.once('error', () => resolve(false));
    server.listen(FIRST_RESERVATION_PORT + group, '127.0.0.1', () => resolve(true));
  });
}

/**
 * Returns a free TCP port with five digits, for programs that cannot choose one. The next three ports are free, too, and so
 * are the four that a cluster on these ports takes for its controllers.
 */
export async function freePort(): Promise<number> {
  for (let attempt = 0; attempt < 100; attempt++) {
    const index = Math.floor(Math.random() * PORT_GROUPS);
    if (!(await reserve(index))) continue;
    const port = FIRST_PORT + PORTS_PER_GROUP * index;
    const group = Array.from({ length: PORTS_PER_GROUP }, (_, i) => port + i);
    const needed = [...group, ...group.map((member) => member + CONTROLLER_PORT_OFFSET)];
    if ((await Promise.all(needed.map(isPortFree))).every(Boolean)) return port;
  }
  throw new Error('there are no free ports');
}

/**
 * Creates a temporary directory for a test; remove it with {@link removeTempDir}. Returns the real path, because the
 * temp directory is a symlink on macOS, and may be a short name on Windows.
 */
export function createTempDir(): string {
  return mkdtempSync(join(realpathSync.native(tmpdir()), 'ottla-test-'));
}

/**
 * Windows cannot remove a directory with an open file, so the directory of a test that simulates a crash may remain
 * there.
 */
export function removeTempDir(directory: string): void {
  try {
    rmSync(directory, { recursive: true, force: true });
  } catch (error) {
    const isInUse = ['ENOTEMPTY', 'EBUSY', 'EPERM'].includes((error as NodeJS.ErrnoException).code ?? '');
    if (!IS_WINDOWS || !isInUse) throw error;
  }
}

/** Tells whether a command is on the PATH or, if it contains a slash, exists. Apache Kafka needs Java and Maven. */
export function isInstalled(command: string): boolean {
  if (command === apacheKafka) return ['bash', 'java', 'mvn'].every(isInstalled);
  if (command.includes('/')) return existsSync(command);
  return (process.env['PATH'] ?? '').split(delimiter).some((directory) => existsSync(join(directory, command)));
}

/** True where `script` of util-linux gives a command a terminal. The `script` of macOS has other options. */
export const HAS_PTY = process.platform === 'linux' && isInstalled('script');

/**
 * True when tests must be skipped because a third-party program is not installed. With OTTLA_INTEROP=required, as in
 * CI, a missing program is an error instead.
 */
export function isMissing(...commands: string[]): boolean {
  const missing = commands.filter((command) => !isInstalled(command));
  if (missing.length > 0 && process.env['OTTLA_INTEROP'] === 'required') {
    throw new Error(`OTTLA_INTEROP=required, but these are not installed: ${missing.join(', ')}`);
  }
  return missing.length > 0;
}
