import { hintText } from '../../../common/base/text/hint.ts';
import { suggestedCommand } from '../../../common/base/text/suggested-command.ts';
import { type CommandContext, ioWith } from '../../framework/context.ts';
import { type CommandError, usageError } from '../../framework/error.ts';
import { scriptHelp } from '../../framework/examples.ts';
import type { Tool } from '../../framework/tool.ts';
import { LOCAL_BROKER } from '../../targeting/local-broker.ts';
import { LEGACY_PACKAGES, MAIN_CLASSES, REMOVED_TOOLS } from '../legacy-options/table.ts';
import { runKafkaTool } from '../runner/run-tool.ts';

const SUMMARY = 'Run a Kafka tool by the name of its Java class';
const EXAMPLES = {
  'kafka.tools.GetOffsetShell --broker-list localhost:9092 --topic orders': 'Run kafka-get-offsets',
};

/** The script's own options and those for the JVM, which come before the class. */
const LEADING_FLAG = /^-(?:daemon$|loggc$|[DX]|javaagent:)/;
const LEADING_OPTION = /^-(?:name|cp|classpath)$/;

function isLegacyClassName(candidate: string, className: string): boolean {
  return LEGACY_PACKAGES.some((legacy) => candidate === `${legacy}.${className.split('.').at(-1)}`);
}

function missingClass(className: string, args: readonly string[]): CommandError {
  const removed = REMOVED_TOOLS.find((legacy) => isLegacyClassName(className, legacy.className));
  if (removed === undefined)
    return usageError(
      `ottla has no tool for the class ${JSON.stringify(className)}, and runs no Java`,
      hintText`For a list of its tools, run: [[ottla help --all]]`,
    );
  const tokens = args.flatMap((arg) => arg.split('='));
  const optionValue = (option: string) => tokens.find((_, i) => tokens[i - 1] === option);
  const [name = '', ...template] = removed.replacement.split(' ');
  const suggestedArgs = template.map(
    (arg, i) => (/^(?:[A-Z]+|\d+)$/.test(arg) && optionValue(template[i - 1] ?? '')) || arg,
  );
  const suggestion = suggestedCommand(name, [
    '--bootstrap-server',
    optionValue('--broker-list') ?? LOCAL_BROKER,
    ...suggestedArgs,
  ]);
  return usageError(hintText`Kafka has removed ${className}. Use:\n  [[${suggestion}]]`);
}

/** Converts the arguments of a class where they differ from those of its script. */
function scriptArguments(name: string, args: readonly string[]): readonly string[] {
  if (name === 'zookeeper-shell') return args[0] === '-server' ? args.slice(1) : ['localhost:2181', ...args];
  if (name !== 'kafka-producer-perf-test' || args[0]?.startsWith('-')) return args;
  // The arguments were positional in Kafka 0.8.
  const options = ['--topic', '--num-records', '--record-size', '--throughput', '--command-property'];
  return args.flatMap((arg, i) => [options[i] ?? [], arg].flat());
}

async function run(argv: readonly string[], io: CommandContext): Promise<number> {
  const at = argv.findIndex(
    (arg, i) => !LEADING_FLAG.test(arg) && !LEADING_OPTION.test(arg) && !LEADING_OPTION.test(argv[i - 1] ?? ''),
  );
  const [className, args] = [argv[at], argv.slice(at + 1)];
  if (className === undefined || className === '--help') {
    const usage = `Usage: ${io.calledAs} [-daemon] [-name NAME] [-loggc] <class> [options]`;
    io.stdout.write(scriptHelp({ examples: EXAMPLES, description: `${SUMMARY}.`, usage }, io));
    return className === undefined ? 1 : 0;
  }
  const [currentClass, name] =
    Object.entries(MAIN_CLASSES).find(([main]) => main === className || isLegacyClassName(className, main)) ?? [];
  if (name === undefined) throw missingClass(className, args);
  const daemon = argv.slice(0, at).includes('-daemon') ? ['-daemon'] : [];
  if (daemon.length > 0 && !name.endsWith('-server-start'))
    throw usageError('-daemon works only with the class of a server', 'Leave it out, and end the line with &.');
  if (className !== currentClass) io.tool?.legacyUsages.set(className, `using ${name}`);
  const toolArgs = [...daemon, ...scriptArguments(name, args)];
  return runKafkaTool(
    (await io.commands.load(name)) as Tool,
    toolArgs,
    ioWith(io, { calledAs: name }),
    io.tool?.hasOttlaSyntax,
  );
}

export const tool: Tool = { name: 'kafka-run-class', summary: SUMMARY, examples: EXAMPLES, takesTarget: true, run };
