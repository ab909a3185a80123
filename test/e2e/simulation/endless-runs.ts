import { writeSync } from 'node:fs';
import { Session } from 'node:inspector';
import { isMainThread, parentPort, Worker } from 'node:worker_threads';

/** No seed needs as much CPU time. Five brokers with all kinds of client take up to a third of it on a busy machine. */
const LIMIT_SECONDS = 120;
const LOOK_INTERVAL_MS = 500;

/**
 * Ends this process when one seed uses too much processor time, and prints the functions in which it loops. The busy
 * thread cannot do this itself, so another thread watches it. That thread runs the same file, and must call
 * {@link watchForEndlessRuns} there.
 *
 * @returns a function to call with each seed before it runs
 */
export function limitRuns(file: URL): (seed: number) => void {
  const watcher = new Worker(file);
  watcher.unref();
  return (seed) => watcher.postMessage(seed);
}

/** Watches the main thread, if this is the watching thread; returns false if it is not. */
export function watchForEndlessRuns(): boolean {
  if (isMainThread) return false;
  let current: { readonly seed: number; readonly since: NodeJS.CpuUsage } | undefined;
  parentPort?.on('message', (seed: number) => {
    current = { seed, since: process.cpuUsage() };
  });
  const timer = setInterval(() => {
    if (current === undefined) return;
    const { user, system } = process.cpuUsage(current.since);
    if (user + system < LIMIT_SECONDS * 1e6) return;
    clearInterval(timer);
    endProcess(current.seed);
  }, LOOK_INTERVAL_MS);
  return true;
}

function endProcess(seed: number): void {
  const session = new Session();
  session.connectToMainThread();
  session.on('Debugger.paused', ({ params }) => {
    const names = params.callFrames.map(({ functionName }) => functionName || '(anonymous)');
    writeSync(1, `seed ${seed}: does not end within ${LIMIT_SECONDS} s of processor time, in ${names.join(' < ')}\n`);
    process.kill(process.pid, 'SIGKILL');
  });
  session.post('Debugger.enable');
  session.post('Debugger.pause');
}
