/** Goal: without a target, a command prefers the instance that listens on port 9092, and otherwise the newest. */
import { expect, test } from 'vitest';
import { rankClusters } from '../../../src/cli/targeting/local-default.ts';
import type { RunningNode } from '../../../src/instances/running-nodes.ts';

const node = (clusterId: string, startedAtMs: number, bootstrapServers: string, ports?: number[]) =>
  ({ clusterId, nodeId: 1, startedAtMs, bootstrapServers, ports }) as unknown as RunningNode;

test.each([
  ['a newer one on another port', node('new', 2, 'localhost:9300', [9300]), 'usual'],
  ['a newer one that only advertises 9092', node('new', 2, 'kafka-0.kafka:9092', [9300]), 'usual'],
  ['a newer one of an earlier release on 9092', node('new', 2, '127.0.0.2:9092'), 'new'],
])('beside %s', (_, other, expected) => {
  const [first] = rankClusters([other, node('usual', 1, 'localhost:9092', [9092])]);
  expect(first?.[0]?.clusterId).toBe(expected);
});
