/** Goal: a node takes the leader's endpoint from a response only if it can pass that endpoint on. */
import { expect, test } from 'vitest';
import { ErrorCode } from '../../../src/common/protocol/error-codes.ts';
import { handleCommonResponse } from '../../../src/server/raft/leader-discovery.ts';
import type { RaftCore } from '../../../src/server/raft/raft-core.ts';

const PORT_IN_VOTERS_RECORD = 9093;

test.each([
  [65_535, 65_535],
  [65_536, PORT_IN_VOTERS_RECORD],
  [0x7fffffff, PORT_IN_VOTERS_RECORD],
  [-1, PORT_IN_VOTERS_RECORD],
])('a leader that a response names with port %i is followed at port %i', (port, expected) => {
  const [name, host] = ['CONTROLLER', 'localhost'];
  const followed: unknown[] = [];
  const core = {
    state: { epoch: 1 },
    localKey: { id: 1 },
    options: { listenerName: name },
    controlState: { voters: { endpoints: () => [{ name, host, port: PORT_IN_VOTERS_RECORD }] } },
    canReach: () => true,
    becomeFollower: (...args: unknown[]) => followed.push(args),
  } as unknown as RaftCore;
  const nodeEndpoints = [{ nodeId: 2, host, port }];
  handleCommonResponse(core, { errorCode: ErrorCode.FENCED_LEADER_EPOCH, leaderId: 2, leaderEpoch: 5, nodeEndpoints });
  expect(followed).toEqual([[5, 2, [{ name, host, port: expected }]]]);
});
