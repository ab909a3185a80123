import { GroupConsumer } from '../../../client/consumer/group/group-consumer.ts';
import { partitionName, type TopicPartition } from '../../../common/base/topic-partition.ts';
import type { Properties } from '../../../common/configs/properties.ts';
import { clientEnvironment } from '../../connection/client-logger.ts';
import type { CommandContext } from '../../framework/context.ts';
import { CLOSE_TIMEOUT_MS } from '../../framework/graceful-shutdown.ts';
import type { OptionDeclaration } from '../../framework/tool-options/jopt.ts';
import { javaRegex } from '../../java/regex.ts';
import { errorWithStackTrace } from '../output/failures.ts';
import type { CommandLine } from '../parsers/command-line.ts';
import { type CommandLineSpec, joptTool } from '../parsers/jopt-tool.ts';
import {
  BYTES_PER_MB,
  checkCommonOptions,
  commonProperties,
  limitsOf,
  type PerfTestLimits,
  POLL_MS,
  perSecond,
  printTotalsAsMetrics,
  showProgress,
  type Totals,
  warnIfIncomplete,
  ZERO_TOTALS,
} from '../perf-test/common.ts';
import { dateFormat } from '../perf-test/date-format.ts';
import { CONSUMER_PERF_OPTIONS } from './options.ts';

type Options = Omit<typeof CONSUMER_PERF_OPTIONS, 'group'> & { readonly group: OptionDeclaration };
type PerfCommandLine = CommandLine<Options>;

const FETCH_COLUMNS = 'rebalance.time.ms, fetch.time.ms, fetch.MB.sec, fetch.nMsg.sec';
const THROUGHPUT_COLUMNS = 'data.consumed.in.MB, MB.sec, data.consumed.in.nMsg, nMsg.sec';
/**
 * The range of the random number in the default group name. Kafka's tool takes any number below 100,000. Here it always has five
 * digits, so that the column with the number has the same width in every help text.
 */
const FIRST_RANDOM_GROUP = 10_000;
const RANDOM_GROUPS_END = 100_000;

const SPEC: CommandLineSpec<Options> = {
  name: 'kafka-consumer-perf-test',
  summary: 'Measure how fast records can be consumed',
  options: CONSUMER_PERF_OPTIONS,
  helpMessage: 'This tool is used to verify the consumer performance.',
  parserErrors: 'message and usage',
  connects: { clientKinds: ['consumer', 'group'], writes: true, deprecatedConfigOption: 'consumer.config' },
  mapError: errorWithStackTrace,
  optionsFor,
  examples: {
    '--bootstrap-server localhost:9092 --topic t --num-records 1000000': 'Read a million records',
  },
};

function optionsFor(io: CommandContext): Options {
  const number = FIRST_RANDOM_GROUP + io.random.int(RANDOM_GROUPS_END - FIRST_RANDOM_GROUP);
  return { ...CONSUMER_PERF_OPTIONS, group: { ...CONSUMER_PERF_OPTIONS.group, defaults: [`perf-consumer-${number}`] } };
}

function checkArgs(line: PerfCommandLine, io: CommandContext): void {
  line.require('bootstrap-server');
  if (line.count('topic', 'include') !== 1)
    line.reject('Exactly one of the following arguments is required: [include], [topic]');
  checkCommonOptions(line, io);
}

function propertiesOf(line: PerfCommandLine, io: CommandContext): Properties {
  const properties = commonProperties(line, io);
  properties.set('max.partition.fetch.bytes', String(line.integerOf('fetch-size')));
  properties.set('auto.offset.reset', line.has('from-latest') ? 'latest' : 'earliest');
  if (!properties.has('client.id')) properties.set('client.id', 'perf-consumer-client');
  return properties;
}

/** Measures how long the member had no partitions. */
class JoinTimes {
  readonly #io: CommandContext;
  readonly #assigned = new Set<string>();
  #startMs: number;
  totalMs = 0;
  sinceLastReportMs = 0;

  constructor(io: CommandContext) {
    this.#io = io;
    this.#startMs = io.clock.nowMs();
  }

  onAssigned(partitions: readonly TopicPartition[]): void {
    if (this.#assigned.size === 0) {
      const elapsedMs = this.#io.clock.nowMs() - this.#startMs;
      this.totalMs += elapsedMs;
      this.sinceLastReportMs += elapsedMs;
    }
    for (const { topic, partition } of partitions) this.#assigned.add(partitionName(topic, partition));
  }

  onRevoked(partitions: readonly TopicPartition[]): void {
    for (const { topic, partition } of partitions) this.#assigned.delete(partitionName(topic, partition));
    if (this.#assigned.size === 0) this.#startMs = this.#io.clock.nowMs();
  }
}

/** Formats the columns from `data.consumed.in.MB` on, for the records between two reports. */
function formatStats(total: Totals, before: Totals, elapsedMs: number, joinMs: number): string {
  const mb = (total.bytes - before.bytes) / BYTES_PER_MB;
  const records = total.records - before.records;
  const fetchMs = elapsedMs - joinMs;
  const all = `${(total.bytes / BYTES_PER_MB).toFixed(4)}, ${perSecond(mb, elapsedMs)}, ${total.records}, ${perSecond(records, elapsedMs)}`;
  return `${all}, ${joinMs}, ${fetchMs}, ${perSecond(mb, fetchMs)}, ${perSecond(records, fetchMs)}`;
}

class PerfRun {
  readonly #line: PerfCommandLine;
  readonly #io: CommandContext;
  readonly #joins: JoinTimes;
  readonly #format: (timeMs: number) => string;
  readonly #limits: PerfTestLimits;
  readonly #total: Totals = { records: 0, bytes: 0 };
  #reported: Totals = { records: 0, bytes: 0 };
  #reportedAtMs: number;

  constructor(line: PerfCommandLine, io: CommandContext) {
    this.#line = line;
    this.#io = io;
    this.#joins = new JoinTimes(io);
    this.#format = dateFormat(line.valueOf('date-format') ?? '');
    this.#limits = limitsOf(line);
    this.#reportedAtMs = io.clock.nowMs();
  }

  async run(): Promise<void> {
    const { clock, stdout } = this.#io;
    const topic = this.#line.valueOf('topic');
    const subscription =
      topic === undefined
        ? { pattern: javaRegex(this.#line.valueOf('include') ?? ''), excludeInternal: true }
        : { topics: [topic] };
    const startMs = clock.nowMs();
    const consumer = await GroupConsumer.create(propertiesOf(this.#line, this.#io), subscription, {
      environment: clientEnvironment(this.#io),
      listener: {
        partitionsAssigned: (added) => this.#joins.onAssigned(added),
        partitionsRevoked: (revoked) => this.#joins.onRevoked(revoked),
      },
    });
    try {
      await this.#consume(consumer);
      const endMs = clock.nowMs();
      if (!this.#line.has('show-detailed-stats')) {
        const columns = formatStats(this.#total, ZERO_TOTALS, endMs - startMs, this.#joins.totalMs);
        stdout.write(`${this.#format(startMs)}, ${this.#format(endMs)}, ${columns}\n`);
      }
      if (this.#line.has('print-metrics')) this.#printMetrics();
    } finally {
      await consumer.close(CLOSE_TIMEOUT_MS);
    }
  }

  async #consume(consumer: GroupConsumer): Promise<void> {
    const { clock } = this.#io;
    const { recordLimit, timeoutMs, intervalMs } = this.#limits;
    const total = this.#total;
    let nowMs = clock.nowMs();
    let lastConsumedMs = nowMs;
    const progress = showProgress(this.#line, this.#io);
    try {
      while (total.records < recordLimit && nowMs - lastConsumedMs <= timeoutMs) {
        const count = await consumer.poll(POLL_MS, (cursor) => {
          total.records++;
          total.bytes += Math.max(cursor.keyLength, 0) + Math.max(cursor.valueLength, 0);
        });
        nowMs = clock.nowMs();
        if (count > 0) lastConsumedMs = nowMs;
        if (count > 0 && nowMs - this.#reportedAtMs >= intervalMs) this.#report(nowMs);
        progress.advanceTo(total.records);
      }
    } finally {
      progress.stop();
    }
    warnIfIncomplete(this.#io, total, this.#limits);
  }

  #report(nowMs: number): void {
    if (this.#line.has('show-detailed-stats')) {
      const columns = formatStats(
        this.#total,
        this.#reported,
        nowMs - this.#reportedAtMs,
        this.#joins.sinceLastReportMs,
      );
      this.#io.stdout.write(`${this.#format(nowMs)}, 0, ${columns}\n`);
    }
    this.#joins.sinceLastReportMs = 0;
    this.#reportedAtMs = nowMs;
    this.#reported = { ...this.#total };
  }

  #printMetrics(): void {
    const clientId = propertiesOf(this.#line, this.#io).get('client.id') ?? '';
    printTotalsAsMetrics(this.#io, 'consumer-fetch-manager-metrics', clientId, this.#total);
  }
}

export const tool = joptTool(SPEC, async (line, io) => {
  checkArgs(line, io);
  const run = new PerfRun(line, io);
  if (!line.has('hide-header')) {
    const first = line.has('show-detailed-stats') ? 'time, threadId' : 'start.time, end.time';
    io.stdout.write(`${first}, ${THROUGHPUT_COLUMNS}, ${FETCH_COLUMNS}\n`);
  }
  await run.run();
});
