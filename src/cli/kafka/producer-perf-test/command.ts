import { type BatchResult, Producer } from '../../../client/producer/producer.ts';
import { sleep } from '../../../common/base/clock.ts';
import { KafkaError } from '../../../common/base/kafka-error.ts';
import { exceptionName } from '../../../common/network/errors.ts';
import { bootstrapServersIn } from '../../../common/security/client-settings/addresses.ts';
import { clientEnvironment } from '../../connection/client-logger.ts';
import type { CommandContext } from '../../framework/context.ts';
import { printMessage } from '../../framework/render.ts';
import type { TargetOptions } from '../../framework/target-state.ts';
import { metricsTable } from '../../java/padded-table.ts';
import { ThroughputThrottler } from '../../records/throttle.ts';
import { commandConfigPath, fileLayer } from '../../targeting/command-config.ts';
import { type ArgparseSpec, argparseTool } from '../parsers/argparse/command.ts';
import { PRODUCER_PERF_TEST_PARSER } from './options.ts';
import { PayloadSource } from './payloads.ts';
import { type PerfSettings, readSettings } from './settings.ts';
import { PerfStats } from './stats.ts';

const SPEC: ArgparseSpec = {
  name: 'kafka-producer-perf-test',
  summary: 'Measure how fast records can be produced',
  keywords: 'bench benchmark perf loadtest stress',
  parser: PRODUCER_PERF_TEST_PARSER,
  helpExitCode: 1,
  helpWithoutArguments: true,
  connects: {
    clientKinds: ['producer'],
    writes: true,
    deprecatedConfigOption: 'producer.config',
    deprecatedPropertyOption: 'producer-props',
    addressInSettings,
  },
  examples: {
    '--bootstrap-server localhost:9092 --topic t --num-records 1000000 --record-size 100 --throughput -1':
      'Produce a million records of 100 bytes, as fast as possible',
    '--bootstrap-server localhost:9092 --topic t --num-records 100000 --record-size 100 --throughput -1 --transaction-duration-ms 100':
      'Produce in transactions of 100 ms each',
  },
};

/** The send loop yields to the event loop after this many bytes, so that network I/O can run. */
const YIELD_INTERVAL_BYTES = 1024 * 1024;

/** One run: sends all records and collects the results. */
class PerfRun {
  readonly #settings: PerfSettings;
  readonly #io: CommandContext;
  readonly #stats: PerfStats;
  #steadyStateStats: PerfStats | undefined;
  #steadyStateStartMs = Number.POSITIVE_INFINITY;
  #failed = 0;
  #batches = 0;
  #bytes = 0;

  constructor(settings: PerfSettings, io: CommandContext) {
    this.#settings = settings;
    this.#io = io;
    this.#stats = this.#newStats(settings.numRecords, false);
  }

  #newStats(expected: number, isSteady: boolean): PerfStats {
    const print = (line: string) => this.#io.stdout.write(`${line}\n`);
    return new PerfStats(this.#io.clock, print, expected, this.#settings.reportingIntervalMs, isSteady);
  }

  onBatchComplete(result: BatchResult): void {
    const nowMs = this.#io.clock.nowMs();
    this.#batches++;
    this.#bytes += result.sizeBytes;
    const { error } = result;
    result.forEachRecord((cursor) => {
      if (error !== undefined) {
        this.#countFailure(error);
        return;
      }
      const latencyMs = nowMs - cursor.timestamp;
      const bytes = Math.max(cursor.valueLength, 0);
      this.#stats.record(latencyMs, bytes, nowMs);
      if (cursor.timestamp >= this.#steadyStateStartMs) this.#steadyStateStats?.record(latencyMs, bytes, nowMs);
    });
  }

  #countFailure(error: KafkaError): void {
    this.#failed++;
    this.#io.stderr.write(`${exceptionName(error)}: ${error.message}\n`);
  }

  async send(producer: Producer): Promise<void> {
    const { clock } = this.#io;
    const { topic, numRecords, warmupRecords, throughput, transactionDurationMs } = this.#settings;
    const payloads = new PayloadSource(this.#settings);
    await producer.connectTopic(topic);
    const throttle = new ThroughputThrottler(clock, throughput);
    const { transactions } = producer;
    let commitAtMs: number | undefined;
    let bytesSinceYield = 0;
    for (let i = 0; i < numRecords; i++) {
      if (warmupRecords > 0 && i === warmupRecords) this.#enterSteadyState();
      const { source, keyStart, keyLength, valueStart, valueLength } = payloads.next(i);
      if (transactions !== undefined && commitAtMs === undefined) {
        transactions.begin();
        commitAtMs = clock.monotonicMs() + transactionDurationMs;
      }
      try {
        const hasCapacity = producer.sendSlice(topic, -1, -1, source, keyStart, keyLength, valueStart, valueLength);
        if (!hasCapacity) await producer.drained();
      } catch (error) {
        if (!(error instanceof KafkaError) || transactions !== undefined) throw error;
        this.#countFailure(error);
      }
      if (commitAtMs !== undefined && clock.monotonicMs() >= commitAtMs) {
        await transactions?.commit();
        commitAtMs = undefined;
      }
      const delayMs = throttle.delayMs(i + 1);
      bytesSinceYield += valueLength;
      if (delayMs === 0 && bytesSinceYield < YIELD_INTERVAL_BYTES) continue;
      bytesSinceYield = 0;
      await sleep(clock, delayMs);
    }
    if (commitAtMs !== undefined) await transactions?.commit();
    await producer.flush();
  }

  #enterSteadyState(): void {
    this.#steadyStateStats = this.#newStats(this.#settings.numRecords - this.#settings.warmupRecords, true);
    this.#steadyStateStartMs = this.#io.clock.nowMs();
    this.#stats.isQuiet = true;
  }

  printTotals(json: boolean): void {
    if (json) {
      this.#io.stdout.write(`${JSON.stringify({ ...this.#stats.summary(), failed: this.#failed })}\n`);
      return;
    }
    this.#stats.printTotal();
    this.#steadyStateStats?.printTotal();
  }

  printMetrics(clientId: string): void {
    const records = this.#stats.count + this.#failed;
    const metrics = {
      'batch-size-avg': this.#bytes / Math.max(this.#batches, 1),
      'outgoing-byte-total': this.#bytes,
      'record-error-total': this.#failed,
      'record-send-total': this.#stats.count,
      'records-per-request-avg': records / Math.max(this.#batches, 1),
    };
    this.#io.stdout.write(metricsTable('producer-metrics', clientId, metrics));
  }
}

function addressInSettings(
  { bootstrapServer, commandProperty = {}, commandConfig }: TargetOptions,
  io: CommandContext,
) {
  if (bootstrapServer !== undefined) return undefined;
  const path = commandConfigPath(commandConfig, io);
  return (
    bootstrapServersIn(new Map(Object.entries(commandProperty))) ??
    (path && bootstrapServersIn(fileLayer(path, io).properties))
  );
}

export const tool = argparseTool(SPEC, async (args, io) => {
  const settings = readSettings(args, io);
  const { warmupRecords } = settings;
  if (warmupRecords > 0) {
    const text = `Warmup first ${warmupRecords} records. Steady state results will print after the complete test summary.`;
    printMessage(io, `${text}\n`);
  }
  let run: PerfRun;
  const producer = await Producer.create(settings.properties, {
    environment: clientEnvironment(io),
    onBatch: (result) => run.onBatchComplete(result),
  });
  try {
    await producer.transactions?.init();
    run = new PerfRun(settings, io);
    await run.send(producer);
  } catch (error) {
    // An open transaction would block read_committed consumers until it times out.
    if (producer.transactions?.failure !== undefined) await producer.transactions.abort().catch(() => {});
    throw error;
  } finally {
    await producer.close();
  }
  run.printTotals(args.output === 'json');
  if (settings.printMetrics) run.printMetrics(settings.properties.get('client.id') ?? '');
});
