/** A consumer process whose stdout is a FIFO. Node's own pipes are socket pairs, which buffer and fail differently. */
import { type ChildProcess, execFileSync, spawn } from 'node:child_process';
import { closeSync, constants, openSync, readSync } from 'node:fs';
import { join } from 'node:path';
import { createTempDir, removeTempDir } from '../../../../support/processes.ts';
import { NEVER_MS } from '../../../../support/wait.ts';
import { type ConsumerPlan, type Scenario, valueAt } from './scenario.ts';

/** The timeout of a consumer in the scenarios that test one. */
export const TIMEOUT_MS = 15_000;
const TICK_MS = 20;
const SLOW_BYTES_PER_TICK = 8192;
const buffer = Buffer.alloc(64 * 1024);

export interface Target {
  /** The directory of the build under test. */
  readonly root: string;
  readonly bootstrap: string;
  /** The name of both the topic and the group. */
  readonly name: string;
}

function commandLine(scenario: Scenario, { tool, end, count }: ConsumerPlan, target: Target): string[] {
  const { protocol, outage, second, fitsInPipe } = scenario;
  const hasTimeout = end === 'exit' && second === undefined && outage?.returns !== true;
  const settings = [
    `default.api.timeout.ms=${hasTimeout ? TIMEOUT_MS : NEVER_MS}`,
    ...(protocol ? [`group.protocol=${protocol}`] : []),
    ...(protocol === 'classic' ? ['session.timeout.ms=30000', 'heartbeat.interval.ms=200'] : []),
    ...(fitsInPipe ? ['auto.commit.interval.ms=500'] : []),
    // By default, the consumer would have fetched a whole partition before its broker dies.
    ...(outage?.starts === 'mid-read' ? ['max.partition.fetch.bytes=32768'] : []),
  ];
  const isOttla = tool === 'ottla';
  return [
    join(target.root, 'bin', tool),
    ...[isOttla ? 'consume' : '--topic', target.name, '--from-beginning', '--bootstrap-server', target.bootstrap],
    ...(protocol ? ['--group', target.name] : []),
    ...(end.startsWith('exit') ? ['--exit'] : []),
    ...(end === 'timeout' ? ['--timeout-ms', `${TIMEOUT_MS}`] : []),
    ...(end === 'count' ? [isOttla ? '--max' : '--max-messages', `${count}`] : []),
    ...settings.flatMap((setting) => [isOttla ? '-X' : '--command-property', setting]),
  ];
}

function openPipe(): [read: number, write: number] {
  const directory = createTempDir();
  const path = join(directory, 'stdout');
  try {
    execFileSync('mkfifo', [path]);
    return [openSync(path, constants.O_RDONLY | constants.O_NONBLOCK), openSync(path, constants.O_WRONLY)];
  } finally {
    removeTempDir(directory);
  }
}

export class PipedConsumer {
  readonly plan: ConsumerPlan;
  /** The offsets that the reader got, by partition, in their order. */
  readonly offsets: number[][];
  /** The lines that are not in the ledger. */
  readonly corruptLines: string[] = [];
  /** The output after the last newline. */
  partialLine = '';
  stderr = '';
  /** The exit code, or the signal that killed the process. */
  status: number | string | undefined;
  readBytes = 0;
  /** The reader pauses here until the process ends. */
  limitBytes = Number.POSITIVE_INFINITY;
  readonly #scenario: Scenario;
  readonly #child: ChildProcess;
  #isReaderDone = false;

  constructor(scenario: Scenario, plan: ConsumerPlan, target: Target) {
    this.#scenario = scenario;
    this.plan = plan;
    this.offsets = scenario.replicas.map(() => []);
    const [readEnd, writeEnd] = openPipe();
    if (plan.end === 'head') this.#readWithHead(readEnd);
    else this.#readInTicks(readEnd);
    this.#child = spawn(process.execPath, commandLine(scenario, plan, target), { stdio: ['ignore', writeEnd, 'pipe'] });
    closeSync(writeEnd);
    this.#child.stderr?.on('data', (chunk: Buffer) => {
      this.stderr += chunk.toString();
    });
    this.#child.on('close', (code, signal) => {
      this.status = code ?? String(signal);
    });
  }

  get hasEnded(): boolean {
    return this.status !== undefined && this.#isReaderDone;
  }

  resume(): void {
    this.limitBytes = Number.POSITIVE_INFINITY;
  }

  kill(signal: NodeJS.Signals = this.plan.signal): void {
    this.#child.kill(signal);
  }

  #readWithHead(descriptor: number): void {
    const head = spawn('head', ['-n', `${this.plan.count}`], { stdio: [descriptor, 'pipe', 'inherit'] });
    closeSync(descriptor);
    head.stdout?.on('data', (chunk: Buffer) => this.#record(chunk));
    head.on('close', () => {
      this.#isReaderDone = true;
    });
  }

  #readInTicks(descriptor: number): void {
    const timer = setInterval(() => {
      const tickBytes = this.plan.reader === 'slow' ? SLOW_BYTES_PER_TICK : Number.POSITIVE_INFINITY;
      const isRunning = this.status === undefined;
      this.#readUpTo(
        descriptor,
        isRunning ? Math.min(this.limitBytes, this.readBytes + tickBytes) : Number.POSITIVE_INFINITY,
      );
      if (isRunning) return;
      clearInterval(timer);
      closeSync(descriptor);
      this.#isReaderDone = true;
    }, TICK_MS);
  }

  #readUpTo(descriptor: number, totalBytes: number): void {
    try {
      while (this.readBytes < totalBytes) {
        const size = readSync(descriptor, buffer, 0, Math.min(buffer.length, totalBytes - this.readBytes), null);
        if (size === 0) return;
        this.#record(buffer.subarray(0, size));
      }
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== 'EAGAIN') throw error;
    }
  }

  #record(chunk: Buffer): void {
    this.readBytes += chunk.length;
    const lines = (this.partialLine + chunk.toString('latin1')).split('\n');
    this.partialLine = lines.pop() ?? '';
    for (const line of lines) {
      const [partition = -1, offset = -1] = line.split(':', 2).map(Number);
      const offsets = this.offsets[partition];
      if (offsets && line === valueAt(this.#scenario, partition, offset)) offsets.push(offset);
      else this.corruptLines.push(line);
    }
  }
}
