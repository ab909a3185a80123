import { isDamageError } from '../../../admin/inspect/damage-probe.ts';
import { Fetcher } from '../../../client/consumer/fetcher.ts';
import type { FetcherOptions } from '../../../client/consumer/fetcher-config.ts';
import type { LogEvent } from '../../../client/environment.ts';
import type { KafkaClient } from '../../../client/index.ts';
import { throwIfReadOnly } from '../../../client/read-only.ts';
import { BufferPool } from '../../../common/base/buffer-pool.ts';
import { asError } from '../../../common/base/errors.ts';
import { pluralize } from '../../../common/base/text/counts.ts';
import type { Message } from '../../../common/base/text/hint.ts';
import { connectionLogger } from '../../connection/connection-logger.ts';
import { ConsumerNotices } from '../../connection/consumer-notices.ts';
import type { CommandContext } from '../../framework/context.ts';
import { CommandError } from '../../framework/error.ts';
import { GracefulShutdown } from '../../framework/graceful-shutdown.ts';
import type { CommandResult } from '../../framework/render.ts';
import { printNote, toCommandError } from '../../records/messages.ts';
import { UNAVAILABLE_AFTER_MS, watchAvailability } from '../../records/partition-availability.ts';
import type { DisplayRecordSource } from '../../records/record-source.ts';
import { chooseTopic, missingPartitionText, partitionCounts } from '../../records/topic-client.ts';
import { openDecoder, openTargetWithSchemas } from '../../serde/schema-sources.ts';
import { printBanner } from './banner.ts';
import { ConsumeLoop } from './consume-loop.ts';
import { SchemaDecoder } from './decoding.ts';
import { filterOf, withinBounds } from './filter.ts';
import { FormatPrinter } from './format.ts';
import { type ConsumeCommandOptions, checkOptions, isBounded } from './options.ts';
import { offsetResetText, topicChangeText } from './partitions/messages.ts';
import { RangeLookup } from './partitions/range-lookup.ts';
import { fetchSourceText, missingReplicaText, rackWarningText } from './partitions/replicas.ts';
import { TopicSelection } from './partitions/topic-selection.ts';
import { TopicWatcher, type WatchedTopicChange } from './partitions/topic-watcher.ts';
import { JsonRecordPrinter, type RecordPrinter, valuePrinter } from './printers.ts';
import { readInGroup } from './read-in-group.ts';
import { readPartitions } from './read-partitions.ts';
import type { ConsumeContext, ConsumeSession } from './session.ts';
import { resolveConsumeConfig, withGroupFromProperty } from './settings.ts';

/** Bounds the fetch buffer when many partitions are consumed and the output is slow. */
const MAX_UNREAD_BYTES = 8 * 1024 * 1024;
/** `--tail` merges all partitions, so it waits longer for a missing one. */
const TAIL_GRACE_MS = 5000;

async function printerOf(
  options: ConsumeCommandOptions,
  hasManyTopics: boolean,
  io: CommandContext,
): Promise<RecordPrinter> {
  if (io.output === 'json' || options.format === 'json') return new JsonRecordPrinter();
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
  cliOptions: ConsumeCommandOptions,
  io: CommandContext,
): Promise<CommandResult<never>> {
  checkOptions(cliOptions, io.output);
  const warn = (text: Message): void => printNote(io, text);
  const where = cliOptions.where && (await (await import('./where.ts')).parseWhere(cliOptions.where, io));
  const withGroup = withGroupFromProperty(cliOptions, io);
  const changesData = withGroup.group !== undefined;
  const clientKinds = changesData ? (['consumer', 'group'] as const) : (['consumer'] as const);
  const connection = await openTargetWithSchemas(cliOptions, io, { clientKinds, changesData });
  if (
    cliOptions.raw === true &&
    (cliOptions.schemaFile ?? cliOptions.keySchemaFile ?? cliOptions.schemaRegistry) !== undefined
  )
    warn('--raw shows the bytes, so the options for schemas have no effect');
  const plan = resolveConsumeConfig(withGroup, connection, io);
  const { options, properties } = plan;
  if (changesData) throwIfReadOnly(properties, 'join a group');
  const topicSelection = new TopicSelection(topics.length > 0 ? topics : [await chooseTopic(properties, io)]);
  const printer = await printerOf(options, topicSelection.mayMatchMultiple, io);
  const loop = new ConsumeLoop(io, printer, {
    matches: filterOf(options, where?.matches),
    maxRecords: options.max ?? Number.POSITIVE_INFINITY,
    commits: changesData && properties.get('enable.auto.commit')?.trim().toLowerCase() !== 'false',
  });
  const onSignal = (): void => {
    // The terminal has printed ^C, so the next text starts on a new line.
    if (io.terminal.stderr) io.stderr.write('\n');
    loop.stop();
  };
  const shutdown = new GracefulShutdown(io, onSignal, () => loop.abortCommit());
  try {
    await connectAndRead({ ...plan, schemas: connection.schemas, topicSelection, where, io, loop, warn });
  } catch (error) {
    if (!loop.isStopped) loop.fail(asError(error));
  } finally {
    loop.output.buffer.flush();
    await loop.unlessStopped(io.stdout.drained());
    shutdown.release();
  }
  if ((loop.failure ?? shutdown.exitCode) !== undefined) await reportEarlyEnd(loop, io);
  where?.warnAtEnd();
  if (io.terminal.stderr) io.stderr.write(`${pluralize(loop.output.count, 'record', String)}\n`);
  return { exitCode: shutdown.exitCode ?? 0 };
}

/** Names the partitions that a failure or a signal has left unfinished. Rejects after a failure. */
async function reportEarlyEnd({ failure, unfinished }: ConsumeLoop, io: CommandContext): Promise<void> {
  const names = unfinished.join(', ');
  if (names !== '' && failure !== undefined && !(failure instanceof CommandError))
    throw new CommandError('INCOMPLETE', `did not finish ${names}: ${(await toCommandError(failure)).message}`, {
      hint: isDamageError(failure) ? 'The tail command with -n all skips damaged offsets.' : undefined,
    });
  if (names !== '') printNote(io, `did not finish ${names}`);
  if (failure !== undefined) throw failure;
}

async function connectAndRead(context: ConsumeContext): Promise<void> {
  const { options, properties, schemas, io, loop, warn } = context;
  let watcher: TopicWatcher | undefined;
  const notices = new ConsumerNotices(io, connectionLogger(io));
  const { logger } = notices;
  const onClientWarning = (message: string, event?: LogEvent): void => {
    if (event === 'unknown-topics' || event === 'unknown-partition') watcher?.refreshNow();
    else logger.warn(message, event);
  };
  const environment = {
    ...notices.waits.environment,
    logger: { ...logger, warn: onClientWarning },
  };
  const fetcherOptions: FetcherOptions = {
    environment: { ...environment, pool: new BufferPool() },
    onOffsetReset: (reset) => warn(offsetResetText(reset)),
    maxBufferedBytes: MAX_UNREAD_BYTES,
    dropsFencedBrokers: true,
    replicaId: options.replica,
    onServed: (brokerId, partitions) => {
      const isSourceRelevant = options.replica !== undefined || Boolean(properties.get('client.rack'));
      if (!io.terminal.stderr || !isSourceRelevant) return;
      io.stderr.write(fetchSourceText(brokerId, notices.onServed(brokerId, partitions)));
    },
  };
  const fetcher = await Fetcher.create(properties, { ...fetcherOptions, resetsToNearest: true });
  loop.consumer = fetcher;
  const open = () => openDecoder(schemas.registry, { properties, environment }, io, warn);
  const decoder = options.raw ? undefined : new SchemaDecoder({ files: schemas.files, openDecoder: open, warn });
  const wrapSource = (all: DisplayRecordSource): DisplayRecordSource =>
    decoder?.wrap(withinBounds(all, options)) ?? withinBounds(all, options);
  try {
    watcher = await loop.unlessStopped(watchTopics(context, fetcher.client));
    if (watcher === undefined || loop.isStopped) return;
    fetcher.markMetadataFresh();
    fetcher.client.metadata.isRefreshedExternally = true;
    const lookup = new RangeLookup(fetcher, watcher.partitions);
    await read(
      { ...context, fetcher, fetcherOptions, otherClients: [], watcher, lookup, decoder, wrapSource },
      notices,
    );
  } finally {
    decoder?.close();
    fetcher.close();
    watcher?.refreshNow();
  }
}

async function read(session: ConsumeSession, notices: ConsumerNotices): Promise<void> {
  const { options, io, loop, warn, watcher, lookup, otherClients } = session;
  const { client, config } = session.fetcher;
  const rackWarning = rackWarningText(client, watcher.partitions, config.rackId, session.rackOrigin);
  if (rackWarning !== undefined) warn(rackWarning);
  session.where?.warnIfExcluded(watcher.partitions);
  const replicaId = options.replica;
  const partitions = () => (options.group === undefined ? watcher.partitions : session.assignment?.());
  if (io.terminal.stderr) void notices.watch(client, { partitions, replicaId, warn });
  else void watchAvailability(client, { partitions: () => watcher.partitions, otherClients, replicaId, warn }, io);
  if (isBounded(options)) loop.trackUnfinished(() => [...lookup.ranges.keys(), ...lookup.pending.keys()]);
  const initialRanges = await loop.unlessStopped(
    lookup.awaitInitialRanges(options.tail ? TAIL_GRACE_MS : UNAVAILABLE_AFTER_MS),
  );
  if (initialRanges === undefined) return;
  if (initialRanges.length === 0 && lookup.lastTimeoutError !== undefined && isBounded(options))
    throw lookup.lastTimeoutError;
  if (options.group === undefined) return readPartitions(session, initialRanges);
  await loop.unlessStopped(printBanner(session, initialRanges));
  if (!loop.isStopped) await readInGroup(session);
}

/** Finds the partitions to read, and begins to watch their topics. */
async function watchTopics(
  { options, topicSelection, io, loop, warn }: ConsumeContext,
  client: KafkaClient,
): Promise<TopicWatcher> {
  const { partition: partitionFilter, replica, group } = options;
  const counts = await partitionCounts(client, await topicSelection.find(client, io), io);
  const watcher = new TopicWatcher(client, topicSelection, [...counts.keys()], partitionFilter);
  // It is enough that one of the topics of a pattern has the partition.
  const maxPartitionCount = Math.max(...counts.values());
  for (const [topic, count] of counts) {
    const missing = partitionFilter.find((number) => number >= count);
    if (missing !== undefined && (topicSelection.names.includes(topic) || count === maxPartitionCount))
      throw new CommandError('UNKNOWN_TOPIC_OR_PARTITION', missingPartitionText(topic, missing, count));
  }
  // A reassignment may remove the replica later.
  const checkReplica = (): void => {
    const text = replica === undefined ? undefined : missingReplicaText(client, watcher.partitions, replica);
    if (text !== undefined) loop.failAfterFetched(new CommandError('REPLICA_NOT_AVAILABLE', text));
  };
  // The command fails when records that it must print are gone.
  const onChange = (change: WatchedTopicChange): void => {
    const { kind, topic } = change;
    const isNamedAndGone = kind === 'deleted' && topicSelection.names.includes(topic);
    const isRangeGone = (kind === 'deleted' || kind === 'replaced') && watcher.initialTopics.has(topic);
    if (isNamedAndGone || (isRangeGone && group === undefined && !loop.isFollowing))
      loop.failAfterFetched(new CommandError('UNKNOWN_TOPIC_OR_PARTITION', topicChangeText(change)));
    else if (group === undefined && !isBounded(options))
      warn(`${topicChangeText(change)}${kind === 'replaced' ? '; reading starts at its beginning' : ''}`);
  };
  checkReplica();
  void watcher.run({ onChange, onRefresh: checkReplica });
  return watcher;
}
