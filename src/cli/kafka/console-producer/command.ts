import { Producer } from '../../../client/producer/producer.ts';
import { messageOf } from '../../../common/base/errors.ts';
import { exceptionName } from '../../../common/network/errors.ts';
import { clientEnvironment } from '../../connection/client-logger.ts';
import type { CommandContext } from '../../framework/context.ts';
import type { CommandError } from '../../framework/error.ts';
import { GracefulShutdown } from '../../framework/graceful-shutdown.ts';
import { constructionFailure, illegalArgument, JavaException, javaTrace } from '../../java/errors.ts';
import { NO_PROGRESS, type Progress, startProgress } from '../../terminal/progress.ts';
import { formatOfClass } from '../console/schema-formats.ts';
import { SerializationError } from '../formatters/deserializers.ts';
import { javaFailure, terseError, uncaughtException } from '../output/failures.ts';
import { JoptError } from '../parsers/jopt-error.ts';
import { type CommandLineSpec, joptTool } from '../parsers/jopt-tool.ts';
import { LineFormatError, LineMessageReader } from './line-message-reader.ts';
import { DeliveryReport, LineProducer, type LineSerializer } from './line-producer.ts';
import { CONSOLE_PRODUCER_OPTIONS } from './options.ts';
import {
  checkArgs,
  hasExplicitBatchSize,
  type ProducerCommandLine,
  producerProperties,
  readerProperties,
} from './settings.ts';
import { singlePartitionHint } from './warnings.ts';

export const SPEC: CommandLineSpec<typeof CONSOLE_PRODUCER_OPTIONS> = {
  name: 'kafka-console-producer',
  summary: 'Send each line of the input as a record',
  options: CONSOLE_PRODUCER_OPTIONS,
  helpMessage: 'This tool helps to read data from standard input and publish it to Kafka.',
  parserErrors: 'message and usage',
  connects: {
    clientKinds: ['producer'],
    writes: true,
    deprecatedConfigOption: 'producer.config',
    deprecatedPropertyOption: 'producer-property',
  },
  mapError,
  examples: {
    '--bootstrap-server localhost:9092 --topic my-topic': 'Send each line that you type',
    '--bootstrap-server localhost:9092 --topic t --reader-property parse.key=true --reader-property key.separator=:':
      'Send lines with a key, such as key:value',
  },
};

const KNOWN_READERS = ['org.apache.kafka.tools.LineMessageReader', 'LineMessageReader'];

interface Input {
  readonly reader: LineMessageReader;
  readonly serializer?: LineSerializer;
}

async function inputOf(line: ProducerCommandLine, io: CommandContext): Promise<Input> {
  const className = line.valueOf('line-reader') ?? '';
  if (/^java\./.test(className)) {
    throw illegalArgument('The reader must implement org.apache.kafka.tools.api.RecordReader interface');
  }
  if (KNOWN_READERS.includes(className)) return { reader: new LineMessageReader(readerProperties(line, io)) };
  const format = formatOfClass(className, 'Reader');
  if (format !== undefined) {
    const properties = readerProperties(line, io);
    const { openSerializer } = await import('./schema-serializer.ts');
    return { reader: new LineMessageReader(properties), serializer: await openSerializer(format, properties, io) };
  }
  const reason = className.endsWith('LineMessageReader') ? 'this one is the default' : 'ottla loads no Java classes';
  const message = `there is no line reader ${JSON.stringify(className)}.\nLeave --line-reader out: ${reason}.`;
  throw terseError(traceHead(new JavaException('java.lang.ClassNotFoundException', className)), 'USAGE_ERROR', message);
}

/** The first line of the stack trace that Kafka's tool prints before it ends. */
function traceHead(error: unknown): string {
  if (error instanceof LineFormatError) return `org.apache.kafka.common.KafkaException: ${error.message}`;
  if (error instanceof SerializationError)
    return `org.apache.kafka.common.errors.SerializationException: ${error.message}`;
  if (error instanceof SyntaxError) return `java.util.regex.PatternSyntaxException: ${error.message}`;
  const exception = exceptionName(error);
  const message = messageOf(error);
  const failure = constructionFailure('producer', error);
  if (failure !== error) return javaTrace(failure);
  return exception === 'java.lang.RuntimeException' ? javaTrace(error) : `${exception}: ${message}`;
}

export async function runProducer(line: ProducerCommandLine, io: CommandContext): Promise<number> {
  checkArgs(line, io);
  const input = await inputOf(line, io);
  // No progress bar for interactive input.
  const progress = io.terminal.stdin ? NO_PROGRESS : startProgress(io, { label: 'Sent', unit: 'records' });
  try {
    return await produceWithProgress(progress, input, line, io);
  } finally {
    input.serializer?.close();
    progress.stop();
  }
}

async function produceWithProgress(
  progress: Progress,
  { reader, serializer }: Input,
  line: ProducerCommandLine,
  io: CommandContext,
): Promise<number> {
  const report = new DeliveryReport(io, progress);
  const sync = line.has('sync');
  const producer = await Producer.create(producerProperties(line, io), {
    environment: clientEnvironment(io),
    // Records that are lost because of a signal are counted but not listed.
    onBatch: (result) => report.onBatchComplete(result, !sync && !producer.client.isClosed),
  });
  // Buffered records are still sent after a signal, like in the shutdown hook of Kafka's tool.
  const shutdown = new GracefulShutdown(
    io,
    () => io.stdin.destroy(),
    () => {
      serializer?.close();
      void producer.close(0);
    },
  );
  let thrown: unknown;
  try {
    await new LineProducer(producer, reader, report, io, {
      sync,
      serializer,
      hasExplicitBatchSize: hasExplicitBatchSize(line, io),
    }).run();
  } catch (error) {
    if (shutdown.exitCode === undefined) thrown = error;
  }
  if (thrown !== undefined) io.stderr.write(`${traceHead(thrown)}\n`);
  await producer.close();
  shutdown.release();
  progress.stop();
  if (thrown !== undefined) return 1;
  const partitionCount = producer.client.metadata.topics.get(reader.topic)?.partitions.length ?? 1;
  const [partition, ...others] = report.partitions;
  const usedOnePartition = partition !== undefined && others.length === 0 && partitionCount > 1 && report.accepted > 1;
  if (usedOnePartition && reader.isValueOnly && io.terminal.stderr && !io.terminal.stdin)
    io.stderr.write(singlePartitionHint(reader.topic, partition, io));
  if (report.lost === 0) return shutdown.exitCode ?? 0;
  // Kafka's tool ends with 0 here. But a script that sends data through a pipe must notice when records are lost.
  io.stderr.write(`${report.failureSummary}\n`);
  return shutdown.exitCode ?? 1;
}

function mapError(error: unknown): CommandError {
  if (error instanceof TypeError) return uncaughtException(error);
  return javaFailure(error, { stderr: `${error instanceof JoptError ? error.message : traceHead(error)}\n` });
}

export const tool = joptTool(SPEC, runProducer);
