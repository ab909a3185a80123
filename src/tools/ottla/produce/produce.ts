import { counted, plural } from '../../../base/text/counts.ts';
import { safeLine } from '../../../base/text/escape.ts';
import { withOwnDefaults } from '../../../client/own-defaults.ts';
import { Producer } from '../../../client/producer/producer.ts';
import { refuseIfReadOnly } from '../../../client/read-only.ts';
import type { Properties } from '../../../configs/properties.ts';
import { connectionLogger } from '../../connection/connection-logger.ts';
import type { OpenTarget } from '../../connection/ottla-session.ts';
import { WaitReporter } from '../../connection/wait-reporter.ts';
import { type CommandContext, EXIT_CODE_OF } from '../../framework/context.ts';
import { CommandError, usageError } from '../../framework/error.ts';
import type { Result } from '../../framework/render.ts';
import { warn } from '../../framework/warnings.ts';
import { classified, printNote } from '../../records/messages.ts';
import { Stop } from '../../records/stop.ts';
import { chooseTopic } from '../../records/topic-client.ts';
import { NO_PROGRESS, startProgress } from '../../terminal/progress.ts';
import { reachWithSchemas } from '../serde/choice.ts';
import { Deliveries, type ProduceJson } from './deliveries.ts';
import { findFiles, sendFiles } from './files.ts';
import { sendLines } from './piped-lines.ts';
import { Schemas } from './schemas.ts';
import { CLOSE_MS, type ProduceOptions, Sending } from './sending.ts';
import { sendTypedLines } from './typed-input.ts';

/** Throws CommandError for the conflicts that depend on the values of options. */
function checkOptions(topic: string | undefined, options: ProduceOptions): void {
  const { keySeparator, schema, input, message, keyMessage, avroJson } = options;
  if (keySeparator !== undefined && options.file.length > 0 && input === 'text')
    throw usageError('--file sends a whole file as one value', 'Set its key with --key, or send its lines with < FILE');
  if (schema === undefined && (message ?? keyMessage ?? avroJson) !== undefined)
    throw usageError('--message, --key-message and --avro-json need --schema or --schema-file');
  if (typeof schema === 'string' && /^https?:\/\/[^/]*@/i.test(schema))
    throw usageError('--schema takes a subject or an id', 'The URL of a registry goes after --schema-registry.');
  if (typeof schema === 'string' && options.schemaFile !== undefined)
    throw usageError('--schema with a subject or id cannot be used with --schema-file');
  if (options.hasOnlyFiles && message !== undefined && options.schemaFile === undefined)
    throw usageError('--message needs --schema or --schema-file');
  if (topic === undefined && typeof schema === 'string' && input === 'text')
    throw usageError('missing topic', 'Put it before the options: ottla produce TOPIC --schema');
}

/** Describes the options that may not do what the user expects. */
function warningsFor({ input, keySeparator, tombstone, header, schemaFile, schemaRegistry }: ProduceOptions): string[] {
  const found: string[] = [];
  if (schemaFile !== undefined && schemaRegistry !== undefined)
    found.push(
      "with --schema-file, the values get no registry's prefix, so readers with a registry cannot decode them; for those, register the schema and leave --schema-file out",
    );
  if (input === 'json' && keySeparator !== undefined)
    found.push('--key-separator has no effect, because lines of JSON have their keys in the field "key"');
  if (input === 'json' && tombstone)
    found.push('--tombstone has no effect, because a tombstone in JSON has "value": null');
  for (const name of header.map((text) => text.slice(0, text.indexOf('='))).filter((it) => it.includes(':')))
    found.push(`a header is named ${name}; to end its name at the colon, write = there`);
  return found;
}

function fallbackWarning(cause: string): string {
  return `warning: writing without idempotence, because ${cause}. A retry may duplicate records; -X enable.idempotence=false hides this warning`;
}

/** The settings of the producer. A file's `transactional.id` is left out, because using it would fence the application that owns it. */
function producerSettings(
  { target, settings }: OpenTarget,
  { compression }: ProduceOptions,
  io: CommandContext,
): Properties {
  const properties = withOwnDefaults([['delivery.timeout.ms', '120000']], settings);
  if (compression !== undefined) properties.set('compression.type', compression);
  const layer = target.layers.findLast((it) => it.properties.has('transactional.id'));
  if (layer?.isShared !== true) return properties;
  warn(io, `transactional.id in ${layer.origin} has no effect; to write in a transaction, give it with -X`);
  properties.delete('transactional.id');
  return properties;
}

/** Checks everything that can fail before a record is sent. */
async function prepare(given: string | undefined, options: ProduceOptions, io: CommandContext) {
  checkOptions(given, options);
  for (const warning of warningsFor(options)) printNote(io, safeLine(warning));
  const files = findFiles(options.file, io);
  const opened = await reachWithSchemas(options, io, { uses: ['producer'] });
  refuseIfReadOnly(opened.settings, 'send records');
  return {
    files,
    opened,
    topic: given ?? (options.input === 'json' ? undefined : await chooseTopic(opened.settings, io)),
  };
}

/** Sends the lines of the input to a topic, or each record to the topic that it names. */
export async function produce(
  given: string | undefined,
  options: ProduceOptions,
  io: CommandContext,
): Promise<Result<ProduceJson>> {
  const { files, opened, topic } = await prepare(given, options, io).catch(async (error: unknown) => {
    throw (await classified(error)).with({ outcome: 'refused' });
  });
  const isTyped = files.length === 0 && io.terminal.stdin && io.terminal.stdout;
  const progress = io.terminal.stdin ? NO_PROGRESS : startProgress(io, { what: 'Sent', unit: 'records' });
  const deliveries = new Deliveries();
  let interrupted: number | undefined;
  let failure: CommandError | undefined;
  let producer: Producer | undefined;
  let sending: Sending | undefined;
  const logger = connectionLogger(io);
  const waitNews = new WaitReporter(io);
  const schemas = new Schemas(opened, io, logger, {
    ...options,
    schema: options.schema === true ? undefined : options.schema,
    isFromJson: options.input === 'json',
    onRemark: (kind, text) => sending?.warnOnce(kind, text),
  });
  let isClosing = false;
  const stop = new Stop();
  const unhook = io.onInterrupt((signal) => {
    interrupted = EXIT_CODE_OF[signal];
    sending?.stop();
    io.stdin.destroy();
    if (isClosing) void producer?.close(CLOSE_MS);
    stop.stop();
  });
  try {
    producer = await Producer.create(producerSettings(opened, options, io), {
      environment: { ...waitNews.environment, logger },
      onIdempotenceFallback: (cause) => sending?.warn(fallbackWarning(cause)),
      onBatch: (result) => {
        deliveries.take(result);
        progress.advanceTo(deliveries.delivered);
      },
    });
    producer.takesTurns = true;
    sending = new Sending(producer, topic, options, deliveries, schemas, io);
    if (interrupted !== undefined) sending.stop();
    if (isTyped) waitNews.print = sending.warn;
    const send = (to: Sending): Promise<void> =>
      isTyped ? sendTypedLines(to) : files.length > 0 ? sendFiles(to, files) : sendLines(to, io.stdin);
    await stop.unless(sending.all(send));
  } catch (error) {
    if (interrupted === undefined) failure = await classified(error);
  } finally {
    await sending?.abortUncommitted();
    isClosing = true;
    await producer?.close(interrupted === undefined ? Number.POSITIVE_INFINITY : CLOSE_MS);
    schemas.close();
    unhook();
    progress.stop();
  }
  const summary = io.terminal.stderr ? deliveries.takeSummary() : '';
  if (summary !== '') io.stderr.write(`${summary}\n`);
  const waited = waitNews.lastReason === undefined ? '' : `, because ${waitNews.lastReason}`;
  const loss = await lossError(deliveries, interrupted === undefined ? undefined : waited);
  if (failure !== undefined && loss !== undefined) printNote(io, loss.message);
  const error = failure ?? loss ?? (interrupted === undefined ? undefined : interruptError(deliveries, io));
  if (error === undefined) return { json: deliveries.toJson(topic) };
  const isUnchanged = deliveries.delivered + deliveries.inDoubt === 0 && sending?.hasCreatedTopic !== true;
  throw error.with({ outcome: isUnchanged ? (error.details.outcome ?? 'refused') : 'unknown', exitCode: interrupted });
}

/** Ctrl-C is a usual way to end the input, so only JSON gets a message. */
function interruptError({ delivered }: Deliveries, { output }: CommandContext): CommandError {
  return new CommandError('CANCELLED', output === 'json' ? `interrupted after ${counted(delivered, 'record')}` : '');
}

/** @param waitReason set after a signal: a message suffix that says what the producer was waiting for */
async function lossError(deliveries: Deliveries, waited: string | undefined): Promise<CommandError | undefined> {
  const { lost, inDoubt, delivered } = deliveries;
  if (lost === 0) return undefined;
  const all = lost + delivered;
  const { code, message } =
    waited === undefined
      ? await deliveries.reason()
      : new CommandError('CANCELLED', `the broker did not confirm them in time${waited}`);
  const some = (count: number): string => `${count} of ${counted(all, 'record', String)} ${plural(all, 'was', 'were')}`;
  const clauses = [
    ...(lost > inDoubt ? [`${some(lost - inDoubt)} not delivered`] : []),
    ...(inDoubt > 0 ? [`it is unknown whether ${some(inDoubt)} delivered`] : []),
  ];
  return new CommandError(delivered > 0 ? 'INCOMPLETE' : code, `${clauses.join(', and ')}: ${message}`);
}
