/** A group coordinator whose requests come on connections that a test can close. */
import { findGroup } from '../../../src/server/group-coordinator/forced.ts';
import type { GroupCoordinatorConfig } from '../../../src/server/group-coordinator/group-config.ts';
import { GroupHarness } from './harness.ts';
import { joinRequest, joinWithId, syncAll } from './members.ts';
import { thread } from './streams/harness.ts';

export const groupId = 'group';
export const SESSION = { sessionTimeoutMs: 45_000 };

export class Harness extends GroupHarness {
  /** The close listeners of all connections. */
  readonly listeners = new Set<() => void>();

  constructor(config: Partial<GroupCoordinatorConfig> = {}, log?: GroupHarness['log']) {
    super({ groupInitialRebalanceDelayMs: 0, ...config });
    this.load(log);
  }

  /** Later requests use this new connection. Returns the function that closes it, with one that selects it again. */
  connect(clientId = 'client', remoteAddress = '127.0.0.1') {
    const connection = { clientId, remoteAddress, connectedMs: this.clock.nowMs() };
    const own: (() => void)[] = [];
    const channel = {
      isConnected: () => !('closedMs' in connection),
      onClose: (run: () => void) => {
        if (channel.isConnected()) own.push(run);
        if (channel.isConnected()) this.listeners.add(run);
        else run();
        return () => this.listeners.delete(run);
      },
    };
    const use = () => void Object.assign(this, { connection, channel });
    const close = (closer = 'client') => {
      Object.assign(connection, { closedMs: this.clock.nowMs(), isClosedByPeer: closer === 'client' });
      for (const run of own) if (this.listeners.delete(run)) run();
    };
    use();
    return Object.assign(close, { use });
  }

  has(memberId: string) {
    return findGroup(this.coordinator.runtime.stateFor(groupId), groupId).members.has(memberId);
  }
}

/** Each joins, and returns the member id and a function that sends a heartbeat. */
export const PROTOCOLS = {
  classic(harness: Harness, _name: string, groupInstanceId: string | null = null) {
    const joined = groupInstanceId
      ? harness.join(9, joinRequest({ ...SESSION, groupInstanceId }))
      : joinWithId(harness, SESSION).joined;
    harness.clock.advance(0);
    if (joined.response) syncAll(harness, [joined.response]);
    const memberId = joined.response?.memberId ?? '';
    return { memberId, heartbeat: () => harness.heartbeat(4, { groupId, memberId, generationId: 1 }).now() };
  },
  consumer(harness: Harness, memberId: string, instanceId: string | null = null) {
    const fields = { rebalanceTimeoutMs: 60_000, subscribedTopicNames: ['orders'], topicPartitions: [] };
    const { memberEpoch } = harness.consumerHeartbeat(1, { groupId, memberId, instanceId, ...fields }).now();
    return { memberId, heartbeat: () => harness.consumerHeartbeat(1, { groupId, memberId, memberEpoch }).now() };
  },
  share(harness: Harness, memberId: string) {
    const { memberEpoch } = harness.shareHeartbeat(1, { groupId, memberId, subscribedTopicNames: ['orders'] }).now();
    return { memberId, heartbeat: () => harness.shareHeartbeat(1, { groupId, memberId, memberEpoch }).now() };
  },
  streams(harness: Harness, memberId: string, instanceId: string | null = null) {
    const { memberEpoch } = harness.streamsHeartbeat(1, { ...thread(memberId).request(), groupId, instanceId }).now();
    return { memberId, heartbeat: () => harness.streamsHeartbeat(1, { groupId, memberId, memberEpoch }).now() };
  },
};
export type Protocol = keyof typeof PROTOCOLS;

export function withMember(protocol: Protocol, instanceId: string | null = null, harness = new Harness()) {
  const close = harness.connect();
  const first = PROTOCOLS[protocol](harness, 'first', instanceId);
  harness.clock.advance(1000);
  return {
    ...first,
    harness,
    close,
    /** By default it has the client id and the address of the first member, as after a restart. */
    joinSecond(other = protocol, ...client: Parameters<Harness['connect']>) {
      const closeSecond = harness.connect(...client);
      return { ...PROTOCOLS[other](harness, 'second'), close: closeSecond };
    },
    isMemberAfter(timeMs: number) {
      harness.clock.advance(timeMs);
      return harness.has(first.memberId);
    },
  };
}
