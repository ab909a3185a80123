import { leaveGroupRequest, leaveGroupResponse } from '../../../../../src/common/protocol/messages/13-leave-group.ts';
import {
  describeGroupsRequest,
  describeGroupsResponse,
} from '../../../../../src/common/protocol/messages/15-describe-groups.ts';
import { listGroupsRequest, listGroupsResponse } from '../../../../../src/common/protocol/messages/16-list-groups.ts';
import {
  deleteGroupsRequest,
  deleteGroupsResponse,
} from '../../../../../src/common/protocol/messages/42-delete-groups.ts';
import {
  offsetDeleteRequest,
  offsetDeleteResponse,
} from '../../../../../src/common/protocol/messages/47-offset-delete.ts';
import {
  consumerGroupDescribeRequest,
  consumerGroupDescribeResponse,
} from '../../../../../src/common/protocol/messages/69-consumer-group-describe.ts';
import { Coordinator } from '../coordinator.ts';
import { errorOf, NO_RESPONSE } from '../simulated-client.ts';
import { decodeAssignment } from './classic-assignor.ts';
import type { CommittingGroup } from './committing-group.ts';
import { NO_OFFSET } from './offset-history.ts';
import { describePartitions, type TopicPartition } from './topics.ts';

const REJECTIONS: ReadonlySet<string> = new Set(['NON_EMPTY_GROUP', 'GROUP_SUBSCRIBED_TO_TOPIC', 'GROUP_ID_NOT_FOUND']);

interface Description {
  readonly type: string;
  readonly state: string;
  /** The partitions of each member as text, by member id. */
  readonly assignments: ReadonlyMap<string, string>;
}

/** Does what `kafka-consumer-groups` does: describes and deletes a group, removes members, and resets and deletes offsets. */
export class GroupAdministrator {
  readonly #group: CommittingGroup;
  readonly #coordinator: Coordinator;
  isIdle = false;

  constructor(group: CommittingGroup) {
    this.#group = group;
    this.#coordinator = new Coordinator(group.client, 'group', group.groupId);
  }

  async run(): Promise<void> {
    const group = this.#group;
    const { client } = group;
    while (!group.isCalm) {
      await client.pick<() => Promise<unknown>>([
        () => this.#describe(),
        () => group.checkOffsets(group.topics.partitions),
        () => group.checkOffsets(group.topics.partitions),
        () => this.#removeStaticMember(),
        () => this.#changeOffsets(),
        () => (client.oneIn(2) ? this.#changeOffsetsOfStoppedGroup() : this.#describe()),
      ])();
      await client.sleep(client.cluster.random.int(1000));
    }
    this.isIdle = true;
  }

  #changeOffsets(): Promise<unknown> {
    const group = this.#group;
    const { client, topics } = group;
    const partitions = topics.of([client.pick(['', ...topics.names])]);
    const [first] = partitions;
    if (first === undefined) return this.#deleteGroup();
    if (client.oneIn(2)) return this.#deleteOffset(first);
    return group.commit(this.#coordinator, partitions, client.oneIn(2) ? {} : { retentionTimeMs: 500 });
  }

  async #changeOffsetsOfStoppedGroup(): Promise<void> {
    const group = this.#group;
    group.isSuspended = true;
    await group.client.sleep(800);
    await this.#changeOffsets();
    await this.#changeOffsets();
    group.isSuspended = false;
  }

  async #removeStaticMember(): Promise<void> {
    const { groupId, applications, client } = this.#group;
    const groupInstanceId = client.pick([undefined, ...applications])?.instanceId ?? null;
    if (groupInstanceId === null) return;
    const body = { groupId, members: [{ memberId: '', groupInstanceId }] };
    const response = await this.#coordinator.request(leaveGroupRequest, leaveGroupResponse, body);
    client.cluster.trace(`${groupInstanceId} is removed: ${errorOf(response?.members[0] ?? response)}`);
  }

  #deleteGroup(): Promise<string> {
    const { groupId, topics } = this.#group;
    return this.#delete(topics.partitions, async () => {
      const body = { groupsNames: [groupId] };
      return (await this.#coordinator.request(deleteGroupsRequest, deleteGroupsResponse, body))?.results[0];
    });
  }

  #deleteOffset(partition: TopicPartition): Promise<string> {
    return this.#delete([partition], async () => {
      const topics = [{ name: partition.name, partitions: [{ partitionIndex: partition.index }] }];
      const body = { groupId: this.#group.groupId, topics };
      const response = await this.#coordinator.request(offsetDeleteRequest, offsetDeleteResponse, body);
      return response?.errorCode === 0 ? response.topics[0]?.partitions[0] : response;
    });
  }

  // Returns the name of the error.
  async #delete(
    partitions: readonly TopicPartition[],
    send: () => Promise<{ readonly errorCode: number } | undefined>,
  ): Promise<string> {
    const { history, client } = this.#group;
    const writes = partitions.map((partition) => history.write(partition, NO_OFFSET));
    const errorName = errorOf(await send());
    client.cluster.trace(`the offsets of ${describePartitions(partitions)} are deleted: ${errorName}`);
    const failure = errorName === NO_RESPONSE ? 'lost' : REJECTIONS.has(errorName) ? 'rejected' : 'failed';
    for (const end of writes) end(errorName === 'NONE' ? 'acknowledged' : failure);
    if (errorName !== 'NONE') this.#coordinator.forget();
    return errorName;
  }

  // Checks that the description agrees with itself.
  async #describe(): Promise<Description | undefined> {
    const { groupId } = this.#group;
    const coordinator = this.#coordinator;
    const body = { groupIds: [groupId], groups: [groupId] };
    const group = (await coordinator.request(consumerGroupDescribeRequest, consumerGroupDescribeResponse, body))
      ?.groups[0];
    if (group?.errorCode === 0) {
      const { groupEpoch, assignmentEpoch, members } = group;
      if (assignmentEpoch > groupEpoch || members.some(({ memberEpoch }) => memberEpoch > assignmentEpoch))
        throw new Error(`the epochs of ${groupId} are out of order: ${JSON.stringify(group)}`);
      for (const kind of ['assignment', 'targetAssignment'] as const) {
        const all = members.flatMap((member) => namesOf(member[kind].topicPartitions));
        if (new Set(all).size < all.length)
          throw new Error(`a partition is twice in the ${kind} of ${groupId}: ${all}`);
      }
      const assignments = members.map(
        ({ memberId, assignment }) => [memberId, `[${namesOf(assignment.topicPartitions)}]`] as const,
      );
      return { type: 'consumer', state: group.groupState, assignments: new Map(assignments) };
    }
    const classic = (await coordinator.request(describeGroupsRequest, describeGroupsResponse, body))?.groups[0];
    if (classic?.errorCode !== 0) {
      coordinator.forget();
      return undefined;
    }
    const assignments = classic.members.map(({ memberId, memberAssignment }) => {
      const topics = decodeAssignment(memberAssignment).map(({ topic, partitions }) => ({
        topicName: topic,
        partitions,
      }));
      return [memberId, `[${namesOf(topics)}]`] as const;
    });
    return { type: 'classic', state: classic.groupState, assignments: new Map(assignments) };
  }

  // True when the group is listed as Stable, and described as its members know it.
  async #isShownAsStable(): Promise<boolean> {
    const { groupId, ownership } = this.#group;
    const description = await this.#describe();
    if (description?.state !== 'Stable' || description.assignments.size !== ownership.members.size) return false;
    for (const { memberId, owned } of ownership.members)
      if (description.assignments.get(memberId) !== describePartitions(owned)) return false;
    const filter = { statesFilter: ['Stable'], typesFilter: [description.type] };
    const listed = await this.#coordinator.request(listGroupsRequest, listGroupsResponse, filter);
    return listed?.groups.some((group) => group.groupId === groupId) === true;
  }

  /** Checks the description and the offsets. Then sometimes stops the group, and lets it expire or deletes it. */
  async checkSettled(): Promise<void> {
    const group = this.#group;
    const { client, topics, ownership } = group;
    const until = async (isDone: () => Promise<boolean>): Promise<void> => {
      while (!(await isDone())) await client.backOff();
    };
    await until(async () => ownership.waitsForClock || (await this.#isShownAsStable()));
    const [owned] = ownership.waitsForClock ? [] : ownership.liveMembers.flatMap((member) => [...member.owned]);
    if (owned !== undefined && (await (client.oneIn(2) ? this.#deleteGroup() : this.#deleteOffset(owned))) === 'NONE')
      throw new Error(`the offset of ${describePartitions([owned])} was deleted while a member consumed it`);
    await until(() => group.checkOffsets(topics.partitions));
    if (!client.oneIn(3)) return;
    group.isSuspended = true;
    const isDeleted = (errorName: string): boolean => errorName === 'NONE' || errorName === 'GROUP_ID_NOT_FOUND';
    if (client.oneIn(3)) {
      for (const partition of topics.partitions)
        await until(async () => isDeleted(await this.#deleteOffset(partition)));
    } else if (client.oneIn(2)) {
      await until(() => group.commit(this.#coordinator, topics.partitions, { retentionTimeMs: 1 }));
      await until(async () => {
        const offsets = await group.fetchOffsets(topics.partitions, true);
        return offsets !== undefined && [...offsets.values()].every((offset) => offset === NO_OFFSET);
      });
    } else await until(async () => isDeleted(await this.#deleteGroup()));
    await until(() => group.checkOffsets(topics.partitions));
  }
}

function namesOf(topics: readonly { readonly topicName: string; readonly partitions: readonly number[] }[]): string[] {
  return topics.flatMap(({ topicName, partitions }) => partitions.map((index) => `${topicName}-${index}`)).sort();
}
