import {
  offsetFetchRequest,
  offsetFetchResponse,
} from '../../../../../src/common/protocol/messages/09-offset-fetch.ts';
import type { ActorContext } from '../actors.ts';
import { SimulatedClient } from '../simulated-client.ts';
import { ClassicMembership } from './classic-membership.ts';
import { ConsumerMembership } from './consumer-membership.ts';
import type { Application, Membership, Subscription } from './membership.ts';
import { Ownership } from './ownership.ts';
import { SESSION_TIMEOUT_MS } from './properties.ts';
import { byTopic, GroupTopics, type TopicPartition } from './topics.ts';

/**
 * A group of applications whose processes join, leave, crash, stall and restart, each time with either protocol. Subclasses
 * say what a member does between two polls.
 */
export abstract class GroupLoad {
  readonly context: ActorContext;
  readonly groupId: string;
  readonly topics: GroupTopics;
  readonly ownership: Ownership;
  readonly applications: Application[] = [];
  /** For everything that is not a member. */
  readonly client: SimulatedClient;
  commitCount = 0;
  /** True after the faults. Members then only follow the protocol. */
  isCalm = false;
  /** While true, all processes leave and none starts. */
  isSuspended = false;
  #isFinished = false;
  /** The share of the processes that use the classic protocol. */
  readonly #classicShare: number;
  /** Something happens to a member at one in this many polls. */
  readonly #pollsPerMishap: number;

  constructor(context: ActorContext, groupId: string, topics: readonly string[]) {
    this.context = context;
    this.groupId = groupId;
    this.topics = new GroupTopics(topics);
    this.ownership = new Ownership(context, groupId);
    this.client = new SimulatedClient(context.cluster, `${groupId}-admin`);
    this.#classicShare = this.client.pick([0, 0.5, 0.5, 0.7, 1]);
    this.#pollsPerMishap = this.client.pick([4, 8, 16]);
  }

  abstract start(): void;

  /** Runs the last checks, after {@link unfinished} has become empty. */
  protected abstract checkSettled(): Promise<void>;

  protected abstract newSubscription(): Subscription;

  /** Returns what a new process does after each poll. */
  protected abstract newWork(member: Membership): () => Promise<void>;

  get hosts(): string[] {
    return this.applications.map(({ name }) => name);
  }

  calmDown(): void {
    this.isCalm = true;
  }

  get unfinished(): string[] {
    const problem = this.ownership.waitsForClock ? undefined : this.ownership.unassigned(this.topics);
    return problem === undefined ? [] : [`${this.groupId}: ${problem}`];
  }

  finish(done: () => void): void {
    this.client.run(async () => {
      await this.checkSettled();
      this.#isFinished = true;
      done();
    });
  }

  protected startApplications(count: number): void {
    const { groupId, topics } = this;
    for (let i = 0; i < count; i++) {
      const name = `${groupId}-${i}`;
      const instanceId = this.client.oneIn(3) ? name : null;
      const subscription = this.newSubscription();
      const application = { groupId, name, instanceId, topics, subscription, revision: 0, rebalancedAt: -1 };
      this.applications.push(application);
      this.client.run(() => this.#supervise(application));
    }
  }

  async #supervise(application: Application): Promise<void> {
    const { cluster } = this.context;
    while (!this.#isFinished) {
      await this.client.sleep(cluster.random.int(this.client.pick([50, 500, 2000])));
      // After the faults a process starts only in an empty group, because a full one would reject it for ever.
      if (this.isSuspended || (this.isCalm && this.ownership.members.size > 0)) continue;
      const client = new SimulatedClient(cluster, application.name);
      const Protocol = cluster.random.float() < this.#classicShare ? ClassicMembership : ConsumerMembership;
      await new Promise<void>((restart) =>
        client.run(() => this.#runProcess(new Protocol(application, client), restart).then(restart)),
      );
    }
  }

  /** @param restart starts the next process, although this one may go on */
  async #runProcess(member: Membership, restart: () => void): Promise<void> {
    const { client, application } = member;
    const work = this.newWork(member);
    this.ownership.members.add(member);
    let end: 'leave' | 'crash' | 'vanish' | undefined;
    let isReplaced = false;
    while (end === undefined) {
      await member.poll();
      this.ownership.check();
      await client.sleep(client.cluster.random.int(200));
      const isMishap = !this.isCalm && client.oneIn(this.#pollsPerMishap);
      const mishap = isMishap
        ? client.pick(['leave', 'leave', 'crash', 'vanish', 'stall', 'replace', 'subscribe'] as const)
        : undefined;
      if (member.isRejected || this.#isFinished) end = 'crash';
      else if (this.isSuspended || (isReplaced && (this.isCalm || isMishap))) end = 'leave';
      else if (mishap === 'subscribe') {
        application.subscription = this.newSubscription();
        application.revision++;
      } else if (mishap === 'replace') {
        isReplaced = true;
        restart();
      } else if (mishap === 'stall') await this.stall(member);
      else end = mishap;
      if (end !== undefined) break;
      if (member.owned.size > 0) await work();
      await client.sleep(100 + client.cluster.random.int(200));
    }
    client.cluster.trace(`${member} ends: ${end}`);
    this.ownership.members.delete(member);
    if (end === 'leave') await member.leave();
    if (end !== 'vanish') client.disconnectAll();
  }

  /** Stands still, often for longer than the session. The member then goes on as if it still had its partitions. */
  async stall(member: Membership): Promise<void> {
    const { client } = member;
    client.cluster.trace(`${member} stalls`);
    if (client.oneIn(3)) client.disconnectAll();
    await client.sleep(SESSION_TIMEOUT_MS * (0.5 + 1.5 * client.cluster.random.float()));
  }

  /**
   * Fetches committed offsets; undefined after an error. A deposed coordinator answers with old offsets until it hears of its
   * successor, as in Kafka, so only the current one is asked.
   */
  async fetchOffsets(
    partitions: readonly TopicPartition[],
    requireStable: boolean,
    member?: Membership,
  ): Promise<Map<TopicPartition, number> | undefined> {
    const nodeId = this.ownership.coordinator?.nodeId;
    if (nodeId === undefined) return undefined;
    const named = byTopic(partitions).map((topic) => ({ ...topic, partitionIndexes: topic.partitions }));
    const group = {
      groupId: this.groupId,
      topics: member === undefined && this.client.oneIn(2) ? null : named,
      ...(member?.isClassic === false && { memberId: member.memberId, memberEpoch: member.epoch }),
    };
    const body = { groups: [group], requireStable };
    const response = await (member ?? this).client.request(
      nodeId,
      offsetFetchRequest,
      offsetFetchResponse,
      body,
      'group',
    );
    const result = response?.groups[0];
    if (result?.errorCode !== 0) return undefined;
    const offsets = new Map<TopicPartition, number>();
    for (const partition of partitions) {
      const topic = result.topics.find(({ topicId }) => topicId === partition.topicId);
      const fetched = topic?.partitions.find(({ partitionIndex }) => partitionIndex === partition.index);
      if (fetched !== undefined && fetched.errorCode !== 0) return undefined;
      offsets.set(partition, fetched?.committedOffset ?? -1);
    }
    return offsets;
  }
}
