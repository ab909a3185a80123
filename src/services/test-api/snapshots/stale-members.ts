/**
 * Keeps `waitForGroup` from counting a stale member: one that an earlier test left unclosed. A suspected member may
 * also be a long-lived application that joined late, so the wait gives a new consumer time to replace it, and probes
 * whether it is still polled.
 */

import type { GroupInfo } from '../../../admin/inspect/groups.ts';
import { readLogOffsets } from '../../../admin/inspect/topics.ts';
import type { KafkaClient } from '../../../client/index.ts';
import { successfulResults } from '../../../client/results.ts';
import { withTimeout } from '../../../common/base/async/deadline.ts';
import { partitionName } from '../../../common/base/topic-partition.ts';
import type { SuspectMembers } from '../../../server/broker/operations.ts';
import type { TestApiSession } from '../session.ts';
import type { AsyncOperations } from '../test-cluster.ts';

/** The time that the test's own consumer gets to join, even when the old member is known to be polled. */
const GRACE_MS = 2000;
/** The time that it gets when no probe is possible. A client that commits every 5 s has shown by then that it is polled. */
const UNPROBED_GRACE_MS = 6000;
/** A probe starts only while this much of the wait remains for its result. */
const PROBE_RESULT_WAIT_MS = 700;
/** How long the coordinator keeps a probe armed. */
const PROBE_WINDOW_MS = 300;
/** A poll that ends this close to the deadline may be the last one. */
const FINAL_POLL_MS = 300;

export class StaleMemberGuard {
  readonly #session: TestApiSession;
  readonly #client: KafkaClient;
  readonly #deadlineMs: number;
  /** When suspected members were first and last seen, on the monotonic clock. */
  #suspected: { readonly firstMs: number; readonly lastMs: number } | undefined;

  constructor(session: TestApiSession, client: KafkaClient, timeoutMs: number) {
    this.#session = session;
    this.#client = client;
    this.#deadlineMs = session.clock.monotonicMs() + timeoutMs;
  }

  /** A suffix for the wait's timeout error; empty when no member was suspected. */
  get errorSuffix(): string {
    return this.#suspected === undefined
      ? ''
      : '. A member that an earlier test has left in the group does not count, because no program seems to poll it';
  }

  /**
   * True when a group is in the expected state only because of possibly stale members.
   * @param needsExactCount true when the wait is for an exact number of members; otherwise one unsuspected member is
   *   enough
   */
  async shouldKeepWaiting(group: GroupInfo | undefined, needsExactCount: boolean): Promise<boolean> {
    if (group === undefined) return false;
    const { clock } = this.#session;
    const { groupId } = group;
    const memberIds = group.members.map(({ memberId }) => memberId);
    // Under the KIP-848 protocol, a probe briefly removes the member from its group.
    if (memberIds.length === 0)
      return (
        this.#suspected !== undefined &&
        clock.monotonicMs() - this.#suspected.lastMs < PROBE_RESULT_WAIT_MS &&
        !this.#isFinalPoll()
      );
    const query = (probeWindowMs: number) =>
      this.#queryCoordinator(group, (it) => it.findSuspectMembers({ groupId, memberIds, probeWindowMs }));
    const suspects = await query(0);
    if (suspects === undefined || suspects.memberIds.length < (needsExactCount ? 1 : memberIds.length)) return false;
    const nowMs = clock.monotonicMs();
    this.#suspected = { firstMs: this.#suspected?.firstMs ?? nowMs, lastMs: nowMs };
    const waitedMs = nowMs - this.#suspected.firstMs;
    // 'unasked': not probed yet. 'unpolled': a probe has shown that no application polls the member.
    const mayProbe = suspects.pollStatus === 'unasked' && !suspects.wereStarting && (await this.#isCaughtUp(group));
    if (suspects.pollStatus !== 'unpolled' && (waitedMs >= gracePeriodMs(suspects, mayProbe) || this.#isFinalPoll())) {
      if (waitedMs >= GRACE_MS)
        await this.#queryCoordinator(group, (it) => it.markMembersPolled({ groupId, memberIds }));
      return false;
    }
    if (mayProbe) await query(Math.min(PROBE_WINDOW_MS, this.#deadlineMs - clock.monotonicMs() - PROBE_RESULT_WAIT_MS));
    return true;
  }

  #isFinalPoll(): boolean {
    return this.#deadlineMs - this.#session.clock.monotonicMs() <= FINAL_POLL_MS;
  }

  /** True when the group has partitions, and has committed all their records. A probe then repeats no record, and loses none. */
  async #isCaughtUp({ partitions }: GroupInfo): Promise<boolean> {
    const assigned = partitions.filter(({ member }) => member !== undefined);
    const logs = successfulResults(await readLogOffsets(this.#client, assigned));
    return (
      assigned.length > 0 &&
      assigned.every(({ topic, partition, committed }) => {
        const log = logs.get(partitionName(topic, partition));
        return log !== undefined && log.endOffset <= Math.max(log.startOffset, committed ?? 0);
      })
    );
  }

  /**
   * Undefined when the coordinator is not ottla's, rejects the operation, or does not respond; no restore can have
   * marked members there.
   */
  async #queryCoordinator<T>(
    group: GroupInfo,
    query: (operations: AsyncOperations) => Promise<T>,
  ): Promise<T | undefined> {
    const { target, clock } = this.#session;
    const attempt = async (): Promise<T | undefined> => {
      const broker = target.brokers().find(({ id }) => target.kind === 'broker' || id === group.coordinator?.id);
      return broker && query(broker.operations);
    };
    const timeoutMs = Math.max(FINAL_POLL_MS, this.#deadlineMs - clock.monotonicMs() - FINAL_POLL_MS);
    return withTimeout(clock, Math.min(UNPROBED_GRACE_MS, timeoutMs), attempt()).catch(() => undefined);
  }
}

/** How long until suspected members count, unless a probe shows that they are not polled. */
function gracePeriodMs({ pollStatus, wereStarting }: SuspectMembers, mayProbe: boolean): number {
  if (pollStatus === 'polled' || wereStarting) return GRACE_MS;
  return mayProbe ? Number.POSITIVE_INFINITY : UNPROBED_GRACE_MS;
}
