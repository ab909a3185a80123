import { produceRequest, produceResponse } from '../../../../src/common/protocol/messages/00-produce.ts';
import { BatchBuilder } from '../../../../src/common/records/batch-builder.ts';
import { forEachRecord } from '../../../../src/common/records/record-cursor.ts';
import type { Partition } from '../../../../src/server/broker/partitions/partition.ts';
import { batchesOf } from '../checks/committed-partition.ts';
import type { ActorContext } from './actors.ts';
import { errorOf, SimulatedClient } from './simulated-client.ts';
import { textAt } from './simulated-record.ts';

const KEY_COUNT = 3;
const WRONG_ERRORS: ReadonlySet<string> = new Set(['INVALID_RECORD', 'CORRUPT_MESSAGE', 'UNKNOWN_SERVER_ERROR']);

/**
 * A producer with acks=1 and without idempotence. A leader change may lose its records and a retry may repeat them, so their
 * values are no origins. It is only promised that the leader has them at the acknowledged offsets.
 */
export class Acks1Producer {
  readonly #context: ActorContext;
  readonly #client: SimulatedClient;
  readonly topic: string;
  readonly #partition: number;
  #recordCount = 0;
  #isStopped = false;

  constructor(context: ActorContext, name: string, topic: string, partition: number) {
    this.#context = context;
    this.#client = new SimulatedClient(context.cluster, name);
    this.topic = topic;
    this.#partition = partition;
  }

  start(): void {
    const client = this.#client;
    const { random } = client.cluster;
    const codec = client.oneIn(2) ? 'none' : client.pick(['gzip', 'snappy', 'lz4', 'zstd'] as const);
    client.run(async () => {
      while (!this.#isStopped) {
        const builder = new BatchBuilder();
        const texts = Array.from({ length: 1 + random.int(3) }, () => {
          const [key, value] = [`acks1-${random.int(KEY_COUNT)}`, `${client.name} #${this.#recordCount++}`];
          builder.append(client.clock.nowMs(), Buffer.from(key), Buffer.from(value));
          return `${key}=${value}`;
        });
        const records = builder.finish({ codec });
        while (!this.#isStopped && !(await this.#send(records, texts))) await client.backOff();
        await client.sleep(random.int(500));
      }
    });
  }

  stop(): void {
    this.#isStopped = true;
  }

  async #send(records: Buffer, texts: readonly string[]): Promise<boolean> {
    const client = this.#client;
    const index = this.#partition;
    const leaderId = client.partition(this.topic, index)?.leaderId;
    const topicId = client.topicId(this.topic);
    if (leaderId === undefined || topicId === undefined) return false;
    const leader = client.cluster.leaderOn(leaderId, this.topic, index);
    const leaderEpoch = leader?.leaderEpoch;
    const topicData = [{ name: this.topic, topicId, partitionData: [{ index, records }] }];
    const response = await client.request(leaderId, produceRequest, produceResponse, { acks: 1, topicData });
    const result = response?.responses[0]?.partitionResponses[0];
    if (WRONG_ERRORS.has(errorOf(result))) throw new Error(`${texts} was rejected with ${errorOf(result)}`);
    if (result?.errorCode !== 0) return false;
    // In a later epoch the node may have truncated the records.
    const isSameLeader = client.cluster.leaderOn(leaderId, this.topic, index) === leader;
    if (leader !== undefined && isSameLeader && leader.leaderEpoch === leaderEpoch)
      for (const [i, text] of texts.entries()) this.#check(leader, result.baseOffset + i, text);
    return true;
  }

  #check(leader: Partition, offset: number, text: string): void {
    const { oracle } = this.#context;
    const { log } = leader;
    oracle.check();
    const committed = oracle.committed(leader.topicId, leader.partition);
    // A read would show the damage to the broker.
    if (committed.damage !== undefined || committed.isDoomed) return;
    // Below the high watermark, the record may be compacted or deleted already.
    let found = offset < log.highWatermark ? committed.textAt(offset) : undefined;
    for (const [, bytes] of batchesOf(log, log.highWatermark, log.logEndOffset)) {
      forEachRecord(bytes, (cursor) => {
        if (cursor.offset === offset) found = textAt(cursor);
      });
    }
    if (found !== text)
      throw new Error(`${text} was acknowledged at ${offset} of ${leader}, whose leader has ${found}`);
  }
}
