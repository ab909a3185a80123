/** Names the test file of a worker that crashes or is killed. vitest itself only says "Channel closed", and abandons the run. */
import { type ChildProcess, type Serializable, spawn } from 'node:child_process';
import { subscribe } from 'node:diagnostics_channel';
import { existsSync, mkdtempSync, readFileSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, relative } from 'node:path';

/** Names the directory that has a file for each worker process, with the path of its latest test file. */
const DIRECTORY_VARIABLE = 'TEST_WORKERS_DIR';

/** A worker thread that crashes takes vitest with it, so another process must report that. Its input ends when vitest has died. */
const WATCHDOG = `process.stdin.resume().on('end', () => fs.readFile(process.argv[1], (error, file) => {
  if (!error) console.error('FAILED: vitest died; the latest test file in its own process was ' + file);
}))`;

const recordOf = (pid: number | undefined): string => join(process.env[DIRECTORY_VARIABLE] ?? tmpdir(), String(pid));

/** A worker calls this before it loads a test file. */
export function recordTestFile(path: string): void {
  writeFileSync(recordOf(process.pid), relative('.', path));
}

function watch(worker: ChildProcess): void {
  // Without a callback, a message to a dead worker is a second error, which nothing handles.
  const send = worker.send.bind(worker);
  worker.send = (message: Serializable) => send(message, () => {});
  worker.prependOnceListener('exit', (code, signal) => {
    const record = recordOf(worker.pid);
    if (worker.killed || !existsSync(record)) return;
    const line = `FAILED: the worker of ${readFileSync(record)} died with ${signal ?? `exit code ${code}`}`;
    console.error(line);
    // The end of a long output is what people read, and what CI keeps.
    process.once('exit', () => console.error(line));
  });
}

/** Runs once in vitest's own process, after sandbox.ts. */
export default function setUp(): void {
  process.env[DIRECTORY_VARIABLE] = mkdtempSync(join(tmpdir(), 'workers-'));
  subscribe('child_process', (message) => {
    const { process: child } = message as { process: ChildProcess };
    child.once('spawn', () => child.connected && watch(child));
  });
  const watchdog = spawn(process.execPath, ['--eval', WATCHDOG, recordOf(process.pid)], {
    stdio: ['pipe', 'ignore', 'inherit'],
    env: { ...process.env, NODE_EXTRA_CA_CERTS: undefined },
  });
  watchdog.unref();
  process.once('exit', () => watchdog.kill('SIGKILL'));
}
