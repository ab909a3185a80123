/** Goal: among the clients that commit for a group without joining it, the right one counts as its consumer. */
import { expect, test } from 'vitest';
import { PartitionHistories } from '../../../../src/admin/inspect/consumption/histories.ts';
import type { GroupInfo } from '../../../../src/admin/inspect/groups.ts';
import { runStepsSync } from '../../../../src/common/base/async/steps.ts';
import type { BrokerDiagnostics } from '../../../../src/server/broker/operations.ts';

const ENTRY = { topic: 't', partition: 0, committed: 0 };
const TOPICS = new Map([['t', { name: 't', id: 't', partitions: [{ leader: 1, replicas: [1], isr: [1] }] }]]);

test.each([
  ['is the earlier one, if the later one has never fetched', [{}], 'earlier'],
  ['is the later one, if that has fetched', [{}, { clientId: 'later', closedMs: 300 }], 'later'],
  ['is not one that has disconnected', [{ closedMs: 150 }], 'later'],
  ['is not one with a shared client id', [{}, {}], 'later'],
])('of two committers, the consumer %s', (_, connections, expected) => {
  const series = ['earlier', 'later'].map((clientId, at) => ({
    memberId: '',
    clientId,
    connectedMs: 1,
    lastMs: 100 * (at + 1),
  }));
  const all = connections.map((changes, connection) => {
    return {
      nodeId: 1,
      clientId: 'earlier',
      connection,
      connectedMs: connection,
      firstMs: 10,
      closedMs: null,
      ...changes,
    };
  });
  const group = {
    groupId: 'g',
    members: [],
    sessions: [],
    topics: [],
    topicsSinceMs: [],
    commits: [{ ...ENTRY, series }],
  };
  const diagnostics = { groups: [group], deliveries: [{ ...ENTRY, nodeId: 1, all }], owners: [] };
  const histories = runStepsSync(PartitionHistories.index(diagnostics as unknown as BrokerDiagnostics, TOPICS));
  expect(histories.of(group as unknown as GroupInfo)(ENTRY)?.consumer?.clientId).toBe(expected);
});
