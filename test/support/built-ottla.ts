/** Runs the setup and checking commands of process tests. Most of their cost would be the start of Node. */
import { createRequire } from 'node:module';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { PARTIAL_BUNDLES } from '../../scripts/build/partial-bundles.mjs';
import type { ProcessIo } from '../../src/cli/framework/context.ts';
import { systemClock } from '../../src/common/base/clock.ts';
import { systemRandom } from '../../src/common/base/random.ts';
import { CapturedOutput } from './captured-output.ts';
import { IS_FULL_RUN } from './full-run.ts';
import { type ProcessResult, type RunOptions, repository, ottla as spawnOttla } from './processes.ts';

/** The commands that neither start nor signal a process. */
const CLIENT_COMMAND =
  /^(?:kafka-(?!server-|run-class)|ottla (?:topics|produce|consume|groups|configs|acls|users|schemas|brokers|doctor|ready|ps|status|cluster status|wait|seed|clear|force|fault|requests) )/;
/** These act on a whole process. */
const PROCESS_VARIABLES = ['NODE_OPTIONS', 'NODE_EXTRA_CA_CERTS', 'KAFKA_OPTS', 'TZ', 'FORCE_COLOR'];

/** Loads the bundle that the launcher would load. */
function bundleOf(command: string): typeof import('../../src/cli/main.ts') {
  const [name = 'commands'] = Object.entries(PARTIAL_BUNDLES).find(([, commands]) => commands.includes(command)) ?? [];
  return createRequire(import.meta.url)(join(repository, `dist/${name}-bundle.js`));
}

/** Runs a command of the built package in this process, with pipes as its streams. */
export async function runInProcess(tool: string, args: readonly string[], options: RunOptions) {
  const { input = '', cwd = repository, timeoutMs = 60_000 } = options;
  const [stdout, stderr] = [new CapturedOutput(), new CapturedOutput()];
  let interrupt: Parameters<ProcessIo['onInterrupt']>[0] | undefined;
  const io: ProcessIo = {
    stdin: Readable.from([Buffer.from(input)], { objectMode: false }),
    stdout,
    stderr,
    env: Object.fromEntries(Object.entries({ ...process.env, ...options.env }).filter(([, it]) => it !== undefined)),
    cwd,
    terminal: { stdin: false, stdout: false, stderr: false },
    calledAs: tool === 'ottla' ? `ottla ${args[0]}` : tool,
    columns: 80,
    clock: systemClock,
    random: systemRandom,
    progress: {},
    onResize: () => () => {},
    onInterrupt(run) {
      interrupt = run;
      return () => {};
    },
  };
  const { runByName } = bundleOf(io.calledAs.replace(' ', '-'));
  const code = await new Promise<number>((resolve, reject) => {
    const timer = setTimeout(() => {
      const output = `${stdout.text}\n${stderr.text}`.slice(-4000);
      reject(new Error(`${tool} ${args.join(' ')} took longer than ${timeoutMs} ms; its output: ${output}`));
      interrupt?.('SIGTERM');
    }, timeoutMs);
    runByName(tool, args, io)
      .finally(() => clearTimeout(timer))
      .then(resolve, reject);
  });
  return { code, stdout, stderr };
}

/** Like `ottla` of processes.ts, but a client command gets a process of its own only in the full run. */
export async function ottla(tool: string, args: readonly string[], options: RunOptions = {}): Promise<ProcessResult> {
  const env = { ...process.env, ...options.env };
  const needsProcess =
    IS_FULL_RUN ||
    tool.endsWith('.sh') ||
    !CLIENT_COMMAND.test(`${tool} ${args.join(' ')} `) ||
    PROCESS_VARIABLES.some((name) => env[name] !== process.env[name]);
  if (needsProcess) return spawnOttla(tool, args, options);
  const { code, stdout, stderr } = await runInProcess(tool, args, options);
  return { code, stdout: stdout.text, stderr: stderr.text };
}
