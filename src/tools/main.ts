import { packageVersion } from '../base/package-version.ts';
import { closest } from '../base/text/closest.ts';
import { asTyped, pastedCharacterIn } from '../base/text/pasted.ts';
import { listOfCommands } from './list-of-commands.ts';
import { ioWith } from './shared/io-with.ts';
import { KAFKA_VERSION } from './shared/java/kafka-version.ts';
import { endSoon, processIo } from './shared/process-io.ts';
import { hideSecretsOfProcess } from './shared/process-title.ts';
import { runGuarded } from './shared/run-guarded.ts';
import type { ToolIo } from './shared/tool.ts';
import { loadTool, toolNames } from './tools.ts';

/** Command names of other tools, with the matching command of ottla. */
const OTHER_NAMES: Readonly<Record<string, string>> = {
  broker: 'serve',
  consumer: 'consume',
  create: 'topics --create --topic NAME',
  delete: 'topics --delete --topic NAME',
  describe: 'topics --describe',
  group: 'consumer-groups',
  lag: 'consumer-groups --describe --all-groups',
  list: 'topics',
  ls: 'topics',
  producer: 'produce',
  run: 'serve',
  server: 'serve',
  start: 'serve',
  status: 'cluster status',
  stop: 'server-stop',
  up: 'compose up',
};

function refuse(word: string, io: ToolIo): number {
  // The value of an option may be a password.
  const [name = ''] = word.split('=');
  const isOption = asTyped(name).startsWith('-');
  const commands = [...toolNames().flatMap((tool) => [tool, tool.replace(/^kafka-/, '')]), 'help', 'version'];
  const names = isOption ? ['--help', '--version'] : commands;
  const [similar] = Object.hasOwn(OTHER_NAMES, name) ? [OTHER_NAMES[name]] : closest(name, names);
  const pasted = pastedCharacterIn(name);
  const hint = pasted !== undefined ? ` It has ${pasted}.` : similar === undefined ? '' : ` Did you mean ${similar}?`;
  io.stderr.write(
    `ottla: no ${isOption ? 'option' : 'command'} is named ${JSON.stringify(name)}.${hint} ottla --help lists them.\n`,
  );
  return 1;
}

const VERSION_WORDS = new Set(['--version', '-V', '-v', 'version']);
const HELP_WORDS = new Set(['--help', '-h', 'help']);
/** `--watch` repeats these commands, and Kafka's tools. The others run for long, or have their own use for that word. */
const CAN_WATCH = new Set(['topics', 'wait', 'seed', 'clear', 'force', 'fault', 'requests']);

/** Runs the command after `ottla`. */
async function runCommand(argv: readonly string[], io: ToolIo): Promise<number> {
  const [command, ...rest] = argv;
  if (command === undefined) {
    io.stderr.write(listOfCommands(io.columns));
    return 1;
  }
  if (VERSION_WORDS.has(command)) {
    io.stdout.write(`ottla ${packageVersion()}, as Apache Kafka ${KAFKA_VERSION}\n`);
    return 0;
  }
  if (HELP_WORDS.has(command)) {
    if (rest[0] !== undefined) return runCommand([rest[0], '--help'], io);
    io.stdout.write(listOfCommands(io.columns));
    return 0;
  }
  return runNamed(command, rest, io);
}

/** Runs a command of `ottla`, or a tool by its name. Exported for tests. */
export async function runNamed(name: string, argv: readonly string[], io: ToolIo): Promise<number> {
  if (name === 'ottla') return runCommand(argv, io);
  const module = await loadTool(name);
  if (module === undefined) return refuse(name, io);
  const { tool } = module;
  if (name.startsWith('kafka-')) return runGuarded(tool, argv, io);
  const canWatch = tool.name.startsWith('kafka-') || CAN_WATCH.has(tool.name);
  if (!canWatch || !argv.includes('--watch')) return runGuarded(tool, argv, io, true);
  const { watch } = await import('./watch.ts');
  const command = argv.filter((word) => word !== '--watch');
  return watch(io, (inner) => runGuarded(tool, command, inner, true));
}

/**
 * Runs the tool `name` with this process's streams. Resolves to the exit code when all output is written. The name may also be
 * `ottla`; its first argument is then the tool's name.
 */
export async function runTool(name: string, argv: readonly string[], keepCompiledCode: () => void): Promise<number> {
  hideSecretsOfProcess();
  const io = ioWith(processIo(), { keepCompiledCode });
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
