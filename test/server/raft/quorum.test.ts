import { describe, expect, test } from 'vitest';
import { ErrorCode } from '../../../src/common/protocol/error-codes.ts';
import type { FetchRequest } from '../../../src/common/protocol/messages/01-fetch.ts';
import { seedsOf } from '../../support/seeds.ts';
import { CLUSTER_ID, DIRECTORY, Quorum, type QuorumOptions, type SimulatedNode } from './harness.ts';
import { batchesOnDisk } from './invariants.ts';
import { deliverOverWire, type WireApis } from './wire.ts';

const METADATA_TOPIC_ID = 'AAAAAAAAAAAAAAAAAAAAAQ';

function startedQuorum(options: Partial<QuorumOptions> = {}) {
  const quorum = new Quorum({ seed: 7, voters: 3, ...options });
  quorum.startAll();
  const leader = quorum.awaitLeader();
  quorum.clock.runFor(50);
  return { quorum, leader, followers: quorum.liveNodes.filter((node) => node !== leader) };
}

function send<A extends keyof WireApis>(node: SimulatedNode, api: A, request: WireApis[A]['request']) {
  const responses: WireApis[A]['response'][] = [];
  if (node.raft === undefined) throw new Error(`node ${node.id} is down`);
  deliverOverWire(node.raft, api, request, (response) => responses.push(response));
  return responses;
}

function first<T>(of: readonly T[]): T {
  const [one] = of;
  if (one === undefined) throw new Error('there is none');
  return one;
}

function fetchOf(node: SimulatedNode, fields: Partial<FetchRequest['topics'][number]['partitions'][number]> = {}) {
  return {
    clusterId: CLUSTER_ID,
    replicaState: { replicaId: node.id },
    maxWaitMs: 500,
    topics: [
      {
        topicId: METADATA_TOPIC_ID,
        partitions: [{ partition: 0, lastFetchedEpoch: 0, replicaDirectoryId: node.directoryId, ...fields }],
      },
    ],
  };
}

describe('three voters', () => {
  // Goal: the first election ends within the largest election timeout, and all nodes follow the leader.
  test('elect a leader that the others follow', () => {
    const quorum = new Quorum({ seed: 3, voters: 3 });
    quorum.startAll();
    const leader = quorum.awaitLeader(2500);
    quorum.clock.runFor(20);
    for (const node of quorum.liveNodes) {
      expect(node.raft?.leaderAndEpoch).toEqual({ leaderId: leader.id, epoch: 1 });
      expect(node.raft?.leaderEndpoint).toEqual({ id: leader.id, host: 'localhost', port: leader.port });
      expect(node.raft?.highWatermark).toBe(3);
    }
  });

  // Goal: a cluster is ready soon after its processes start. No node waits for a leader that cannot exist yet.
  test('that start together have a leader within an election timeout', () => {
    for (const seed of seedsOf(1, 30)) {
      const quorum = new Quorum({ seed, voters: 3 });
      for (let start = 0; start < 2; start++) {
        const startedAtMs = quorum.clock.monotonicMs();
        quorum.startAll();
        quorum.awaitLeader();
        // Most elections end sooner, but two candidates at the same time may need another round.
        expect(quorum.clock.monotonicMs() - startedAtMs).toBeLessThan(1.1 * quorum.config.electionTimeoutMs);
        for (const { id } of quorum.liveNodes) quorum.kill(id);
      }
    }
  });

  // Goal: the followers of a killed leader lose their patience at the same moment, and must not split the vote.
  test('elect the successor of a killed leader in one round', () => {
    for (const seed of seedsOf(1, 30)) {
      const { quorum, leader } = startedQuorum({ seed });
      quorum.append('both followers fetch this at the same time');
      quorum.clock.runFor(100);
      const epoch = quorum.raft(leader.id).leaderAndEpoch.epoch;
      quorum.kill(leader.id);
      const successor = quorum.awaitLeader();
      expect(quorum.raft(successor.id).leaderAndEpoch.epoch, `seed ${seed}`).toBe(epoch + 1);
    }
  });

  // Goal: a restarted node soon stands for election, but it does not replace a working leader, even one it has forgotten.
  test('keep their leader when one of them restarts', () => {
    for (const seed of seedsOf(1, 30)) {
      const { quorum, leader, followers } = startedQuorum({ seed });
      const { epoch } = quorum.raft(leader.id).leaderAndEpoch;
      for (const { id } of followers) {
        quorum.kill(id);
        for (const name of ['quorum-state', 'quorum-state.copy']) quorum.node(id).disk.remove(`${DIRECTORY}/${name}`);
        quorum.start(id);
        quorum.clock.runFor(3000);
      }
      for (const { id } of quorum.liveNodes) {
        expect(quorum.raft(id).leaderAndEpoch).toEqual({ leaderId: leader.id, epoch });
      }
    }
  });

  test('deliver a record to every state machine without waiting for a timer', () => {
    const { quorum, followers } = startedQuorum();
    const offset = quorum.append('a');
    quorum.clock.runFor(40);
    for (const node of [...followers, ...quorum.liveNodes]) expect(node.listener.values.get(offset ?? -1)).toBe('a');
  });

  test('commit records when one of them is down, but not when two are down', () => {
    const { quorum, leader, followers } = startedQuorum();
    const [one, two] = followers;
    if (one === undefined || two === undefined) throw new Error('two followers');
    quorum.kill(one.id);
    quorum.append('a');
    quorum.clock.runFor(50);
    expect([...leader.listener.values.values()]).toEqual(['a']);
    quorum.kill(two.id);
    quorum.append('b');
    quorum.clock.runFor(1000);
    expect([...leader.listener.values.values()]).toEqual(['a']);
  });

  test('do not count the records of a follower before they are on its disk', () => {
    const { quorum, leader, followers } = startedQuorum();
    const before = leader.raft?.highWatermark;
    quorum.append('a');
    // The records are on the network or in page caches. A follower cannot sync them and fetch again in so short a time.
    quorum.clock.runFor(0.05);
    expect(leader.raft?.highWatermark).toBe(before);
    for (const node of followers) quorum.crash(node.id);
    quorum.crash(leader.id);
    quorum.startAll();
    quorum.awaitLeader();
    quorum.clock.runFor(100);
    expect(quorum.liveNodes.map((node) => node.listener.values.size)).toEqual([0, 0, 0]);
  });

  test('elect another leader after the fetch timeout when the leader dies', () => {
    const { quorum, leader } = startedQuorum();
    quorum.append('a');
    quorum.clock.runFor(50);
    quorum.crash(leader.id);
    const next = quorum.awaitLeader(6000);
    expect(next.id).not.toBe(leader.id);
    expect(next.raft?.leaderAndEpoch.epoch).toBeGreaterThan(1);
    expect([...next.listener.values.values()]).toEqual(['a']);
  });

  test('elect another leader at once when the leader closes', () => {
    const { quorum, leader } = startedQuorum();
    const startMs = quorum.clock.monotonicMs();
    let isClosed = false;
    leader.raft?.close(5000, () => {
      isClosed = true;
      quorum.kill(leader.id);
    });
    expect(isClosed).toBe(false);
    const isHandedOver = (): boolean => isClosed && quorum.leader !== undefined && quorum.leader.id !== leader.id;
    expect(quorum.clock.runUntil(isHandedOver, 1500)).toBe(true);
    expect(quorum.clock.monotonicMs() - startMs).toBeLessThan(1100);
  });

  test('lose their leader when it cannot reach a majority, because it resigns', () => {
    const { quorum, leader } = startedQuorum();
    quorum.network.isolate(leader.id, quorum.nodes.keys());
    quorum.clock.runFor(2900);
    expect(leader.raft?.isLeader).toBe(true);
    quorum.clock.runFor(700);
    expect(leader.raft?.isLeader).toBe(false);
    expect(() => leader.raft?.append(1, [Buffer.from('a')])).toThrow(/does not lead/);
  });

  test('keep their leader when an isolated node comes back', () => {
    const { quorum, leader, followers } = startedQuorum();
    const cutOff = first(followers);
    quorum.network.isolate(cutOff.id, quorum.nodes.keys());
    quorum.clock.runFor(20_000);
    quorum.network.heal();
    quorum.clock.runFor(5000);
    expect(leader.raft?.leaderAndEpoch).toEqual({ leaderId: leader.id, epoch: 1 });
    expect(cutOff.raft?.leaderAndEpoch).toEqual({ leaderId: leader.id, epoch: 1 });
  });

  test('discard the records that only an old leader had', () => {
    const { quorum, leader } = startedQuorum();
    quorum.network.isolate(leader.id, quorum.nodes.keys());
    quorum.append('lost');
    quorum.clock.runFor(500);
    const next = quorum.clock.runUntil(() => quorum.leader !== undefined && quorum.leader.id !== leader.id, 20_000);
    expect(next).toBe(true);
    quorum.append('kept');
    quorum.network.heal();
    quorum.clock.runFor(10_000);
    const shown = quorum.liveNodes.map((node) => [...node.listener.values.values()]);
    expect(shown).toEqual([['kept'], ['kept'], ['kept']]);
    const [one, ...others] = quorum.liveNodes.map((node) => [...batchesOnDisk(node).values()].map(String));
    for (const other of others) expect(other).toEqual(one);
  });

  test('tell a restarted voter who the leader is', () => {
    const { quorum, leader, followers } = startedQuorum();
    const { id } = first(followers);
    quorum.kill(id);
    quorum.append('a');
    quorum.clock.runFor(3000);
    const raft = quorum.start(id);
    quorum.clock.runFor(200);
    expect(raft.leaderAndEpoch).toEqual({ leaderId: leader.id, epoch: 1 });
    expect([...quorum.node(id).listener.values.values()]).toEqual(['a']);
  });

  test('contradict a leader that has lost its disk, which logs that once', () => {
    const messages: string[] = [];
    const { quorum, leader } = startedQuorum({ logger: (_, message) => messages.push(message) });
    quorum.kill(leader.id);
    quorum.replaceDisk(leader.id);
    quorum.start(leader.id);
    quorum.clock.runFor(1000);
    expect(messages.filter((message) => message.includes('a peer names node'))).toHaveLength(1);
  });

  // Goal: nodes without a leader do not waste processor time by asking each other for the leader.
  test('look for a leader no more often than the retry back-off allows', () => {
    const quorum = new Quorum({ seed: 3, voters: 3, config: { electionTimeoutMs: 10_000 } });
    let fetchCount = 0;
    quorum.distort = (api, response) => {
      if (api === 'Fetch') fetchCount++;
      return response;
    };
    quorum.startAll();
    quorum.clock.runFor(1000);
    expect(quorum.leader).toBeUndefined();
    const { retryBackoffMs } = quorum.config;
    // Each of the three nodes asks three addresses.
    expect(fetchCount).toBeGreaterThan(3);
    expect(fetchCount).toBeLessThanOrEqual((9 * 1000) / retryBackoffMs + 9);
  });

  // Found by the whole-cluster simulation (seed 574): a timer threw the error, and the stop never ended.
  test('stop although the disk fails while they wait for a successor', () => {
    const { quorum, leader, followers } = startedQuorum();
    for (const { id } of followers) quorum.kill(id);
    quorum.append('a');
    quorum.clock.runFor(50);
    let isClosed = false;
    leader.raft?.close(500, () => {
      isClosed = true;
    });
    leader.disk.dieWithin(1, () => {});
    expect(isClosed).toBe(false);
    quorum.clock.runFor(1000);
    expect(isClosed).toBe(true);
  });

  test('also work as a static quorum (kraft.version 0)', () => {
    const { quorum } = startedQuorum({ kraftVersion: 0 });
    quorum.append('a');
    quorum.clock.runFor(50);
    for (const node of quorum.liveNodes) {
      expect([...node.listener.values.values()]).toEqual(['a']);
      expect(node.raft?.status.kraftVersion).toBe(0);
    }
  });
});

// Goal: nodes that are not voters get all committed records, but have no part in elections and majorities.
describe('an observer', () => {
  // Goal: a broker finds the next active controller before its session expires, although the frozen one is among its
  // bootstrap servers and still accepts connections.
  test('loses only one request timeout when the leader freezes, not one per request to it', () => {
    for (const seed of seedsOf(1, 20)) {
      const { quorum, leader } = startedQuorum({ seed, config: { electionTimeoutMs: 200 } });
      const observer = quorum.addNode(9, false);
      quorum.start(9);
      quorum.clock.runFor(1000);
      expect(observer.raft?.leaderAndEpoch.leaderId).toBe(leader.id);
      quorum.network.isolate(leader.id, quorum.nodes.keys());
      const hasFound = (): boolean => (observer.raft?.leaderAndEpoch.epoch ?? 0) > 1;
      // The limit covers the fetch timeout, the election, and one request that may be under way to the frozen node.
      expect(quorum.clock.runUntil(hasFound, 4500), `seed ${seed}`).toBe(true);
    }
  });

  test('finds the leader through the bootstrap servers and gets the committed records', () => {
    const { quorum, leader } = startedQuorum();
    quorum.append('a');
    const observer = quorum.addNode(9, false);
    const raft = quorum.start(9);
    expect(quorum.clock.runUntil(() => observer.listener.values.size === 1, 2000)).toBe(true);
    expect(raft.status).toMatchObject({ state: 'Follower', isVoter: false, kraftVersion: 1 });
    expect(raft.leaderAndEpoch.leaderId).toBe(leader.id);
    const described = first(send(leader, 'DescribeQuorum', describeRequest())).topics[0]?.partitions[0];
    expect(described?.observers.map((one) => one.replicaId)).toEqual([9]);
    expect(described?.currentVoters.map((one) => one.replicaId)).toEqual([1, 2, 3]);
  });

  test('never stands for election', () => {
    const { quorum } = startedQuorum();
    quorum.addNode(9, false);
    quorum.start(9);
    quorum.clock.runFor(1000);
    for (const id of [1, 2, 3]) quorum.kill(id);
    quorum.clock.runFor(20_000);
    expect(quorum.raft(9).leaderAndEpoch.epoch).toBe(1);
    expect(quorum.raft(9).status.state).toBe('Follower');
  });

  test('with an empty log starts from a snapshot, which it fetches in parts', () => {
    const { quorum, leader } = startedQuorum({ config: { fetchSnapshotMaxBytes: 50 } });
    for (let i = 0; i < 20; i++) quorum.append(`value ${i}`);
    quorum.clock.runFor(100);
    const { listener, raft } = leader;
    raft?.createSnapshot(
      { offset: listener.nextOffset, epoch: listener.lastEpoch },
      listener.lastTimestamp,
      listener.snapshotValues(),
    );
    quorum.append('after');
    const observer = quorum.addNode(9, false);
    quorum.start(9);
    quorum.clock.runFor(2000);
    expect(observer.listener.snapshots).toHaveLength(1);
    expect([...observer.listener.values.values()]).toEqual([...leader.listener.values.values()]);
    expect(quorum.raft(9).status).toMatchObject({ logStartOffset: 23, kraftVersion: 1 });
    expect(quorum.raft(9).status.voters.map((voter) => voter.id)).toEqual([1, 2, 3]);
    quorum.kill(9);
    quorum.start(9);
    quorum.clock.runFor(1000);
    expect([...quorum.node(9).listener.values.values()]).toEqual([...leader.listener.values.values()]);
  });
});

function describeRequest() {
  return { topics: [{ topicName: '__cluster_metadata', partitions: [{ partitionIndex: 0 }] }] };
}

// Goal: the leader responds to followers as Kafka's leader does, so that Kafka nodes can follow it.
describe('a fetch of the metadata topic', () => {
  test('is answered at once for an outdated high watermark, else with new records or after the wait time', () => {
    const { quorum, leader } = startedQuorum();
    const observer = quorum.addNode(9, false);
    const at = { currentLeaderEpoch: 1, fetchOffset: 3, lastFetchedEpoch: 1 };
    const news = first(send(leader, 'Fetch', fetchOf(observer, { ...at, highWatermark: -1 })));
    expect(news.responses[0]?.partitions[0]).toMatchObject({ errorCode: 0, highWatermark: 3 });
    const parked = send(leader, 'Fetch', fetchOf(observer, { ...at, highWatermark: 3 }));
    quorum.clock.runFor(499);
    expect(parked).toHaveLength(0);
    quorum.clock.runFor(2);
    expect(first(parked).responses[0]?.partitions[0]?.records).toHaveLength(0);
    const woken = send(leader, 'Fetch', fetchOf(observer, { ...at, highWatermark: 3 }));
    quorum.append('a');
    expect(first(woken).responses[0]?.partitions[0]?.records?.length).toBeGreaterThan(0);
  });

  test('returns the leader and its address when another node was asked, or the epoch is wrong', () => {
    const { leader, followers, quorum } = startedQuorum();
    const observer = quorum.addNode(9, false);
    const where = [{ nodeId: leader.id, host: 'localhost', port: leader.port, rack: null }];
    const cases: [SimulatedNode, number, number][] = [
      [first(followers), 1, ErrorCode.NOT_LEADER_OR_FOLLOWER],
      [first(followers), 0, ErrorCode.FENCED_LEADER_EPOCH],
      [leader, 0, ErrorCode.FENCED_LEADER_EPOCH],
      [leader, 2, ErrorCode.UNKNOWN_LEADER_EPOCH],
    ];
    for (const [node, currentLeaderEpoch, errorCode] of cases) {
      const response = first(send(node, 'Fetch', fetchOf(observer, { currentLeaderEpoch })));
      expect(response.responses[0]?.partitions[0]).toMatchObject({
        errorCode,
        currentLeader: { leaderId: leader.id, leaderEpoch: 1 },
      });
      expect(response.nodeEndpoints).toMatchObject(where);
    }
  });

  test('returns the offset where the logs diverge', () => {
    const { leader, quorum } = startedQuorum();
    const observer = quorum.addNode(9, false);
    const beyond = fetchOf(observer, { currentLeaderEpoch: 1, fetchOffset: 10, lastFetchedEpoch: 1 });
    expect(first(send(leader, 'Fetch', beyond)).responses[0]?.partitions[0]?.divergingEpoch).toMatchObject({
      epoch: 1,
      endOffset: 3,
    });
  });

  test('is rejected when a field is invalid', () => {
    const { leader, quorum } = startedQuorum();
    const observer = quorum.addNode(9, false);
    const wrongCluster = { ...fetchOf(observer), clusterId: 'other' };
    expect(first(send(leader, 'Fetch', wrongCluster)).errorCode).toBe(ErrorCode.INCONSISTENT_CLUSTER_ID);
    const otherTopic = { ...fetchOf(observer), topics: [{ topicId: CLUSTER_ID, partitions: [{ partition: 0 }] }] };
    expect(first(send(leader, 'Fetch', otherTopic)).errorCode).toBe(ErrorCode.INVALID_REQUEST);
    for (const fields of [{ fetchOffset: -1 }, { lastFetchedEpoch: -1 }, { lastFetchedEpoch: 2 }]) {
      const response = first(send(leader, 'Fetch', fetchOf(observer, { currentLeaderEpoch: 1, ...fields })));
      expect(response.responses[0]?.partitions[0]?.errorCode).toBe(ErrorCode.INVALID_REQUEST);
    }
  });

  test('fails when the leader resigns while the fetch waits', () => {
    const { leader, quorum } = startedQuorum();
    const observer = quorum.addNode(9, false);
    const at = { currentLeaderEpoch: 1, fetchOffset: 3, lastFetchedEpoch: 1, highWatermark: 3 };
    const parked = send(leader, 'Fetch', fetchOf(observer, at));
    leader.raft?.resign(1);
    expect(first(parked).responses[0]?.partitions[0]?.errorCode).toBe(ErrorCode.NOT_LEADER_OR_FOLLOWER);
  });
});

describe('a vote request', () => {
  const vote = (node: SimulatedNode, fields: object = {}, request: object = {}) =>
    first(
      send(node, 'Vote', {
        clusterId: CLUSTER_ID,
        voterId: node.id,
        topics: [
          {
            topicName: '__cluster_metadata',
            partitions: [
              {
                partitionIndex: 0,
                replicaEpoch: 5,
                replicaId: 9,
                replicaDirectoryId: CLUSTER_ID,
                voterDirectoryId: node.directoryId,
                lastOffsetEpoch: 1,
                lastOffset: 100,
                ...fields,
              },
            ],
          },
        ],
        ...request,
      }),
    );
  const errorOf = (response: ReturnType<typeof vote>): number | undefined =>
    response.topics[0]?.partitions[0]?.errorCode;

  test('is granted to one candidate per epoch, even after a crash', () => {
    const { quorum, followers } = startedQuorum();
    const node = first(followers);
    expect(vote(node).topics[0]?.partitions[0]).toMatchObject({ voteGranted: true, leaderEpoch: 5, leaderId: -1 });
    expect(vote(node, { replicaId: 8 }).topics[0]?.partitions[0]?.voteGranted).toBe(false);
    quorum.crash(node.id);
    quorum.start(node.id);
    expect(vote(node, { replicaId: 8 }).topics[0]?.partitions[0]?.voteGranted).toBe(false);
    expect(vote(node).topics[0]?.partitions[0]?.voteGranted).toBe(true);
  });

  test('is rejected by a candidate, which voted for itself, even after a crash', () => {
    const quorum = new Quorum({ seed: 3, voters: 3 });
    quorum.startAll();
    const candidate = () => quorum.liveNodes.find((node) => node.raft?.status.state === 'Candidate');
    expect(quorum.clock.runUntil(() => candidate() !== undefined, 5000)).toBe(true);
    const node = first(quorum.liveNodes.filter((one) => one === candidate()));
    const epoch = node.raft?.leaderAndEpoch.epoch ?? 0;
    quorum.crash(node.id);
    quorum.start(node.id);
    expect(node.raft?.leaderAndEpoch.epoch).toBe(epoch);
    const fields = { replicaEpoch: epoch, lastOffsetEpoch: 0, lastOffset: 100 };
    expect(vote(node, fields).topics[0]?.partitions[0]).toMatchObject({ errorCode: 0, voteGranted: false });
  });

  test('is rejected when the log of the candidate lacks records', () => {
    const { followers } = startedQuorum();
    const node = first(followers);
    expect(vote(node, { lastOffset: 2 }).topics[0]?.partitions[0]).toMatchObject({ errorCode: 0, voteGranted: false });
  });

  test('is rejected when it is invalid, and then changes nothing', () => {
    const { followers } = startedQuorum();
    const node = first(followers);
    expect(vote(node, {}, { clusterId: 'other' }).errorCode).toBe(ErrorCode.INCONSISTENT_CLUSTER_ID);
    expect(vote(node, {}, { topics: [] }).errorCode).toBe(ErrorCode.INVALID_REQUEST);
    expect(errorOf(vote(node, { replicaEpoch: 0, lastOffsetEpoch: 0 }))).toBe(ErrorCode.INVALID_REQUEST);
    expect(errorOf(vote(node, { lastOffsetEpoch: 5 }))).toBe(ErrorCode.INVALID_REQUEST);
    expect(errorOf(vote(node, { lastOffsetEpoch: 6, preVote: true }))).toBe(ErrorCode.INVALID_REQUEST);
    expect(node.raft?.leaderAndEpoch.epoch).toBe(1);
    expect(errorOf(vote(node, { replicaId: -1 }))).toBe(ErrorCode.INVALID_REQUEST);
    expect(errorOf(vote(node, { replicaEpoch: 0, lastOffsetEpoch: 0, preVote: true }))).toBe(
      ErrorCode.FENCED_LEADER_EPOCH,
    );
    expect(errorOf(vote(node, { voterDirectoryId: CLUSTER_ID }))).toBe(ErrorCode.INVALID_VOTER_KEY);
  });

  test('is rejected when the candidate has the id of the receiver', () => {
    const { followers } = startedQuorum();
    const node = first(followers);
    expect(vote(node, { replicaId: node.id }).topics[0]?.partitions[0]?.voteGranted).toBe(false);
  });
});

describe('DescribeQuorum', () => {
  test('is answered only by the leader, and only for the metadata partition', () => {
    const { leader, followers, quorum } = startedQuorum();
    const response = first(send(leader, 'DescribeQuorum', describeRequest()));
    const partition = response.topics[0]?.partitions[0];
    expect(partition).toMatchObject({
      errorCode: 0,
      leaderId: leader.id,
      leaderEpoch: 1,
      highWatermark: 3,
      observers: [],
    });
    expect(partition?.currentVoters.map((one) => [one.replicaId, one.replicaDirectoryId, one.logEndOffset])).toEqual(
      [1, 2, 3].map((id) => [id, quorum.node(id).directoryId, 3]),
    );
    expect(response.nodes.map((one) => one.listeners)).toEqual([1, 2, 3].map((id) => [quorum.endpointOf(id)]));
    const elsewhere = first(send(first(followers), 'DescribeQuorum', describeRequest()));
    expect(elsewhere.topics[0]?.partitions[0]?.errorCode).toBe(ErrorCode.NOT_LEADER_OR_FOLLOWER);
    const other = { topics: [{ topicName: 'other', partitions: [{ partitionIndex: 0 }] }] };
    expect(first(send(leader, 'DescribeQuorum', other)).topics[0]?.partitions[0]?.errorCode).toBe(
      ErrorCode.UNKNOWN_TOPIC_OR_PARTITION,
    );
  });
});

test('a voter with another cluster id logs which data directory to delete', () => {
  const lines: string[] = [];
  const quorum = new Quorum({ seed: 7, voters: 3, logger: (_, line) => lines.push(line) });
  quorum.start(1);
  quorum.start(2, 'other');
  quorum.clock.runFor(5000);
  expect(lines.find((line) => line.includes('has cluster.id=other'))).toContain('stop it and delete /data, which');
});
