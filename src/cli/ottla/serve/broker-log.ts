/** The messages and log files of a broker. */

import { appendFileSync, closeSync, writeSync } from 'node:fs';
import { dirname, join, resolve } from 'node:path';
import { attempt, messageOf } from '../../../common/base/errors.ts';
import { logDate } from '../../../common/base/java/log-date.ts';
import { nodeFileSystem } from '../../../common/base/system/files/file-system.ts';
import { rotateLogIfFull } from '../../../common/base/system/files/log-file.ts';
import { hintText, type Message } from '../../../common/base/text/hint.ts';
import { beginLog } from '../../../instances/lifecycle/detached-broker.ts';
import type { ServeOptions } from '../../../instances/options/broker-options.ts';
import type { WarningSubject } from '../../../local/cluster/processes/launch.ts';
import { type CommandContext, ioWith, type ToolOutput } from '../../framework/context.ts';
import { messageLine } from '../../instances/lifecycle-context.ts';

/** The log's size is checked after this many bytes, and on the first write after this interval. */
const ROTATION_CHECK_BYTES = 64 * 1024;
const ROTATION_CHECK_INTERVAL_MS = 1000;

export function timePrefix(io: CommandContext): string {
  return `[${logDate(io.clock.nowMs())}]`;
}

/** The directory of Apache Kafka's logs, on which scripts around `kafka-server-start` depend. */
export function serverLogDirectory({ env, cwd }: CommandContext): string | undefined {
  return env['LOG_DIR'] ? resolve(cwd, env['LOG_DIR']) : undefined;
}

/** Rotates the log file of this process. In the foreground it also tees stdout and stderr into that file. */
export class BrokerLog {
  /** The streams through which all output of the broker must pass. */
  readonly io: CommandContext;
  path: string | undefined;
  #logFd: number | undefined;
  /** `$LOG_DIR/server.log` of `kafka-server-start`. It may hold Apache Kafka's own lines, so it is never truncated. */
  readonly #serverLog: string | undefined;
  #hasServerLogFailed = false;
  /** Output buffered until it is known whether there is a log file. */
  #startupBuffer: (string | Uint8Array)[] | undefined = [];
  #bytesSinceRotationCheck = 0;
  #lastRotationCheckMs = 0;
  /** Prints a message on stderr. */
  readonly report: (message: Message, subject?: WarningSubject) => void;
  /** True when the output goes only to a log file. Such a log also records topic and group changes. */
  readonly isFileOnly: boolean;

  constructor(options: ServeOptions, io: CommandContext, onMessage: BrokerLog['report']) {
    this.isFileOnly = options.logFile !== undefined && options.untilStdinEnds !== true;
    this.path = options.logFile;
    const directory = options.isServerScript === true ? serverLogDirectory(io) : undefined;
    this.#serverLog = directory && join(directory, 'server.log');
    const onInterrupt: CommandContext['onInterrupt'] = (run, waitsFor) => io.onInterrupt(run, waitsFor);
    this.io = ioWith(io, { onInterrupt, stdout: this.#tee(io.stdout), stderr: this.#tee(io.stderr) });
    this.report = (message, subject) => {
      this.io.stderr.write(hintText`${messageLine(message, options.logTimes === true ? timePrefix(io) : undefined)}\n`);
      onMessage(message, subject);
    };
  }

  /** Logs a timestamped line about client activity. */
  info(message: string): void {
    const { io } = this;
    const time = new Date(io.clock.nowMs()).toTimeString().slice(0, 8);
    io.stderr.write(`${this.isFileOnly ? `${timePrefix(io)} INFO` : `ottla: ${time}`} ${message}\n`);
  }

  #tee(output: ToolOutput): ToolOutput {
    return {
      write: (data) => {
        this.append(data);
        output.write(data);
      },
      writeAndLog: (text, logText) => {
        this.append(logText);
        output.write(text);
      },
      drained: () => output.drained(),
      get needsDrain() {
        return output.needsDrain;
      },
      get closed() {
        return output.closed;
      },
    };
  }

  /**
   * Ends the startup buffering. From now on the output is also written to `path`, if given. Failing to open it is not
   * fatal.
   */
  copyTo(path: string | undefined): void {
    const buffered = this.#startupBuffer ?? [];
    this.#startupBuffer = undefined;
    if (path === undefined || this.path !== undefined) return;
    this.#logFd = attempt(() => beginLog(path, this.io.clock));
    if (this.#logFd !== undefined) this.path = path;
    for (const data of buffered) this.#appendToOwnLog(data);
  }

  /** Writes only to the log files. */
  append(output: Message | Uint8Array): void {
    const data = output instanceof Uint8Array ? output : output.toString();
    this.#startupBuffer?.push(data);
    this.#appendToOwnLog(data);
    if (this.#serverLog === undefined) return;
    try {
      nodeFileSystem.makeDirectory(dirname(this.#serverLog));
      appendFileSync(this.#serverLog, data);
    } catch (error) {
      if (this.#hasServerLogFailed) return;
      this.#hasServerLogFailed = true;
      this.report(`cannot write server.log in LOG_DIR: ${messageOf(error)}`);
    }
  }

  #appendToOwnLog(data: string | Uint8Array): void {
    if (this.path === undefined) return;
    this.#bytesSinceRotationCheck += data.length;
    const nowMs = this.io.clock.monotonicMs();
    if (
      this.#bytesSinceRotationCheck > ROTATION_CHECK_BYTES ||
      nowMs > this.#lastRotationCheckMs + ROTATION_CHECK_INTERVAL_MS
    ) {
      rotateLogIfFull(this.path);
      this.#bytesSinceRotationCheck = 0;
      this.#lastRotationCheckMs = nowMs;
    }
    // With a full disk, the user still sees the output.
    attempt(() => this.#logFd !== undefined && writeSync(this.#logFd, Buffer.from(data)));
  }

  close(): void {
    if (this.#logFd !== undefined) closeSync(this.#logFd);
    this.#logFd = undefined;
  }
}
