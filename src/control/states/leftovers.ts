/**
 * Keeps `waitForGroup` from counting a stale member: one that an earlier test left unclosed. A suspected member may
 * also be a long-lived application that joined late, so the wait gives a new consumer time to replace it, and probes
 * whether it is still polled.
 */
import { within } from '../../base/waiting/deadline.ts';
import type { Doubt } from '../../broker/operations.ts';
import type { KafkaClient } from '../../client/index.ts';
import { succeeded } from '../../client/results.ts';
import { partitionName } from '../../client/types.ts';
import type { GroupFacts } from '../../inspect/groups.ts';
import { readLogOffsets } from '../../inspect/topics.ts';
import type { Session } from '../session.ts';
import type { AsyncOperations } from '../target.ts';

/** The time that the test's own consumer gets to join, even when the old member is known to be polled. */
const GRACE_MS = 2000;
/** The time that it gets when no probe is possible. A client that commits every 5 s has shown by then that it is polled. */
const PATIENCE_MS = 6000;
/** A probe starts only while this much of the wait remains for its result. */
const ANSWER_MS = 700;
/** How long the coordinator keeps a probe armed. */
const ARM_MS = 300;
/** A poll that ends this close to the deadline may be the last one. */
const LAST_LOOK_MS = 300;

export class Leftovers {
  readonly #session: Session;
  readonly #client: KafkaClient;
  readonly #deadlineMs: number;
  /** When suspected members were first and last seen, on the monotonic clock. */
  #doubted: { readonly firstMs: number; readonly lastMs: number } | undefined;

  constructor(session: Session, client: KafkaClient, timeoutMs: number) {
    this.#session = session;
    this.#client = client;
    this.#deadlineMs = session.clock.monotonicMs() + timeoutMs;
  }

  /** A suffix for the wait's timeout error; empty when no member was suspected. */
  get remark(): string {
    return this.#doubted === undefined
      ? ''
      : '. A member that an earlier test has left in the group does not count, because no program seems to poll it';
  }

  /**
   * True when a group is in the expected state only because of possibly stale members.
   * @param needsExactCount true when the wait is for an exact number of members; otherwise one unsuspected member is
   *   enough
   */
  async holdUp(group: GroupFacts | undefined, isCounting: boolean): Promise<boolean> {
    if (group === undefined) return false;
    const { clock } = this.#session;
    const { groupId } = group;
    const memberIds = group.members.map(({ memberId }) => memberId);
    // A probe takes a member of the consumer protocol out of its group for a moment.
    if (memberIds.length === 0)
      return this.#doubted !== undefined && clock.monotonicMs() - this.#doubted.lastMs < ANSWER_MS && !this.#isLast();
    const ask = (armMs: number) => this.#atCoordinator(group, (it) => it.doubtMembers({ groupId, memberIds, armMs }));
    const doubt = await ask(0);
    if (doubt === undefined || doubt.memberIds.length < (isCounting ? 1 : memberIds.length)) return false;
    const nowMs = clock.monotonicMs();
    this.#doubted = { firstMs: this.#doubted?.firstMs ?? nowMs, lastMs: nowMs };
    const waitedMs = nowMs - this.#doubted.firstMs;
    const mayProbe = doubt.sign === 'unasked' && !doubt.wereStarting && (await this.#isIdle(group));
    if (doubt.sign !== 'unpolled' && (waitedMs >= neededMs(doubt, mayProbe) || this.#isLast())) {
      if (waitedMs >= GRACE_MS) await this.#atCoordinator(group, (it) => it.trustMembers({ groupId, memberIds }));
      return false;
    }
    if (mayProbe) await ask(Math.min(ARM_MS, this.#deadlineMs - clock.monotonicMs() - ANSWER_MS));
    return true;
  }

  #isLast(): boolean {
    return this.#deadlineMs - this.#session.clock.monotonicMs() <= LAST_LOOK_MS;
  }

  /** True when the group has partitions, and has committed all their records. A probe then repeats no record, and loses none. */
  async #isIdle({ partitions }: GroupFacts): Promise<boolean> {
    const assigned = partitions.filter(({ member }) => member !== undefined);
    const logs = succeeded(await readLogOffsets(this.#client, assigned));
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
  async #atCoordinator<T>(group: GroupFacts, ask: (operations: AsyncOperations) => Promise<T>): Promise<T | undefined> {
    const { target, clock } = this.#session;
    const attempt = async (): Promise<T | undefined> => {
      const broker = target.brokers().find(({ id }) => target.kind === 'broker' || id === group.coordinator?.id);
      return broker && ask(broker.operations);
    };
    const patienceMs = Math.max(LAST_LOOK_MS, this.#deadlineMs - clock.monotonicMs() - LAST_LOOK_MS);
    return within(clock, Math.min(PATIENCE_MS, patienceMs), attempt()).catch(() => undefined);
  }
}

/** How long until suspected members count, unless a probe shows that they are not polled. */
function neededMs({ sign, wereStarting }: Doubt, mayProbe: boolean): number {
  if (sign === 'polled' || wereStarting) return GRACE_MS;
  return mayProbe ? Number.POSITIVE_INFINITY : PATIENCE_MS;
}
