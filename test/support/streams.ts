/** Topologies and members of streams groups, without Kafka Streams. */

import type {
  StreamsGroupHeartbeatRequestInput,
  StreamsGroupHeartbeatResponse,
} from '../../src/common/protocol/messages/88-streams-group-heartbeat.ts';

export type Heartbeat = StreamsGroupHeartbeatRequestInput;
export type TopologyInput = NonNullable<Heartbeat['topology']>;
export type SubtopologyInput = NonNullable<TopologyInput['subtopologies']>[number];
type TaskList = NonNullable<StreamsGroupHeartbeatResponse['activeTasks']>;
type OwnedTasks = Record<'activeTasks' | 'standbyTasks' | 'warmupTasks', TaskList>;

export const OWNS_NOTHING: OwnedTasks = { activeTasks: [], standbyTasks: [], warmupTasks: [] };

/** Numbers the subtopologies from 0. */
export function topologyOf(...subtopologies: SubtopologyInput[]): TopologyInput {
  return { epoch: 0, subtopologies: subtopologies.map((sub, i) => ({ subtopologyId: String(i), ...sub })) };
}

/** The topology of a word count: subtopology 0 repartitions, and 1 has a store. */
export function wordCount(applicationId: string, source: string): TopologyInput {
  const repartition = `${applicationId}-counts-repartition`;
  const topicConfigs = [{ key: 'cleanup.policy', value: 'compact' }];
  return topologyOf(
    { sourceTopics: [source], repartitionSinkTopics: [repartition] },
    {
      repartitionSourceTopics: [{ name: repartition }],
      stateChangelogTopics: [{ name: `${applicationId}-counts-changelog`, topicConfigs }],
    },
  );
}

/** A description with every type of node (KIP-1331). */
export const DESCRIPTION = {
  subtopologies: [
    {
      subtopologyId: '0',
      nodes: [
        { name: 'read', nodeType: 1, sourceTopics: ['lines'], successors: ['count'] },
        { name: 'count', nodeType: 2, stores: ['counts'], successors: ['write', 'route'] },
        { name: 'write', nodeType: 3, sinkTopic: 'totals' },
        { name: 'route', nodeType: 3 },
      ],
    },
  ],
  globalStores: [
    {
      source: { name: 'read-names', nodeType: 1, sourceTopics: ['names'], successors: ['keep'] },
      processor: { name: 'keep', nodeType: 2, stores: ['names'] },
    },
  ],
};

/** Lists tasks as `0_3`. */
export function taskNames(tasks: TaskList | null | undefined): string[] {
  return (tasks ?? []).flatMap(({ subtopologyId, partitions }) => partitions.map((p) => `${subtopologyId}_${p}`));
}

/** The state of a member between its heartbeats. It runs the tasks of a response at once. */
export class StreamThread {
  memberEpoch = 0;
  owned = OWNS_NOTHING;
  /** The fields of the first heartbeat. */
  readonly fields: Heartbeat;
  #endpointInformationEpoch = -1;

  constructor(groupId: string, memberId: string, topology: TopologyInput, fields: Heartbeat = {}) {
    this.fields = { groupId, memberId, topology, processId: memberId, rebalanceTimeoutMs: 300_000, ...fields };
  }

  request(fields: Heartbeat = {}): Heartbeat {
    const { groupId, memberId, instanceId } = this.fields;
    const memberEpoch = fields.memberEpoch ?? this.memberEpoch;
    const state = memberEpoch === 0 ? { ...this.fields, ...OWNS_NOTHING } : this.owned;
    return {
      groupId,
      memberId,
      instanceId,
      memberEpoch,
      endpointInformationEpoch: this.#endpointInformationEpoch,
      ...state,
      ...fields,
    };
  }

  accept(response: StreamsGroupHeartbeatResponse): StreamsGroupHeartbeatResponse {
    const { errorCode, memberEpoch, activeTasks, standbyTasks, warmupTasks } = response;
    if (errorCode !== 0) return response;
    // Kafka has these lists in the order of its hash tables.
    response.partitionsByUserEndpoint?.sort((a, b) => a.userEndpoint.host.localeCompare(b.userEndpoint.host));
    for (const { activePartitions, standbyPartitions } of response.partitionsByUserEndpoint ?? []) {
      for (const topics of [activePartitions, standbyPartitions]) topics.sort((a, b) => a.topic.localeCompare(b.topic));
    }
    this.memberEpoch = Math.max(0, memberEpoch);
    this.#endpointInformationEpoch = response.endpointInformationEpoch;
    if (memberEpoch < 0) this.owned = OWNS_NOTHING;
    else if (activeTasks && standbyTasks && warmupTasks) this.owned = { activeTasks, standbyTasks, warmupTasks };
    return response;
  }
}
