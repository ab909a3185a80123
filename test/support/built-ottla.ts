/** Runs the commands of process tests in this process where that is possible. Most of their cost would be the start of Node. */
import { isMainThread } from 'node:worker_threads';
import { IS_FULL_RUN } from './full-run.ts';
import { type CommandOptions, enterShell, runInProcess } from './in-process.ts';
import { type ProcessResult, ottla as spawnOttla } from './processes.ts';

/** The commands that start or signal nodes. Those inherit the variables and the working directory of the process. */
const LIFECYCLE =
  /^(?:\w+-server-|ottla (?:-\S+ (?:\S+ )?)*(?:serve|start|restart|stop|purge|compose|cluster(?! status)|\S*server-\w+) )/;
/** Unless they detach, the nodes of these commands end with the process. */
const FOREGROUND = /server-start | serve | (?:cluster|compose) (?:.* )?up | cluster (?:.* )?start /;
const DETACHED = / (?:-d|--detach|-daemon) /;
/** The `.sh` launchers, and the commands that pass their streams on to another program. */
const OWN_PROCESS = /^\S+\.sh |^kafka-run-class |^ottla (?:(?:compose|cluster) (?:.* )?)?(?:exec|run) /;
/** These act on a whole process. */
const PROCESS_VARIABLES = ['NODE_OPTIONS', 'NODE_EXTRA_CA_CERTS', 'KAFKA_OPTS', 'TZ', 'FORCE_COLOR'];

/** A thread cannot change the working directory, and benchmarks time real processes. */
const CAN_ENTER_SHELL = isMainThread && process.env['VITEST'] !== undefined;
let runningLifecycleCommands = 0;

interface Options extends CommandOptions {
  /** Gives each lifecycle command a process. Concurrent tests need this, because they would see each other's variables. */
  readonly spawnsLifecycle?: boolean;
}

/** Like `ottla` of processes.ts, but only the full run gives every command a process. Nodes are always processes. */
export async function ottla(tool: string, args: readonly string[], options: Options = {}): Promise<ProcessResult> {
  const { spawnsLifecycle = !CAN_ENTER_SHELL } = options;
  const [line, env] = [`${tool} ${args.join(' ')} `, { ...process.env, ...options.env }];
  const spawn = (): Promise<ProcessResult> => spawnOttla(tool, args, options, options.root);
  const call = async (): Promise<ProcessResult> => {
    const { code, stdout, stderr } = await runInProcess(tool, args, options);
    return { code, stdout: stdout.text, stderr: stderr.text };
  };
  if (IS_FULL_RUN || OWN_PROCESS.test(line) || PROCESS_VARIABLES.some((name) => env[name] !== process.env[name]))
    return spawn();
  if (!LIFECYCLE.test(line)) return call();
  if (spawnsLifecycle || (FOREGROUND.test(line) && !DETACHED.test(line))) return spawn();

  runningLifecycleCommands++;
  try {
    // Commands that a test starts together must race as equals, so each of them gets a process.
    await Promise.resolve();
    if (runningLifecycleCommands > 1) return await spawn();
    const leaveShell = enterShell(options);
    return await call().finally(leaveShell);
  } finally {
    runningLifecycleCommands--;
  }
}
