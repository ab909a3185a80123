/** A connection with a client id, and the requests that quotas apply to. It works with ottla and with Apache Kafka. */
import { produceRequest, produceResponse } from '../../src/common/protocol/messages/00-produce.ts';
import { type FetchRequestInput, fetchRequest, fetchResponse } from '../../src/common/protocol/messages/01-fetch.ts';
import { metadataRequest, metadataResponse } from '../../src/common/protocol/messages/03-metadata.ts';
import { createTopicsRequest, createTopicsResponse } from '../../src/common/protocol/messages/19-create-topics.ts';
import { deleteTopicsRequest, deleteTopicsResponse } from '../../src/common/protocol/messages/20-delete-topics.ts';
import {
  createPartitionsRequest,
  createPartitionsResponse,
} from '../../src/common/protocol/messages/37-create-partitions.ts';
import {
  alterClientQuotasRequest,
  alterClientQuotasResponse,
} from '../../src/common/protocol/messages/49-alter-client-quotas.ts';
import { batchOf } from './batches.ts';
import type { KafkaConnection } from './raw-client.ts';

const TIMEOUT = { timeoutMs: 30_000 };

export class QuotaClient {
  readonly connection: KafkaConnection;

  constructor(connection: KafkaConnection, clientId: string) {
    this.connection = connection;
    connection.clientId = clientId;
  }

  /** Sets quotas of an entity, whose names are null for a default. A value of null removes a quota. */
  async setQuotas(names: Record<string, string | null>, values: Record<string, number | null>): Promise<void> {
    const entity = Object.entries(names).map(([entityType, entityName]) => ({ entityType, entityName }));
    const ops = Object.entries(values).map(([key, value]) => ({ key, value: value ?? 0, remove: value === null }));
    const body = { entries: [{ entity, ops }] };
    const [entry] = (await this.connection.send(alterClientQuotasRequest, alterClientQuotasResponse, 1, body)).entries;
    if (entry?.errorCode !== 0) throw new Error(`the quota is rejected: ${entry?.errorMessage}`);
  }

  /** Sends a batch with one value of this size. With acks=0, the promise is rejected when the connection closes. */
  produce(name: string, sizeBytes: number, acks = 1) {
    const partitionData = [{ index: 0, records: batchOf(['x'.repeat(sizeBytes)], {}, Date.now()) }];
    const body = { acks, ...TIMEOUT, topicData: [{ name, partitionData }] };
    return this.connection.send(produceRequest, produceResponse, 9, body);
  }

  async fetch(topic: string, fetchOffset: number, overrides: FetchRequestInput = {}) {
    const topics = [{ topic, partitions: [{ partition: 0, fetchOffset, partitionMaxBytes: 1 << 20 }] }];
    const response = await this.connection.send(fetchRequest, fetchResponse, 12, { topics, ...overrides });
    return { ...response, sizeBytes: response.responses[0]?.partitions[0]?.records?.length ?? 0 };
  }

  /** Sends a Metadata request, which may auto-create the topics. */
  metadata(...names: string[]) {
    return this.connection.send(metadataRequest, metadataResponse, 12, { topics: names.map((name) => ({ name })) });
  }

  /** Creates topics with these numbers of partitions. */
  create(version: number, counts: Record<string, number>, validateOnly = false) {
    const topics = Object.entries(counts).map(([name, numPartitions]) => ({
      name,
      numPartitions,
      replicationFactor: 1,
    }));
    return this.connection.send(createTopicsRequest, createTopicsResponse, version, {
      topics,
      validateOnly,
      ...TIMEOUT,
    });
  }

  createPartitions(version: number, name: string, count: number) {
    const body = { topics: [{ name, count, assignments: null }], ...TIMEOUT };
    return this.connection.send(createPartitionsRequest, createPartitionsResponse, version, body);
  }

  delete(version: number, name: string) {
    return this.connection.send(deleteTopicsRequest, deleteTopicsResponse, version, { topicNames: [name], ...TIMEOUT });
  }
}
