import type { CommandContext } from '../../framework/context.ts';
import { printMessage } from '../../framework/render.ts';
import { clientSettings } from '../../targeting/command-config.ts';
import { errorWithStackTrace, terseError } from '../output/failures.ts';
import type { CommandLine } from '../parsers/command-line.ts';
import type { TokenizedCommandLine } from '../parsers/jopt-tokens.ts';
import { type CommandLineSpec, joptTool } from '../parsers/jopt-tool.ts';
import { LatencyRun, type LatencySettings } from './latency.ts';
import { E2E_LATENCY_OPTIONS } from './options.ts';

type LatencyCommandLine = CommandLine<typeof E2E_LATENCY_OPTIONS>;

const SPEC: CommandLineSpec<typeof E2E_LATENCY_OPTIONS> = {
  name: 'kafka-e2e-latency',
  summary: 'Measure how long a record takes from producer to consumer',
  options: E2E_LATENCY_OPTIONS,
  helpMessage: 'This tool measures end-to-end latency in Kafka by sending messages and timing their reception.',
  parserErrors: 'message and usage',
  connects: { clientKinds: ['producer', 'consumer'], writes: true },
  mapError: errorWithStackTrace,
  rewriteArgs: convertPositionalArgs,
  beforeChecks: checkPositionalArgs,
  examples: {
    '--bootstrap-server localhost:9092 --topic t --num-records 1000 --producer-acks 1 --record-size 100':
      'Measure with 1,000 small records',
  },
};

const REQUIRED = ['bootstrap-server', 'topic', 'num-records', 'producer-acks', 'record-size'] as const;
/** The order of the positional arguments, the syntax before Kafka 4.2. */
const POSITIONAL_OPTIONS = [...REQUIRED, 'command-config'];
const POSITIONAL_WARNING =
  'WARNING: Positional argument usage is deprecated and will be removed in Apache Kafka 5.0. Please use named arguments ' +
  'instead: --bootstrap-server, --topic, --num-records, --producer-acks, --record-size, --command-config\n';

/** Kafka's tool treats all arguments as positional, unless one is a required option. */
function isPositional(args: readonly string[]): boolean {
  return args.length > 0 && !REQUIRED.some((name) => args.includes(`--${name}`));
}

function convertPositionalArgs(line: TokenizedCommandLine, io: CommandContext): TokenizedCommandLine | undefined {
  const { args } = line;
  if (
    !isPositional(args) ||
    args[0]?.startsWith('-') ||
    args.length < REQUIRED.length ||
    args.length > POSITIONAL_OPTIONS.length
  )
    return undefined;
  printMessage(io, POSITIONAL_WARNING);
  const options = args.map((value, i) => ({ name: POSITIONAL_OPTIONS[i] ?? '', value }));
  return {
    ...line,
    options,
    args: options.flatMap(({ name, value }) => [`--${name}`, value]),
    unconsumed: [],
    error: undefined,
  };
}

function checkPositionalArgs(args: readonly string[], io: CommandContext): void {
  // Kafka's tool takes --help as a positional argument, too. A terminal gets the help.
  if (!isPositional(args) || (io.terminal.stdout && args.includes('--help'))) return;
  if (args[0]?.startsWith('--') && args.length >= REQUIRED.length) return;
  const usage = 'Usage: bootstrap-server topic num-records producer-acks record-size [optional] command-config';
  throw terseError(
    `Invalid number of arguments. Expected 5 or 6 positional arguments, but got ${args.length}. ${usage}`,
    'USAGE_ERROR',
  );
}

function settingsOf(line: LatencyCommandLine, io: CommandContext): LatencySettings {
  line.require(...REQUIRED);
  const acks = line.valueOf('producer-acks') ?? '';
  if (acks !== '1' && acks !== 'all') {
    line.reject(
      "Invalid value for --producer-acks. Latency testing requires synchronous acknowledgement. Please use '1' or 'all'.",
    );
  }
  const atLeast = (name: 'record-size' | 'record-key-size' | 'record-header-key-size' | 'num-headers', min: number) => {
    const value = line.integerOf(name) ?? 0;
    if (value < min) line.reject(`Value for --${name} must be a non-negative integer.`);
    return value;
  };
  const numRecords = line.integerOf('num-records') ?? 0;
  if (numRecords <= 0) line.reject('Value for --num-records must be a positive integer.');
  const headerSize = line.integerOf('record-header-size') ?? 0;
  if (headerSize < -1)
    line.reject('Value for --record-header-size must be a non-negative integer or -1 for null header value.');
  const properties = clientSettings(io);
  properties.set('bootstrap.servers', line.valueOf('bootstrap-server') ?? '');
  return {
    topic: line.valueOf('topic') ?? '',
    numRecords,
    acks,
    recordSize: atLeast('record-size', 0),
    keySize: atLeast('record-key-size', 0),
    numHeaders: atLeast('num-headers', 0),
    headerKeySize: atLeast('record-header-key-size', 0),
    headerSize,
    properties,
  };
}

export const tool = joptTool(SPEC, async (line, io) => {
  await new LatencyRun(settingsOf(line, io), io).run();
});
