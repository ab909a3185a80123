import type { EventEmitter } from 'node:events';

/**
 * Compiled code carries the flags that V8 had when the code was saved, and a new process rejects other flags than its own. So the
 * loader saves the code before a command changes a flag. The two are in different bundles, and meet at an event of the process.
 */

const FLAGS_CHANGE = Symbol.for('ottla.flagsChange');
const events: EventEmitter = process;

export function beforeFlagsChange(listener: () => void): void {
  events.once(FLAGS_CHANGE, listener);
}

export function announceFlagsChange(): void {
  events.emit(FLAGS_CHANGE);
}
