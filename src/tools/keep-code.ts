import type { EventEmitter } from 'node:events';

/**
 * A command tells the loader when its compiled code should be stored. The two are in different bundles, and meet at events of the
 * process.
 */

const FLAGS_CHANGE = Symbol.for('ottla.flagsChange');
const MAY_BE_KILLED = Symbol.for('ottla.mayBeKilled');
const events: EventEmitter = process;

/** Compiled code carries the flags that V8 had when the code was saved, and a new process rejects other flags than its own. */
export function beforeFlagsChange(listener: () => void): void {
  events.once(FLAGS_CHANGE, listener);
}

export function announceFlagsChange(): void {
  events.emit(FLAGS_CHANGE);
}

export function beforeKillIsLikely(listener: () => void): void {
  events.once(MAY_BE_KILLED, listener);
}

/** The owner of a broker may kill it as soon as it is ready, so its code cannot be stored later. */
export function announceLikelyKill(): void {
  events.emit(MAY_BE_KILLED);
}
