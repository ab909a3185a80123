import { Producer } from '../../../client/producer/producer.ts';
import { throwIfReadOnly } from '../../../client/read-only.ts';
import { withClientDefaults } from '../../../client/timeout-defaults.ts';
import { plural, pluralize } from '../../../common/base/text/counts.ts';
import { safeLine } from '../../../common/base/text/escape.ts';
import { hintText } from '../../../common/base/text/hint.ts';
import type { Properties } from '../../../common/configs/properties.ts';
import { connectionLogger } from '../../connection/connection-logger.ts';
import type { TargetWithSettings } from '../../connection/ottla-session.ts';
import { WaitReporter } from '../../connection/wait-reporter.ts';
import { type CommandContext, SIGNAL_EXIT_CODES } from '../../framework/context.ts';
import { CommandError, usageError } from '../../framework/error.ts';
import type { CommandResult } from '../../framework/render.ts';
import { warn } from '../../framework/warnings.ts';
import { deliveryFailureText } from '../../records/delivery-failure.ts';
import { printNote, toCommandError } from '../../records/messages.ts';
import { StopSignal } from '../../records/stop-signal.ts';
import { chooseTopic } from '../../records/topic-client.ts';
import { openTargetWithSchemas } from '../../serde/schema-sources.ts';
import { NO_PROGRESS, startProgress } from '../../terminal/progress.ts';
import { DeliveryStats, type ProduceJson } from './delivery-stats.ts';
import { findFiles, sendFiles } from './files.ts';
import { sendInteractive } from './interactive-input.ts';
import { sendLines } from './piped-lines.ts';
import { CLOSE_TIMEOUT_MS, type ProduceOptions, RecordSender } from './record-sender.ts';
import { TopicSchemas } from './schemas.ts';

/** Throws CommandError for the conflicts that depend on the values of options. */
function checkOptions(topic: string | undefined, options: ProduceOptions): void {
  const { keySeparator, schema, input, message, keyMessage, avroJson } = options;
  if (keySeparator !== undefined && options.file.length > 0 && input === 'text')
    throw usageError('--file sends a whole file as one value', 'Set its key with --key, or send its lines with < FILE');
  if (schema === undefined && (message ?? keyMessage ?? avroJson) !== undefined)
    throw usageError('--message, --key-message and --avro-json need --schema or --schema-file').with({
      unknownWord: '--message',
    });
  if (typeof schema === 'string' && /^https?:\/\/[^/]*@/i.test(schema))
    throw usageError('--schema takes a subject or an id', 'The URL of a registry goes after --schema-registry.');
  if (typeof schema === 'string' && options.schemaFile !== undefined)
    throw usageError('--schema with a subject or id cannot be used with --schema-file');
  if (options.hasOnlyFiles && message !== undefined && options.schemaFile === undefined)
    throw usageError('--message needs --schema or --schema-file');
  if (topic === undefined && typeof schema === 'string' && input === 'text')
    throw usageError('missing topic', hintText`Put it before the options: [[ottla produce TOPIC --schema]]`);
}

/** Describes the options that may not do what the user expects. */
function warningsFor({ input, keySeparator, tombstone, header, schemaFile, schemaRegistry }: ProduceOptions): string[] {
  const warnings: string[] = [];
  if (schemaFile !== undefined && schemaRegistry !== undefined)
    warnings.push(
      "with --schema-file, the values get no registry's prefix, so readers with a registry cannot decode them; for those, register the schema and leave --schema-file out",
    );
  if (input === 'json' && keySeparator !== undefined)
    warnings.push('--key-separator has no effect, because lines of JSON have their keys in the field "key"');
  if (input === 'json' && tombstone)
    warnings.push('--tombstone has no effect, because a tombstone in JSON has "value": null');
  for (const name of header.map((text) => text.slice(0, text.indexOf('='))).filter((it) => it.includes(':')))
    warnings.push(`a header is named ${name}; to end its name at the colon, write = there`);
  return warnings;
}

function fallbackWarning(cause: string): string {
  return `warning: writing without idempotence, because ${cause}. A retry may duplicate records; -X enable.idempotence=false hides this warning`;
}

/**
 * The settings of the producer. A `transactional.id` from a config file (a shared layer) is left out, because using it
 * would fence the application that owns it.
 */
function producerSettings(
  { target, settings }: TargetWithSettings,
  { compression }: ProduceOptions,
  io: CommandContext,
): Properties {
  const properties = withClientDefaults([['delivery.timeout.ms', '120000']], settings);
  if (compression !== undefined) properties.set('compression.type', compression);
  const layer = target.layers.findLast((it) => it.properties.has('transactional.id'));
  if (layer?.isShared !== true) return properties;
  warn(io, `transactional.id in ${layer.origin} has no effect; to write in a transaction, give it with -X`);
  properties.delete('transactional.id');
  return properties;
}

/** Checks everything that can fail before a record is sent. */
async function prepare(topicArg: string | undefined, options: ProduceOptions, io: CommandContext) {
  checkOptions(topicArg, options);
  for (const warning of warningsFor(options)) printNote(io, safeLine(warning));
  const files = findFiles(options.file, io);
  const connection = await openTargetWithSchemas(options, io, { clientKinds: ['producer'] });
  throwIfReadOnly(connection.settings, 'send records');
  return {
    files,
    connection,
    topic: topicArg ?? (options.input === 'json' ? undefined : await chooseTopic(connection.settings, io)),
  };
}

/** Sends the lines of the input to a topic, or each record to the topic that it names. */
export async function produce(
  topicArg: string | undefined,
  options: ProduceOptions,
  io: CommandContext,
): Promise<CommandResult<ProduceJson>> {
  const { files, connection, topic } = await prepare(topicArg, options, io).catch(async (error: unknown) => {
    throw (await toCommandError(error)).with({ outcome: 'refused' });
  });
  const isInteractive = files.length === 0 && io.terminal.stdin && io.terminal.stdout;
  const progress = io.terminal.stdin ? NO_PROGRESS : startProgress(io, { label: 'Sent', unit: 'records' });
  const deliveries = new DeliveryStats();
  let signalExitCode: number | undefined;
  let failure: CommandError | undefined;
  let producer: Producer | undefined;
  let sender: RecordSender | undefined;
  const logger = connectionLogger(io);
  const waitReporter = new WaitReporter(io);
  const schemas = new TopicSchemas(connection, io, logger, {
    ...options,
    schema: options.schema === true ? undefined : options.schema,
    isFromJson: options.input === 'json',
    onWarning: (kind, text) => sender?.warnOnce(kind, text),
  });
  let isClosing = false;
  const stop = new StopSignal();
  const removeSignalHandler = io.onInterrupt((signal) => {
    signalExitCode = SIGNAL_EXIT_CODES[signal];
    sender?.stop();
    io.stdin.destroy();
    if (isClosing) void producer?.close(CLOSE_TIMEOUT_MS);
    stop.stop();
  });
  try {
    producer = await Producer.create(producerSettings(connection, options, io), {
      environment: { ...waitReporter.environment, logger },
      onIdempotenceFallback: (cause) => sender?.warn(fallbackWarning(cause)),
      onBatch: (result) => {
        deliveries.recordBatch(result);
        progress.advanceTo(deliveries.delivered);
      },
    });
    producer.isRoundRobin = true;
    sender = new RecordSender(producer, topic, options, deliveries, schemas, io);
    if (signalExitCode !== undefined) sender.stop();
    if (isInteractive) waitReporter.print = sender.warn;
    const send = (recordSender: RecordSender): Promise<void> =>
      isInteractive
        ? sendInteractive(recordSender)
        : files.length > 0
          ? sendFiles(recordSender, files)
          : sendLines(recordSender, io.stdin);
    await stop.race(sender.sendAll(send));
  } catch (error) {
    if (signalExitCode === undefined) failure = await toCommandError(error);
  } finally {
    await sender?.abortUncommitted();
    isClosing = true;
    await producer?.close(signalExitCode === undefined ? Number.POSITIVE_INFINITY : CLOSE_TIMEOUT_MS);
    schemas.close();
    removeSignalHandler();
    progress.stop();
  }
  const summary = io.terminal.stderr ? deliveries.takeSummary() : '';
  if (summary !== '') io.stderr.write(`${summary}\n`);
  const waitReason = waitReporter.lastReason === undefined ? '' : `, because ${waitReporter.lastReason}`;
  const deliveryFailure = await deliveryError(deliveries, signalExitCode === undefined ? undefined : waitReason);
  if (failure !== undefined && deliveryFailure !== undefined) printNote(io, deliveryFailure.message);
  const error =
    failure ?? deliveryFailure ?? (signalExitCode === undefined ? undefined : interruptError(deliveries, io));
  if (error === undefined) return { json: deliveries.toJson(topic) };
  // The outcome `refused` tells scripts that nothing was changed.
  const isUnchanged = deliveries.delivered + deliveries.inDoubt === 0 && sender?.hasCreatedTopic !== true;
  throw error.with({
    outcome: isUnchanged ? (error.details.outcome ?? 'refused') : 'unknown',
    exitCode: signalExitCode,
  });
}

/** Ctrl-C is a usual way to end the input, so only JSON gets a message. */
function interruptError({ delivered }: DeliveryStats, { output }: CommandContext): CommandError {
  return new CommandError('CANCELLED', output === 'json' ? `interrupted after ${pluralize(delivered, 'record')}` : '');
}

/** @param waitReason set after a signal: a message suffix that says what the producer was waiting for */
async function deliveryError(
  deliveries: DeliveryStats,
  waitReason: string | undefined,
): Promise<CommandError | undefined> {
  const { failed, inDoubt, delivered } = deliveries;
  if (failed === 0) return undefined;
  const total = failed + delivered;
  const { code, message } =
    waitReason === undefined
      ? await deliveries.firstFailure()
      : new CommandError('CANCELLED', `the broker did not confirm them in time${waitReason}`);
  const countText = (count: number): string =>
    `${count} of ${pluralize(total, 'record', String)} ${plural(total, 'was', 'were')}`;
  const summary = deliveryFailureText(failed, inDoubt, countText);
  return new CommandError(delivered > 0 ? 'INCOMPLETE' : code, `${summary}: ${message}`);
}
