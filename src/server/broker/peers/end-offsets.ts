import { collector } from '../../../common/base/collector.ts';
import { getOrInsert } from '../../../common/base/get-or-insert.ts';
import { KafkaError } from '../../../common/base/kafka-error.ts';
import { ErrorCode, errorNameOf } from '../../../common/protocol/error-codes.ts';
import { listOffsetsRequest, listOffsetsResponse } from '../../../common/protocol/messages/02-list-offsets.ts';
import type { EndOffsetsFetcher } from '../../group-coordinator/types.ts';
import type { BrokerChannel } from './broker-channel.ts';

const LATEST_TIMESTAMP = -1;
const CONSUMER_REPLICA_ID = -1;

/** Asks the leaders of partitions for their high watermarks. */
export function createEndOffsetsFetcher(channel: BrokerChannel): EndOffsetsFetcher {
  return (name, indexes, done) => {
    const byLeader = new Map<number, { partitionIndex: number; timestamp: number }[]>();
    for (const partitionIndex of indexes) {
      const leader = channel.leaderOf(name, partitionIndex);
      if (leader !== undefined)
        getOrInsert(byLeader, leader, () => []).push({ partitionIndex, timestamp: LATEST_TIMESTAMP });
    }
    const offsets = new Map<number, number | KafkaError>();
    const collect = collector<undefined>(byLeader.size, () => done(offsets));
    [...byLeader].forEach(([leader, partitions], i) => {
      const request = { replicaId: CONSUMER_REPLICA_ID, topics: [{ name, partitions }] };
      channel.send(leader, listOffsetsRequest, listOffsetsResponse, request, (response) => {
        const results = response instanceof KafkaError ? [] : (response.topics[0]?.partitions ?? []);
        for (const { partitionIndex, errorCode, offset } of results) {
          offsets.set(partitionIndex, errorCode === ErrorCode.NONE ? offset : new KafkaError(errorNameOf(errorCode)));
        }
        collect(i, undefined);
      });
    });
  };
}
