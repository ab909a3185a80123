/**
 * Common parts of the benchmarks of coordinators. Their clients send raw requests and never pause, so the results show
 * the broker and not the timers of a client.
 */

import type { Uuid } from '../../src/common/base/uuid.ts';
import { errorNameOf } from '../../src/common/protocol/error-codes.ts';
import { listOffsetsRequest, listOffsetsResponse } from '../../src/common/protocol/messages/02-list-offsets.ts';
import {
  findCoordinatorRequest,
  findCoordinatorResponse,
} from '../../src/common/protocol/messages/10-find-coordinator.ts';
import {
  describeGroupsRequest,
  describeGroupsResponse,
} from '../../src/common/protocol/messages/15-describe-groups.ts';
import { createTopicsRequest, createTopicsResponse } from '../../src/common/protocol/messages/19-create-topics.ts';
import { connectTo, type KafkaConnection } from '../../test/support/raw-client.ts';
import { until } from '../../test/support/wait.ts';
import { type Broker, inTurns, type Medians, type System, startBroker } from '../support.ts';

/** Both brokers have just-in-time compilers. */
const WARM_UP_ROUNDS = 3;

export function range(count: number): number[] {
  return Array.from({ length: count }, (_, i) => i);
}

/** Returns a response, or a part of it. Throws when it is missing or has an error. */
export function succeeded<T extends { readonly errorCode: number }>(response: T | undefined): T {
  if (response?.errorCode !== 0) throw new Error(`a request failed with ${errorNameOf(response?.errorCode ?? -1)}`);
  return response;
}

/** Runs work with some new connections to the broker. */
export async function withConnections<T>(
  broker: Broker,
  count: number,
  work: (connections: KafkaConnection[]) => Promise<T>,
): Promise<T> {
  const connections: KafkaConnection[] = [];
  try {
    while (connections.length < count) connections.push(await connectTo(broker.bootstrap));
    return await work(connections);
  } finally {
    for (const connection of connections) connection.close();
  }
}

/** Creates a topic, and waits until the broker leads its partitions. */
export async function createTopic(admin: KafkaConnection, name: string, numPartitions: number): Promise<Uuid> {
  const topics = [{ name, numPartitions, replicationFactor: 1 }];
  const created = await admin.send(createTopicsRequest, createTopicsResponse, 7, { topics, timeoutMs: 60_000 });
  const partitions = range(numPartitions).map((partitionIndex) => ({ partitionIndex, timestamp: -1 }));
  const request = { replicaId: -1, topics: [{ name, partitions }] };
  const isLed = async (): Promise<boolean> => {
    const offsets = await admin.send(listOffsetsRequest, listOffsetsResponse, 7, request);
    return offsets.topics.every((topic) => topic.partitions.every(({ errorCode }) => errorCode === 0));
  };
  await until(`${name} has leaders`, isLed, 60_000);
  return succeeded(created.topics[0]).topicId;
}

export async function waitForGroupCoordinator(admin: KafkaConnection, groupId: string): Promise<void> {
  const isLoaded = async (): Promise<boolean> => {
    await admin.send(findCoordinatorRequest, findCoordinatorResponse, 3, { key: groupId });
    const { groups } = await admin.send(describeGroupsRequest, describeGroupsResponse, 5, { groups: [groupId] });
    return groups[0]?.errorCode === 0;
  };
  await until(`${groupId} has a coordinator`, isLoaded, 60_000);
}

/** The wall time of some work, and the processor time that the broker used meanwhile. */
export async function timed(broker: Broker, work: () => Promise<unknown>): Promise<{ wallMs: number; cpuMs: number }> {
  const cpuBefore = broker.cpuSeconds();
  const started = performance.now();
  await work();
  return { wallMs: performance.now() - started, cpuMs: (broker.cpuSeconds() - cpuBefore) * 1000 };
}

/** Starts a broker of each system, warms them up, and measures them in turn. */
export async function onWarmBrokers<T>(
  runs: number,
  overrides: string[],
  measure: (broker: Broker, admin: KafkaConnection, round: number) => Promise<T>,
): Promise<Medians<T>> {
  const brokers = new Map<System, Broker>();
  try {
    return await inTurns(runs, WARM_UP_ROUNDS, async (system, round) => {
      const broker = brokers.get(system) ?? (await startBroker(system, { overrides }));
      brokers.set(system, broker);
      const admin = await connectTo(broker.bootstrap);
      return measure(broker, admin, round).finally(() => admin.close());
    });
  } finally {
    for (const broker of brokers.values()) await broker.stop({ signal: 'SIGKILL' });
  }
}
