import {
  createTopicsRequest,
  createTopicsResponse,
} from '../../../../../src/common/protocol/messages/19-create-topics.ts';
import {
  createPartitionsRequest,
  createPartitionsResponse,
} from '../../../../../src/common/protocol/messages/37-create-partitions.ts';
import type { SimulatedClient } from '../simulated-client.ts';

const TIMEOUT_MS = 2000;

/** A partition. {@link GroupTopics} has one object for each, so they can be compared and put into sets. */
export interface TopicPartition {
  readonly name: string;
  readonly topicId: string;
  readonly index: number;
}

export function describePartitions(partitions: Iterable<TopicPartition>): string {
  return `[${[...partitions].map(({ name, index }) => `${name}-${index}`).sort()}]`;
}

/** Groups partitions by topic, with the field names of all requests that list them. */
export function byTopic(partitions: Iterable<TopicPartition>) {
  const topics = new Map<string, { name: string; topic: string; topicId: string; partitions: number[] }>();
  for (const { name, topicId, index } of partitions) {
    if (!topics.has(name)) topics.set(name, { name, topic: name, topicId, partitions: [] });
    topics.get(name)?.partitions.push(index);
  }
  return [...topics.values()];
}

/** A topic in an assignment, by name or by id. */
type AssignedTopic = { readonly partitions: readonly number[] } & ({ topic: string } | { topicId: string });

/** The metadata that the clients of a group share. Their topics grow, but are never deleted. */
export class GroupTopics {
  readonly names: readonly string[];
  readonly partitions: TopicPartition[] = [];

  constructor(names: readonly string[]) {
    this.names = names;
  }

  of(topics: readonly string[]): TopicPartition[] {
    return this.partitions.filter(({ name }) => topics.includes(name));
  }

  async refresh(client: SimulatedClient): Promise<void> {
    await client.backOff();
    for (const name of this.names) {
      const topicId = client.topicId(name) ?? '';
      for (let index = this.of([name]).length; index < client.partitionCount(name); index++)
        this.partitions.push({ name, topicId, index });
    }
  }

  /** Fetches metadata until all partitions of an assignment are known. */
  async resolve(client: SimulatedClient, assignment: readonly AssignedTopic[]): Promise<Set<TopicPartition>> {
    const count = assignment.reduce((sum, { partitions }) => sum + partitions.length, 0);
    for (;;) {
      const known = this.partitions.filter(({ name, topicId, index }) =>
        assignment.some(
          (each) =>
            ('topic' in each ? each.topic === name : each.topicId === topicId) && each.partitions.includes(index),
        ),
      );
      if (known.length === count) return new Set(known);
      await this.refresh(client);
    }
  }

  /** Creates a topic or adds partitions, until the metadata show `count` of them. */
  async grow(client: SimulatedClient, name: string, count: number): Promise<void> {
    while (this.of([name]).length < count) {
      if (this.of([name]).length === 0) {
        const configs = [
          { name: 'cleanup.policy', value: 'delete' },
          { name: 'retention.bytes', value: '-1' },
        ];
        const topics = [{ name, numPartitions: count, replicationFactor: -1, configs }];
        await client.request(client.anyNode(), createTopicsRequest, createTopicsResponse, {
          topics,
          timeoutMs: TIMEOUT_MS,
        });
      } else {
        const topics = [{ name, count, assignments: null }];
        await client.request(client.anyNode(), createPartitionsRequest, createPartitionsResponse, {
          topics,
          timeoutMs: TIMEOUT_MS,
        });
      }
      await this.refresh(client);
    }
  }
}
