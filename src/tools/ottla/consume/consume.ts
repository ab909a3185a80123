import { counted } from '../../../base/text/counts.ts';
import { Fetcher } from '../../../client/consumer/fetcher.ts';
import { GroupConsumer } from '../../../client/consumer/group/group-consumer.ts';
import type { ClientEnvironment, LogEvent } from '../../../client/environment.ts';
import type { KafkaClient } from '../../../client/index.ts';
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
  missingTopicText,
  partitionCounts,
} from '../../shared/records/topic-client.ts';
import { openDecoder, reachWithSchemas, type SchemaChoice } from '../../shared/schemas/choice.ts';
import type { Purpose } from '../../shared/targeting/announce.ts';
import { EXIT_CODE_OF, type ToolIo } from '../../shared/tool.ts';
import { SchemaDecoding } from './decoding.ts';
import { formatPrinter } from './format.ts';
import { GroupWait, withGroupDefaults } from './group-wait.ts';
import { introduction, ownedText, timesText } from './introduction.ts';
import { watchLeaders } from './leader-watch.ts';
import { newestRecords } from './newest.ts';
import { type ConsumeOptions, contradiction, startOf } from './options.ts';
import { otherKindText } from './other-kind.ts';
import { jsonPrinter, type RecordPrinter, valuePrinter } from './printers.ts';
import { Reading } from './reading.ts';
import { type Plan, planOf, withGroupOfSetting } from './settings.ts';
import { GroupSource, RangeSource, type ShownRecord, type Source, withinTimes } from './sources.ts';
import type { Where } from './where.ts';

const COMMAND = 'ottla consume';

async function printerOf(options: ConsumeOptions, topics: readonly string[], io: ToolIo): Promise<RecordPrinter> {
  if (options.output === 'json' || options.format === 'json') return jsonPrinter;
  if (options.format !== undefined) return formatPrinter(options.format, io.terminal.stdout);
  if (!io.terminal.stdout) return valuePrinter;
  const { terminalPrinter } = await import('./terminal-printer.ts');
  return terminalPrinter(options, topics.length > 1, io);
}

/** Returns a filter for the records that `--key`, `--grep` and `--where` select. */
function filterOf({ key, grep }: ConsumeOptions, where: Where | undefined): (record: ShownRecord) => boolean {
  const keyToFind = key === undefined ? undefined : Buffer.from(key);
  // A text that was written with a schema is JSON here.
  const decodedKey = Buffer.from(JSON.stringify(key ?? null));
  const textToFind = grep === undefined ? undefined : Buffer.from(grep);
  return (record) => {
    const isDecoded = record.encoded?.key !== undefined;
    const hasKey = (wanted: Buffer): boolean => record.key?.equals(wanted) === true;
    if (keyToFind !== undefined && !hasKey(keyToFind) && !(isDecoded && hasKey(decodedKey))) return false;
    if (textToFind !== undefined && !record.value?.includes(textToFind) && !record.key?.includes(textToFind))
      return false;
    return where === undefined || where.matches(record);
  };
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
  const topicsToRead = topics.length > 0 ? [...new Set(topics)] : [await chooseTopic(COMMAND, properties, io)];
  const printer = await printerOf(options, topicsToRead, io);
  const reading = new Reading(io, printer, {
    matches: filterOf(options, where),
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
    await new Consumption(topicsToRead, options, io, reading, where).run(properties, schemas);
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

class Consumption {
  readonly #topics: readonly string[];
  readonly #options: ConsumeOptions;
  readonly #io: ToolIo;
  readonly #reading: Reading;
  readonly #where: Where | undefined;
  /** Undefined when records are shown as they are. */
  #decoding: SchemaDecoding | undefined;
  /** True when the topics existed and no check is running whether they still do. */
  #mayHaveGone = false;

  constructor(
    topics: readonly string[],
    options: ConsumeOptions,
    io: ToolIo,
    reading: Reading,
    where: Where | undefined,
  ) {
    this.#topics = topics;
    this.#options = options;
    this.#io = io;
    this.#reading = reading;
    this.#where = where;
  }

  async run(properties: Properties, { files, registry }: SchemaChoice): Promise<void> {
    const options = this.#options;
    const news = connectionNews(COMMAND, this.#io);
    const warn = (message: string, event?: LogEvent): void => {
      if (event === 'unknown-topics' || event === 'unknown-partition') void this.#endIfDeleted(fetcher.client);
      else news.warn(message, event);
    };
    const environment = { ...new WaitNews(COMMAND, this.#io, 'no leader').environment, logger: { ...news, warn } };
    const fetcher = await Fetcher.create(properties, { environment });
    if (options.raw !== true) {
      this.#decoding = new SchemaDecoding({
        files,
        openDecoder: () => openDecoder(registry, { properties, environment }, this.#io),
        warn: (text) => this.#io.stderr.write(`${COMMAND}: ${text}\n`),
      });
    }
    void watchLeaders(COMMAND, fetcher.client.apart, { topics: this.#topics, partitions: options.partition }, this.#io);
    try {
      const fullRanges = await this.#reading.unlessStopped(this.#rangesOf(fetcher));
      if (fullRanges === undefined) return;
      this.#mayHaveGone = true;
      this.#where?.remarkOn(fullRanges);
      await this.#reading.unlessStopped(this.#introduce(fetcher, fullRanges));
      if (this.#reading.isStopped) return;
      if (options.group === undefined) await this.#readPartitions(fetcher, fullRanges);
      else {
        const wait = new GroupWait(options.group, fetcher.client, this.#io);
        try {
          await withGroupDefaults(properties, (chosen) => this.#readInGroup(chosen, environment, fullRanges, wait));
        } catch (error) {
          const names = { group: options.group, topic: this.#topics[0] ?? '' };
          const text = await otherKindText(fetcher.client, error, names, this.#io);
          throw text === undefined ? error : refusal(COMMAND, text);
        } finally {
          wait.end();
        }
      }
    } finally {
      this.#decoding?.close();
      fetcher.close();
    }
  }

  // Ends the command when a topic was deleted. If a new topic with the same name were created, its offsets would not fit.
  async #endIfDeleted(client: KafkaClient): Promise<void> {
    if (!this.#mayHaveGone) return;
    this.#mayHaveGone = false;
    try {
      for (const topic of this.#topics) {
        const isMissing = (await missingTopicText(client, topic)) !== undefined;
        if (isMissing) this.#reading.fail(refusal(COMMAND, `the topic ${topic} was deleted`));
      }
    } catch {
      // The broker does not answer either. The next warning starts another check.
    }
    this.#mayHaveGone = true;
  }

  async #rangesOf(fetcher: Fetcher): Promise<OffsetRange[]> {
    const { client } = fetcher;
    const counts = await partitionCounts(COMMAND, client, this.#topics);
    const { partition: chosen } = this.#options;
    const partitions = [...counts].flatMap(([topic, count]) => {
      const missing = chosen.find((partition) => partition >= count);
      if (missing !== undefined) throw refusal(COMMAND, missingPartitionText(topic, missing, count));
      const numbers = chosen.length > 0 ? chosen : Array.from({ length: count }, (_, i) => i);
      return numbers.map((partition) => ({ topic, partition }));
    });
    return wholeRanges(client, partitions, fetcher.config.isReadCommitted);
  }

  async #introduce({ client, config }: Fetcher, whole: readonly OffsetRange[]): Promise<void> {
    const io = this.#io;
    const options = { ...this.#options, uncommitted: !config.isReadCommitted };
    if (io.terminal.stderr) {
      const hasTransactions = (await transactionalProducers(client, whole)).length > 0;
      io.stderr.write(introduction(this.#topics, whole, options, hasTransactions));
    } else if (timesText(options) !== '') io.stderr.write(`ottla consume: shows the records ${timesText(options)}\n`);
    if (options.uncommitted) return;
    if (options.exit === true) {
      // A script is told, too: its backup ends before records that other producers have written.
      const text = await openTransactionsText(client, whole, io);
      if (text !== undefined) io.stderr.write(`${COMMAND}: ${text}\n`);
    } else if (io.terminal.stderr) void watchOpenTransactions(client.apart, () => whole, io);
  }

  /** The records within the times of the options, decoded. */
  #decoded(all: Source): Source {
    const { since, until } = this.#options;
    const source = since === undefined && until === undefined ? all : withinTimes(all, since?.timeMs, until?.timeMs);
    return this.#decoding?.of(source) ?? source;
  }

  async #readPartitions(fetcher: Fetcher, whole: readonly OffsetRange[]): Promise<void> {
    const options = this.#options;
    const reading = this.#reading;
    const isEnding = options.exit === true || options.until !== undefined;
    const ranges = await cutRanges(fetcher.client, whole, startOf(options));
    let next: readonly OffsetRange[] = ranges;
    if (options.tail !== undefined) {
      const count = Math.min(options.tail, options.max ?? options.tail);
      const records = await newestRecords(fetcher, ranges, count, filterOf(options, this.#where), (source, visit) =>
        reading.readToEnd(this.#decoded(source), visit),
      );
      if (reading.isStopped) return;
      for (const record of records) reading.print(record);
      reading.flush();
      next = ranges.map((range) => ({ ...range, from: range.to }));
    }
    if (!isEnding) next = next.map((range) => ({ ...range, to: Number.POSITIVE_INFINITY }));
    await reading.printAll(this.#decoded(new RangeSource(fetcher, next)));
  }

  async #readInGroup(
    properties: ReadonlyMap<string, string>,
    environment: Partial<ClientEnvironment>,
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
    const consumer = await GroupConsumer.create(
      properties,
      { topics: this.#topics },
      {
        environment,
        mayCommit: () => this.#io.stdout.failure === undefined,
        unfinished: () => this.#decoding?.waiting,
        listener: { partitionsAssigned, partitionsRevoked: () => wait.begin() },
      },
    );
    wait.begin();
    const source = new GroupSource(consumer, exit === true ? whole : undefined, () => hasJoined);
    try {
      await reading.printAll(this.#decoded(source));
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
