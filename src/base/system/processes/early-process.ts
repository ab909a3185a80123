/**
 * A child that starts before its arguments are known. It boots Node and loads its code while its parent loads its own, and then
 * reads its order from stdin. Without an order it ends with its parent, and has touched nothing.
 */
import { type ChildProcess, spawn } from 'node:child_process';
import { closeSync, openSync, readSync } from 'node:fs';
import { isNode } from '../runtime.ts';

export interface EarlyOrder {
  readonly args: readonly string[];
  /** Variables that are added to the child's environment. */
  readonly variables: Readonly<Record<string, string | undefined>>;
  /** The file to which stdout and stderr are appended. */
  readonly outputPath: string;
}

/** The starter and the taker are in different bundles, so the child is kept in the process object. */
const SLOT = Symbol.for('ottla.earlyProcess');
const LINE_FEED = 10;

/** Starts Node with these arguments in its own session. Does nothing where a process cannot replace its stdout, as on Windows. */
export function startEarlyProcess(args: readonly string[], env: NodeJS.ProcessEnv): void {
  if (process.platform === 'win32' || !isNode) return;
  try {
    const child = spawn(process.execPath, args, { detached: true, stdio: ['pipe', 'ignore', 'ignore'], env });
    child.on('error', () => {}).unref();
    const pipe = child.stdin.on('error', () => {});
    if ('unref' in pipe && typeof pipe.unref === 'function') pipe.unref();
    Reflect.set(process, SLOT, child);
    process.once('exit', dropEarlyProcess);
  } catch {
    // The ordinary start fails in the same way, and reports the reason.
  }
}

/** Returns the child to the first caller, if it runs. */
export function takeEarlyProcess(): ChildProcess | undefined {
  const child: ChildProcess | undefined = Reflect.get(process, SLOT);
  Reflect.deleteProperty(process, SLOT);
  return child?.pid !== undefined && child.exitCode === null && child.signalCode === null ? child : undefined;
}

/** Ends the child, unless it was taken. */
export function dropEarlyProcess(): void {
  takeEarlyProcess()?.kill('SIGKILL');
}

export function sendOrder(child: ChildProcess, order: EarlyOrder): void {
  child.stdin?.write(`${JSON.stringify(order)}\n`);
}

/** Blocks the child until its order comes, and returns the arguments. Undefined when the parent has ended. */
export function receiveOrder(): readonly string[] | undefined {
  const line = readLine();
  if (line === undefined) return undefined;
  const { args, variables, outputPath }: EarlyOrder = JSON.parse(line);
  Object.assign(process.env, variables);
  // A file gets the lowest descriptor that is free.
  for (const descriptor of [1, 2]) {
    closeSync(descriptor);
    if (openSync(outputPath, 'a') !== descriptor) throw new Error(`${outputPath} cannot take the output`);
  }
  return args;
}

function readLine(): string | undefined {
  const chunk = Buffer.allocUnsafe(4096);
  let line = Buffer.alloc(0);
  while (line.at(-1) !== LINE_FEED) {
    try {
      const count = readSync(0, chunk);
      if (count === 0) return undefined;
      line = Buffer.concat([line, chunk.subarray(0, count)]);
    } catch (error) {
      // A preloaded module that touches process.stdin makes it non-blocking.
      if ((error as NodeJS.ErrnoException).code !== 'EAGAIN') throw error;
      Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 2);
    }
  }
  return line.toString();
}
