import { Fetcher } from '../../../client/consumer/fetcher.ts';
import type { FetcherOptions } from '../../../client/consumer/fetcher-config.ts';
import { GroupConsumer } from '../../../client/consumer/group/group-consumer.ts';
import { StandaloneConsumer } from '../../../client/consumer/standalone-consumer.ts';
import type { KafkaClient } from '../../../client/index.ts';
import { BufferPool } from '../../../common/base/buffer-pool.ts';
import { hintText, type Message } from '../../../common/base/text/hint.ts';
import type { TopicPartition } from '../../../common/base/topic-partition.ts';
import { clientEnvironment } from '../../connection/client-logger.ts';
import { ConsumerNotices } from '../../connection/consumer-notices.ts';
import type { CommandContext } from '../../framework/context.ts';
import { constructionFailure, illegalArgument, type JavaException } from '../../java/errors.ts';
import { javaRegex } from '../../java/regex.ts';
import { watchOpenTransactions } from '../../records/open-transactions.ts';
import { watchAvailability } from '../../records/partition-availability.ts';
import { rebalanceWarning } from '../../records/record-output.ts';
import { formatterOf } from '../console/choose-formatter.ts';
import { EMPTY_TOPIC_MESSAGE, runConsole, warnIfTopicMissing } from '../console/console-run.ts';
import type { ConsoleRecordSource } from '../console/message-loop.ts';
import { formatOfClass } from '../console/schema-formats.ts';
import { formatterProperties } from '../console/settings.ts';
import { type CommandLineSpec, joptTool } from '../parsers/jopt-tool.ts';
import { CONSOLE_CONSUMER_OPTIONS } from './options.ts';
import { type ConsumerCommandLine, type ConsumerSettings, readSettings } from './settings.ts';

export const SPEC: CommandLineSpec<typeof CONSOLE_CONSUMER_OPTIONS> = {
  name: 'kafka-console-consumer',
  summary: 'Print the records of topics',
  options: CONSOLE_CONSUMER_OPTIONS,
  helpMessage: 'This tool helps to read data from Kafka topics and outputs it to standard output.',
  parserErrors: 'message and usage',
  connects: {
    clientKinds: ['consumer', 'group'],
    writes: true,
    deprecatedConfigOption: 'consumer.config',
    deprecatedPropertyOption: 'consumer-property',
  },
  examples: {
    '--bootstrap-server localhost:9092 --topic my-topic --from-beginning': 'Print a whole topic',
    '--bootstrap-server localhost:9092 --topic t --formatter-property print.key=true':
      'Print the key before each value',
  },
};

const PROTOCOL_NOTICE =
  'The consumer rebalance protocol (KIP-848) is production-ready! Set group.protocol=consumer to try it out. ' +
  'See https://kafka.apache.org/documentation/#consumer_rebalance_protocol\n';
const LOGGER = 'org.apache.kafka.tools.consumer.ConsoleConsumer';
const DEFAULT_PROTOCOL = 'classic';

/** Opens the consumer. Throws the same errors as Kafka's tool. */
async function openConsumer(settings: ConsumerSettings, io: CommandContext): Promise<ConsoleRecordSource> {
  try {
    return await openSource(settings, io);
  } catch (error) {
    throw constructionFailure('consumer', error);
  }
}

async function openSource(settings: ConsumerSettings, io: CommandContext): Promise<ConsoleRecordSource> {
  const { properties, topic, include, partition, offset } = settings;
  const isInteractive = io.terminal.stderr;
  const reportsOpenTransactions = isInteractive && properties.get('isolation.level') === 'read_committed';
  const environment = clientEnvironment(io);
  const notices = new ConsumerNotices(io, environment.logger);
  const fetcherOptions: FetcherOptions = {
    environment: {
      ...(isInteractive ? notices.waits.environment : {}),
      ...environment,
      logger: notices.logger,
      pool: new BufferPool(),
    },
    onServed: (brokerId, partitions) => notices.onServed(brokerId, partitions),
    dropsFencedBrokers: true,
  };
  const warn = (text: Message): void => io.stderr.write(hintText`${io.calledAs}: ${text}\n`);
  const watch = (client: KafkaClient, partitions: () => readonly TopicPartition[], isAssigned = () => true): void => {
    if (isInteractive)
      void notices.watch(client, { partitions: () => (isAssigned() ? partitions() : undefined), warn });
    else void watchAvailability(client, { partitions, warn }, io);
    if (reportsOpenTransactions) void watchOpenTransactions(client.auxiliary, partitions, io);
  };
  const withoutGroup = (
    fetcher: Fetcher,
    consumer: Pick<ConsoleRecordSource, 'poll'> = fetcher,
  ): ConsoleRecordSource => {
    watch(fetcher.client, () => fetcher.assignment);
    return {
      poll: (timeoutMs, visit, maxRecords) => consumer.poll(timeoutMs, visit, maxRecords),
      close: async () => {
        fetcher.close();
        return 0;
      },
    };
  };
  if (partition !== undefined && topic !== undefined) {
    const fetcher = await Fetcher.create(properties, fetcherOptions);
    if (topic === '') throw illegalArgument('Topic partitions to assign to cannot have null or empty topic');
    fetcher.assign([{ topic, partition, offset }]);
    return withoutGroup(fetcher);
  }
  const excludeInternal = properties.get('exclude.internal.topics')?.trim().toLowerCase() !== 'false';
  const protocol = properties.get('group.protocol') ?? DEFAULT_PROTOCOL;
  // The notice is only printed when stderr is not a terminal; it is noise for interactive use.
  const notice = protocol.toLowerCase() === DEFAULT_PROTOCOL && !io.terminal.stderr ? PROTOCOL_NOTICE : '';
  const fail = (error: JavaException): never => {
    io.stderr.write(notice);
    throw error;
  };
  if (topic === '') fail(illegalArgument(EMPTY_TOPIC_MESSAGE));
  if (include === '') fail(illegalArgument('Topic pattern to subscribe to cannot be empty'));
  if (isInteractive && topic !== undefined) await warnIfTopicMissing(topic, properties, io, true);
  const subscription =
    topic === undefined ? { pattern: javaRegex(include ?? ''), excludeInternal } : { topics: [topic] };
  if (!properties.has('group.id')) {
    const fetcher = await Fetcher.create(properties, fetcherOptions);
    return withoutGroup(fetcher, new StandaloneConsumer(fetcher, subscription));
  }
  const source = await GroupConsumer.create(properties, subscription, {
    ...fetcherOptions,
    onUncommitted: (recordCount) => warn(rebalanceWarning(recordCount)),
    needsConfirmation: true,
  });
  io.stderr.write(notice);
  watch(
    source.client,
    () => source.owned,
    () => source.isAssigned,
  );
  return {
    poll: (...args) => source.poll(...args),
    confirm: () => source.confirm(),
    close(timeoutMs) {
      // Kafka's tool seeks back to the first record that it has not printed (ConsoleConsumer.resetUnconsumedOffsets).
      source.discardBufferedRecords();
      return source.close(timeoutMs).then(() => source.uncommittedCount);
    },
  };
}

async function schemaFormatterOf(line: ConsumerCommandLine, io: CommandContext) {
  if (formatOfClass(line.valueOf('formatter'), 'Formatter') === undefined) return undefined;
  const { SchemaMessageFormatter } = await import('./schema-formatter.ts');
  return new SchemaMessageFormatter(formatterProperties(line, io), line.output === 'json', io);
}

/** A timeout and a failed poll are logged but still end with exit code 0, like in Kafka. */
export function runConsumer(line: ConsumerCommandLine, io: CommandContext): Promise<number> {
  return runConsole(line, io, LOGGER, async () => {
    const settings = readSettings(line, io);
    const schemaFormatter = await schemaFormatterOf(line, io);
    const formatter = schemaFormatter ?? (await formatterOf(line, io));
    const { partition, properties, timeoutMs } = settings;
    return async () => ({
      source: await openConsumer(settings, io).then((source) => schemaFormatter?.withSchemaLookups(source) ?? source),
      formatter,
      timeoutMs,
      onError: line.has('skip-message-on-error') ? 'skipping' : undefined,
      commits: partition === undefined && properties.get('enable.auto.commit')?.trim().toLowerCase() !== 'false',
    });
  });
}

export const tool = joptTool(SPEC, runConsumer);
