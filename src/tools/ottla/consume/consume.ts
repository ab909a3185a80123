import { BufferPool } from '../../../base/buffer-pool.ts';
import { asError } from '../../../base/errors.ts';
import { counted } from '../../../base/text/counts.ts';
import { Fetcher } from '../../../client/consumer/fetcher.ts';
import type { FetcherOptions } from '../../../client/consumer/fetcher-config.ts';
import type { LogEvent } from '../../../client/environment.ts';
import type { KafkaClient } from '../../../client/index.ts';
import { refuseIfReadOnly } from '../../../client/read-only.ts';
import { connectionLogger } from '../../connection/connection-logger.ts';
import { WaitReporter } from '../../connection/wait-reporter.ts';
import type { CommandContext } from '../../framework/context.ts';
import { EndRequest } from '../../framework/end-request.ts';
import { CommandError } from '../../framework/error.ts';
import type { Result } from '../../framework/render.ts';
import { classified, printNote } from '../../records/messages.ts';
import { UNAVAILABLE_AFTER_MS, watchAvailability } from '../../records/partition-availability.ts';
import { chooseTopic, missingPartitionText, partitionCounts } from '../../records/topic-client.ts';
import { openDecoder, reachWithSchemas } from '../serde/choice.ts';
import { SchemaDecoding } from './decoding.ts';
import { filterOf } from './filter.ts';
import { FormatPrinter } from './format.ts';
import { readInGroup } from './group/read-in-group.ts';
import { introduce } from './introduction.ts';
import { type ConsumeOptions, checkOptions, isEnding } from './options.ts';
import { changeText, jumpText } from './partitions/messages.ts';
import { RangeLookup } from './partitions/range-lookup.ts';
import { readPartitions } from './partitions/read-partitions.ts';
import { missingReplicaText, rackWarningText, servedText } from './partitions/replicas.ts';
import { TopicChoice } from './partitions/topic-choice.ts';
import { type TopicChange, TopicWatch } from './partitions/topic-watch.ts';
import { JsonPrinter, type RecordPrinter, valuePrinter } from './printers.ts';
import { Reading } from './reading.ts';
import type { ConsumeSession, Run } from './session.ts';
import { planOf, withGroupOfSetting } from './settings.ts';
import { type Source, withinBounds } from './sources.ts';

/** Bounds the fetch buffer when many partitions are consumed and the output is slow. */
const MAX_UNREAD_BYTES = 8 * 1024 * 1024;
/** `--tail` merges all partitions, so it waits longer for a missing one. */
const TAIL_GRACE_MS = 5000;

async function printerOf(options: ConsumeOptions, hasManyTopics: boolean, io: CommandContext): Promise<RecordPrinter> {
  if (io.output === 'json' || options.format === 'json') return new JsonPrinter();
  if (options.format !== undefined) {
    for (const warning of options.format.warnings) printNote(io, `--format: ${warning}`);
    return new FormatPrinter(options.format, io.terminal.stdout);
  }
  if (!io.terminal.stdout) return valuePrinter;
  const { terminalPrinter } = await import('./terminal-printer.ts');
  return terminalPrinter(options, hasManyTopics, io);
}

/** Reads and prints records. */
export async function consume(
  topics: readonly string[],
  given: ConsumeOptions,
  io: CommandContext,
): Promise<Result<never>> {
  checkOptions(given, io.output);
  const warn = (text: string): void => printNote(io, text);
  const where = given.where && (await (await import('./where.ts')).whereOf(given.where, io));
  const withGroup = withGroupOfSetting(given, io);
  const changesData = withGroup.group !== undefined;
  const uses = changesData ? (['consumer', 'group'] as const) : (['consumer'] as const);
  const opened = await reachWithSchemas(given, io, { uses, changesData });
  if (given.raw === true && (given.schemaFile ?? given.keySchemaFile ?? given.schemaRegistry) !== undefined)
    warn('--raw shows the bytes, so the options for schemas have no effect');
  const plan = planOf(withGroup, opened, io);
  const { options, properties } = plan;
  if (changesData) refuseIfReadOnly(properties, 'join a group');
  const choice = new TopicChoice(topics.length > 0 ? topics : [await chooseTopic(properties, io)]);
  const printer = await printerOf(options, choice.mayBeMany, io);
  const reading = new Reading(io, printer, {
    matches: filterOf(options, where?.matches),
    maxRecords: options.max ?? Number.POSITIVE_INFINITY,
    commits: changesData && properties.get('enable.auto.commit')?.trim().toLowerCase() !== 'false',
  });
  const onSignal = (): void => {
    // The terminal has printed ^C, so the next text starts on a new line.
    if (io.terminal.stderr) io.stderr.write('\n');
    reading.stop();
  };
  const endRequest = new EndRequest(io, onSignal, () => reading.abandon());
  try {
    await connectAndRead({ ...plan, schemas: opened.schemas, choice, where, io, reading, warn });
  } catch (error) {
    if (!reading.isStopped) reading.fail(asError(error));
  } finally {
    reading.output.buffer.flush();
    await reading.unlessStopped(io.stdout.drained());
    endRequest.release();
  }
  if ((reading.failure ?? endRequest.exitCode) !== undefined) await reportEarlyEnd(reading, io);
  where?.warnAtEnd();
  if (io.terminal.stderr) io.stderr.write(`${counted(reading.output.count, 'record', String)}\n`);
  return { exitCode: endRequest.exitCode ?? 0 };
}

/** Names the partitions that a failure or a signal has left unfinished. Rejects after a failure. */
async function reportEarlyEnd({ failure, unfinished }: Reading, io: CommandContext): Promise<void> {
  const names = unfinished.join(', ');
  if (names !== '' && failure !== undefined && !(failure instanceof CommandError))
    throw new CommandError('INCOMPLETE', `did not finish ${names}: ${(await classified(failure)).message}`);
  if (names !== '') printNote(io, `did not finish ${names}`);
  if (failure !== undefined) throw failure;
}

async function connectAndRead(run: Run): Promise<void> {
  const { options, properties, schemas, io, reading, warn } = run;
  let watch: TopicWatch | undefined;
  const logger = connectionLogger(io);
  const onClientWarning = (message: string, event?: LogEvent): void => {
    if (event === 'unknown-topics' || event === 'unknown-partition') watch?.lookNow();
    else logger.warn(message, event);
  };
  const environment = {
    ...new WaitReporter(io, 'no leader').environment,
    logger: { ...logger, warn: onClientWarning },
  };
  const fetching: FetcherOptions = {
    environment: { ...environment, pool: new BufferPool() },
    onJump: (jump) => warn(jumpText(jump)),
    maxUnreadBytes: MAX_UNREAD_BYTES,
    dropsFencedBrokers: true,
    replicaId: options.replica,
    onServed: (brokerId, partitions) => {
      const hasChoice = fetcher.client.metadata.brokers.size > 1 || (options.replica ?? options.rack) !== undefined;
      if (!io.terminal.stderr || !hasChoice) return;
      io.stderr.write(servedText(brokerId, partitions));
      // The line must come before the records.
      void io.stderr.drained();
    },
  };
  const fetcher = await Fetcher.create(properties, { ...fetching, staysNear: true });
  reading.consumer = fetcher;
  const open = () => openDecoder(schemas.registry, { properties, environment }, io, warn);
  const decoding = options.raw ? undefined : new SchemaDecoding({ files: schemas.files, openDecoder: open, warn });
  const decoded = (all: Source): Source => decoding?.of(withinBounds(all, options)) ?? withinBounds(all, options);
  try {
    watch = await reading.unlessStopped(watchTopics(run, fetcher.client));
    if (watch === undefined || reading.isStopped) return;
    fetcher.markMetadataFresh();
    fetcher.client.metadata.isWatched = true;
    const lookup = new RangeLookup(fetcher, watch.partitions);
    await read({ ...run, fetcher, fetching, otherClients: [], watch, lookup, decoding, decoded });
  } finally {
    decoding?.close();
    fetcher.close();
    watch?.lookNow();
  }
}

async function read(session: ConsumeSession): Promise<void> {
  const { options, io, reading, warn, watch, lookup, otherClients } = session;
  const { client, config } = session.fetcher;
  const rackWarning = rackWarningText(client, watch.partitions, config.rackId, session.rackOrigin);
  if (rackWarning !== undefined) warn(rackWarning);
  session.where?.warnIfExcluded(watch.partitions);
  const partitions = () => watch.partitions;
  void watchAvailability(client, { partitions, otherClients, replicaId: options.replica, warn }, io);
  if (isEnding(options)) reading.track(() => [...lookup.ranges.keys(), ...lookup.pending.keys()]);
  const first = await reading.unlessStopped(lookup.takeFirst(options.tail ? TAIL_GRACE_MS : UNAVAILABLE_AFTER_MS));
  if (first === undefined) return;
  if (first.length === 0 && lookup.timeout !== undefined && isEnding(options)) throw lookup.timeout;
  await reading.unlessStopped(introduce(session, first));
  if (reading.isStopped) return;
  return options.group === undefined ? readPartitions(session, first) : readInGroup(session);
}

/** Finds the partitions to read, and begins to watch their topics. */
async function watchTopics({ options, choice, reading, warn }: Run, client: KafkaClient): Promise<TopicWatch> {
  const { partition: numbers, replica, group } = options;
  const counts = await partitionCounts(client, await choice.find(client));
  const watch = new TopicWatch(client, choice, [...counts.keys()], numbers);
  // It is enough that one of the topics of a pattern has the partition.
  const most = Math.max(...counts.values());
  for (const [topic, count] of counts) {
    const missing = numbers.find((number) => number >= count);
    if (missing !== undefined && (choice.names.includes(topic) || count === most))
      throw new CommandError('UNKNOWN_TOPIC_OR_PARTITION', missingPartitionText(topic, missing, count));
  }
  // A reassignment may remove the replica later.
  const checkReplica = (): void => {
    const text = replica === undefined ? undefined : missingReplicaText(client, watch.partitions, replica);
    if (text !== undefined) reading.failAfterFetched(new CommandError('REPLICA_NOT_AVAILABLE', text));
  };
  // The command fails when records that it must print are gone.
  const changed = (change: TopicChange): void => {
    const { kind, topic } = change;
    const isNamedAndGone = kind === 'deleted' && choice.names.includes(topic);
    const isRangeGone = (kind === 'deleted' || kind === 'replaced') && watch.first.has(topic);
    if (isNamedAndGone || (isRangeGone && group === undefined && !reading.isFollowing))
      reading.failAfterFetched(new CommandError('UNKNOWN_TOPIC_OR_PARTITION', changeText(change)));
    else if (group === undefined && !isEnding(options))
      warn(`${changeText(change)}${kind === 'replaced' ? '; reading starts at its beginning' : ''}`);
  };
  checkReplica();
  void watch.run({ changed, looked: checkReplica });
  return watch;
}
