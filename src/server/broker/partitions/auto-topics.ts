import { setNewest } from '../../../common/base/get-or-insert.ts';
import {
  OFFSETS_TOPIC,
  SCHEMAS_TOPIC,
  SHARE_STATE_TOPIC,
  TRANSACTIONS_TOPIC,
} from '../../../common/base/internal-topics.ts';
import { KafkaError } from '../../../common/base/kafka-error.ts';
import { ErrorCode, errorNameOf } from '../../../common/protocol/error-codes.ts';
import { unifyCollisionCharacters } from '../../metadata/topic-name.ts';
import type { PickNodeContext } from '../config/node-context.ts';
import type { PeerChannel } from '../listeners/connection-info.ts';
import type { ControllerChannel } from '../peers/controller-channel.ts';
import { type CreatableTopic, createTopics } from '../peers/topic-creation.ts';
import type { Purgatory } from './purgatory.ts';

/** Creating a topic takes a few milliseconds. It takes longer without a quorum; the client then retries. */
const MAX_WAIT_MS = 500;
/** Memory limits: clients choose the topic names, and a failure reason can contain their configs. */
const MAX_TRACKED_TOPICS = 1000;
const MAX_REASON_LENGTH = 1000;

/**
 * The configs of an internal topic. `fixed` has constant values; `fromBroker` names the broker config that supplies
 * each value.
 */
interface InternalTopic {
  /** The prefix of the broker configs for the number of partitions and the replication factor. */
  readonly prefix: string;
  readonly fixed: Readonly<Record<string, string>>;
  readonly fromBroker: Readonly<Record<string, string>>;
}

const INTERNAL_TOPIC_CONFIGS: Readonly<Record<string, InternalTopic>> = {
  [OFFSETS_TOPIC]: {
    prefix: 'offsets.topic',
    fixed: { 'compression.type': 'producer', 'cleanup.policy': 'compact' },
    fromBroker: { 'segment.bytes': 'offsets.topic.segment.bytes' },
  },
  [TRANSACTIONS_TOPIC]: {
    prefix: 'transaction.state.log',
    fixed: {
      'compression.type': 'uncompressed',
      'cleanup.policy': 'compact',
      'unclean.leader.election.enable': 'false',
    },
    fromBroker: {
      'segment.bytes': 'transaction.state.log.segment.bytes',
      'min.insync.replicas': 'transaction.state.log.min.isr',
    },
  },
  [SHARE_STATE_TOPIC]: {
    prefix: 'share.coordinator.state.topic',
    fixed: { 'compression.type': 'producer', 'cleanup.policy': 'delete', 'retention.ms': '-1' },
    fromBroker: {
      'segment.bytes': 'share.coordinator.state.topic.segment.bytes',
      'min.insync.replicas': 'share.coordinator.state.topic.min.isr',
    },
  },
};

/** A topic that the controller did not create. */
export interface TopicCreationFailure {
  readonly name: string;
  readonly reason: string;
  readonly retryAtMs: number;
}

export interface AutoTopicCreationOptions extends PickNodeContext<'clock' | 'logger' | 'config' | 'image'> {
  /** Requests wait here for topic creation, with the metadata image as their key. */
  readonly purgatory: Purgatory;
  readonly channel: Pick<ControllerChannel, 'createTopics'>;
}

/** Creates topics on first use: topics that clients request, and the broker's internal topics. */
export class AutoTopicCreationManager {
  readonly #options: AutoTopicCreationOptions;
  readonly #inFlight = new Set<string>();
  /** The newest rejections by topic. */
  readonly #failures = new Map<string, TopicCreationFailure>();
  /** The topics whose last creation failed because the file system does not allow their directory names. */
  readonly #unstorable = new Set<string>();

  /** The ids of the last topics that were created here, by their names. */
  readonly #created = new Map<string, string>();

  constructor(options: AutoTopicCreationOptions) {
    this.#options = options;
  }

  /**
   * Creates the missing topics. Calls `done` when each topic exists or cannot be created, but at the latest after half
   * a second. `done` is not called if the connection closes before that.
   */
  create(names: readonly string[], peer: PeerChannel, done: () => void): void {
    this.createMissing(names);
    const { image, purgatory } = this.#options;
    const isSettled = (name: string): boolean => image.topic(name) !== undefined || !this.#inFlight.has(name);
    const isReady = (): boolean => names.every(isSettled);
    purgatory.tryCompleteElseWatch({ isReady, complete: done }, [image], MAX_WAIT_MS, peer);
  }

  /** Starts to create the missing topics. */
  createMissing(names: readonly string[]): void {
    this.#create(names.filter((name) => this.#isMissing(name)).map((name) => this.#definition(name)));
  }

  /** Starts to create topics that an application has defined. Returns those that were rejected in the last `retryMs`. */
  createFromDefinitions(topics: readonly CreatableTopic[], retryMs: number): TopicCreationFailure[] {
    const { clock } = this.#options;
    const failures = topics
      .flatMap(({ name = '' }) => this.#failures.get(name) ?? [])
      .filter(({ retryAtMs }) => retryAtMs > clock.nowMs());
    const failedNames = new Set(failures.map(({ name }) => name));
    const toCreate = topics.filter(({ name = '' }) => this.#isMissing(name) && !failedNames.has(name));
    this.#create(toCreate, (name, reason) => {
      const failure = { name, reason: reason.slice(0, MAX_REASON_LENGTH), retryAtMs: clock.nowMs() + retryMs };
      setNewest(this.#failures, name, failure, MAX_TRACKED_TOPICS);
    });
    return failures;
  }

  /**
   * True when the last automatic creation of a topic failed because the file system does not allow its directory names.
   */
  isUnstorable(name: string): boolean {
    return this.#unstorable.has(name);
  }

  /** True when the topic is among those that this broker auto-created most recently. */
  wasAutoCreated(name: string): boolean {
    return this.#created.has(name) && this.#created.get(name) === this.#options.image.topic(name)?.id;
  }

  #recordCreated(names: readonly string[]): void {
    for (const name of names) {
      const topic = this.#options.image.topic(name);
      if (topic !== undefined) setNewest(this.#created, name, topic.id, MAX_TRACKED_TOPICS);
    }
  }

  #isMissing(name: string): boolean {
    return this.#options.image.topic(name) === undefined && !this.#inFlight.has(name);
  }

  #create(topics: readonly CreatableTopic[], onFailure?: (name: string, reason: string) => void): void {
    const { image, logger, purgatory, channel } = this.#options;
    const missing = topics.map(({ name = '' }) => name);
    if (missing.length === 0) return;
    for (const name of missing) {
      this.#inFlight.add(name);
      this.#unstorable.delete(name);
    }
    const invalidNames: string[] = [];
    const settle = (): void => {
      for (const name of missing) this.#inFlight.delete(name);
      this.#recordUnstorable(invalidNames);
      purgatory.checkAndComplete(image);
    };
    createTopics(channel, topics, (response) => {
      if (response instanceof KafkaError) {
        settle();
        for (const name of missing) onFailure?.(name, response.message);
        logger.warn(`topics ${missing.join(', ')} were not created automatically: ${response.message}`);
        return;
      }
      const failed = new Set(
        (response.topics ?? []).filter(({ errorCode = 0 }) => errorCode !== 0).map(({ name }) => name),
      );
      // This broker may learn about the new topics a little later than the controller.
      const isReady = (): boolean => missing.every((name) => failed.has(name) || image.topic(name) !== undefined);
      for (const { name = '', errorCode, errorMessage } of response.topics ?? []) {
        if (errorCode === undefined || errorCode === 0) continue;
        const reason = errorMessage ?? errorNameOf(errorCode);
        logger.warn(`topic ${name} was not created automatically: ${reason}`);
        onFailure?.(name, reason);
        if (errorCode === ErrorCode.INVALID_TOPIC_EXCEPTION) invalidNames.push(name);
      }
      const complete = (): void => {
        this.#recordCreated(missing.filter((name) => !failed.has(name)));
        settle();
      };
      purgatory.tryCompleteElseWatch({ isReady, complete }, [image], MAX_WAIT_MS);
    });
  }

  // The controller calls a legal name invalid for two reasons: it collides with a topic's name, or a disk cannot store it.
  #recordUnstorable(invalidNames: readonly string[]): void {
    if (invalidNames.length === 0) return;
    const existingNames = new Set(
      Array.from(this.#options.image.topics(), ({ name }) => unifyCollisionCharacters(name)),
    );
    for (const name of invalidNames) {
      if (this.#unstorable.size >= MAX_TRACKED_TOPICS) this.#unstorable.clear();
      if (!existingNames.has(unifyCollisionCharacters(name))) this.#unstorable.add(name);
    }
  }

  #definition(name: string): CreatableTopic {
    const { config } = this.#options;
    // The controller has its own defaults for this topic.
    if (name === SCHEMAS_TOPIC) return { name };
    const internal = INTERNAL_TOPIC_CONFIGS[name];
    if (internal === undefined) {
      // -1 takes the default of the controller (KIP-1211).
      const configured = (key: string): number => (config.staticProperties.has(key) ? config.number(key) : -1);
      return {
        name,
        numPartitions: configured('num.partitions'),
        replicationFactor: configured('default.replication.factor'),
      };
    }
    const { prefix, fixed, fromBroker } = internal;
    const configs = Object.entries(fixed).map(([key, value]) => ({ name: key, value }));
    for (const [key, source] of Object.entries(fromBroker)) {
      configs.push({ name: key, value: String(config.number(source)) });
    }
    return {
      name,
      numPartitions: config.number(`${prefix}.num.partitions`),
      replicationFactor: config.number(`${prefix}.replication.factor`),
      configs,
    };
  }
}
