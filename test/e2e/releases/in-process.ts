/** Runs today's commands for a machine in this process, which saves the start of Node. */
import type { ShutdownSignal } from '../../../src/cli/framework/context.ts';
import { systemRandom } from '../../../src/common/base/random.ts';
import { ottla, type RunningCommand } from '../../support/ottla.ts';
import type { BackgroundProcess, ProcessResult } from '../../support/processes.ts';
import { TestIo } from '../../support/tool-io.ts';
import { LONG_TIMEOUT, until } from '../../support/wait.ts';

export type Server = Pick<BackgroundProcess, 'untilPrinted' | 'stop'>;

interface Shell {
  readonly cwd: string;
  /** Added to the variables of this process. */
  readonly env: NodeJS.ProcessEnv;
  readonly input?: string;
}

/** The commands that start other processes, Kafka's server scripts, and the `.sh` launchers. */
const LAUNCHERS = [
  /^ottla (?:serve|start|restart|exec)(?: |$)/,
  /^ottla (?:cluster|compose) (?:.* )?(?:up|start|restart|add-broker|exec|run)(?: |$)/,
  /^\w+-server-|^\S+\.sh(?: |$)/,
];

export function needsProcess(words: readonly string[], env: NodeJS.ProcessEnv): boolean {
  return env['NODE_OPTIONS'] !== undefined || LAUNCHERS.some((pattern) => pattern.test(words.join(' ')));
}

function start(words: readonly string[], { cwd, env, input }: Shell): RunningCommand {
  const variables = Object.entries({ ...process.env, ...env }).filter(([, value]) => value !== undefined);
  // A TestIo has one signal handler, but a broker adds a second while it writes a seed.
  const handlers = new Set<(signal: ShutdownSignal) => void>();
  const io = Object.assign(new TestIo(input), {
    // With a fixed seed, all console consumers would share a group.
    random: systemRandom,
    onInterrupt(handler: (signal: ShutdownSignal) => void): () => void {
      handlers.add(handler);
      return () => void handlers.delete(handler);
    },
    interrupt(signal: ShutdownSignal): void {
      for (const handler of handlers) handler(signal);
    },
  });
  return ottla(words, { io, cwd, env: Object.fromEntries(variables), calledAs: words[0] ?? 'ottla' });
}

/** Throws Error for a command that takes longer than a process may, such as a consumer that waits for a lost record. */
export function runInProcess(words: readonly string[], shell: Shell): Promise<ProcessResult> {
  const command = start(words, shell);
  const { io } = command;
  return new Promise((resolve, reject) => {
    const timer = io.clock.schedule(LONG_TIMEOUT.timeoutMs, () => {
      reject(new Error(`${words.join(' ')} has not ended; its output: ${io.stdout.text}${io.stderr.text}`));
      io.interrupt('SIGTERM');
    });
    command.finally(() => timer.cancel()).then(resolve, reject);
  });
}

/** Runs `ottla serve`. It has the working directory of this process until it stops, which it does cleanly on any signal. */
export function serveInProcess(words: readonly string[], shell: Shell): Server {
  const [cwd, exitListeners] = [process.cwd(), process.listeners('exit')];
  process.chdir(shell.cwd);
  const command = start(words, shell);
  const { io } = command;
  const ended = command.finally(() => {
    process.chdir(cwd);
    // A broker stays registered under the id of its process until that exits, and `ottla stop` would signal this one.
    for (const listener of process.listeners('exit').filter((each) => !exitListeners.includes(each))) {
      process.off('exit', listener);
      listener(0);
    }
  });
  return {
    untilPrinted: (pattern) =>
      until(`ottla serve prints ${pattern}`, () => {
        const match = pattern.exec(io.stdout.text) ?? undefined;
        if (match === undefined && command.hasEnded) throw new Error(`ottla serve has ended: ${io.stderr.text}`);
        return match;
      }),
    stop() {
      io.interrupt('SIGTERM');
      return ended;
    },
  };
}
