import { ShareConsumer } from '../../../client/consumer/share/share-consumer.ts';
import { hintText } from '../../../common/base/text/hint.ts';
import { clientEnvironment } from '../../connection/client-logger.ts';
import type { CommandContext } from '../../framework/context.ts';
import { CLOSE_TIMEOUT_MS, GracefulShutdown } from '../../framework/graceful-shutdown.ts';
import { constructionFailure, illegalArgument } from '../../java/errors.ts';
import type { Progress } from '../../terminal/progress.ts';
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
import { SHARE_CONSUMER_PERF_TEST_OPTIONS } from './options.ts';

type PerfCommandLine = CommandLine<typeof SHARE_CONSUMER_PERF_TEST_OPTIONS>;

const SPEC: CommandLineSpec<typeof SHARE_CONSUMER_PERF_TEST_OPTIONS> = {
  name: 'kafka-share-consumer-perf-test',
  summary: 'Measure how fast a share group consumes records',
  options: SHARE_CONSUMER_PERF_TEST_OPTIONS,
  helpMessage: 'This tool is used to verify the share consumer performance.',
  parserErrors: 'message and usage',
  connects: { clientKinds: ['consumer', 'group'], writes: true, deprecatedConfigOption: 'consumer.config' },
  examples: {
    '--bootstrap-server localhost:9092 --topic t --num-records 1000000 --threads 10':
      'Ten members share the next million records',
  },
};

const HEADER = 'start.time, end.time, data.consumed.in.MB, MB.sec, nMsg.sec, data.consumed.in.nMsg, fetch.time.ms\n';
const NO_RECORDS_HINT = hintText`A new share group reads only records that arrive after it has joined. To change that: [[kafka-share-groups --reset-offsets --group GROUP --topic TOPIC --to-earliest --execute]]\n`;

/** One of the consumers. Kafka's tool has a thread for each; here they share the event loop. */
interface Member extends Totals {
  readonly number: number;
  readonly clientId: string;
  readonly consumer: ShareConsumer;
}

class SharePerfRun {
  readonly #line: PerfCommandLine;
  readonly #io: CommandContext;
  readonly #limits: PerfTestLimits;
  readonly #formatTime: (timeMs: number) => string;
  readonly #members: Member[] = [];
  #recordCount = 0;
  #isClosed = false;

  constructor(line: PerfCommandLine, io: CommandContext) {
    this.#line = line;
    this.#io = io;
    this.#limits = limitsOf(line);
    this.#formatTime = dateFormat(line.valueOf('date-format') ?? '');
  }

  async run(): Promise<void> {
    const { clock, stdout } = this.#io;
    if (!this.#line.has('hide-header') && this.#line.output === 'text') stdout.write(HEADER);
    await this.#join();
    const startMs = clock.nowMs();
    const progress = showProgress(this.#line, this.#io);
    await Promise.all(this.#members.map((member) => this.#consume(member, progress))).finally(() => progress.stop());
    if (!this.#isClosed) this.#printResults(startMs, clock.nowMs());
  }

  async close(timeoutMs: number): Promise<void> {
    this.#isClosed = true;
    await Promise.all(this.#members.map(({ consumer }) => consumer.close(timeoutMs)));
  }

  async #join(): Promise<void> {
    const line = this.#line;
    const count = line.integerOf('threads') ?? 1;
    if (count <= 0) throw illegalArgument('--threads must be greater than 0.');
    const properties = commonProperties(line, this.#io).set('fetch.max.bytes', String(line.integerOf('fetch-size')));
    const name = properties.get('client.id') ?? 'perf-share-consumer-client';
    const environment = clientEnvironment(this.#io);
    for (let number = 1; number <= count && !this.#isClosed; number++) {
      const clientId = count === 1 ? name : `${name}-${number}`;
      const memberProperties = new Map(properties).set('client.id', clientId);
      const consumer = await ShareConsumer.create(memberProperties, [line.valueOf('topic') ?? ''], { environment });
      this.#members.push({ number, clientId, consumer, ...ZERO_TOTALS });
    }
  }

  async #consume(member: Member, progress: Progress): Promise<void> {
    const { clock, stdout } = this.#io;
    const { recordLimit, timeoutMs, intervalMs } = this.#limits;
    const isDetailed = this.#line.has('show-detailed-stats') && this.#line.output === 'text';
    let lastRecordMs = clock.nowMs();
    let lastReport = { ...ZERO_TOTALS, atMs: lastRecordMs };
    while (this.#recordCount < recordLimit && clock.nowMs() - lastRecordMs <= timeoutMs && !this.#isClosed) {
      const count = await member.consumer.poll(POLL_MS, (cursor) => {
        member.bytes += Math.max(cursor.keyLength, 0) + Math.max(cursor.valueLength, 0);
        member.consumer.acknowledge('ACCEPT');
      });
      if (count === 0) continue;
      lastRecordMs = clock.nowMs();
      member.records += count;
      this.#recordCount += count;
      progress.advanceTo(Math.min(this.#recordCount, recordLimit));
      if (!isDetailed || lastRecordMs - lastReport.atMs < intervalMs) continue;
      stdout.write(
        `${this.#formatStats(member, lastReport.atMs, lastRecordMs, lastReport)} for share consumer ${member.number}\n`,
      );
      lastReport = { records: member.records, bytes: member.bytes, atMs: lastRecordMs };
    }
  }

  /** Formats the columns of the header. The rates count only what came after `before`. */
  #formatStats({ records, bytes }: Totals, startMs: number, endMs: number, before = ZERO_TOTALS): string {
    const elapsedMs = endMs - startMs;
    const rates = [(bytes - before.bytes) / BYTES_PER_MB, records - before.records].map((value) =>
      perSecond(value, elapsedMs),
    );
    return [
      this.#formatTime(startMs),
      this.#formatTime(endMs),
      (bytes / BYTES_PER_MB).toFixed(4),
      ...rates,
      records,
      elapsedMs,
    ].join(', ');
  }

  #printResults(startMs: number, endMs: number): void {
    const io = this.#io;
    const total = { records: this.#recordCount, bytes: this.#members.reduce((sum, { bytes }) => sum + bytes, 0) };
    if (total.records === 0 && io.terminal.stderr) io.stderr.write(NO_RECORDS_HINT);
    if (this.#line.output === 'json') {
      const consumers = this.#members.map(({ clientId, records, bytes }) => ({ clientId, records, bytes }));
      io.stdout.write(`${JSON.stringify({ ...total, elapsedMs: endMs - startMs, consumers })}\n`);
      return;
    }
    for (const member of this.#line.has('show-consumer-stats') ? this.#members : []) {
      const name = `Share consumer ${member.number} having client id ${member.clientId}`;
      io.stdout.write(`${name} consumption metrics- ${this.#formatStats(member, startMs, endMs)}\n`);
    }
    warnIfIncomplete(io, total, this.#limits);
    io.stdout.write(`${this.#formatStats(total, startMs, endMs)}\n`);
    if (!this.#line.has('print-metrics')) return;
    for (const member of this.#members)
      printTotalsAsMetrics(io, 'consumer-share-fetch-manager-metrics', member.clientId, member);
  }
}

export const tool = joptTool(SPEC, async (line, io) => {
  line.require('topic', 'bootstrap-server');
  checkCommonOptions(line, io);
  let run: SharePerfRun | undefined;
  // Members that do not leave the group would keep their assignment until their session times out, and so starve the
  // next run.
  const shutdown = new GracefulShutdown(
    io,
    () => void run?.close(CLOSE_TIMEOUT_MS),
    () => void run?.close(0),
  );
  try {
    run = new SharePerfRun(line, io);
    await run.run();
  } catch (error) {
    throw errorWithStackTrace(constructionFailure('share consumer', error));
  } finally {
    await run?.close(CLOSE_TIMEOUT_MS);
    shutdown.release();
  }
  return shutdown.exitCode ?? 0;
});
