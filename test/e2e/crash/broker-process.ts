import { type ChildProcess, spawn } from 'node:child_process';
import { existsSync, readdirSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { repository, type ServeReady } from '../../support/processes.ts';
import { connectTo, type KafkaConnection } from '../../support/raw-client.ts';
import type { RoundPlan } from './fault-plan.ts';

const PRELOADED = join(repository, 'test/e2e/crash/faulty-disk.cjs');
const DISK_LINE_PREFIX = 'faulty disk: ';

/** The end of a process. */
export interface Ending {
  readonly code: number | null;
  readonly signal: NodeJS.Signals | null;
}

function hasRecords(logDir: string): boolean {
  const sizeOf = (name: string): number => statSync(join(logDir, name), { throwIfNoEntry: false })?.size ?? 0;
  return existsSync(logDir) && readdirSync(logDir).some((name) => name.endsWith('.log') && sizeOf(name) > 0);
}

/** A process of `ottla serve` on the directory of a run. */
export class Life {
  readonly #child: ChildProcess;
  readonly #dataDir: string;
  readonly #connections: KafkaConnection[] = [];
  #stdout = '';
  #stderr = '';
  /** Undefined while the process runs. */
  ending: Ending | undefined;
  /** Resolves when the process has ended. */
  readonly ended: Promise<Ending>;
  /** Resolves when the broker serves clients, or with undefined when it has ended before that. */
  readonly ready: Promise<ServeReady | undefined>;

  /** @param plan undefined for a life without a fault */
  constructor(dataDir: string, plan: RoundPlan | undefined) {
    this.#dataDir = dataDir;
    const configPath = `${dataDir}.properties`;
    writeFileSync(configPath, [...(plan?.properties ?? [])].map(([name, value]) => `${name}=${value}\n`).join(''));
    const disk = JSON.stringify({ directory: dataDir, fault: plan?.fault, speed: plan?.speed ?? 1 });
    const args = ['--require', PRELOADED, join(repository, 'bin/ottla'), 'serve', '--output', 'json'];
    this.#child = spawn(process.execPath, [...args, '--port', '0', '--data-dir', dataDir, '--config', configPath], {
      env: { ...process.env, OTTLA_FAULTY_DISK: disk },
      stdio: ['ignore', 'pipe', 'pipe'],
    });
    this.#child.stderr?.on('data', (chunk: Buffer) => {
      this.#stderr += chunk.toString();
    });
    this.ended = new Promise((resolve) => {
      this.#child.on('close', (code, signal) => {
        this.ending = { code, signal };
        resolve(this.ending);
      });
    });
    const ready = new Promise<ServeReady>((resolve) => {
      this.#child.stdout?.on('data', (chunk: Buffer) => {
        this.#stdout += chunk.toString();
        const line = /\{.*"event":"ready".*\}\n/.exec(this.#stdout)?.[0];
        if (line !== undefined) resolve(JSON.parse(line) as ServeReady);
      });
    });
    this.ready = Promise.race([ready, this.ended.then(() => undefined)]);
  }

  /** The fault that the disk has caused; undefined before it happens. */
  get fault(): string | undefined {
    return this.#stderr
      .split('\n')
      .find((line) => line.startsWith(DISK_LINE_PREFIX))
      ?.slice(DISK_LINE_PREFIX.length);
  }

  /** The lines that the broker itself has printed on stderr. */
  get said(): string[] {
    return this.#stderr.split('\n').filter((line) => line !== '' && !line.startsWith(DISK_LINE_PREFIX));
  }

  /** True when the broker could not open a log that has no records yet. */
  get waitsToCreateLog(): boolean {
    const failures = [...this.#stderr.matchAll(/the log of (\S+) cannot be opened, trying again later/g)];
    return failures.some(([, name = '']) => !hasRecords(join(this.#dataDir, name)));
  }

  /** Lets the disk work again. */
  endFault(): void {
    this.signal('SIGURG');
  }

  async connect(): Promise<KafkaConnection> {
    const ready = await this.ready;
    if (ready === undefined) throw new Error('the connection was closed');
    const connection = await connectTo(ready.bootstrapServers);
    this.#connections.push(connection);
    return connection;
  }

  readonly marks: [string, number][] = [];
  readonly #startedMs = performance.now();

  mark(what: string): void {
    this.marks.push([what, performance.now() - this.#startedMs]);
  }

  signal(signal: NodeJS.Signals): void {
    if (this.ending === undefined) this.#child.kill(signal);
  }

  /** Kills the process and closes all connections. */
  close(): void {
    this.signal('SIGKILL');
    for (const connection of this.#connections) connection.close();
  }
}
