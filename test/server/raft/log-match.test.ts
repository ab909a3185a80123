/** Goal: the check of a broker's metadata log at its start finds another cluster's log, and never fails a healthy broker. */
import { expect, test } from 'vitest';
import { ErrorCode } from '../../../src/common/protocol/error-codes.ts';
import type { FetchResponse } from '../../../src/common/protocol/messages/01-fetch.ts';
import type { RaftCore } from '../../../src/server/raft/raft-core.ts';
import { LogMatchCheck } from '../../../src/server/raft/replication/log-match.ts';
import { VoterSet } from '../../../src/server/raft/voters/voter-set.ts';
import { Quorum, type SimulatedNode } from './harness.ts';

const BROKER = 9;

function snapshot({ raft, listener }: SimulatedNode): void {
  const id = { offset: listener.nextOffset, epoch: listener.lastEpoch };
  raft?.createSnapshot(id, listener.lastTimestamp, listener.snapshotValues());
}

const CASES = [0, 1, 2].flatMap((count) => [[], [BROKER], [1, 2, 3, BROKER]].map((ids) => [count, ids] as const));

test.each(CASES)('a broker with %i uncommitted batches follows a new leader, with snapshots on %j', (count, ids) => {
  const quorum = new Quorum({ seed: 1, voters: 3 });
  const broker = quorum.addNode(BROKER, false);
  const append = (text: string): void => {
    quorum.append(text);
    quorum.clock.runFor(700);
  };
  quorum.startAll();
  const old = quorum.awaitLeader().id;
  append('first');
  quorum.clock.runFor(3000);
  for (const id of ids) snapshot(quorum.node(id));
  quorum.network.partition(
    [old, BROKER],
    [1, 2, 3].filter((id) => id !== old),
  );
  for (let i = 0; i < count; i++) append('uncommitted');
  for (const id of [old, BROKER]) quorum.kill(id);
  quorum.network.heal();
  quorum.awaitLeader();
  append('second');
  for (const id of [old, BROKER]) quorum.start(id);
  quorum.clock.runFor(10_000);
  expect([quorum.fatal, [...broker.listener.values.values()]]).toEqual([[], ['first', 'second']]);
});

test('a broker fails when the same offset and epoch have other records', () => {
  const quorum = new Quorum({ seed: 1, voters: 1, kraftVersion: 0 });
  quorum.addNode(BROKER, false);
  for (const text of ['old', 'new']) {
    quorum.replaceDisk(1);
    quorum.start(1);
    quorum.awaitLeader();
    quorum.append(text);
    quorum.clock.runFor(100);
    quorum.start(BROKER);
    quorum.clock.runFor(3000);
    for (const { id } of quorum.liveNodes) quorum.kill(id);
  }
  expect(quorum.fatal.map(String)).toEqual([expect.stringContaining('does not match')]);
});

/** A broker has records of epoch 3, and knows the leader of epoch 5. Some of three voters respond with an older epoch. */
function respond(isReconfigurable: boolean, ports: number[], leaderEpoch: number, leaderId = 1): void {
  const host = 'localhost';
  const voters = VoterSet.fromStatic(
    [1, 2, 3].map((id) => ({ id, host, port: id })),
    'CONTROLLER',
  );
  const core = {
    log: { lastEpoch: 3 },
    state: { epoch: 5, leaderId: 3 },
    controlState: { voters, isReconfigurable },
    options: {},
  };
  const match = new LogMatchCheck(core as RaftCore);
  const partitions = [{ errorCode: ErrorCode.UNKNOWN_LEADER_EPOCH, currentLeader: { leaderId, leaderEpoch } }];
  for (const port of ports)
    match.checkEpoch({ id: port, host, port }, { responses: [{ partitions }] } as unknown as FetchResponse);
}

test('only a majority that follows an older leader proves a lost log', () => {
  expect(() => respond(false, [1, 2], 4)).toThrow('does not match');
  expect(() => respond(false, [1, 1], 4)).not.toThrow();
  expect(() => respond(false, [1, 2], 4, -1)).not.toThrow();
});

test('in a dynamic quorum, voters that the broker does not know may have elected its leader', () => {
  expect(() => respond(true, [1, 2], 3)).not.toThrow();
  expect(() => respond(true, [1, 2], 2)).toThrow('does not match');
});

test("a majority that follows another leader in the broker's epoch proves a lost log", () => {
  expect(() => respond(true, [1, 2], 5, 1)).toThrow('does not match');
  expect(() => respond(true, [1, 1], 5, 1)).not.toThrow();
  expect(() => respond(true, [1, 2], 5, 3)).not.toThrow();
  expect(() => respond(true, [1, 2], 6, 1)).not.toThrow();
});
