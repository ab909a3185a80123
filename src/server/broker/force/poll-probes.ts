/**
 * Detects whether an application still polls a group member. Heartbeats and fetches do not show that, because many
 * clients send them in the background. But an assignment is only accepted during a poll, so a probe forces a rebalance
 * and checks whether the member completes it.
 */
import type { Clock } from '../../../common/base/clock.ts';
import { findGroup } from '../../group-coordinator/forced.ts';
import type { GroupCoordinator, HeartbeatInfo } from '../../group-coordinator/group-coordinator.ts';
import type { Groups } from '../groups/groups.ts';
import type { CoordinatorOperations } from './coordinator-operations.ts';

/**
 * - `polled`: the member has completed a probe.
 * - `unpolled`: it has not completed the probe, or sends no heartbeats.
 * - `unasked`: not probed yet; a probe can start with its next heartbeat.
 * - `unaskable`: this group cannot be probed.
 */
export type PollStatus = 'polled' | 'unpolled' | 'unasked' | 'unaskable';

interface Probe {
  readonly memberIds: readonly string[];
  /** The monotonic time until which a heartbeat begins the probe. */
  readonly armedUntilMs: number;
  stage: 'armed' | 'started' | 'completed';
}

export class PollProbes {
  readonly #clock: Clock;
  readonly #coordinator: GroupCoordinator;
  readonly #heartbeats: Groups['heartbeats'];
  readonly #operations: Pick<CoordinatorOperations, 'expireMember' | 'rebalance'>;
  readonly #probes = new Map<string, Probe>();

  constructor(clock: Clock, { coordinator, heartbeats }: Groups, operations: CoordinatorOperations) {
    this.#clock = clock;
    this.#coordinator = coordinator;
    this.#heartbeats = heartbeats;
    this.#operations = operations;
  }

  /**
   * Returns whether the members are being polled.
   * @param probeWindowMs the window in which a heartbeat starts a probe. The member sees the rebalance in that heartbeat's
   *   response, so the probe completes while the caller waits.
   */
  status(groupId: string, memberIds: readonly string[], probeWindowMs: number): PollStatus {
    const { type, state, members } = findGroup(this.#coordinator.runtime.stateFor(groupId), groupId);
    const probe = this.#probes.get(groupId);
    if (probe !== undefined && probe.stage !== 'armed' && memberIds.some((id) => probe.memberIds.includes(id))) {
      // A classic group is stable again only when all its members have joined again.
      if (type === 'classic' && state === 'Stable') probe.stage = 'completed';
      return probe.stage === 'completed' ? 'polled' : 'unpolled';
    }
    if (!memberIds.some((id) => this.#heartbeats.has(groupId, id))) return 'unpolled';
    // Other members must not be disturbed. With the consumer protocol, only a single member is sure to get partitions again.
    const canProbe = type === 'classic' || (type === 'consumer' && members.size === 1);
    if (!canProbe || members.size !== memberIds.length) return 'unaskable';
    const armedUntilMs = Math.max(probe?.armedUntilMs ?? 0, this.#clock.monotonicMs() + probeWindowMs);
    this.#probes.set(groupId, { memberIds, armedUntilMs, stage: 'armed' });
    this.#coordinator.beforeHeartbeat = (heartbeat) => this.#beforeHeartbeat(heartbeat);
    return 'unasked';
  }

  remove(groupId: string): void {
    this.#probes.delete(groupId);
  }

  #beforeHeartbeat({ groupId, memberId, memberEpoch, topicPartitions }: HeartbeatInfo): void {
    const probe = this.#probes.get(groupId);
    if (probe === undefined || !probe.memberIds.includes(memberId)) return;
    if (probe.stage === 'started' && topicPartitions?.some(({ partitions }) => partitions.length > 0))
      probe.stage = 'completed';
    if (probe.stage !== 'armed' || this.#clock.monotonicMs() >= probe.armedUntilMs) return;
    probe.stage = 'started';
    // A rebalance of the consumer protocol leaves a single member as it is. After an expiry it comes back with the same id.
    const trigger =
      memberEpoch === undefined
        ? this.#operations.rebalance(groupId)
        : this.#operations.expireMember({ groupId, selector: { memberId } });
    trigger.catch(() => this.remove(groupId));
  }
}
