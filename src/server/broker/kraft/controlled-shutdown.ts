/**
 * The controlled shutdown of a node. When a whole cluster stops, controllers stay up to two seconds for the brokers, which need a
 * quorum to leave.
 */
import type { Clock } from '../../../common/base/clock.ts';
import type { MetadataImage } from '../../metadata/metadata-image.ts';
import type { RaftNode } from '../../raft/raft-node.ts';
import type { PickNodeContext } from '../config/node-context.ts';
import type { BrokerLifecycle } from './broker-lifecycle.ts';

export interface ControlledShutdownOptions extends PickNodeContext<'nodeId' | 'clock' | 'image'> {
  readonly raft: RaftNode;
  readonly lifecycle: BrokerLifecycle;
  /** True when the broker has failed, e.g. because of its disk; the shutdown then waits for nothing. */
  hasFailed(): boolean;
}

const TIMEOUT_MS = 30_000;
/** Longer than an election takes. If no controller has responded by then, there is probably no majority. */
const NO_RESPONSE_TIMEOUT_MS = 4000;
/** Longer than the usual time between two heartbeats. A broker that has not confirmed the new leaders by then is probably dead. */
const CONFIRMATION_TIMEOUT_MS = 3000;
/** The time that a controller waits for brokers that shut down with it. */
const OTHER_BROKERS_TIMEOUT_MS = 2000;
const POLL_INTERVAL_MS = 10;

/**
 * Asks the controller to move this broker's leaderships away. Resolves when it agrees, or is no longer expected to
 * respond.
 */
export async function controlledShutdown(options: ControlledShutdownOptions): Promise<void> {
  const { nodeId, clock, image, raft, lifecycle, hasFailed } = options;
  let mayShutDown = false;
  lifecycle.shutDown(TIMEOUT_MS, () => {
    mayShutDown = true;
  });
  const beganMs = clock.monotonicMs();
  let lastLeadingMs = beganMs;
  await poll(clock, () => {
    const nowMs = clock.monotonicMs();
    if (image.brokers.get(nodeId)?.inControlledShutdown !== true) lastLeadingMs = nowMs;
    const sinceResponseMs = nowMs - Math.max(beganMs, lifecycle.lastResponseMs);
    const isControllerUnavailable = raft.isQuorumLost || sinceResponseMs > NO_RESPONSE_TIMEOUT_MS;
    return mayShutDown || isControllerUnavailable || nowMs - lastLeadingMs > CONFIRMATION_TIMEOUT_MS || hasFailed();
  });
  if (raft.status.isVoter) await waitForOtherBrokers(options);
}

// When a whole cluster stops, the last brokers still need a quorum majority for their own controlled shutdown.
async function waitForOtherBrokers({
  nodeId,
  clock,
  image,
  raft,
  hasFailed,
}: ControlledShutdownOptions): Promise<void> {
  const deadlineMs = clock.monotonicMs() + OTHER_BROKERS_TIMEOUT_MS;
  await poll(
    clock,
    () =>
      !isOtherBrokerShuttingDown(image, nodeId) ||
      raft.isQuorumLost ||
      clock.monotonicMs() >= deadlineMs ||
      hasFailed(),
  );
}

/** True while another broker waits for the controller's permission to stop. */
export function isOtherBrokerShuttingDown(image: MetadataImage, nodeId: number): boolean {
  for (const { id, inControlledShutdown, fenced } of image.brokers.values()) {
    if (id !== nodeId && inControlledShutdown && !fenced) return true;
  }
  return false;
}

function poll(clock: Clock, isDone: () => boolean): Promise<void> {
  return new Promise((resolve) => {
    const check = (): void => {
      if (isDone()) resolve();
      else clock.schedule(POLL_INTERVAL_MS, check);
    };
    check();
  });
}
