/** Plays a scenario on one broker process, with a group for each client. */
import assert from 'node:assert/strict';
import { setTimeout as sleep } from 'node:timers/promises';
import { ApiKey } from '../../../../../src/common/protocol/api-keys.ts';
import {
  apiVersionsRequest,
  apiVersionsResponse,
} from '../../../../../src/common/protocol/messages/18-api-versions.ts';
import { DelayingProxy } from '../../../../support/delaying-proxy.ts';
import { createTempDir, removeTempDir, serve } from '../../../../support/processes.ts';
import { connectTo } from '../../../../support/raw-client.ts';
import { sendUntilSuccess } from '../../../../support/side-by-side.ts';
import type { Client } from './clients.ts';
import { Group, type Harm } from './group.ts';

export const BROKER_KINDS = ['default', 'test', 'like-kafka'] as const;

export interface Stage {
  inEachGroup(step: (group: Group) => unknown): Promise<unknown>;
  /** Stops the broker's process for that long, and then waits until it has answered a request. */
  stall(durationMs: number): Promise<void>;
  dropConnectionsOf(clientId: string): void;
}

export interface Scenario {
  readonly clients: readonly Client[];
  /** The number of members that each group has in the end. */
  readonly size: number;
  /** With it, the members connect through a proxy. */
  readonly roundTripMs?: number;
  /** The harm that the scenario can also cause on Kafka. */
  readonly allows?: readonly (keyof Harm)[];
  /** It begins when each group has one member, which reads all partitions. */
  run(stage: Stage): Promise<unknown>;
}

/** Creates a group's topic, and waits for its leaders and the coordinator. With `--like-kafka`, clients would warn until then. */
async function prepare(bootstrap: string, name: string, numPartitions: number): Promise<void> {
  const topics = [{ name, numPartitions, replicationFactor: 1 }];
  const partitions = Array.from({ length: numPartitions }, (_, partitionIndex) => ({ partitionIndex, timestamp: -1 }));
  await sendUntilSuccess(bootstrap, [ApiKey.CreateTopics, 7, { topics, timeoutMs: 60_000 }]);
  await sendUntilSuccess(bootstrap, [ApiKey.ListOffsets, 7, { replicaId: -1, topics: [{ name, partitions }] }]);
  await sendUntilSuccess(bootstrap, [ApiKey.FindCoordinator, 3, { key: name }]);
  await sendUntilSuccess(bootstrap, [ApiKey.DescribeGroups, 5, { groups: [name] }]);
}

/** Returns the harm by the name of the client. `directory` has the compiled programs. */
export async function play(
  { clients, size, roundTripMs, run }: Scenario,
  kind: (typeof BROKER_KINDS)[number],
  directory: string,
): Promise<Map<string, Partial<Harm>>> {
  const dataDir = createTempDir();
  const args = kind === 'like-kafka' ? ['--verbose', '--like-kafka'] : ['--verbose'];
  const broker = await serve(args, kind === 'test' ? {} : { dataDir });
  const proxy = roundTripMs === undefined ? undefined : await DelayingProxy.start(broker.bootstrap, { roundTripMs });
  const groups: Group[] = [];
  const inEachGroup = <T>(step: (group: Group) => T): Promise<Awaited<T>[]> => Promise.all(groups.map(step));
  try {
    const [connection, probe] = await Promise.all([connectTo(broker.bootstrap), connectTo(broker.bootstrap)]);
    for (const client of clients) {
      await prepare(broker.bootstrap, client.name, size);
      const bootstrap = proxy?.bootstrap ?? broker.bootstrap;
      groups.push(new Group(client, { broker, connection, bootstrap, size, directory }));
    }
    await inEachGroup((group) => group.start());
    await run({
      inEachGroup,
      async stall(durationMs) {
        broker.process.child.kill('SIGSTOP');
        await sleep(durationMs);
        broker.process.child.kill('SIGCONT');
        await probe.send(apiVersionsRequest, apiVersionsResponse, 0, {});
      },
      dropConnectionsOf: (clientId) => assert.ok(proxy?.dropConnectionsOf(clientId), `${clientId} has no connection`),
    });
    return new Map(await inEachGroup(async (group) => [group.name, await group.finish()] as const));
  } finally {
    await inEachGroup((group) => group.close());
    await proxy?.close();
    await broker.stop('SIGKILL');
    removeTempDir(dataDir);
  }
}
