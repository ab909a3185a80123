import { packageVersion } from '../base/package-version.ts';
import { closest } from '../base/text/closest.ts';
import { asTyped, pastedCharacterIn } from '../base/text/pasted.ts';
import { FIRST_HELP, listOfCommands } from './list-of-commands.ts';
import { ioWith } from './shared/io-with.ts';
import { KAFKA_VERSION } from './shared/java/kafka-version.ts';
import { sayError } from './shared/own-error.ts';
import { endSoon, processIo } from './shared/process-io.ts';
import { hideSecretsOfProcess } from './shared/process-title.ts';
import { runGuarded } from './shared/run-guarded.ts';
import { type SplitLine, TargetError, takeLeadingOptions } from './shared/targeting/words.ts';
import type { ToolIo } from './shared/tool.ts';
import { loadTool, toolNames } from './tools.ts';

/** ottla's commands, each with the names that other tools have for it. */
const OTHER_NAMES: Readonly<Record<string, string>> = {
  serve: 'broker daemon run server start',
  consume: 'consumer cat query read tail subscribe -C',
  produce: 'producer send write publish -P',
  topics: 'list ls metadata -L',
  'topics create NAME': 'create',
  'topics delete NAME': 'delete',
  'topics describe NAME': 'describe',
  groups: 'lag consumers -G',
  'groups reset NAME --to start': 'reset seek',
  'get-offsets --topic NAME': 'offset offsets -Q',
  'cluster start': 'container',
  ps: 'status running',
  purge: 'rm remove wipe destroy',
  'kafka-cluster list-endpoints': 'info node nodes brokers',
  doctor: 'health check',
  ui: 'console web',
  profile: 'context contexts config use-context',
  'stop NAME, and then serve --name NAME --detach': 'restart',
  'compose up': 'up',
  'compose down': 'down',
  'help --all': '--all commands',
};

function refuse(word: string, io: ToolIo): number {
  // The value of an option may be a password.
  const [name = ''] = word.split('=');
  const isOption = asTyped(name).startsWith('-');
  const commands = [...toolNames().flatMap((tool) => [tool, tool.replace(/^kafka-/, '')]), 'help', 'version'];
  const names = isOption ? ['--help', '--version', '--bootstrap-server', '--profile', '--command-config'] : commands;
  const known = Object.entries(OTHER_NAMES).find(([, others]) => others.split(' ').includes(name));
  const [similar] = known ?? closest(name, names);
  const pasted = pastedCharacterIn(name);
  const hint = pasted !== undefined ? ` It has ${pasted}.` : similar === undefined ? '' : ` Did you mean ${similar}?`;
  const wrong = `no ${isOption ? 'option' : 'command'} is named ${JSON.stringify(name)}`;
  sayError(io, 'ottla', `${wrong}.${hint} ottla help --all lists the commands.`);
  return 1;
}

const VERSION_WORDS = new Set(['--version', '-V', '-v', 'version']);
const HELP_WORDS = new Set(['--help', '-h', 'help']);
/** `--watch` repeats these commands, and Kafka's tools. The others run for long, or have their own use for that word. */
const CAN_WATCH = new Set(['topics', 'groups', 'ps', 'wait', 'seed', 'clear', 'force', 'fault', 'requests']);

/** `-w` may also be the value of an option, as in `--group -w`. */
function isWatchOption(word: string, before = ''): boolean {
  return word === '--watch' || (word === '-w' && !/^(?:--(?:group|topic|client-id|entity-name)|-[gt])$/.test(before));
}

/** Shows the help of a command, or of its verb. Other words are dropped, so that `ottla help exec -- rm x` runs nothing. */
function runHelp(command: string, [verb = '']: readonly string[], io: ToolIo): Promise<number> {
  const verbs = command !== 'exec' && /^[a-z][a-z-]*$/.test(verb) ? [verb] : [];
  return runCommand([command, ...verbs, '--help'], ioWith(io, { calledAs: `ottla ${command}` }));
}

/** Runs a command after the options that choose its Kafka. */
async function runAfterOptions(argv: readonly string[], io: ToolIo): Promise<number> {
  let line: SplitLine;
  try {
    line = takeLeadingOptions(argv);
  } catch (error) {
    if (!(error instanceof TargetError)) throw error;
    sayError(io, 'ottla', error.message);
    return 1;
  }
  const { options: targetOptions, rest } = line;
  return runCommand(
    rest,
    targetOptions === undefined ? io : ioWith(io, { targetOptions, calledAs: `ottla ${rest[0]}` }),
  );
}

/** Runs the command after `ottla`. */
async function runCommand(argv: readonly string[], io: ToolIo): Promise<number> {
  const [command, ...rest] = argv;
  if (command === undefined) {
    io.stderr.write(FIRST_HELP);
    return 1;
  }
  if (VERSION_WORDS.has(command)) {
    io.stdout.write(`ottla ${packageVersion()}, as Apache Kafka ${KAFKA_VERSION}\n`);
    return 0;
  }
  if (HELP_WORDS.has(command)) {
    const [topic] = rest;
    const isAll = topic === '--all' || topic === '-a' || topic === 'all';
    if (topic !== undefined && !isAll && !HELP_WORDS.has(topic)) return runHelp(topic, rest.slice(1), io);
    io.stdout.write(isAll ? listOfCommands(io.columns) : FIRST_HELP);
    return 0;
  }
  return runNamed(command, rest, io);
}

/** Runs a command of `ottla`, or a tool by its name. Exported for tests. */
export async function runNamed(name: string, argv: readonly string[], io: ToolIo): Promise<number> {
  if (name === 'ottla') return runAfterOptions(argv, io);
  // rpk has these two commands below `topic`.
  if (name === 'topic' && (argv[0] === 'consume' || argv[0] === 'produce')) return runCommand(argv, io);
  const module = await loadTool(name);
  if (module === undefined) return refuse(name, io);
  const { tool } = module;
  if (name.startsWith('kafka-')) return runGuarded(tool, argv, io);
  const canWatch = tool.name.startsWith('kafka-') || CAN_WATCH.has(tool.name);
  const optionCount = argv.includes('--') ? argv.indexOf('--') : argv.length;
  const command = argv.filter((word, at) => at >= optionCount || !isWatchOption(word, argv[at - 1]));
  if (!canWatch || command.length === argv.length) return runGuarded(tool, argv, io, true);
  const { watch } = await import('./watch.ts');
  return watch(io, (inner) => runGuarded(tool, command, inner, true));
}

/**
 * Runs the tool `name` with this process's streams. Resolves to the exit code when all output is written. The name may also be
 * `ottla`; its first argument is then the tool's name.
 */
export async function runTool(name: string, argv: readonly string[], keepCompiledCode: () => void): Promise<number> {
  hideSecretsOfProcess();
  const io = ioWith(processIo(), { keepCompiledCode });
  // Scripts send SIGQUIT to get a thread dump, after which the JVM goes on.
  if (name !== 'ottla')
    process.on('SIGQUIT', () => io.stderr.write('ottla: SIGQUIT ignored; there is no JVM thread dump\n'));
  // Node ends with 0 when it has nothing left to wait for, even in the middle of a command.
  const endTooEarly = (): void => {
    io.stderr.write('ottla: the command ended before its work was done. This is a fault in ottla\n');
    process.exitCode = 1;
  };
  process.once('beforeExit', endTooEarly);
  let exitCode = await runNamed(name, argv, io).finally(() => process.off('beforeExit', endTooEarly));
  io.showStatus?.('');
  await io.stdout.drained();
  if (io.stdout.failure !== undefined) {
    io.stderr.write(`ottla: the output is incomplete, because it could not be written: ${io.stdout.failure.message}\n`);
    exitCode ||= 1;
  }
  await io.stderr.drained();
  endSoon(io, exitCode);
  return exitCode;
}
