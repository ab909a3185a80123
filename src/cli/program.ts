/** The root program. Commander reads the options before a command's name, and then only the named command is loaded and parsed. */

import { CommanderError } from 'commander';
import { attempt } from '../common/base/errors.ts';
import { packageVersion } from '../common/base/package-version.ts';
import { similarName } from '../common/base/text/closest.ts';
import { hintText } from '../common/base/text/hint.ts';
import { COMMANDS, isScriptName, loadCommand, resolveCommandName, SECTIONS, shortName } from './commands.ts';
import { type CommandContext, ioWith } from './framework/context.ts';
import type { CommandDeclaration } from './framework/declaration.ts';
import { CommandError } from './framework/error.ts';
import { examplesText, fitHelp } from './framework/examples.ts';
import { wrappedLines } from './framework/message-layout.ts';
import { KAFKA_VERSION } from './java/kafka-version.ts';
import { checkCommandLine, checkGlobalOptions } from './runner/command-line-checks.ts';
import { findGuess } from './runner/guesses.ts';
import { CommandParser } from './runner/parser.ts';
import { ROOT, SHORT_HELP } from './runner/root.ts';
import { contextFor, reportError, runAction } from './runner/run-command.ts';
import { findUnicodeMangledArg } from './runner/stray-args.ts';
import { unknownCommand, unknownOption } from './runner/suggestions.ts';

const HELP = /^(?:help|--help|-h)$/;

/**
 * The Kafka tool that handles these arguments instead of ottla's command, if any. Kafka's parser accepts one dash or
 * two.
 */
function kafkaToolFor({ kafkaTools = {} }: CommandDeclaration, argv: readonly string[]): string | undefined {
  const options = argv.includes('--') ? argv.slice(0, argv.indexOf('--')) : argv;
  const names = options.flatMap((arg) => /^--?([^=]+)/.exec(arg)?.[1] ?? []);
  return Object.keys(kafkaTools).find((tool) => kafkaTools[tool]?.some((action) => names.includes(action)));
}

function unknownArgumentError(arg: string): CommandError {
  // The value of an option may be a password.
  const [name = ''] = arg.split('=');
  // These two have no declaration.
  const similar = similarName(name.replace(/^-+/, ''), ['help', 'version']);
  const hint = similar && hintText`Did you mean: [[ottla ${similar}]]`;
  return (name.startsWith('-') ? unknownOption : unknownCommand)(name, 'ottla', hint);
}

async function runDeclared(parser: CommandParser, argv: readonly string[], io: CommandContext): Promise<number> {
  let activeParser = parser;
  for (const command of [parser, ...parser.commands]) if (command.declaration?.run) command.action(() => {});
  parser.hook('preSubcommand', (_, subcommand) => {
    activeParser = subcommand as CommandParser;
  });
  try {
    await parser.parseAsync(argv, { from: 'user' }).catch((error: unknown) => {
      const pasted = findUnicodeMangledArg(argv);
      throw error instanceof CommandError && pasted !== undefined
        ? error.with({ hint: `Note that ${pasted}.`, unknownWord: undefined })
        : error;
    });
    checkCommandLine(activeParser, argv, io);
    return await runAction(activeParser, io);
  } catch (error) {
    // Commander has printed help.
    return error instanceof CommanderError ? error.exitCode : reportError(contextFor(activeParser, io), error);
  }
}

/** The text of `ottla help --all` for a terminal with `columns` columns. It loads every command. */
async function listOfCommands(columns: number): Promise<string> {
  const width = Math.max(
    ...Object.values(SECTIONS)
      .flatMap(Object.keys)
      .map((name) => shortName(name).length),
  );
  let text = `${examplesText(ROOT.examples)}\nUsage: ottla <command> [options]\n`;
  const ownSections = Object.entries(SECTIONS).map(([title, loaders]) => ({
    title,
    names: Object.keys(loaders).filter((name) => !isScriptName(name)),
  }));
  const tools = { title: "Kafka's tools", names: [...COMMANDS.keys()].filter(isScriptName) };
  for (const { title, names } of [...ownSections, tools]) {
    if (names.length > 0) text += `\n${title}:\n`;
    for (const name of names) {
      const lines = wrappedLines((await loadCommand(name))?.summary ?? '', columns - width - 5);
      text += `  ${shortName(name).padEnd(width)}  ${lines.join(`\n${' '.repeat(width + 4)}`)}\n`;
    }
  }
  return `${text}\nKafka's tools are also available as kafka-topics and kafka-topics.sh.\nottla help <command> explains one.\n`;
}

/** Drops all arguments but the subcommand, so that `ottla help exec -- rm x` runs nothing. */
async function runHelp(
  root: CommandParser,
  [topic = 'help', next = '']: readonly string[],
  io: CommandContext,
): Promise<number> {
  const isAll = /^(?:--all|-a|all)$/.test(topic);
  const subcommand = topic !== 'exec' && /^[a-z][a-z-]*$/.test(next) ? [next] : [];
  if (!isAll && !HELP.test(topic)) return dispatch(root, [topic, ...subcommand, '--help'], io);
  io.stdout.write(isAll ? await listOfCommands(io.columns) : fitHelp(SHORT_HELP, io));
  return 0;
}

async function dispatch(
  root: CommandParser,
  [arg = '', ...argv]: readonly string[],
  outer: CommandContext,
  isGuessed = false,
): Promise<number> {
  if (HELP.test(arg)) return runHelp(root, argv, outer);
  // rpk has these two commands below `topic`.
  if (arg === 'topic' && /^(?:consume|produce)$/.test(argv[0] ?? '')) return dispatch(root, argv, outer);
  const guess = isGuessed ? undefined : findGuess([arg, ...argv]);
  if (guess !== undefined) return dispatch(root, [...guess.command.split(' '), ...guess.rest], outer, true);
  const args = [...(outer.args ?? []), ...argv];
  const io = ioWith(outer, { name: `ottla ${arg}`, calledAs: `ottla ${arg}`, args });
  const runNamed = async (name = ''): Promise<number> => {
    const module = await COMMANDS.get(name)?.();
    if (module === undefined) {
      // The remaining arguments may request JSON output.
      attempt(() => root.passThroughOptions(false).parseOptions([...argv]));
      throw unknownArgumentError(arg);
    }
    if ('tool' in module)
      return (await import('./kafka/runner/run-tool.ts')).runKafkaTool(
        module.tool,
        root.outputFormat === 'json' ? [...argv, '--json'] : argv,
        io,
        isGuessed || !arg.startsWith('kafka-'),
      );
    // An option such as --delete must not turn a guess into a change.
    const tool = isGuessed ? undefined : kafkaToolFor(module.command, argv);
    const commandArgs = tool === undefined ? argv : module.command.translateKafkaArgs?.(argv);
    if (commandArgs === undefined) return runNamed(tool);
    const parser = await root.addSubcommand(module.command, io, commandArgs);
    if (isGuessed) parser.emit('guessed');
    return runDeclared(parser, commandArgs, io);
  };
  return runNamed(await resolveCommandName(arg));
}

/** Runs the CLI with the arguments after `ottla`, and resolves to the exit code. */
export async function runProgram(argv: readonly string[], io: CommandContext): Promise<number> {
  const root = await new CommandParser('ottla').apply(ROOT, io);
  try {
    root.parse(argv, { from: 'user' });
    const args = argv.slice(0, argv.length - root.args.length);
    checkGlobalOptions(root, args, io);
    if (root.args[0] === 'version' || root.opts()['version'] === true) {
      io.stdout.write(`ottla ${packageVersion()}, as Apache Kafka ${KAFKA_VERSION}\n`);
      return 0;
    }
    if (root.args.length > 0) return await dispatch(root, root.args, ioWith(io, { args }));
    io.stderr.write(fitHelp(SHORT_HELP, io));
    return 1;
  } catch (error) {
    return reportError(contextFor(root, ioWith(io, { args: argv })), error);
  }
}
