/** Measures a share group of ten consumers that fetch and accept all records of a topic. */

import type { Uuid } from '../../src/common/base/uuid.ts';
import {
  incrementalAlterConfigsRequest,
  incrementalAlterConfigsResponse,
} from '../../src/common/protocol/messages/44-incremental-alter-configs.ts';
import { shareFetchRequest, shareFetchResponse } from '../../src/common/protocol/messages/78-share-fetch.ts';
import { RESOURCE_GROUP } from '../../src/server/metadata/metadata-image.ts';
import { type KafkaConnection, produceBatch } from '../../test/support/raw-client.ts';
import type { Row } from '../support.ts';
import {
  createTopic,
  onWarmBrokers,
  range,
  succeeded,
  timed,
  waitForGroupCoordinator,
  withConnections,
} from './harness.ts';
import { type Member, NO_DELAYS, ShareMember, settle } from './members.ts';

const CONSUMERS = 10;
const PARTITIONS = 5;
const RECORDS = 2_000_000;
const BATCH = range(100).map(() => 'r'.repeat(100));
const TOPIC = 'jobs';
const ACCEPT = 1;
/** The limits of the Java client, with a shorter wait at the end of the topic. */
const LIMITS = { maxWaitMs: 20, minBytes: 1, maxBytes: 52_428_800, maxRecords: 500, batchSize: 500 };

async function fillTopic(admin: KafkaConnection): Promise<Uuid> {
  const topicId = await createTopic(admin, TOPIC, PARTITIONS);
  for (const i of range(RECORDS / BATCH.length)) await produceBatch(admin, TOPIC, i % PARTITIONS, BATCH);
  return topicId;
}

async function startAtEarliest(admin: KafkaConnection, groupId: string): Promise<void> {
  const configs = [{ name: 'share.auto.offset.reset', value: 'earliest' }];
  const resources = [{ resourceType: RESOURCE_GROUP, resourceName: groupId, configs }];
  const { responses } = await admin.send(incrementalAlterConfigsRequest, incrementalAlterConfigsResponse, 1, {
    resources,
  });
  succeeded(responses[0]);
  // The broker knows the config when it knows a later change of the metadata.
  await createTopic(admin, `after-${groupId}`, 1);
}

/** Each fetch accepts the records of the fetch before it. */
async function consume(member: Member, topicId: Uuid, progress: { accepted: number }): Promise<void> {
  const deadlineMs = performance.now() + 120_000;
  let acquired = new Map<number, { firstOffset: number; lastOffset: number }[]>();
  for (let shareSessionEpoch = 0; progress.accepted < RECORDS; shareSessionEpoch++) {
    if (performance.now() > deadlineMs) throw new Error(`only ${progress.accepted} records arrived in two minutes`);
    const partitions = member.partitions.map((partitionIndex) => ({
      partitionIndex,
      acknowledgementBatches: (acquired.get(partitionIndex) ?? []).map((offsets) => ({
        ...offsets,
        acknowledgeTypes: [ACCEPT],
      })),
    }));
    const request = { ...member.ids, ...LIMITS, shareSessionEpoch, topics: [{ topicId, partitions }] };
    const response = await member.connection.send(shareFetchRequest, shareFetchResponse, 2, request);
    const fetched = succeeded(response).responses.flatMap((topic) => topic.partitions);
    for (const { acknowledgeErrorCode } of fetched) succeeded({ errorCode: acknowledgeErrorCode });
    for (const { firstOffset, lastOffset } of [...acquired.values()].flat())
      progress.accepted += lastOffset - firstOffset + 1;
    acquired = new Map(fetched.map(({ partitionIndex, acquiredRecords }) => [partitionIndex, acquiredRecords]));
  }
}

export async function shareGroup(runs: number): Promise<Row[]> {
  const topicIds = new Map<string, Uuid>();
  const both = await onWarmBrokers(runs, NO_DELAYS, async (broker, admin, round) => {
    const topicId = topicIds.get(broker.system) ?? (await fillTopic(admin));
    topicIds.set(broker.system, topicId);
    const groupId = `workers-${round}`;
    await startAtEarliest(admin, groupId);
    await waitForGroupCoordinator(admin, groupId);
    return withConnections(broker, CONSUMERS, async (connections) => {
      const members = connections.map((connection) => new ShareMember(connection, groupId, TOPIC));
      await settle(members, PARTITIONS);
      const progress = { accepted: 0 };
      return timed(broker, () => Promise.all(members.map((member) => consume(member, topicId, progress))));
    });
  });
  return [
    {
      name: 'broker CPU for a million records of a share group',
      unit: 'ms',
      ...both((m) => (m.cpuMs * 1e6) / RECORDS),
    },
    {
      name: `accepted by ${CONSUMERS} share consumers`,
      unit: 'records/ms',
      ...both((m) => RECORDS / m.wallMs),
    },
  ];
}
