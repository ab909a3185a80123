import { GroupConsumer } from '../../../client/consumer/group/group-consumer.ts';
import { messageOf } from '../../../common/base/errors.ts';
import { partitionName, type TopicPartition } from '../../../common/base/topic-partition.ts';
import { clientEnvironment } from '../../connection/client-logger.ts';
import type { CommandContext } from '../../framework/context.ts';
import { GracefulShutdown } from '../../framework/graceful-shutdown.ts';
import { javaTrace } from '../../java/errors.ts';
import { logLine } from '../../java/log-line.ts';
import { clientSettings } from '../../targeting/command-config.ts';
import { printEvent } from '../output/json-output.ts';
import { type ArgparseSpec, argparseTool } from '../parsers/argparse/command.ts';
import type { ParsedArguments } from '../parsers/argparse/parser.ts';
import { checkDeprecatedConfigOption } from '../verifiable/command-line.ts';
import { VERIFIABLE_CONSUMER_PARSER } from './options.ts';

const SPEC: ArgparseSpec = {
  name: 'kafka-verifiable-consumer',
  summary: 'Consume and report on what happens',
  parser: VERIFIABLE_CONSUMER_PARSER,
  helpExitCode: 1,
  helpWithoutArguments: true,
  connects: { clientKinds: ['consumer', 'group'], writes: true, deprecatedConfigOption: 'consumer.config' },
  examples: {
    '--bootstrap-server localhost:9092 --topic t --group-id g --max-messages 1000':
      'Join a group and report on a thousand records',
  },
};
const LOGGER = 'org.apache.kafka.tools.VerifiableConsumer';
const POLL_MS = 1000;

function propertiesOf(args: ParsedArguments, io: CommandContext): Map<string, string> {
  checkDeprecatedConfigOption(VERIFIABLE_CONSUMER_PARSER, args, 'consumer.config', io);
  const properties = clientSettings(io);
  const set = (name: string, value: string | undefined) => {
    if (value !== undefined) properties.set(name, value);
  };
  const protocol = args.valueOf('group-protocol') ?? 'classic';
  set('group.protocol', protocol);
  if (protocol.toLowerCase() === 'consumer') set('group.remote.assignor', args.valueOf('group-remote-assignor'));
  else set('partition.assignment.strategy', args.valueOf('assignment-strategy'));
  set('session.timeout.ms', args.valueOf('session-timeout'));
  set('group.id', args.valueOf('group-id'));
  set('group.instance.id', args.valueOf('group-instance-id'));
  set('bootstrap.servers', args.valueOf('bootstrap-server'));
  set('enable.auto.commit', String(args.has('enable-autocommit')));
  set('auto.offset.reset', args.valueOf('reset-policy'));
  return properties;
}

interface RecordSetSummary {
  readonly topic: string;
  readonly partition: number;
  count: number;
  readonly minOffset: number;
  maxOffset: number;
}

/** Consumes records and reports its events as JSON. */
class VerifiableRun {
  readonly #args: ParsedArguments;
  readonly #io: CommandContext;
  readonly #maxMessages: number;
  #consumed = 0;
  #isStopped = false;
  #resolveStopped: (value: undefined) => void = () => {};
  readonly #stopped: Promise<undefined>;

  constructor(args: ParsedArguments, io: CommandContext) {
    this.#args = args;
    this.#io = io;
    this.#maxMessages = args.numberOf('max-messages') ?? -1;
    this.#stopped = new Promise((resolve) => {
      this.#resolveStopped = resolve;
    });
  }

  printPartitions(name: string, partitions: readonly TopicPartition[]): void {
    printEvent(this.#io, name, { partitions: partitions.map(({ topic, partition }) => ({ topic, partition })) });
  }

  stop(): void {
    this.#isStopped = true;
    this.#resolveStopped(undefined);
  }

  get #isFinished(): boolean {
    return this.#maxMessages >= 0 && this.#consumed >= this.#maxMessages;
  }

  async run(consumer: GroupConsumer): Promise<void> {
    const autoCommit = this.#args.has('enable-autocommit');
    while (!this.#isFinished && !this.#isStopped) {
      const summaries = await this.#poll(consumer);
      if (summaries === undefined) continue;
      if (!autoCommit) await this.#commit(consumer, summaries);
    }
  }

  async #poll(consumer: GroupConsumer): Promise<RecordSetSummary[] | undefined> {
    const summaries = new Map<string, RecordSetSummary>();
    const records: Record<string, unknown>[] = [];
    const verbose = this.#args.has('verbose');
    const count = await Promise.race([
      consumer.poll(POLL_MS, (cursor, topic, partition) => {
        if (this.#isFinished) return;
        this.#consumed++;
        const { offset } = cursor;
        const summary = summaries.get(partitionName(topic, partition));
        if (summary === undefined) {
          summaries.set(partitionName(topic, partition), {
            topic,
            partition,
            count: 1,
            minOffset: offset,
            maxOffset: offset,
          });
        } else {
          summary.count++;
          summary.maxOffset = offset;
        }
        if (!verbose) return;
        const key = cursor.key()?.toString() ?? null;
        records.push({ key, value: cursor.value()?.toString() ?? null, topic, partition, offset });
      }),
      this.#stopped,
    ]);
    if (count === undefined || count === 0) return undefined;
    for (const record of records) printEvent(this.#io, 'record_data', record);
    printEvent(this.#io, 'records_consumed', { count, partitions: [...summaries.values()] });
    return [...summaries.values()];
  }

  async #commit(consumer: GroupConsumer, summaries: readonly RecordSetSummary[]): Promise<void> {
    const offsets = summaries.map(({ topic, partition, maxOffset }) => ({ topic, partition, offset: maxOffset + 1 }));
    try {
      await consumer.commit(offsets);
      printEvent(this.#io, 'offsets_committed', { offsets, success: true });
    } catch (error) {
      printEvent(this.#io, 'offsets_committed', { offsets, error: messageOf(error), success: false });
    }
  }
}

export const tool = argparseTool(SPEC, async (args, io) => {
  const properties = propertiesOf(args, io);
  const run = new VerifiableRun(args, io);
  let consumer: GroupConsumer | undefined;
  const shutdown = new GracefulShutdown(
    io,
    () => {
      printEvent(io, 'shutdown_requested');
      run.stop();
    },
    () => void consumer?.close(0),
  );
  printEvent(io, 'startup_complete');
  consumer = await GroupConsumer.create(
    properties,
    { topics: [args.valueOf('topic') ?? ''] },
    {
      environment: clientEnvironment(io),
      listener: {
        partitionsAssigned: (added) => run.printPartitions('partitions_assigned', added),
        partitionsRevoked: (revoked) => run.printPartitions('partitions_revoked', revoked),
      },
    },
  );
  try {
    await run.run(consumer);
  } catch (error) {
    logLine(io, 'ERROR', 'Error during processing, terminating consumer process: ', LOGGER);
    io.stderr.write(`${javaTrace(error)}\n`);
  }
  await consumer.close();
  printEvent(io, 'shutdown_complete');
  shutdown.release();
  // Kafka's tool prints this in its exit hook: at the very end, or earlier after a signal.
  if (shutdown.exitCode === undefined) printEvent(io, 'shutdown_requested');
  return shutdown.exitCode ?? 0;
});
