import type { Clock } from '../../base/clock.ts';
import type { StateName } from '../../raft/election/epoch-state.ts';
import type { RaftNode } from '../../raft/raft-node.ts';
import type { FromNode } from '../config/node-context.ts';
import type { BrokerLifecycle } from './broker-lifecycle.ts';

export interface ControlledShutdownOptions extends FromNode<'nodeId' | 'clock' | 'image'> {
  readonly raft: RaftNode;
  readonly lifecycle: BrokerLifecycle;
  /** True when the broker has failed, e.g. because of its disk; the shutdown then waits for nothing. */
  hasFailed(): boolean;
}

const TIMEOUT_MS = 30_000;
/** A quorum without a leader for this long is not expected to answer. */
const NO_LEADER_TIMEOUT_MS = 1000;
/** Longer than an election takes. Controllers without an answer by then probably have no majority. */
const NO_ANSWER_TIMEOUT_MS = 4000;
/** The time that a controller waits for brokers that shut down with it. */
const OTHERS_TIMEOUT_MS = 2000;
const CHECK_MS = 10;

const WITH_LEADER: ReadonlySet<StateName> = new Set(['Leader', 'Follower']);

/**
 * Asks the controller to move this broker's leaderships away. Resolves when it agrees, or can no longer be expected to answer.
 */
export async function controlledShutdown(options: ControlledShutdownOptions): Promise<void> {
  const { clock, raft, lifecycle, hasFailed } = options;
  let isReleased = false;
  lifecycle.shutDown(TIMEOUT_MS, () => {
    isReleased = true;
  });
  const beganMs = clock.monotonicMs();
  let lastLedMs = beganMs;
  await poll(clock, () => {
    const nowMs = clock.monotonicMs();
    if (WITH_LEADER.has(raft.status.state)) lastLedMs = nowMs;
    const silentMs = nowMs - Math.max(beganMs, lifecycle.lastAnswerMs);
    const isHopeless = nowMs - lastLedMs > NO_LEADER_TIMEOUT_MS || silentMs > NO_ANSWER_TIMEOUT_MS;
    return isReleased || isHopeless || hasFailed();
  });
  if (raft.status.isVoter) await waitForOtherBrokers(options);
}

// When a whole cluster stops, the last brokers still need a quorum majority for their own controlled shutdown.
async function waitForOtherBrokers({ nodeId, clock, image, hasFailed }: ControlledShutdownOptions): Promise<void> {
  const deadlineMs = clock.monotonicMs() + OTHERS_TIMEOUT_MS;
  await poll(clock, () => {
    const others = [...image.brokers.values()].filter(({ id }) => id !== nodeId);
    const areLeaving = others.some(({ inControlledShutdown, fenced }) => inControlledShutdown && !fenced);
    return !areLeaving || clock.monotonicMs() >= deadlineMs || hasFailed();
  });
}

function poll(clock: Clock, isDone: () => boolean): Promise<void> {
  return new Promise((resolve) => {
    const check = (): void => {
      if (isDone()) resolve();
      else clock.schedule(CHECK_MS, check);
    };
    check();
  });
}
