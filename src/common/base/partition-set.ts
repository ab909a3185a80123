/** Some partitions of one topic. */
export interface NamedTopicPartitions {
  readonly name: string;
  readonly partitions: readonly number[];
}

/**
 * A set of partitions, nested by topic: building a combined key would be the slowest part of a request with long topic
 * names.
 */
export class PartitionSet {
  readonly #byTopic = new Map<string, Set<number>>();

  constructor(topics: readonly NamedTopicPartitions[] = []) {
    for (const { name, partitions } of topics) for (const partition of partitions) this.add(name, partition);
  }

  get isEmpty(): boolean {
    return this.#byTopic.size === 0;
  }

  has(topic: string, partition: number): boolean {
    return this.#byTopic.get(topic)?.has(partition) === true;
  }

  add(topic: string, partition: number): void {
    const ofTopic = this.#byTopic.get(topic);
    if (ofTopic === undefined) this.#byTopic.set(topic, new Set([partition]));
    else ofTopic.add(partition);
  }

  delete(topic: string, partition: number): void {
    const ofTopic = this.#byTopic.get(topic);
    if (ofTopic?.delete(partition) === true && ofTopic.size === 0) this.#byTopic.delete(topic);
  }

  toTopics(): NamedTopicPartitions[] {
    const topics: NamedTopicPartitions[] = [];
    for (const [name, partitions] of this.#byTopic) topics.push({ name, partitions: [...partitions] });
    return topics;
  }
}
