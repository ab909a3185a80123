import { type BatchResult, Producer } from '../../../client/producer/producer.ts';
import { InterruptibleSleep } from '../../../client/timers.ts';
import { KafkaError } from '../../../common/base/kafka-error.ts';
import { exceptionName } from '../../../common/network/errors.ts';
import { bootstrapServersIn } from '../../../common/security/client-settings/addresses.ts';
import { clientEnvironment } from '../../connection/client-logger.ts';
import type { CommandContext } from '../../framework/context.ts';
import { GracefulShutdown } from '../../framework/graceful-shutdown.ts';
import { ThroughputThrottler } from '../../records/throttle.ts';
import { clientSettings, fileLayer } from '../../targeting/command-config.ts';
import { printEvent } from '../output/json-output.ts';
import { type ArgparseSpec, argparseTool } from '../parsers/argparse/command.ts';
import type { ParsedArguments } from '../parsers/argparse/parser.ts';
import { checkDeprecatedConfigOption } from '../verifiable/command-line.ts';
import { VERIFIABLE_PRODUCER_PARSER } from './options.ts';

const SPEC: ArgparseSpec = {
  name: 'kafka-verifiable-producer',
  summary: 'Send increasing numbers and report on each',
  parser: VERIFIABLE_PRODUCER_PARSER,
  helpExitCode: 1,
  helpWithoutArguments: true,
  connects: {
    clientKinds: ['producer'],
    writes: true,
    deprecatedConfigOption: 'producer.config',
    addressInSettings: ({ commandConfig: path }, io) => path && bootstrapServersIn(fileLayer(path, io).properties),
  },
  examples: {
    '--bootstrap-server localhost:9092 --topic t --max-messages 1000': 'Produce 1,000 numbers with acks=all',
  },
};

/** The send loop yields to the event loop after this many records, so that network I/O can run. */
const YIELD_INTERVAL_RECORDS = 1000;

function propertiesOf(args: ParsedArguments, io: CommandContext): Map<string, string> {
  const properties = new Map([
    ['bootstrap.servers', args.valueOf('bootstrap-server') ?? ''],
    ['acks', args.valueOf('acks') ?? '-1'],
    ['retries', '0'],
  ]);
  checkDeprecatedConfigOption(VERIFIABLE_PRODUCER_PARSER, args, 'producer.config', io);
  // As in Kafka, `bootstrap.servers` in a config file on the command line overrides --bootstrap-server. That does not
  // apply to OTTLA_COMMAND_CONFIG, or when ottla's connection options are used.
  const fileOverridesAddress =
    (args.has('command-config') || args.has('producer.config')) && io.target.options === undefined;
  for (const [name, value] of clientSettings(io)) {
    if (fileOverridesAddress || name !== 'bootstrap.servers') properties.set(name, value);
  }
  return properties;
}

/** Sends numbers and reports the result of each as JSON. */
class VerifiableRun {
  readonly #args: ParsedArguments;
  readonly #io: CommandContext;
  readonly #topic: string;
  readonly #maxMessages: number;
  readonly #throughput: number;
  #sent = 0;
  #acked = 0;
  #startedMs = 0;
  #isStopped = false;
  readonly #sleep: InterruptibleSleep;

  constructor(args: ParsedArguments, io: CommandContext) {
    this.#args = args;
    this.#io = io;
    this.#sleep = new InterruptibleSleep(io.clock);
    this.#topic = args.valueOf('topic') ?? '';
    this.#maxMessages = args.numberOf('max-messages') ?? -1;
    this.#throughput = args.numberOf('throughput') ?? -1;
  }

  /** True when all requested records were sent and acknowledged. */
  get isComplete(): boolean {
    return this.#sent === this.#acked && (this.#maxMessages < 0 || this.#sent === this.#maxMessages);
  }

  stop(): void {
    this.#isStopped = true;
    this.#sleep.wake();
  }

  onBatchComplete(result: BatchResult): void {
    const { topic, partition, error } = result;
    result.forEachRecord((cursor) => {
      const key = cursor.key()?.toString() ?? null;
      const value = cursor.value()?.toString() ?? null;
      if (error !== undefined) {
        this.#reportError(key, value, error);
        return;
      }
      this.#acked++;
      const offset = result.baseOffset < 0 ? -1 : result.baseOffset + cursor.offsetDelta;
      printEvent(this.#io, 'producer_send_success', { key, value, partition, offset, topic });
    });
  }

  #reportError(key: string | null, value: string | null, error: KafkaError): void {
    const exception = `class ${exceptionName(error)}`;
    printEvent(this.#io, 'producer_send_error', { exception, message: error.message, topic: this.#topic, key, value });
  }

  async run(producer: Producer): Promise<void> {
    this.#startedMs = this.#io.clock.nowMs();
    printEvent(this.#io, 'startup_complete');
    const throttle = new ThroughputThrottler(this.#io.clock, this.#throughput);
    const limit = this.#maxMessages < 0 ? Number.POSITIVE_INFINITY : this.#maxMessages;
    const repeatingKeys = this.#args.numberOf('repeating-keys');
    const prefix = this.#args.valueOf('value-prefix');
    let createTimeMs = this.#args.numberOf('message-create-time') ?? -1;
    let isConnected = false;
    for (let i = 0; i < limit && !this.#isStopped; i++) {
      const key = repeatingKeys === undefined ? null : String(i % repeatingKeys);
      const value = prefix === undefined ? String(i) : `${prefix}.${i}`;
      this.#sent++;
      try {
        if (!isConnected) await producer.connectTopic(this.#topic);
        isConnected = true;
        const record = { key: key === null ? null : Buffer.from(key), value: Buffer.from(value) };
        if (!producer.send(this.#topic, { ...record, timestampMs: createTimeMs })) await producer.drained();
      } catch (error) {
        if (!(error instanceof KafkaError)) throw error;
        this.#reportError(key, value, error);
      }
      if (createTimeMs >= 0) createTimeMs += this.#io.clock.nowMs() - this.#startedMs;
      const delayMs = throttle.delayMs(i + 1);
      if (delayMs > 0 || i % YIELD_INTERVAL_RECORDS === YIELD_INTERVAL_RECORDS - 1) await this.#sleep.wait(delayMs);
    }
  }

  printSummary(): void {
    printEvent(this.#io, 'shutdown_complete');
    const elapsedMs = this.#io.clock.nowMs() - this.#startedMs;
    const averages = { target_throughput: this.#throughput, avg_throughput: (1000 * this.#acked) / elapsedMs };
    printEvent(this.#io, 'tool_data', { sent: this.#sent, acked: this.#acked, ...averages });
  }
}

export const tool = argparseTool(SPEC, async (args, io) => {
  const run = new VerifiableRun(args, io);
  const producer = await Producer.create(propertiesOf(args, io), {
    environment: clientEnvironment(io),
    onBatch: (result) => run.onBatchComplete(result),
  });
  const shutdown = new GracefulShutdown(
    io,
    () => run.stop(),
    () => void producer.close(0),
  );
  await run.run(producer);
  await producer.close();
  shutdown.release();
  run.printSummary();
  return shutdown.exitCode ?? (run.isComplete ? 0 : 1);
});
