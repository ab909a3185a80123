import { KafkaClient } from '../../../client/index.ts';
import { READ_ONLY_SETTING } from '../../../client/read-only.ts';
import { withTimeout } from '../../../common/base/async/deadline.ts';
import { silentLogger } from '../../../common/base/logger.ts';
import { hintText } from '../../../common/base/text/hint.ts';
import { suggestedCommand } from '../../../common/base/text/suggested-command.ts';
import type { Properties } from '../../../common/configs/properties.ts';
import type { CommandContext } from '../../framework/context.ts';
import { CLOSE_TIMEOUT_MS, GracefulShutdown } from '../../framework/graceful-shutdown.ts';
import { deferHint } from '../../framework/warnings.ts';
import type { MessageFormatter } from '../formatters/formatter.ts';
import { type ConsoleRecordSource, logError, MessageLoop, type MessageLoopOptions } from './message-loop.ts';
import type { ConsoleCommandLine } from './settings.ts';

export const EMPTY_TOPIC_MESSAGE = 'Topic collection to subscribe to cannot contain null or empty topic';
const UNKNOWN_ERROR = 'Unknown error when running consumer: ';

/** An opened consumer, and the way to print its records. */
export interface ConsoleSession extends Omit<MessageLoopOptions, 'maxMessages' | 'logger'> {
  readonly source: ConsoleRecordSource;
  readonly formatter: MessageFormatter;
}

/** The lookup for a hint delays the consumer by at most this. */
const MAX_LOOKUP_MS = 3000;
const TOPIC_NAME = /^(?!\.\.?$)[\w.-]{1,249}$/;

/** The `--include` option that is equivalent to `a,b` or `logs-*`. */
function includeOption(topics: string): string {
  const pattern = topics
    .trim()
    .replaceAll(/[,\s]+/g, '|')
    .replaceAll(/(?<!\.)\*/g, '.*');
  return suggestedCommand('--include', [pattern]);
}

/**
 * Warns that a topic does not exist, and suggests a similar name. Await it before the consumer auto-creates the topic.
 */
export async function warnIfTopicMissing(
  topic: string,
  properties: Properties,
  io: CommandContext,
  canInclude = false,
): Promise<void> {
  if (!TOPIC_NAME.test(topic)) {
    // The consumer ends at once. Only kafka-console-consumer has --include.
    const includeHint = canInclude && /[,*|\s]/.test(topic) ? `\nFor several topics use: ${includeOption(topic)}` : '';
    deferHint(io, `No topic can have the name ${JSON.stringify(topic)}.${includeHint}`);
    return;
  }
  const lookup = new Promise<void>((end) => void lookUpTopic(topic, properties, () => end(), io).then(end));
  await withTimeout(io.clock, MAX_LOOKUP_MS, lookup);
}

async function lookUpTopic(
  topic: string,
  properties: Properties,
  onProblem: () => void,
  io: CommandContext,
): Promise<void> {
  const autoCreates =
    !properties.has(READ_ONLY_SETTING) && !/false/i.test(properties.get('allow.auto.create.topics') ?? '');
  const consequence = autoCreates
    ? 'The broker creates it now, unless auto-creation is off.'
    : 'Waiting until it is created.';
  const { missingTopicText } = await import('../../records/topic-client.ts');
  let client: KafkaClient | undefined;
  try {
    client = await KafkaClient.create('admin', properties, {
      clock: io.clock,
      random: io.random,
      logger: { ...silentLogger, warn: onProblem },
      guard: io.target.resolved?.guard,
    });
    const text = await missingTopicText(client, topic, io);
    if (text !== undefined) io.stderr.write(hintText`${text}\n${consequence}\n`);
  } catch {
    // The consumer itself reports problems with the cluster.
  } finally {
    client?.close();
  }
}

/** Runs an opened consumer to its end; resolves to the exit code. */
async function consume(
  line: ConsoleCommandLine,
  { source, formatter, ...options }: ConsoleSession,
  logger: string,
  io: CommandContext,
) {
  let loop: MessageLoop | undefined;
  let failure: { readonly error: unknown } | undefined;
  const shutdown = new GracefulShutdown(
    io,
    () => loop?.stop(),
    () => void source.close(0),
  );
  try {
    const limit = line.integerOf('max-messages') ?? -1;
    const maxMessages = limit === -1 ? Number.POSITIVE_INFINITY : limit;
    loop = new MessageLoop(source, formatter, { ...options, maxMessages, logger }, io);
    if (shutdown.exitCode === undefined) await loop.run();
  } catch (error) {
    failure = { error };
  }
  const uncommittedCount = await source.close(options.timeoutMs === undefined ? undefined : CLOSE_TIMEOUT_MS);
  const warning = loop?.output.redeliveryWarningAtExit(uncommittedCount);
  if (warning !== undefined) io.stderr.write(`${io.calledAs}: ${warning}\n`);
  io.stderr.write(`Processed a total of ${loop?.count ?? 0} messages\n`);
  if (failure !== undefined) logError(io, UNKNOWN_ERROR, failure.error, logger);
  if (line.has('enable-systest-events')) io.stdout.write('shutdown_complete\n');
  shutdown.release();
  return shutdown.exitCode ?? (failure === undefined ? 0 : 1);
}

/**
 * Runs kafka-console-consumer or kafka-console-share-consumer; resolves to the exit code.
 * @param prepare reads the command line, and resolves to a function that opens the consumer. Kafka's tools print the errors of
 * these two steps differently.
 */
export async function runConsole(
  line: ConsoleCommandLine,
  io: CommandContext,
  logger: string,
  prepare: () => Promise<() => Promise<ConsoleSession>>,
): Promise<number> {
  const open = await prepare();
  try {
    return await consume(line, await open(), logger, io);
  } catch (error) {
    logError(io, UNKNOWN_ERROR, error, logger);
    return 1;
  }
}
