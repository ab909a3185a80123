import type { Timer } from '../../../common/base/clock.ts';
import { KafkaError } from '../../../common/base/kafka-error.ts';
import { ErrorCode, errorInfo, errorNameOf } from '../../../common/protocol/error-codes.ts';
import { produceRequest, produceResponse } from '../../../common/protocol/messages/00-produce.ts';
import { RESOURCE_TOPIC } from '../../metadata/metadata-image.ts';
import { DeadLetterBatchBuilder, type DeadLetterRange } from '../../share/partition/dead-letters.ts';
import type { DeliverySettings } from '../../share/partition/settings.ts';
import type { PickNodeContext } from '../config/node-context.ts';
import type { Partition } from '../partitions/partition.ts';
import type { BrokerChannel } from '../peers/broker-channel.ts';
import type { ControllerChannel } from '../peers/controller-channel.ts';
import { createInitialTopics } from '../peers/topic-creation.ts';

export interface DeadLetterOptions extends PickNodeContext<'clock' | 'logger' | 'config' | 'image'> {
  readonly channel: Pick<ControllerChannel, 'createTopics'>;
  /** The channel to the leaders of the dead letter topics. */
  readonly leaders: BrokerChannel;
}

/** All dead letters that were queued when the previous task ended. */
interface SendTask {
  readonly topic: string;
  readonly deadLetters: DeadLetterBatchBuilder;
  readonly end: (problem?: DropReason) => void;
}

/** The reason why dead letters were dropped. */
interface DropReason {
  readonly text: string;
  /**
   * True when the topic, its `errors.deadletterqueue.group.enable` or the group's config is missing. Clients can detect
   * that, too.
   */
  readonly isMissingConfig?: true;
}

const ENABLE_CONFIG = 'errors.deadletterqueue.group.enable';
const AUTO_CREATE_CONFIG = 'errors.deadletterqueue.auto.create.topics.enable';
const PRODUCE_TIMEOUT_MS = 30_000;
/** The pauses between the attempts for one batch. Together they outlast the election of a new leader. */
const BACKOFFS_MS = [50, 250, 1000, 2000, 4000, 8000, 15_000];

/**
 * Writes the dead letters of one share partition, one batch at a time. As in Kafka, those that cannot be written are
 * dropped, because their records would block the group.
 */
export class DeadLetterSender {
  readonly #options: DeadLetterOptions;
  readonly #groupId: string;
  readonly #partition: Partition;
  readonly #settings: () => DeliverySettings;
  readonly #waiting: { readonly records: readonly DeadLetterRange[]; readonly done: () => void }[] = [];
  /** The timer of the next step. It stays set until nothing is left to send. */
  #timer: Timer | undefined;
  #lastDropReason: DropReason | undefined;
  #isClosed = false;

  constructor(options: DeadLetterOptions, groupId: string, partition: Partition, settings: () => DeliverySettings) {
    this.#options = options;
    this.#groupId = groupId;
    this.#partition = partition;
    this.#settings = settings;
  }

  /** The reason why the last dead letters were dropped; undefined when they were written. */
  get lastDropReason(): DropReason | undefined {
    return this.#lastDropReason;
  }

  send(records: readonly DeadLetterRange[], done: () => void): void {
    this.#waiting.push({ records, done });
    if (this.#timer === undefined) this.#schedule(0, () => this.#flush());
  }

  #schedule(delayMs: number, step: () => void): void {
    if (!this.#isClosed) this.#timer = this.#options.clock.schedule(delayMs, step);
  }

  #flush(): void {
    const pending = this.#waiting.splice(0);
    const { deadLetterTopic: topic = '', copiesRecords } = this.#settings();
    const end = (problem?: DropReason): void => {
      if (this.#isClosed) return;
      if (problem !== undefined && problem.text !== this.#lastDropReason?.text) {
        const group = JSON.stringify(this.#groupId);
        this.#options.logger.warn(`share group ${group} drops dead letters of ${this.#partition}: ${problem.text}`);
      }
      this.#lastDropReason = problem;
      this.#timer = undefined;
      if (this.#waiting.length > 0) this.#schedule(0, () => this.#flush());
      for (const { done } of pending) done();
    };
    const task = {
      topic,
      end,
      deadLetters: this.#deadLettersOf(
        pending.flatMap(({ records }) => records),
        copiesRecords,
      ),
    };
    const problem = this.#validateTopic(topic);
    if (problem !== undefined) end(problem);
    else if (this.#options.image.topic(topic) === undefined) this.#createTopic(task);
    else this.#sendNext(task);
  }

  #deadLettersOf(records: readonly DeadLetterRange[], copiesRecords: boolean): DeadLetterBatchBuilder {
    const { topic, partition, log } = this.#partition;
    const readBatch = (offset: number) => log.read(offset, 0, log.logEndOffset, true).chunks[0];
    return new DeadLetterBatchBuilder(
      { groupId: this.#groupId, topic, partition, readBatch: copiesRecords ? readBatch : undefined },
      // Stored state can name any offsets.
      records.map((range) => ({ ...range, lastOffset: Math.min(range.lastOffset, log.logEndOffset - 1) })),
    );
  }

  #validateTopic(topic: string): DropReason | undefined {
    const { config, image } = this.#options;
    const prefix = config.string('errors.deadletterqueue.topic.name.prefix');
    const subject = `topic ${JSON.stringify(topic)}`;
    const missing = (text: string): DropReason => ({ text, isMissingConfig: true });
    if (topic === '') return missing('the group no longer has a dead-letter topic');
    if (topic.startsWith('__')) return { text: `${subject} starts with "__"` };
    if (!topic.startsWith(prefix)) return { text: `${subject} does not start with ${JSON.stringify(prefix)}` };
    if (image.topic(topic) === undefined) {
      return config.boolean(AUTO_CREATE_CONFIG)
        ? undefined
        : missing(`${subject} does not exist, and ${AUTO_CREATE_CONFIG} is false`);
    }
    const isEnabled = image.configs(RESOURCE_TOPIC, topic).get(ENABLE_CONFIG)?.trim().toLowerCase() === 'true';
    return isEnabled ? undefined : missing(`${subject} does not have the config ${ENABLE_CONFIG}=true`);
  }

  #createTopic(task: SendTask): void {
    createInitialTopics(
      this.#options.channel,
      [{ name: task.topic, configs: { [ENABLE_CONFIG]: 'true', 'message.timestamp.type': 'CreateTime' } }],
      () => this.#schedule(0, () => this.#sendNext(task)),
      (error) => task.end({ text: `the topic was not created: ${JSON.stringify(String(error))}` }),
    );
  }

  #sendNext(task: SendTask): void {
    const { clock, config, image } = this.#options;
    const maxBytes = image.configs(RESOURCE_TOPIC, task.topic).get('max.message.bytes');
    const batch = task.deadLetters.nextBatch(clock.nowMs(), Number(maxBytes ?? config.number('message.max.bytes')));
    if (batch === undefined) task.end();
    else this.#sendBatch(task, batch, 0);
  }

  #sendBatch(task: SendTask, batch: Buffer, attempt: number): void {
    this.#produce(task.topic, batch, (code) => {
      const backoffMs = errorInfo(code).retriable ? BACKOFFS_MS[attempt] : undefined;
      if (code === ErrorCode.NONE) this.#schedule(0, () => this.#sendNext(task));
      else if (backoffMs !== undefined) this.#schedule(backoffMs, () => this.#sendBatch(task, batch, attempt + 1));
      else task.end({ text: `topic ${task.topic} rejects them with ${errorNameOf(code)}` });
    });
  }

  #produce(name: string, records: Buffer, done: (errorCode: number) => void): void {
    const topic = this.#options.image.topic(name);
    const index = this.#partition.partition % (topic?.partitions.length ?? 1);
    const leader = topic?.partitions[index]?.leader ?? -1;
    if (topic === undefined || leader < 0) {
      done(ErrorCode.LEADER_NOT_AVAILABLE);
      return;
    }
    const topicData = [{ name, topicId: topic.id, partitionData: [{ index, records }] }];
    const request = { acks: -1, timeoutMs: PRODUCE_TIMEOUT_MS, topicData };
    this.#options.leaders.send(leader, produceRequest, produceResponse, request, (response) => {
      if (response instanceof KafkaError) done(ErrorCode.NETWORK_EXCEPTION);
      else done(response.responses[0]?.partitionResponses[0]?.errorCode ?? ErrorCode.UNKNOWN_SERVER_ERROR);
    });
  }

  /** Stops without invoking any callbacks. The next leader writes the remaining dead letters. */
  close(): void {
    this.#isClosed = true;
    this.#timer?.cancel();
  }
}
