import { BufferPool } from '../../../base/buffer-pool.ts';
import { counted } from '../../../base/text/counts.ts';
import { Fetcher } from '../../../client/consumer/fetcher.ts';
import type { FetcherOptions } from '../../../client/consumer/fetcher-config.ts';
import { GroupConsumer } from '../../../client/consumer/group/group-consumer.ts';
import type { LogEvent } from '../../../client/environment.ts';
import type { Properties } from '../../../configs/properties.ts';
import { transactionalProducers } from '../../../inspect/transactions.ts';
import { connectionNews } from '../../shared/connection/connection-news.ts';
import { failWith, refusal } from '../../shared/connection/failure.ts';
import { WaitNews } from '../../shared/connection/wait-news.ts';
import { CLOSE_MS } from '../../shared/end-request.ts';
import { cutRanges, type OffsetRange, wholeRanges } from '../../shared/records/offset-ranges.ts';
import { openTransactionsText, watchOpenTransactions } from '../../shared/records/open-transactions.ts';
import {
  checkWritable,
  chooseTopic,
  missingPartitionText,
  partitionCounts,
} from '../../shared/records/topic-client.ts';
import { openDecoder, reachWithSchemas, type SchemaChoice } from '../../shared/schemas/choice.ts';
import type { Purpose } from '../../shared/targeting/announce.ts';
import { EXIT_CODE_OF, type ToolIo } from '../../shared/tool.ts';
import { SchemaDecoding } from './decoding.ts';
import { filterOf } from './filter.ts';
import { FormatPrinter } from './format.ts';
import { GroupWait, withGroupDefaults } from './group-wait.ts';
import { introduction, ownedText, timesText } from './introduction.ts';
import { newestRecords } from './newest.ts';
import { type ConsumeOptions, contradiction, firstOffsetOf, isEnding, startOf } from './options.ts';
import { otherKindText } from './other-kind.ts';
import { FollowingSource } from './partitions/following-source.ts';
import { leaderCheck } from './partitions/leader-watch.ts';
import { RangeSource, type TopicRange } from './partitions/range-source.ts';
import { changeText, jumpText, outsideTexts } from './partitions/remarks.ts';
import { TopicChoice } from './partitions/topic-choice.ts';
import { type TopicChange, TopicWatch } from './partitions/topic-watch.ts';
import { JsonPrinter, type RecordPrinter, valuePrinter } from './printers.ts';
import { Reading } from './reading.ts';
import { type Plan, planOf, withGroupOfSetting } from './settings.ts';
import { GroupSource, type Source, withinBounds } from './sources.ts';
import type { Where } from './where.ts';

const COMMAND = 'ottla consume';
/** Limits the memory that a slow reader of many partitions takes. */
const MAX_UNREAD_BYTES = 8 * 1024 * 1024;

async function printerOf(options: ConsumeOptions, hasManyTopics: boolean, io: ToolIo): Promise<RecordPrinter> {
  if (options.output === 'json' || options.format === 'json') return new JsonPrinter();
  if (options.format !== undefined) {
    for (const doubt of options.format.doubts) io.stderr.write(`${COMMAND}: --format: ${doubt}\n`);
    return new FormatPrinter(options.format, io.terminal.stdout);
  }
  if (!io.terminal.stdout) return valuePrinter;
  const { terminalPrinter } = await import('./terminal-printer.ts');
  return terminalPrinter(options, hasManyTopics, io);
}

async function plan(options: ConsumeOptions, io: ToolIo): Promise<Plan & { schemas: SchemaChoice }> {
  const commits = options.group !== undefined;
  const purpose: Purpose = { uses: commits ? ['consumer', 'group'] : ['consumer'], changesData: commits };
  const opened = await reachWithSchemas(COMMAND, options, io, purpose);
  if (options.raw === true && (options.schemaFile ?? options.keySchemaFile ?? options.schemaRegistry) !== undefined)
    io.stderr.write(`${COMMAND}: --raw shows the bytes, so the options for schemas have no effect\n`);
  try {
    return { ...planOf(options, opened, io), schemas: opened.schemas };
  } catch (error) {
    return failWith(COMMAND, error);
  }
}

/** Reads and prints records; resolves to the exit code. */
export async function consume(topics: readonly string[], given: ConsumeOptions, io: ToolIo): Promise<number> {
  const problem = contradiction(given);
  if (problem !== undefined) throw refusal(COMMAND, problem);
  const where = given.where && (await (await import('./where.ts')).whereOf(given.where, io));
  const { options, properties, schemas } = await plan(withGroupOfSetting(given, io), io);
  if (options.group !== undefined) checkWritable(COMMAND, properties, 'join a group');
  const choice = new TopicChoice(topics.length > 0 ? topics : [await chooseTopic(COMMAND, properties, io)]);
  const printer = await printerOf(options, choice.mayBeMany, io);
  const reading = new Reading(io, printer, {
    matches: filterOf(options, where?.matches),
    maxRecords: options.max ?? Number.POSITIVE_INFINITY,
    commits: options.group !== undefined,
  });
  let exitCode = 0;
  const unhook = io.onInterrupt((signal) => {
    exitCode = EXIT_CODE_OF[signal];
    // The terminal has printed ^C, so the next text starts on a new line.
    if (io.terminal.stderr) io.stderr.write('\n');
    reading.stop();
  });
  try {
    await new Consumption(choice, options, io, reading, where).run(properties, schemas);
  } catch (error) {
    if (!reading.isStopped) await failWith(COMMAND, error);
  } finally {
    reading.flush();
    unhook();
  }
  if (reading.failure !== undefined) await failWith(COMMAND, reading.failure);
  where?.remarkAtEnd();
  if (io.terminal.stderr) io.stderr.write(`${counted(reading.count, 'record', String)}\n`);
  return exitCode;
}

interface Beginning {
  readonly watch: TopicWatch;
  /** All records of the chosen partitions. */
  readonly whole: readonly TopicRange[];
}

class Consumption {
  readonly #choice: TopicChoice;
  readonly #options: ConsumeOptions;
  readonly #io: ToolIo;
  readonly #reading: Reading;
  readonly #where: Where | undefined;
  /** Undefined when records are shown as they are. */
  #decoding: SchemaDecoding | undefined;
  #watch: TopicWatch | undefined;
  /** True while the command reads without a group and without an end. */
  #isFollowing = false;

  constructor(choice: TopicChoice, options: ConsumeOptions, io: ToolIo, reading: Reading, where: Where | undefined) {
    this.#choice = choice;
    this.#options = options;
    this.#io = io;
    this.#reading = reading;
    this.#where = where;
  }

  async run(properties: Properties, { files, registry }: SchemaChoice): Promise<void> {
    const options = this.#options;
    const news = connectionNews(COMMAND, this.#io);
    const warn = (message: string, event?: LogEvent): void => {
      if (event === 'unknown-topics' || event === 'unknown-partition') this.#watch?.lookNow();
      else news.warn(message, event);
    };
    const environment = { ...new WaitNews(COMMAND, this.#io, 'no leader').environment, logger: { ...news, warn } };
    const onJump: FetcherOptions['onJump'] = (jump) => this.#remark(jumpText(jump));
    const fetching = {
      environment: { ...environment, pool: new BufferPool() },
      onJump,
      maxUnreadBytes: MAX_UNREAD_BYTES,
    };
    const fetcher = await Fetcher.create(properties, { ...fetching, staysNear: true });
    if (options.raw !== true) {
      this.#decoding = new SchemaDecoding({
        files,
        openDecoder: () => openDecoder(registry, { properties, environment }, this.#io, this.#remark),
        warn: this.#remark,
      });
    }
    try {
      const beginning = await this.#reading.unlessStopped(this.#begin(fetcher));
      if (beginning === undefined) return;
      const { whole } = beginning;
      this.#where?.remarkOn(whole);
      await this.#reading.unlessStopped(this.#introduce(fetcher, whole));
      if (this.#reading.isStopped) return;
      if (options.group === undefined) await this.#readPartitions(fetcher, beginning);
      else {
        const wait = new GroupWait(options.group, fetcher.client, this.#io);
        try {
          await withGroupDefaults(properties, (chosen) => this.#readInGroup(chosen, fetching, whole, wait));
        } catch (error) {
          const names = { group: options.group, topic: whole[0]?.topic ?? '' };
          const text = await otherKindText(fetcher.client, error, names, this.#io);
          throw text === undefined ? error : refusal(COMMAND, text);
        } finally {
          wait.end();
        }
      }
    } finally {
      this.#decoding?.close();
      fetcher.close();
      this.#watch?.lookNow();
    }
  }

  readonly #remark = (text: string): void => this.#io.stderr.write(`${COMMAND}: ${text}\n`);

  /** Finds the partitions to read and their ranges, and begins to watch their topics. */
  async #begin({ client, config }: Fetcher): Promise<Beginning> {
    const { partition: numbers } = this.#options;
    const counts = await partitionCounts(COMMAND, client, await this.#choice.find(client));
    const watch = new TopicWatch(client, this.#choice, [...counts.keys()], numbers);
    // It is enough that one of the topics of a pattern has the partition.
    const most = Math.max(...counts.values());
    for (const [topic, count] of counts) {
      const missing = numbers.find((number) => number >= count);
      if (missing !== undefined && (this.#choice.names.includes(topic) || count === most))
        throw refusal(COMMAND, missingPartitionText(topic, missing, count));
    }
    this.#watch = watch;
    void watch.run({ changed: (change) => this.#changed(change), looked: leaderCheck(this.#remark, this.#io) });
    const places = [...watch.first].flatMap(([topic, { partitions }]) =>
      partitions.map((partition) => ({ topic, partition })),
    );
    const ranges = await wholeRanges(client, places, config.isReadCommitted);
    return { watch, whole: ranges.map((range) => ({ ...range, topicId: watch.first.get(range.topic)?.topicId })) };
  }

  /** Tells about a change of the topics. Ends the command when records that it must show are gone. */
  #changed(change: TopicChange): void {
    const { kind, topic } = change;
    const isInGroup = this.#options.group !== undefined;
    const isNamedAndGone = kind === 'deleted' && this.#choice.names.includes(topic);
    const isRangeGone = (kind === 'deleted' || kind === 'replaced') && this.#watch?.first.has(topic) === true;
    if (isNamedAndGone || (isRangeGone && !isInGroup && !this.#isFollowing))
      this.#reading.fail(refusal(COMMAND, changeText(change)));
    else if (!isInGroup && !isEnding(this.#options))
      this.#remark(`${changeText(change)}${kind === 'replaced' ? '; reading starts at its beginning' : ''}`);
  }

  async #introduce({ client, config }: Fetcher, whole: readonly OffsetRange[]): Promise<void> {
    const io = this.#io;
    const options = { ...this.#options, uncommitted: !config.isReadCommitted };
    if (io.terminal.stderr) {
      const hasTransactions = (await transactionalProducers(client, whole)).length > 0;
      io.stderr.write(introduction(whole, options, hasTransactions));
    } else if (timesText(options) !== '') io.stderr.write(`ottla consume: shows the records ${timesText(options)}\n`);
    if (options.offset?.kind === 'offset' && options.offset.offset >= 0)
      for (const text of await outsideTexts(client, whole, options.offset.offset, isEnding(options)))
        this.#remark(text);
    if (options.uncommitted) return;
    if (options.exit === true) {
      // A script is told, too: its backup ends before records that other producers have written.
      const text = await openTransactionsText(client, whole, io);
      if (text !== undefined) io.stderr.write(`${COMMAND}: ${text}\n`);
    } else if (io.terminal.stderr) void watchOpenTransactions(client.apart, () => whole, io);
  }

  /** The records within the offsets and times of the options, decoded. */
  #decoded(all: Source): Source {
    const { since, until } = this.#options;
    const bounds = { firstOffset: firstOffsetOf(this.#options), sinceMs: since?.timeMs, untilMs: until?.timeMs };
    const source = withinBounds(all, bounds);
    return this.#decoding?.of(source) ?? source;
  }

  async #readPartitions(fetcher: Fetcher, { watch, whole }: Beginning): Promise<void> {
    const options = this.#options;
    const reading = this.#reading;
    let ranges = await cutRanges(fetcher.client, whole, startOf(options));
    if (options.tail !== undefined) {
      const count = Math.min(options.tail, options.max ?? options.tail);
      const matches = filterOf(options, this.#where?.matches);
      const records = await newestRecords(fetcher, ranges, count, matches, (source, visit) =>
        reading.readToEnd(this.#decoded(source), visit),
      );
      if (reading.isStopped) return;
      for (const record of records) reading.print(record);
      reading.flush();
      ranges = ranges.map((range) => ({ ...range, from: range.to }));
    }
    this.#isFollowing = !isEnding(options);
    const source = this.#isFollowing ? new FollowingSource(fetcher, ranges, watch) : new RangeSource(fetcher, ranges);
    await reading.printAll(this.#decoded(source));
  }

  async #readInGroup(
    properties: ReadonlyMap<string, string>,
    fetching: FetcherOptions,
    whole: readonly OffsetRange[],
    wait: GroupWait,
  ): Promise<void> {
    const { group = '', exit } = this.#options;
    const reading = this.#reading;
    let hasJoined = false;
    const partitionsAssigned = () => {
      hasJoined = true;
      wait.end();
      if (this.#io.terminal.stderr) this.#io.stderr.write(ownedText(group, consumer.owned));
    };
    const consumer = await GroupConsumer.create(properties, this.#choice.subscription, {
      ...fetching,
      mayCommit: () => this.#io.stdout.failure === undefined,
      needsConfirmation: true,
      onNewTopic: ({ topic, partition }) =>
        this.#remark(
          `${changeText({ kind: 'replaced', topic })}; reading starts at the beginning of partition ${partition}`,
        ),
      listener: { partitionsAssigned, partitionsRevoked: () => wait.begin() },
    });
    wait.begin();
    const source = new GroupSource(consumer, exit === true ? whole : undefined, () => hasJoined);
    try {
      await reading.printAll(this.#decoded(source), () => consumer.confirm(this.#decoding?.waiting));
    } finally {
      const isCommitted = await consumer.close(CLOSE_MS);
      if (!isCommitted) {
        this.#io.stderr.write(
          `${COMMAND}: the last offsets were not committed; the group ${group} will read some records again\n`,
        );
      }
    }
  }
}
