/** Stops and kills the processes of nodes, whoever has started them. */

import { pollUntil } from '../../../common/base/async/deadline.ts';
import type { Clock } from '../../../common/base/clock.ts';
import { holdsLock } from '../../../common/base/system/processes/lock-holder.ts';
import { findProcess, type ProcessIdentity } from '../../../common/base/system/processes/process-identity.ts';
import { CAN_PAUSE, killProcess, requestStop, resumeProcess } from '../../../common/base/system/processes/signals.ts';
import { ClusterError } from '../layout.ts';

/** The timeout of a controlled shutdown, which first moves partition leadership. */
export const STOP_TIMEOUT_MS = 30_000;
const KILL_TIMEOUT_MS = 10_000;
const POLL_MS = 20;

/** A process that the caller has verified to be a node. */
export interface VerifiedNode {
  /** The node's name in messages. */
  readonly title: string;
  readonly identity: ProcessIdentity;
  /** The lock of its data directory, if that is known. */
  readonly lockPath: string | undefined;
  /** Verifies again, because the pid may have been reused during a long wait. */
  isStillNode(): boolean;
}

/** Throws ClusterError when the system rejects the signal. */
export function signalNode({ title, identity }: VerifiedNode, send: (identity: ProcessIdentity) => void): void {
  try {
    send(identity);
  } catch (error) {
    throw new ClusterError(`${title} (pid ${identity.pid}) cannot be signalled: ${(error as Error).message}`);
  }
}

async function waitForExit({ identity, lockPath }: VerifiedNode, clock: Clock, timeoutMs: number): Promise<boolean> {
  // A killed process is gone after a few milliseconds.
  const pauseMs = (pauses: number): number => Math.min(1 + (pauses >> 2), POLL_MS);
  // Windows releases the lock of a killed process a moment after the process counts as ended.
  const isGone = (): boolean => findProcess(identity) === undefined && !(lockPath && holdsLock(identity.pid, lockPath));
  return (await pollUntil({ clock, timeoutMs, pauseMs }, isGone)) === true;
}

/** Ends a node at once, like a crash, and waits until it is gone. */
export async function killNode(node: VerifiedNode, clock: Clock): Promise<void> {
  signalNode(node, killProcess);
  if (!(await waitForExit(node, clock, KILL_TIMEOUT_MS)) && node.isStillNode())
    throw new ClusterError(`${node.title} (pid ${node.identity.pid}) is still running after SIGKILL`);
}

/** Requests a controlled shutdown and waits for it. Returns false when the node is still running after the timeout. */
export async function shutDownNode(node: VerifiedNode, clock: Clock): Promise<boolean> {
  signalNode(node, requestStop);
  // A suspended process handles no signal.
  if (CAN_PAUSE) signalNode(node, resumeProcess);
  return (await waitForExit(node, clock, STOP_TIMEOUT_MS)) || !node.isStillNode();
}

/** Shuts a node down, and kills it when it does not react. Returns false in that case. */
export async function stopNode(node: VerifiedNode, clock: Clock): Promise<boolean> {
  if (await shutDownNode(node, clock)) return true;
  await killNode(node, clock);
  return false;
}
