import { ShareConsumer } from '../../../client/consumer/share/share-consumer.ts';
import { withTimeout } from '../../../common/base/async/deadline.ts';
import type { Properties } from '../../../common/configs/properties.ts';
import { clientEnvironment } from '../../connection/client-logger.ts';
import type { CommandContext } from '../../framework/context.ts';
import { constructionFailure, illegalArgument } from '../../java/errors.ts';
import { addressOf } from '../admin/admin-session.ts';
import { resourceNameLookup } from '../admin/resource-name-lookup.ts';
import { formatterOf } from '../console/choose-formatter.ts';
import { type ConsoleSession, EMPTY_TOPIC_MESSAGE, runConsole, warnIfTopicMissing } from '../console/console-run.ts';
import { timeoutOf, userConsumerProperties } from '../console/settings.ts';
import type { MessageFormatter } from '../formatters/formatter.ts';
import type { CommandLine } from '../parsers/command-line.ts';
import { type CommandLineSpec, joptTool } from '../parsers/jopt-tool.ts';
import { CONSOLE_SHARE_CONSUMER_OPTIONS } from './options.ts';
import { ShareStatusReporter } from './status-reporter.ts';

type ShareConsumerCommandLine = CommandLine<typeof CONSOLE_SHARE_CONSUMER_OPTIONS>;

const SPEC: CommandLineSpec<typeof CONSOLE_SHARE_CONSUMER_OPTIONS> = {
  name: 'kafka-console-share-consumer',
  summary: 'Print records as a member of a share group, like from a queue',
  options: CONSOLE_SHARE_CONSUMER_OPTIONS,
  helpMessage: 'This tool helps to read data from Kafka topics using share groups and outputs it to standard output.',
  parserErrors: 'message and usage',
  connects: {
    clientKinds: ['consumer', 'group'],
    writes: true,
    deprecatedConfigOption: 'consumer-config',
    deprecatedPropertyOption: 'consumer-property',
  },
  examples: {
    '--bootstrap-server localhost:9092 --topic jobs --group workers':
      'Take new records from a queue; start it twice to share them',
    '--bootstrap-server localhost:9092 --topic jobs --release --formatter-property print.delivery=true':
      'Release records, so that they are delivered again',
  },
};

const DEFAULT_NAME = 'console-share-consumer';
const LOGGER = 'org.apache.kafka.tools.consumer.ConsoleShareConsumer';
/** How long to wait on shutdown for stdout to drain. */
const STDOUT_FLUSH_TIMEOUT_MS = 500;

function propertiesOf(line: ShareConsumerCommandLine, io: CommandContext): Properties {
  if (!line.has('topic')) {
    const names = resourceNameLookup(io, addressOf(line));
    const missing = line.has('bootstrap-server') ? 'topic' : 'bootstrap-server';
    line.rejectOrPrompt('--topic is a required argument', [missing], names, { allowsCustomValue: true });
  }
  line.require('bootstrap-server');
  if (line.count('reject', 'release') > 1) line.reject('At most one of --reject and --release may be specified.');
  return new Map([
    ['client.id', DEFAULT_NAME],
    ['group.id', DEFAULT_NAME],
    ...userConsumerProperties(line, io, 'consumer-config'),
  ]);
}

/** Wraps a formatter, so that each record is acknowledged when it is formatted. */
function withAcknowledgement(
  formatter: MessageFormatter,
  consumer: ShareConsumer,
  line: ShareConsumerCommandLine,
  reporter: ShareStatusReporter,
): MessageFormatter {
  const acknowledgeType = line.has('reject') ? 'REJECT' : line.has('release') ? 'RELEASE' : 'ACCEPT';
  return {
    writeTo(record, origin, output) {
      reporter.onDelivered(record.offset, origin, output);
      try {
        formatter.writeTo(record, origin, output);
      } catch (error) {
        consumer.acknowledge(line.has('reject-message-on-error') ? 'REJECT' : 'RELEASE');
        throw error;
      }
      consumer.acknowledge(acknowledgeType);
    },
  };
}

/** Resolves to true when all output has left this process. */
async function flushStdout({ stdout, clock }: CommandContext): Promise<boolean> {
  const printed = stdout.drained().then(() => !stdout.closed);
  return (await withTimeout(clock, STDOUT_FLUSH_TIMEOUT_MS, printed)) ?? false;
}

async function open(
  line: ShareConsumerCommandLine,
  properties: Properties,
  formatter: MessageFormatter,
  io: CommandContext,
): Promise<ConsoleSession> {
  const topic = line.valueOf('topic') ?? '';
  if (topic.trim() === '') throw illegalArgument(EMPTY_TOPIC_MESSAGE);
  const timeoutMs = timeoutOf(line.integerOf('timeout-ms'));
  if (io.terminal.stderr) await warnIfTopicMissing(topic, properties, io);
  const consumer = await ShareConsumer.create(properties, [topic], {
    environment: clientEnvironment(io),
    onAssigned: (partitions) => reporter.onAssigned(partitions),
    onAcknowledged: (result) => reporter.onAcknowledged(result),
  }).catch((error: unknown) => {
    throw constructionFailure('share consumer', error);
  });
  const reporter: ShareStatusReporter = new ShareStatusReporter(
    consumer.client,
    properties.get('group.id') ?? '',
    topic,
    io,
  );
  return {
    source: {
      poll: (pollMs, visit, maxRecords) => consumer.poll(pollMs, visit, maxRecords),
      close: async (closeMs) => {
        reporter.end();
        // Records that are accepted but never printed would be lost.
        if (closeMs === 0 || !(await flushStdout(io))) consumer.discardAcknowledgements();
        await consumer.close(closeMs);
        return 0;
      },
    },
    formatter: withAcknowledgement(formatter, consumer, line, reporter),
    timeoutMs,
    onError: line.has('reject-message-on-error') ? 'rejecting' : undefined,
    commits: true,
  };
}

export const tool = joptTool(SPEC, async (line, io) => {
  return runConsole(line, io, LOGGER, async () => {
    const properties = propertiesOf(line, io);
    const formatter = await formatterOf(line, io);
    return () => open(line, properties, formatter, io);
  });
});
