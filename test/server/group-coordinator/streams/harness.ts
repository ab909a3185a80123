import type { StreamsTaskConfig } from '../../../../src/server/group-coordinator/streams/task-settings.ts';
import { type Heartbeat, StreamThread, topologyOf } from '../../../support/streams.ts';
import { defaultMembershipConfig, defaultStreamsTaskConfig, GroupHarness } from '../harness.ts';

/** Four tasks with state. */
export const TOPOLOGY = topologyOf({ sourceTopics: ['orders'], stateChangelogTopics: [{ name: 'log' }] });

export function thread(memberId: string, fields: Heartbeat = {}): StreamThread {
  return new StreamThread('g', memberId, TOPOLOGY, fields);
}

/** A coordinator for the streams group `g`, with room for five members. By default, its assignments do not wait. */
export class StreamsHarness extends GroupHarness {
  constructor(config: Partial<StreamsTaskConfig> = {}, assignmentIntervalMs = 0) {
    super({
      streams: {
        ...defaultMembershipConfig,
        maxSize: 5,
        assignmentIntervalMs: { value: assignmentIntervalMs, min: 0, max: 15_000 },
      },
      streamsTasks: { ...defaultStreamsTaskConfig, initialRebalanceDelayMs: 0, ...config },
    });
    this.topics.set('log', { id: `${'l'.repeat(21)}A`, partitions: 4 });
  }

  beat(member: StreamThread, fields?: Heartbeat) {
    return member.accept(this.streamsHeartbeat(1, member.request(fields)).now());
  }

  settle(...members: StreamThread[]): void {
    for (let round = 0; round < 6; round++) for (const member of members) this.beat(member);
  }

  get group() {
    return this.describeStreams(1, { groupIds: ['g'], includeTopologyDescription: true }).now().groups[0];
  }
}
