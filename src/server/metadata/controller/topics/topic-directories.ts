import { KafkaError } from '../../../../common/base/kafka-error.ts';
import type { MetadataImage } from '../../metadata-image.ts';

/**
 * The file system limits for partition directories. Kafka's protocol does not report those of the brokers, so the
 * controller assumes that they match its own. A broker with a stricter file system rejects the partition itself.
 */
export interface DiskLimits {
  /** The path of a data directory on a case-insensitive file system, if any. */
  caseInsensitivePath(): string | undefined;
  /** The reason why one of the disks cannot have a partition's directory; undefined when all can. */
  directoryProblem(topic: string, partition: number): string | undefined;
}

/** Checks that the file system can hold the partition directories of one request's topics, without name collisions. */
export class TopicDirectoryValidator {
  readonly #diskLimits: DiskLimits | undefined;
  readonly #image: MetadataImage;
  /** The names of the topics that the request creates, by their lower case. */
  readonly #added = new Map<string, string>();

  constructor(diskLimits: DiskLimits | undefined, image: MetadataImage) {
    this.#diskLimits = diskLimits;
    this.#image = image;
  }

  /** Throws KafkaError INVALID_TOPIC_EXCEPTION. */
  checkNewTopic(topic: string, partitionCount: number): void {
    const problem = this.#diskLimits?.directoryProblem(topic, partitionCount - 1) ?? this.#caseProblem(topic);
    if (problem === undefined) return;
    throw new KafkaError('INVALID_TOPIC_EXCEPTION', `Topic '${topic}' cannot be stored: ${problem}.`);
  }

  /** Records a topic that the request creates. */
  add(topic: string): void {
    this.#added.set(topic.toLowerCase(), topic);
  }

  /** Throws KafkaError INVALID_PARTITIONS. A higher number makes the name of a directory longer. */
  checkMorePartitions(topic: string, partitionCount: number): void {
    const problem = this.#diskLimits?.directoryProblem(topic, partitionCount - 1) ?? this.#caseProblem(topic);
    if (problem === undefined) return;
    throw new KafkaError('INVALID_PARTITIONS', `More partitions of '${topic}' cannot be stored: ${problem}.`);
  }

  #caseProblem(topic: string): string | undefined {
    const path = this.#diskLimits?.caseInsensitivePath();
    if (path === undefined) return undefined;
    const lowerCase = topic.toLowerCase();
    const existing = this.#image.similarNames(topic).findLast((name) => name.toLowerCase() === lowerCase);
    const other = this.#added.get(lowerCase) ?? existing ?? topic;
    if (other === topic) return undefined;
    return `the file system of ${path} is case-insensitive, so it would share its directories with the topic '${other}'`;
  }
}
