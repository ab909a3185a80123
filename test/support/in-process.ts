/** Runs a command line in this process as if it had one of its own, with pipes as its streams. built-ottla.ts decides when. */
import { createRequire } from 'node:module';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { PARTIAL_BUNDLES } from '../../scripts/build/partial-bundles.mjs';
import type { ProcessIo, ShutdownSignal } from '../../src/cli/framework/context.ts';
import type { runByName } from '../../src/cli/main.ts';
import { systemClock } from '../../src/common/base/clock.ts';
import { systemRandom } from '../../src/common/base/random.ts';
import { CapturedOutput } from './captured-output.ts';
import { type BackgroundProcess, type RunOptions, repository } from './processes.ts';
import { until } from './wait.ts';

export type Server = Pick<BackgroundProcess, 'untilPrinted' | 'stop'>;

export interface CommandOptions extends RunOptions {
  /** The directory of today's package; by default the checkout. */
  readonly root?: string;
  /** Used instead of the package's bundle, which has a clock of its own. */
  readonly main?: typeof runByName;
}

/** Loads the bundle that the launcher would load. */
function mainOf(root: string, command: string): typeof runByName {
  const [name = 'commands'] = Object.entries(PARTIAL_BUNDLES).find(([, commands]) => commands.includes(command)) ?? [];
  return createRequire(import.meta.url)(join(root, `dist/${name}-bundle.js`)).runByName;
}

function start(tool: string, args: readonly string[], options: CommandOptions) {
  const calledAs = tool === 'ottla' ? `ottla ${args[0]}` : tool;
  const { input = '', cwd = repository, root = repository, main = mainOf(root, calledAs.replace(' ', '-')) } = options;
  const [stdout, stderr] = [new CapturedOutput(), new CapturedOutput()];
  const handlers = new Set<(signal: ShutdownSignal) => void>();
  const io: ProcessIo = {
    stdin: Readable.from([Buffer.from(input)], { objectMode: false }),
    stdout,
    stderr,
    env: Object.fromEntries(Object.entries({ ...process.env, ...options.env }).filter(([, it]) => it !== undefined)),
    cwd,
    terminal: { stdin: false, stdout: false, stderr: false },
    calledAs,
    columns: 80,
    clock: systemClock,
    random: systemRandom,
    onResize: () => () => {},
    onInterrupt(handler) {
      handlers.add(handler);
      return () => void handlers.delete(handler);
    },
  };
  const terminate = (): void => {
    for (const handler of handlers) handler('SIGTERM');
  };
  return { exitCode: main(tool, args, io), stdout, stderr, terminate };
}

/** Throws an Error with the command's output when it takes longer than `timeoutMs` (default 60 s). */
export async function runInProcess(tool: string, args: readonly string[], options: CommandOptions) {
  const { timeoutMs = 60_000 } = options;
  const { exitCode, stdout, stderr, terminate } = start(tool, args, options);
  const code = await new Promise<number>((resolve, reject) => {
    const timer = setTimeout(() => {
      const output = `${stdout.text}\n${stderr.text}`.slice(-4000);
      reject(new Error(`${tool} ${args.join(' ')} took longer than ${timeoutMs} ms; its output: ${output}`));
      terminate();
    }, timeoutMs);
    exitCode.finally(() => clearTimeout(timer)).then(resolve, reject);
  });
  return { code, stdout, stderr };
}

function setVariables(variables: NodeJS.ProcessEnv): void {
  for (const [name, value] of Object.entries(variables)) {
    if (value === undefined) delete process.env[name];
    else process.env[name] = value;
  }
}

/** Gives this process the working directory and variables of a command. Returns the function that restores them. */
export function enterShell({ cwd = repository, env = {} }: RunOptions): () => void {
  const ownCwd = process.cwd();
  const ownVariables = Object.fromEntries(Object.keys(env).map((name) => [name, process.env[name]]));
  process.chdir(cwd);
  setVariables(env);
  return () => {
    setVariables(ownVariables);
    process.chdir(ownCwd);
  };
}

/** Runs `ottla serve`. It has the working directory of this process until it stops, which it does cleanly on any signal. */
export function serveInProcess(args: readonly string[], options: CommandOptions): Server {
  const exitListeners = process.listeners('exit');
  const leaveShell = enterShell({ ...options, env: {} });
  const { exitCode, stdout, stderr, terminate } = start('ottla', args, options);
  let hasEnded = false;
  const ended = exitCode.finally(() => {
    hasEnded = true;
    leaveShell();
    // A broker stays registered under the id of its process until that exits, and `ottla stop` would signal this one.
    for (const listener of process.listeners('exit').filter((each) => !exitListeners.includes(each))) {
      process.off('exit', listener);
      listener(0);
    }
  });
  return {
    untilPrinted: (pattern) =>
      until(`ottla serve prints ${pattern}`, () => {
        const match = pattern.exec(stdout.text) ?? undefined;
        if (match === undefined && hasEnded) throw new Error(`ottla serve has ended: ${stderr.text}`);
        return match;
      }),
    async stop() {
      terminate();
      return { code: await ended };
    },
  };
}
