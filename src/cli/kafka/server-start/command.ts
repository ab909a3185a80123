import type { CommandContext } from '../../framework/context.ts';
import { usageError } from '../../framework/error.ts';
import type { Tool } from '../../framework/tool.ts';
import { flag, text } from '../../framework/tool-options/jopt.ts';
import { KAFKA_VERSION } from '../../java/kafka-version.ts';
import { type CommandLineSpec, printHelp } from '../parsers/jopt-tool.ts';

const OPTIONS = {
  override: text('', 'Optional property that should override values set in server.properties file (e.g. Key=value)'),
  version: flag('Print version information and exit.'),
};

const SPEC: CommandLineSpec<typeof OPTIONS> = {
  name: 'kafka-server-start',
  summary: 'Run a broker from a server.properties',
  options: OPTIONS,
  usage: '[-daemon] server.properties [options]',
  helpMessage: 'Runs a broker from a server.properties. ottla start runs one without.',
  parserErrors: 'uncaught',
  examples: {
    'server.properties': 'Run a broker until Ctrl-C',
    '-daemon server.properties': 'Run it in the background, until kafka-server-stop',
    'server.properties --override num.partitions=3': 'Override a property',
  },
};

/** The usage text of Kafka's script for a call without arguments. */
const SCRIPT_USAGE = 'USAGE: kafka-server-start [-daemon] server.properties [--override property=value]*\n';
/** The usage text of the class kafka.Kafka for all other usage errors. */
const CLASS_USAGE = 'USAGE: java [options] kafka.Kafka server.properties [--override property=value]*';

/** As in Kafka's script, `-daemon` must be the first argument. */
async function run(argv: readonly string[], io: CommandContext): Promise<number> {
  const isDaemon = argv[0] === '-daemon';
  const [file, ...rest] = argv.slice(isDaemon ? 1 : 0);
  if (file === undefined && !io.terminal.stdout) {
    io.stdout.write(SCRIPT_USAGE);
    return 1;
  }
  if (file === undefined || argv.includes('--help')) return printHelp(SPEC, CLASS_USAGE, io);
  if (argv.includes('--version')) {
    io.stdout.write(`${KAFKA_VERSION}\n`);
    return 0;
  }
  if (!isDaemon && argv.includes('--daemon'))
    throw usageError('unknown option --daemon', 'Write -daemon, with one dash, before the file.');
  if (!isDaemon && rest.includes('-daemon'))
    throw usageError('-daemon is in the wrong place', 'Put it before the file.');
  return (await import('./start-node.ts')).startNode(['--config', file, ...rest], isDaemon, io);
}

export const tool: Tool = { ...SPEC, run };
