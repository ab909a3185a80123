import {
  offsetCommitRequest,
  offsetCommitResponse,
} from '../../../../../src/common/protocol/messages/08-offset-commit.ts';
import type { ActorContext } from '../actors.ts';
import type { Coordinator } from '../coordinator.ts';
import { errorOf, NO_RESPONSE, onlyVersion } from '../simulated-client.ts';
import { GroupAdministrator } from './group-administrator.ts';
import { GroupLoad } from './load.ts';
import { FENCING_ERRORS, type Membership, type Subscription } from './membership.ts';
import { OffsetHistory, type WriteOutcome } from './offset-history.ts';
import { byTopic, describePartitions, type TopicPartition } from './topics.ts';

const [FIRST, SECOND] = ['orders-a', 'orders-b'];
/** The last version with a retention time. */
const COMMIT_WITH_RETENTION = onlyVersion(offsetCommitRequest, 4);

/** A group whose members commit offsets without reading records. Its topics appear and grow during the faults. */
export class CommittingGroup extends GroupLoad {
  readonly history = new OffsetHistory();
  readonly #administrator = new GroupAdministrator(this);
  readonly #subscriptions: [Subscription, ...Subscription[]];
  #hasAllTopics = false;

  constructor(context: ActorContext, topic: string) {
    super(context, 'committers', [topic, FIRST, SECOND]);
    const all = { topics: [topic, FIRST, SECOND] };
    const named = [{ topics: [FIRST] }, { topics: [topic, FIRST] }, { topics: [FIRST, SECOND] }];
    const matched = [
      { topics: [FIRST, SECOND], regex: 'orders-.*' },
      { topics: [topic, FIRST], regex: `${topic}|o[a-z]+-a` },
    ];
    this.#subscriptions = [all, ...this.client.pick([[], named, named, matched, [...named, ...matched]])];
  }

  start(): void {
    const { client, topics } = this;
    const { random } = client.cluster;
    client.run(async () => {
      await topics.grow(client, FIRST, 1 + random.int(3));
      this.startApplications(2 + random.int(3));
      client.run(() => this.#administrator.run());
      await client.sleep(random.int(3000));
      await topics.grow(client, client.pick([FIRST, SECOND]), 2 + random.int(2));
      this.#hasAllTopics = true;
    });
  }

  override get unfinished(): string[] {
    return this.#hasAllTopics && this.#administrator.isIdle
      ? super.unfinished
      : [`the administrator of ${this.groupId}`];
  }

  protected checkSettled(): Promise<void> {
    return this.#administrator.checkSettled();
  }

  protected newSubscription(): Subscription {
    return this.client.pick(this.#subscriptions);
  }

  protected newWork(member: Membership): () => Promise<void> {
    return async () => {
      const added = [...member.owned].filter((partition) => !member.positions.has(partition));
      if (added.length > 0 && (await this.checkOffsets(added, member)))
        for (const partition of added) member.positions.set(partition, 0);
      const partitions = [...member.owned].filter(() => member.client.oneIn(2));
      if (partitions.length === 0 || this.isCalm) return;
      const checkFencing = this.ownership.beforeCommit(member, partitions);
      if (await this.commit(member.coordinator, partitions, member.groupMetadata)) checkFencing();
    };
  }

  /** Compares committed offsets with the history. Returns false when they could not be fetched. */
  async checkOffsets(partitions: readonly TopicPartition[], member?: Membership): Promise<boolean> {
    const sentAt = this.history.tick();
    const offsets = await this.fetchOffsets(partitions, this.client.oneIn(2), member);
    for (const [partition, offset] of offsets ?? []) this.history.check(partition, offset, sentAt);
    return offsets !== undefined;
  }

  /** Commits a new offset, as a member or from outside the group. Returns true when all partitions were acknowledged. */
  async commit(
    coordinator: Coordinator,
    partitions: readonly TopicPartition[],
    sender: Partial<Membership['groupMetadata']> & { readonly retentionTimeMs?: number },
  ): Promise<boolean> {
    const committedOffset = this.history.tick();
    const mayExpire = sender.retentionTimeMs !== undefined;
    const writes = partitions.map((partition) => ({
      partition,
      end: this.history.write(partition, committedOffset, mayExpire),
    }));
    const topics = byTopic(partitions).map((topic) => ({
      ...topic,
      partitions: topic.partitions.map((partitionIndex) => ({
        partitionIndex,
        committedOffset,
        committedMetadata: '',
      })),
    }));
    const request = mayExpire ? COMMIT_WITH_RETENTION : offsetCommitRequest;
    const response = await coordinator.request(request, offsetCommitResponse, {
      ...sender,
      groupId: this.groupId,
      topics,
    });
    const outcomes = writes.map(({ partition, end }) => {
      const topic = response?.topics.find(
        ({ name, topicId }) => name === partition.name || topicId === partition.topicId,
      );
      const errorName = errorOf(topic?.partitions.find(({ partitionIndex }) => partitionIndex === partition.index));
      const what = `${sender.memberId ?? 'an administrator'} commits ${committedOffset} for ${describePartitions([partition])}`;
      this.context.cluster.trace(`${what}: ${errorName}`);
      const outcome = commitOutcome(errorName);
      end(outcome);
      return outcome;
    });
    if (outcomes.includes('failed') || outcomes.includes('lost')) coordinator.forget();
    const isAcknowledged = outcomes.every((outcome) => outcome === 'acknowledged');
    if (isAcknowledged) this.commitCount++;
    return isAcknowledged;
  }
}

function commitOutcome(errorName: string): WriteOutcome {
  if (errorName === 'NONE') return 'acknowledged';
  if (errorName === NO_RESPONSE) return 'lost';
  return FENCING_ERRORS.has(errorName) ? 'rejected' : 'failed';
}
