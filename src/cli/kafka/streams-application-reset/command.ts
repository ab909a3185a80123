import type { CommandContext } from '../../framework/context.ts';
import type { CommandError } from '../../framework/error.ts';
import { javaClassOf, javaToString, javaTrace } from '../../java/errors.ts';
import { printDeprecation } from '../../targeting/command-config.ts';
import { withAdmin } from '../admin/admin-session.ts';
import { readScenario } from '../group-tools/group-command.ts';
import { javaFailure } from '../output/failures.ts';
import type { CommandLine } from '../parsers/command-line.ts';
import { type CommandLineSpec, joptTool } from '../parsers/jopt-tool.ts';
import { IO_EXCEPTION, PARSE_EXCEPTION } from './offsets.ts';
import { STREAMS_APPLICATION_RESET_OPTIONS } from './options.ts';
import { resetApplication } from './reset.ts';

const SPEC: CommandLineSpec<typeof STREAMS_APPLICATION_RESET_OPTIONS> = {
  name: 'kafka-streams-application-reset',
  summary: 'Reset a streams application, so that it processes its input again',
  supportsJsonOutput: true,
  options: STREAMS_APPLICATION_RESET_OPTIONS,
  helpMessage:
    'This tool helps to quickly reset an application in order to reprocess its data from scratch.\n* This tool resets offsets of input topics to the earliest available offset (by default), or to a specific defined position* This tool deletes the internal topics that were created by Kafka Streams (topics starting with "<application.id>-").\nThe tool finds these internal topics automatically. If the topics flagged automatically for deletion by the dry-run are unsuitable, you can specify a subset with the "--internal-topics" option.\n* This tool will not delete output topics (if you want to delete them, you need to do it yourself with the bin/kafka-topics.sh command).\n* This tool will not clean up the local state on the stream application instances (the persisted stores used to cache aggregation results).\nYou need to call KafkaStreams#cleanUp() in your application or manually delete them from the directory specified by "state.dir" configuration ($' +
    '{java.io.tmpdir}/kafka-streams/<application.id> by default).\n* When long session timeout has been configured, active members could take longer to get expired on the broker thus blocking the reset job to complete. Use the "--force" option could remove those left-over members immediately. Make sure to stop all stream applications when this option is specified to avoid unexpected disruptions.\n\n*** Important! You will get wrong output if you don\'t clean up the local stores after running the reset tool!\n\n*** Warning! This tool makes irreversible changes to your application. It is strongly recommended that you run this once with "--dry-run" to preview your changes before making them.\n\n',
  parserErrors: 'message and usage',
  runsWithoutArguments: true,
  connects: { writes: true, deletesData: true, deprecatedConfigOption: 'config-file', hasDefaultAddress: true },
  mapError,
  examples: {
    '--bootstrap-server localhost:9092 --application-id my-app --input-topics t --dry-run':
      'Show what a reset would do',
    '--bootstrap-server localhost:9092 --application-id my-app --input-topics t': 'Process a topic again',
  },
};

type ResetCommandLine = CommandLine<typeof STREAMS_APPLICATION_RESET_OPTIONS>;

const RESET_FAILED = 'Resetting offsets failed.';
const SCENARIOS = [
  'to-offset',
  'to-datetime',
  'by-duration',
  'to-earliest',
  'to-latest',
  'from-file',
  'shift-by',
] as const;

async function reset(line: ResetCommandLine, io: CommandContext): Promise<number> {
  if (line.has('config-file')) printDeprecation(io, 'config-file', 'command-config');
  const topicsOf = (kind: 'input' | 'intermediate' | 'internal') =>
    line.valuesOf(`${kind}-topics`).flatMap((list) => list.split(',').filter((topic) => topic !== ''));
  const request = {
    applicationId: line.valueOf('application-id') ?? '',
    inputTopics: topicsOf('input'),
    intermediateTopics: topicsOf('intermediate'),
    // An empty list stays one invalid name, so that it does not mean all topics.
    internalTopics: line.has('internal-topics') && topicsOf('internal').length === 0 ? [''] : topicsOf('internal'),
    scenario: readScenario(line, SCENARIOS.find((name) => line.has(name)) ?? 'to-earliest'),
    force: line.has('force'),
    isDryRun: line.has('dry-run'),
  };
  const address = { bootstrapServer: line.valueOf('bootstrap-server') ?? 'localhost:9092' };
  return withAdmin(io, address, (client) =>
    resetApplication(
      { client, io, timeoutMs: client.config.defaultApiTimeoutMs, json: line.output === 'json' },
      request,
    ),
  );
}

function mapError(thrown: unknown): CommandError {
  // The group tools wrap the ParseException of an invalid datetime; this tool does not.
  const error = thrown instanceof Error && javaClassOf(thrown.cause) === PARSE_EXCEPTION ? thrown.cause : thrown;
  const prefix = [PARSE_EXCEPTION, IO_EXCEPTION].includes(javaClassOf(error)) ? `ERROR: ${RESET_FAILED}\n` : '';
  const text = javaToString(error);
  return javaFailure(error, {
    stderr: `${prefix}ERROR: ${text}\n${javaTrace(error, text)}\n`,
    reason: prefix === '' ? text : RESET_FAILED,
  });
}

/** kafka-streams-application-reset, for applications of both group protocols. */
export const tool = joptTool(SPEC, async (line, io) => {
  for (const name of SCENARIOS) line.forbidWith(name, ...SCENARIOS.filter((other) => other !== name));
  line.forbidWith('config-file', 'command-config');
  return reset(line, io);
});
