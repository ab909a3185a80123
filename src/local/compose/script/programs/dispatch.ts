/** Finds the program of a command. */
import { posix } from 'node:path';
import { TEXT_TOOLS } from '../bash/interpreter.ts';
import { type Call, type Result, SUCCESS, withCommand } from '../call.ts';
import { placeholderIn } from '../gaps.ts';
import { PROGRAM_FILE, STARTS_BROKER } from '../image.ts';
import { isInDistribution, isShell, toolNameOf } from '../tools.ts';
import { LAUNCHERS, shell } from './launchers.ts';
import type { Program, ScriptRun } from './script-run.ts';
import { STREAMING } from './streaming.ts';
import { textTool } from './text-tools.ts';
import { WAITING } from './waiting.ts';

const hostname: Program = ({ args }, { host: { service, gaps } }) => ({
  code: 0,
  stdout: `${(args.every((arg) => arg === '-f') && service.hostName) || gaps.placeholder('$HOSTNAME')}\n`,
});

/** Jobs have ended before the next command starts. Other processes do not exist. */
const kill: Program = (call, run) =>
  run.host.isInit || call.variables.has('__ottla_job') ? SUCCESS : run.missing(call, 'kill');

const all = (names: readonly string[], program: Program) => names.map((name) => [name, program] as const);

export const PROGRAMS: ReadonlyMap<string, Program> = new Map([
  ...all(TEXT_TOOLS, textTool),
  ...all(['test', '['], textTool),
  ...all(['umask', 'ulimit', 'sync', 'disown'], () => SUCCESS),
  // Scripts check that these are installed.
  ...all(['whoami', 'curl', 'wget', 'java'], unknownProgram),
  ...Object.entries({ ...LAUNCHERS, ...WAITING, ...STREAMING, hostname, kill }),
  ['realpath', (call, run) => run.dispatch(withCommand(call, ['readlink', '-f', ...call.args]))],
]);

function scriptFile(call: Call, run: ScriptRun, path: string): Promise<Result> | Result {
  const script = run.scriptAt(path);
  const [program = 'sh', ...options] =
    /^#!\s*(?:\S*env\s+(?:-S\s+)?)?(.*\S)/.exec(script ?? '')?.[1]?.split(/\s+/) ?? [];
  if (script === undefined || !isShell(program)) return unknownProgram(call, run);
  return shell(
    withCommand(call, [program, ...options, '-c', script, call.name.includes('/') ? call.name : path, ...call.args]),
    run,
  );
}

function unknownProgram(call: Call, run: ScriptRun): Promise<Result> | Result {
  const { name, args } = call;
  const { isInit, gaps } = run.host;
  // As in `eval "$(program)"`.
  if (placeholderIn(name) !== undefined) run.distrustsUnset = true;
  const result = isInit && STARTS_BROKER.test(name) ? SUCCESS : run.missing(call, gaps.readable(name));
  // As in `wait-for-it kafka:9092 -- COMMAND`. A host may have the name of a tool, too.
  const start = args.findIndex(
    (arg, i) =>
      ((isShell(arg) || toolNameOf(arg) !== undefined) && args[i + 1]?.startsWith('-')) ||
      (arg.endsWith('.sh') && run.pathOf(call, arg, false) !== undefined),
  );
  return isInit && start >= 0 && !/^(?:chown|dos2unix)$/.test(name)
    ? run.dispatch(withCommand(call, args.slice(start)))
    : result;
}

export const dispatch: Program = (call, run) => {
  const { files } = run.host;
  const path = call.original ? undefined : run.pathOf(call, call.name, false);
  const tool = toolNameOf(call.name);
  const isOwnScript =
    path !== undefined && files.find(path) !== PROGRAM_FILE && !(tool && isInDistribution(files, path));
  if (isOwnScript) return scriptFile(call, run, path);
  if (path === undefined && call.name.includes('/') && !files.isUnknown(posix.resolve(call.cwd, call.name))) {
    run.host.warn(`its script ${call.name} does not exist`);
    return run.unknown(call, run.host.gaps.placeholder(call.name), 127);
  }
  if (tool !== undefined) {
    const stdin = tool.endsWith('console-producer') && !call.streams?.stdin ? run.inputs.take(call) : call.stdin;
    run.waits.onTool([tool, ...call.args]);
    return run.host.runTool(
      withCommand({ ...call, stdin }, [tool, ...call.args.map((arg) => run.withOwnAddress(arg))]),
      run.deadline,
    );
  }
  const name = posix.basename(call.name);
  const program = isShell(name) ? shell : PROGRAMS.get(name);
  if (program === undefined) return unknownProgram(call, run);
  return program(name === call.name ? call : withCommand(call, [name, ...call.args]), run);
};
