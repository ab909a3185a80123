/** Stops and kills the processes of nodes, whoever has started them. */

import { dirname } from 'node:path';
import { pollUntil } from '../../../common/base/async/deadline.ts';
import { type Clock, sleep } from '../../../common/base/clock.ts';
import { nodeFileSystem } from '../../../common/base/system/files/file-system.ts';
import { holdsLock } from '../../../common/base/system/processes/lock-holder.ts';
import { findProcess, type ProcessIdentity } from '../../../common/base/system/processes/process-identity.ts';
import {
  readShutdownProgress,
  type ShutdownProgress,
} from '../../../common/base/system/processes/shutdown-progress.ts';
import { CAN_PAUSE, killProcess, requestStop, resumeProcess } from '../../../common/base/system/processes/signals.ts';
import { ClusterError } from '../layout.ts';

/** The time for which a shutdown may report no progress. Moving partition leadership, its first part, reports none. */
export const STOP_TIMEOUT_MS = 30_000;
export const KILLED_TEXT = `did not stop, and was killed after ${STOP_TIMEOUT_MS / 1000} s without progress`;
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

/** Observes the shutdown of nodes. */
export interface StopListener {
  onProgress(pid: number, progress: ShutdownProgress): void;
  /** Called when the wait for a node has ended, for any reason. */
  onEnd(pid: number): void;
}

/** Throws ClusterError when the system rejects the signal. */
export function signalNode({ title, identity }: VerifiedNode, send: (identity: ProcessIdentity) => void): void {
  try {
    send(identity);
  } catch (error) {
    throw new ClusterError(`${title} (pid ${identity.pid}) cannot be signalled: ${(error as Error).message}`);
  }
}

// A killed process is gone after a few milliseconds.
const pauseMs = (pauses: number): number => Math.min(1 + (pauses >> 2), POLL_MS);

// Windows releases the lock of a killed process a moment after the process counts as ended.
function isGone({ identity, lockPath }: VerifiedNode): boolean {
  return findProcess(identity) === undefined && !(lockPath && holdsLock(identity.pid, lockPath));
}

function progressOf({ lockPath }: VerifiedNode): ShutdownProgress | undefined {
  return lockPath ? readShutdownProgress(nodeFileSystem, dirname(lockPath)) : undefined;
}

/** Ends a node at once, like a crash, and waits until it is gone. */
export async function killNode(node: VerifiedNode, clock: Clock): Promise<void> {
  signalNode(node, killProcess);
  if (!(await pollUntil({ clock, timeoutMs: KILL_TIMEOUT_MS, pauseMs }, () => isGone(node))) && node.isStillNode())
    throw new ClusterError(`${node.title} (pid ${node.identity.pid}) is still running after SIGKILL`);
}

/** Requests a controlled shutdown, and waits while it makes progress. Returns false when the node is still running. */
export async function shutDownNode(node: VerifiedNode, clock: Clock, listener?: StopListener): Promise<boolean> {
  // Only a change counts, because a killed process leaves its last report behind.
  let steps = progressOf(node)?.steps;
  signalNode(node, requestStop);
  // A suspended process handles no signal.
  if (CAN_PAUSE) signalNode(node, resumeProcess);
  let deadlineMs = clock.monotonicMs() + STOP_TIMEOUT_MS;
  try {
    for (let pauses = 0; !isGone(node); pauses++) {
      const progress = progressOf(node);
      if (progress !== undefined && progress.steps !== steps) {
        steps = progress.steps;
        deadlineMs = clock.monotonicMs() + STOP_TIMEOUT_MS;
        listener?.onProgress(node.identity.pid, progress);
      } else if (clock.monotonicMs() >= deadlineMs) return !node.isStillNode();
      await sleep(clock, pauseMs(pauses));
    }
    return true;
  } finally {
    listener?.onEnd(node.identity.pid);
  }
}

/** Shuts a node down, and kills it when it makes no progress. Returns false in that case. */
export async function stopNode(node: VerifiedNode, clock: Clock, listener?: StopListener): Promise<boolean> {
  if (await shutDownNode(node, clock, listener)) return true;
  await killNode(node, clock);
  return false;
}
