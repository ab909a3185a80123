/**
 * `nohup` starts a program with SIGHUP ignored. The JVM keeps that, but Node resets it before any script runs, so it has to be
 * inferred. In doubt the process survives: nothing is lost by that, and SIGTERM still stops it.
 *
 * A shell launcher could see it, but npm's Windows shims need `node` in the shebang.
 */

import { EventEmitter } from 'node:events';
import { constants, fstatSync } from 'node:fs';
import { basename } from 'node:path';
import { isatty } from 'node:tty';
import { attempt } from '../../errors.ts';
import { descriptorFlags, type JobStatus, jobStatusOf } from './proc-files.ts';

/** How a process without a terminal on its standard streams was started. */
interface Invocation {
  /** GNU's nohup replaces a terminal on stdin with a descriptor that cannot be read. */
  readonly isStdinWriteOnly: boolean;
  /** True when another program reads both stdout and stderr. */
  readonly isSupervised: boolean;
  /** The command that the shell ran. bash, zsh and ksh export it as `_`. */
  readonly shellCommand: 'nohup' | 'this' | 'other';
  /** Both are undefined without /proc. */
  readonly self: JobStatus | undefined;
  readonly parent: JobStatus | undefined;
}

/**
 * Decides whether SIGHUP ends a process.
 * @param hasLostTerminal true for a real hangup, false for `kill -HUP`
 */
function exitsOnHangup(invocation: Invocation, hasLostTerminal: boolean): boolean {
  const { isStdinWriteOnly, isSupervised, shellCommand, self, parent } = invocation;
  if (shellCommand === 'nohup' || isStdinWriteOnly || parent?.ignoresHangup) return false;
  // A parent in another session is not the shell: that one has exited, and may have run under nohup.
  const isDirect = shellCommand === 'this' && self !== undefined && self.session === parent?.session;
  const isForegroundJob = isDirect && self.isInForeground && !parent.isInForeground;
  return isForegroundJob || ((isDirect || isSupervised) && !hasLostTerminal);
}

/**
 * Without /proc, a pipe may lead to the `tee` of a script under nohup. Only a socket counts there: Node gives sockets to its children,
 * and never passes an ignored signal on.
 */
function isPipedToSupervisor(descriptor: number, hasProc: boolean): boolean {
  const stats = attempt(() => fstatSync(descriptor));
  return stats !== undefined && (stats.isSocket() || (hasProc && stats.isFIFO()));
}

/**
 * Returns the emitter of the SIGHUPs that must end this process. Without a listener, such a signal has its default action. Call this
 * at startup, while the terminal and the parent still exist.
 */
export function watchHangups(): EventEmitter {
  // The nohup of macOS and BSD leaves stdin alone. Windows ends a process with its console in any case.
  const usesTerminal = isatty(1) || isatty(2) || (process.platform === 'linux' && isatty(0));
  if (usesTerminal || process.platform === 'win32') return process;
  const command = basename(process.env['_'] ?? '');
  const self = jobStatusOf(process.pid);
  const invocation: Invocation = {
    isStdinWriteOnly: ((descriptorFlags(0) ?? 0) & constants.O_WRONLY) !== 0,
    isSupervised: [1, 2].every((descriptor) => isPipedToSupervisor(descriptor, self !== undefined)),
    shellCommand: command === 'nohup' ? 'nohup' : command === basename(process.argv[1] ?? '-') ? 'this' : 'other',
    self,
    parent: process.ppid > 1 ? jobStatusOf(process.ppid) : undefined,
  };
  const hangups = new EventEmitter();
  process.on('SIGHUP', function onHangup() {
    const hasLostTerminal = jobStatusOf(process.pid)?.terminal !== invocation.self?.terminal;
    if (!exitsOnHangup(invocation, hasLostTerminal) || hangups.emit('SIGHUP', 'SIGHUP')) return;
    process.off('SIGHUP', onHangup).kill(process.pid, 'SIGHUP');
  });
  return hangups;
}
