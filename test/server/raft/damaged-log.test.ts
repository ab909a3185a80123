/**
 * Goal: the quorum loses nothing when the metadata log of one voter is damaged. The voter gets its lost records again from
 * a leader. Until then it votes for no candidate that lacks them.
 */
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { seedsOf } from '../../support/seeds.ts';
import { CLUSTER_ID, DIRECTORY, Quorum, type SimulatedNode } from './harness.ts';
import { deliverOverWire } from './wire.ts';

const LOG = join(DIRECTORY, '00000000000000000000.log');

/** Returns three stopped voters. Only the leader and one follower have the committed record 'a'. */
function stoppedQuorum(seed: number, config = {}) {
  const quorum = new Quorum({ seed, voters: 3, config });
  quorum.startAll();
  const leader = quorum.awaitLeader();
  quorum.append('before');
  quorum.clock.runFor(1000);
  const [follower, absent] = quorum.liveNodes.filter((node) => node !== leader);
  if (follower === undefined || absent === undefined) throw new Error('two followers');
  quorum.kill(absent.id);
  quorum.append('a');
  quorum.clock.runFor(1000);
  expect([...leader.listener.values.values()]).toContain('a');
  quorum.kill(leader.id);
  quorum.kill(follower.id);
  return { quorum, leader, follower, absent };
}

function cutEnd({ disk }: SimulatedNode): void {
  const bytes = disk.readFile(LOG);
  disk.writeFileAtomically(LOG, bytes.subarray(0, bytes.length - 1));
}

function flipInTheMiddle({ disk }: SimulatedNode): void {
  const bytes = disk.readFile(LOG);
  bytes.writeUInt8(bytes.readUInt8(bytes.length >> 1) ^ 1, bytes.length >> 1);
  disk.writeFileAtomically(LOG, bytes);
}

function removeWithEpochs({ disk }: SimulatedNode): void {
  for (const path of [LOG, join(DIRECTORY, 'leader-epoch-checkpoint')]) disk.remove(path);
}

/** The node then knows no voters either. */
function removeAllFiles({ disk }: SimulatedNode): void {
  for (const name of disk.list(DIRECTORY)) disk.remove(join(DIRECTORY, name));
}

function appendUncommitted(quorum: Quorum): void {
  for (let i = 0; i < 9; i++) {
    quorum.append(`uncommitted ${i}`);
    quorum.clock.runFor(30);
  }
}

const valuesOf = (node: SimulatedNode): string[] => [...node.listener.values.values()];

describe.each([
  ['whose end was cut off', cutEnd],
  ['with a flipped bit in the middle', flipInTheMiddle],
  ['that is gone with its leader epochs', removeWithEpochs],
  ['that is gone with its snapshots', removeAllFiles],
])('a voter’s log %s', (_what, damage) => {
  test('is repaired from the leader, and the voter may vote for that leader', () => {
    for (const seed of seedsOf(1, 10)) {
      const { quorum, leader, follower } = stoppedQuorum(seed);
      damage(follower);
      quorum.start(leader.id);
      quorum.start(follower.id);
      expect(quorum.awaitLeader().id).toBe(leader.id);
      quorum.clock.runFor(2000);
      expect(valuesOf(follower)).toEqual(['before', 'a']);
      expect(quorum.fatal).toEqual([]);
    }
  });

  test.each([0, 1])('lets no node become leader that lacks acknowledged records, after %i restarts', (restarts) => {
    for (const seed of seedsOf(1, 10)) {
      const { quorum, leader, follower, absent } = stoppedQuorum(seed);
      damage(follower);
      for (let i = 0; i < restarts; i++) {
        quorum.start(follower.id);
        quorum.kill(follower.id);
      }
      quorum.start(follower.id);
      quorum.start(absent.id);
      quorum.clock.runFor(20_000);
      expect(quorum.leader).toBeUndefined();
      quorum.start(leader.id);
      expect(quorum.awaitLeader().id).toBe(leader.id);
      quorum.clock.runFor(2000);
      expect([follower, absent].map(valuesOf)).toEqual([
        ['before', 'a'],
        ['before', 'a'],
      ]);
    }
  });
});

test('two static voters elect a leader after one of them has lost a log that ended with uncommitted records', () => {
  for (const seed of seedsOf(1, 5)) {
    const quorum = new Quorum({ seed, voters: 2, kraftVersion: 0 });
    quorum.startAll();
    const leader = quorum.awaitLeader();
    quorum.append('a');
    quorum.clock.runFor(1000);
    const follower = quorum.liveNodes.find((node) => node !== leader);
    if (follower === undefined) throw new Error('one follower');
    quorum.kill(follower.id);
    appendUncommitted(quorum);
    quorum.kill(leader.id);
    removeWithEpochs(leader);
    quorum.startAll();
    expect(quorum.awaitLeader().id).toBe(follower.id);
    quorum.clock.runFor(2000);
    expect([leader, follower].map(valuesOf)).toEqual([['a'], ['a']]);
    expect(quorum.fatal).toEqual([]);
  }
});

test('four voters elect no leader that lacks records which two of them have lost', () => {
  const quorum = new Quorum({ seed: 1, voters: 4 });
  quorum.startAll();
  const leader = quorum.awaitLeader();
  quorum.clock.runFor(1000);
  const [absent, ...followers] = quorum.liveNodes.filter((node) => node !== leader);
  if (absent === undefined) throw new Error('three followers');
  quorum.kill(absent.id);
  quorum.append('a');
  quorum.clock.runFor(1000);
  for (const { id } of quorum.liveNodes) quorum.kill(id);
  for (const follower of followers) removeWithEpochs(follower);
  for (const { id } of [absent, ...followers]) quorum.start(id);
  quorum.clock.runFor(20_000);
  expect(quorum.leader).toBeUndefined();
  quorum.start(leader.id);
  expect(quorum.awaitLeader().id).toBe(leader.id);
  quorum.clock.runFor(2000);
  expect([absent, ...followers].map(valuesOf)).toEqual([['a'], ['a'], ['a']]);
});

test('among intact logs, a later epoch wins against a longer log', () => {
  for (const seed of seedsOf(1, 5)) {
    const quorum = new Quorum({ seed, voters: 3 });
    quorum.startAll();
    const former = quorum.awaitLeader();
    quorum.clock.runFor(1000);
    const others = quorum.liveNodes.filter((node) => node !== former);
    for (const { id } of others) quorum.kill(id);
    appendUncommitted(quorum);
    quorum.kill(former.id);
    for (const { id } of others) quorum.start(id);
    const later = quorum.awaitLeader();
    quorum.append('a');
    quorum.clock.runFor(1000);
    for (const { id } of others) quorum.kill(id);
    for (const { id } of [former, later]) quorum.start(id);
    expect(quorum.awaitLeader().id).toBe(later.id);
    quorum.clock.runFor(2000);
    expect([former, later].map(valuesOf)).toEqual([['a'], ['a']]);
  }
});

test('a voter that has fetched only a part of its lost records again elects no leader that lacks the rest', () => {
  const { quorum, leader, follower, absent } = stoppedQuorum(1, { fetchMaxBytes: 1 });
  removeWithEpochs(follower);
  for (const { id } of [leader, follower]) quorum.start(id);
  expect(quorum.clock.runUntil(() => (follower.raft?.logEnd.offset ?? 0) > 0, 20_000)).toBe(true);
  quorum.kill(leader.id);
  quorum.network.setDown(leader.id);
  quorum.start(absent.id);
  quorum.clock.runFor(20_000);
  expect(quorum.leader).toBeUndefined();
  quorum.start(leader.id);
  quorum.awaitLeader();
  quorum.clock.runFor(2000);
  expect(valuesOf(absent)).toEqual(['before', 'a']);
});

test('a voter whose lost records were uncommitted votes again when it has caught up with a leader', () => {
  const quorum = new Quorum({ seed: 1, voters: 3 });
  quorum.startAll();
  const former = quorum.awaitLeader();
  quorum.append('a');
  quorum.clock.runFor(1000);
  const others = quorum.liveNodes.filter((node) => node !== former);
  for (const { id } of others) quorum.kill(id);
  appendUncommitted(quorum);
  quorum.kill(former.id);
  removeWithEpochs(former);
  quorum.startAll();
  const later = quorum.awaitLeader();
  quorum.clock.runFor(2000);
  quorum.kill(later.id);
  quorum.awaitLeader();
  quorum.clock.runFor(2000);
  expect(quorum.liveNodes.map(valuesOf)).toEqual([['a'], ['a']]);
});

test('a voter that has lost the record of a third voter does not vote as one of two', () => {
  const quorum = new Quorum({ seed: 1, voters: 2 });
  quorum.startAll();
  const leader = quorum.awaitLeader();
  const follower = quorum.node(3 - leader.id);
  const { directoryId } = quorum.addNode(3, true);
  quorum.start(3);
  quorum.clock.runFor(2000);
  if (leader.raft === undefined) throw new Error('the leader runs');
  const request = { voterId: 3, voterDirectoryId: directoryId, listeners: [quorum.endpointOf(3)] };
  const responses: unknown[] = [];
  deliverOverWire(leader.raft, 'AddRaftVoter', { clusterId: CLUSTER_ID, timeoutMs: 1000, ...request }, (response) =>
    responses.push(response),
  );
  quorum.clock.runFor(2000);
  expect(responses).toMatchObject([{ errorCode: 0 }]);
  quorum.kill(3);
  quorum.append('a');
  quorum.clock.runFor(1000);
  for (const { id } of [leader, follower]) quorum.kill(id);
  removeWithEpochs(follower);
  for (const id of [follower.id, 3]) quorum.start(id);
  quorum.clock.runFor(20_000);
  expect(quorum.leader).toBeUndefined();
});

test('a voter that becomes leader no longer waits for its lost, uncommitted records', () => {
  const quorum = new Quorum({ seed: 1, voters: 3 });
  quorum.startAll();
  const leader = quorum.awaitLeader();
  quorum.clock.runFor(1000);
  for (const { id } of quorum.liveNodes) if (id !== leader.id) quorum.kill(id);
  quorum.append('kept');
  quorum.clock.runFor(30);
  const kept = Buffer.from(leader.disk.readFile(LOG));
  appendUncommitted(quorum);
  quorum.kill(leader.id);
  const lostEndOffset = leader.recoveryPoint;
  leader.disk.writeFileAtomically(LOG, kept);
  quorum.startAll();
  expect(quorum.awaitLeader().id).toBe(leader.id);
  quorum.clock.runFor(2000);
  expect(leader.raft?.recoveryPoint).toBeLessThan(lostEndOffset);
});

test('two dynamic voters elect a leader when the recovery point of a lost, uncommitted tail is removed', () => {
  const quorum = new Quorum({ seed: 1, voters: 2 });
  quorum.startAll();
  const leader = quorum.awaitLeader();
  quorum.append('a');
  quorum.clock.runFor(1000);
  quorum.kill(3 - leader.id);
  appendUncommitted(quorum);
  quorum.kill(leader.id);
  removeWithEpochs(leader);
  quorum.startAll();
  quorum.clock.runFor(10_000);
  expect(quorum.leader).toBeUndefined();
  quorum.kill(leader.id);
  leader.recoveryPoint = 0;
  quorum.start(leader.id);
  quorum.awaitLeader();
  quorum.clock.runFor(2000);
  expect(quorum.liveNodes.map(valuesOf)).toEqual([['a'], ['a']]);
});
