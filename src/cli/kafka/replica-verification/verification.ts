import { describeTopics, type TopicDescription } from '../../../client/admin/topics/describe-topics.ts';
import { listTopics } from '../../../client/admin/topics/list-topics.ts';
import { listOffsetsAt } from '../../../client/admin/topics/offsets.ts';
import { fetchReplicas } from '../../../client/consumer/replica-fetch.ts';
import type { KafkaClient } from '../../../client/index.ts';
import { logDate } from '../../../common/base/java/log-date.ts';
import { KafkaError } from '../../../common/base/kafka-error.ts';
import { nameOfPartition } from '../../../common/base/topic-partition.ts';
import { type CommandContext, type ShutdownSignal, SIGNAL_EXIT_CODES } from '../../framework/context.ts';
import { executionException, JavaException } from '../../java/errors.ts';
import { logLine } from '../../java/log-line.ts';
import { NO_PROGRESS, type Progress, startProgress } from '../../terminal/progress.ts';
import { withAdmin, withExecutionException } from '../admin/admin-session.ts';
import { TopicFilter } from '../admin/topic-filter.ts';
import { printJson } from '../output/json-output.ts';
import { LOGGER } from './command.ts';
import { Comparison, type Difference, type ReplicatedPartition } from './comparison.ts';
import type { VerificationCommandLine } from './options.ts';

/** A request to an unresponsive broker is retried after this timeout, the same as in Kafka's consumers. */
const REQUEST_TIMEOUT_MS = 30_000;

/** Compares the replicas until Ctrl-C, or until the offsets of two replicas differ. Returns the exit code. */
export function verifyReplicas(line: VerificationCommandLine, io: CommandContext): Promise<number> {
  return withAdmin(io, { bootstrapServer: line.valueOf('broker-list') }, async (admin) => {
    const topics = await matchingTopics(admin, line);
    if (topics.length === 0) {
      const reason = '[topics-include] if specified, is either filtering out all topics or there is no topic.';
      logLine(io, 'ERROR', `No topics found. ${reason}`, LOGGER);
      return 1;
    }
    const partitions = topics.flatMap(({ name, partitions: topicPartitions }) =>
      topicPartitions.map(({ partition, replicas }) => ({
        topic: name,
        partition,
        replicas: replicas.map(({ id }) => id),
      })),
    );
    const offsets = await initialOffsets(admin, partitions, line.longOf('time') ?? -1);
    const comparison = new Comparison(partitions, offsets);
    const topicIds = new Map(topics.map(({ name, topicId }) => [name, topicId]));
    return new Verification(admin, comparison, topicIds, line, io).run();
  });
}

async function matchingTopics(admin: KafkaClient, line: VerificationCommandLine): Promise<TopicDescription[]> {
  const names = (await withExecutionException(listTopics(admin, { listInternal: true }))).map(({ name }) => name);
  const filter = filterOf(line.valueOf('topics-include') ?? '.*');
  const described = await withExecutionException(describeTopics(admin, names));
  return [...described.values()].flatMap((topic) => {
    if (topic instanceof KafkaError) throw executionException(topic);
    return filter.allows(topic.name, false) ? [topic] : [];
  });
}

function filterOf(pattern: string): TopicFilter {
  try {
    return new TopicFilter(pattern);
  } catch {
    // Kafka's text has no full stop here, unlike in the other tools.
    throw new JavaException('java.lang.RuntimeException', `${pattern} is an invalid regex`);
  }
}

async function initialOffsets(
  admin: KafkaClient,
  partitions: readonly ReplicatedPartition[],
  timestamp: number,
): Promise<Map<string, number>> {
  const offsets = new Map<string, number>();
  for (const [name, result] of await listOffsetsAt(admin, partitions, timestamp)) {
    if (result instanceof KafkaError) throw result;
    if (result.offset < 0) {
      throw new JavaException('java.lang.NullPointerException', `${name} has no record at or after time ${timestamp}`);
    }
    offsets.set(name, result.offset);
  }
  return offsets;
}

class Verification {
  readonly #admin: KafkaClient;
  readonly #comparison: Comparison;
  readonly #topicIds: ReadonlyMap<string, string>;
  readonly #io: CommandContext;
  readonly #isJson: boolean;
  readonly #reportIntervalMs: number;
  readonly #limits: { partitionMaxBytes: number; maxWaitMs: number; timeoutMs: number };
  readonly #byBroker = new Map<number, ReplicatedPartition[]>();
  readonly #progress: Progress;
  #stopSignal: ShutdownSignal | undefined;

  constructor(
    admin: KafkaClient,
    comparison: Comparison,
    topicIds: ReadonlyMap<string, string>,
    line: VerificationCommandLine,
    io: CommandContext,
  ) {
    this.#admin = admin;
    this.#comparison = comparison;
    this.#topicIds = topicIds;
    this.#io = io;
    this.#isJson = line.output === 'json';
    const progressOptions = { label: 'Comparing', unit: 'records', total: 0, hasGrowingTotal: true } as const;
    this.#progress = this.#isJson ? NO_PROGRESS : startProgress(io, progressOptions);
    this.#reportIntervalMs = line.longOf('report-interval-ms') ?? 30_000;
    this.#limits = {
      partitionMaxBytes: line.integerOf('fetch-size') ?? 1_048_576,
      maxWaitMs: line.integerOf('max-wait-ms') ?? 1000,
      timeoutMs: REQUEST_TIMEOUT_MS,
    };
    for (const partition of comparison.partitions) {
      for (const id of partition.replicas) {
        this.#byBroker.set(id, [...(this.#byBroker.get(id) ?? []), partition]);
      }
    }
  }

  async run(): Promise<number> {
    const { clock, stdout } = this.#io;
    const unhook = this.#io.onInterrupt((signal) => {
      this.#stopSignal = signal;
      this.#admin.close();
    });
    try {
      let reportedMs = clock.nowMs();
      if (!this.#isJson) this.#print('verification process is started');
      while (!stdout.closed) {
        await Promise.all([...this.#byBroker.keys()].map((id) => this.#fetchFrom(id)));
        if (this.#stopSignal !== undefined) return SIGNAL_EXIT_CODES[this.#stopSignal];
        const differences = this.#comparison.compare();
        const { compared, total } = this.#comparison.progress;
        this.#progress.advanceTo(compared, total);
        for (const difference of differences) this.#printDifference(difference);
        if (differences.at(-1)?.kind === 'offset') return 1;
        if (clock.nowMs() - reportedMs <= this.#reportIntervalMs) continue;
        this.#printLag();
        reportedMs = clock.nowMs();
      }
      return 0;
    } finally {
      this.#progress.stop();
      unhook();
    }
  }

  // A broker that is down counts as a replica without records; its partitions wait until it is back.
  async #fetchFrom(brokerId: number): Promise<void> {
    const partitions = this.#byBroker.get(brokerId) ?? [];
    const names = partitions.map(nameOfPartition);
    const fetches = partitions.map(({ topic, partition }, i) => ({
      topic,
      partition,
      topicId: this.#topicIds.get(topic) ?? '',
      fetchOffset: this.#comparison.offsetOf(names[i] ?? ''),
    }));
    try {
      const results = await fetchReplicas(this.#admin, brokerId, fetches, this.#limits);
      for (const [name, result] of results) this.#comparison.add(name, brokerId, result);
    } catch (error) {
      if (!(error instanceof KafkaError)) throw error;
      for (const name of names) this.#comparison.add(name, brokerId, { highWatermark: -1, records: null });
    }
  }

  #print(text: string): void {
    this.#io.stdout.write(`${logDate(this.#io.clock.nowMs())}: ${text}\n`);
  }

  #printDifference(difference: Difference): void {
    const { partition, kind, offset, first, other } = difference;
    if (this.#isJson) {
      printJson(this.#io, difference);
    } else if (kind === 'offset') {
      const mismatch = `replica ${first.replica}'s offset ${first.value} doesn't match replica ${other.replica}'s offset`;
      this.#print(`partition ${partition}: ${mismatch} ${other.value}`);
    } else {
      const checksums = [first, other].map(({ replica, value }) => `replica ${replica}'s checksum ${value}`).join('; ');
      this.#print(`partition ${partition} has unmatched checksum at offset ${offset}; ${checksums}`);
    }
  }

  #printLag(): void {
    const { lag, partition, offset } = this.#comparison.maxLag;
    const count = this.#comparison.partitions.length;
    if (this.#isJson) printJson(this.#io, { maxLag: lag, partition, offset, partitions: count });
    else this.#print(`max lag is ${lag} for partition ${partition} at offset ${offset} among ${count} partitions`);
  }
}
