import { appendFileSync, existsSync, realpathSync } from 'node:fs';
import type { Clock } from '../../../common/base/clock.ts';
import { attempt } from '../../../common/base/errors.ts';
import { logDate } from '../../../common/base/java/log-date.ts';
import { parseObject } from '../../../common/base/json-object.ts';
import { lockHolder, removeStaleLock } from '../../../common/base/system/files/file-lock.ts';
import type { FileSystem } from '../../../common/base/system/files/file-system.ts';
import { openLog, readFrom } from '../../../common/base/system/files/log-file.ts';
import { holdsLock } from '../../../common/base/system/processes/lock-holder.ts';
import { isStdoutFile } from '../../../common/base/system/processes/proc-files.ts';
import { findProcess, type ProcessIdentity } from '../../../common/base/system/processes/process-identity.ts';
import { CAN_PAUSE, pauseProcess, resumeProcess } from '../../../common/base/system/processes/signals.ts';
import { withoutConfigVariables } from '../../../common/configs/env-variables.ts';
import { ClusterError, type ClusterLayout } from '../layout.ts';
import { Launch } from './launch.ts';
import { isReadyEvent } from './log-lines.ts';
import type { OttlaCommand } from './ottla-command.ts';
import { KILLED_TEXT, killNode, type StopListener, signalNode, stopNode, type VerifiedNode } from './termination.ts';

/** The state of a node's process, seen from outside. */
export type NodeState = 'running' | 'paused' | 'stopped';

interface ProcessFile extends ProcessIdentity {
  /** True after `ottla cluster pause`. */
  readonly isPaused: boolean;
  /** The real path of the properties with which the launcher started the process. */
  readonly config?: string | undefined;
}

const MAX_TAIL_LINES = 15;
/** The line that the launcher writes into a node's log at each start. */
const START_LINE = /^\[[^\]]+\] ---- node \d+ starts ----$/;
/** The time at the start of each log line. */
const TIMESTAMP_PREFIX = /^\[\d{4}-[\d :,-]+\] /;

/** Throws ClusterError on a system that cannot freeze a process. */
export function checkCanPause(): void {
  if (CAN_PAUSE) return;
  throw new ClusterError(
    'pause and resume do not work on Windows, which cannot freeze a process; stop the node, kill it or cut it off instead',
  );
}

/** The process of one node. It outlives the launcher; later launchers find it through the files that it left. */
export class NodeProcess {
  readonly id: number;
  readonly #layout: ClusterLayout;
  readonly #fileSystem: FileSystem;
  readonly #clock: Clock;

  constructor(id: number, layout: ClusterLayout, fileSystem: FileSystem, clock: Clock) {
    this.id = id;
    this.#layout = layout;
    this.#fileSystem = fileSystem;
    this.#clock = clock;
  }

  /**
   * Starts the node in its own session, with its output in its log file. With `stopsWithParent` the node stops when
   * this process exits for any reason, because its stdin closes. Throws ClusterError when the node is already running.
   */
  start(
    command: OttlaCommand,
    args: readonly string[],
    stopsWithParent = false,
    variables: NodeJS.ProcessEnv = {},
  ): Launch {
    if (this.state() !== 'stopped') throw new ClusterError(`node ${this.id} is running already`);
    const logPath = this.#layout.logPath(this.id);
    const logFd = openLog(logPath);
    this.#appendLogMarker(`node ${this.id} starts`);
    const env = { ...withoutConfigVariables(process.env), ...variables };
    // Node.js reads all root certificates when this is set. That takes longer than a start, and only an identity provider needs them.
    if (env['NODE_EXTRA_CA_CERTS'] !== undefined && !this.#usesHttpsForOAuth()) env['NODE_EXTRA_CA_CERTS'] = undefined;
    let launch: Launch | undefined;
    try {
      launch = new Launch({ command, args: [...args, '--log-times'], env, logPath, logFd, stopsWithParent });
      if (launch.identity) this.#writeFile({ ...launch.identity, isPaused: false, config: this.#configPath() });
      return launch;
    } catch (error) {
      launch?.disconnect();
      throw new ClusterError(`node ${this.id} could not be started: ${(error as Error).message}`, { cause: error });
    }
  }

  #configPath(): string {
    const path = this.#layout.propertiesPath(this.id);
    return existsSync(path) ? realpathSync(path) : path;
  }

  #usesHttpsForOAuth(): boolean {
    const path = this.#layout.propertiesPath(this.id);
    return this.#fileSystem.exists(path) && /oauthbearer.*https/.test(this.#fileSystem.readFile(path).toString());
  }

  /** The pid and start time of the node; undefined when it does not run. The file that a crash left behind is ignored. */
  identity(): ProcessIdentity | undefined {
    const found = this.#find();
    return found === undefined ? undefined : { pid: found.pid, startedAt: found.startedAt };
  }

  state(): NodeState {
    const found = this.#find();
    if (found === undefined) return 'stopped';
    return found.isPaused || findProcess(found)?.isSuspended ? 'paused' : 'running';
  }

  /** True after {@link pause}, and false for a node that another program has suspended. */
  isPausedByLauncher(): boolean {
    return this.#find()?.isPaused === true;
  }

  // A killed launcher may not have written the process file. The lock of the data directory then names the process.
  #find(): ProcessFile | undefined {
    const processFile = this.#readFile();
    if (processFile !== undefined && this.#isNode(processFile, processFile)) return processFile;
    const lock = this.#tryRead(this.#layout.lockPath(this.id));
    const holder = lock === undefined ? undefined : lockHolder(lock);
    return holder !== undefined && this.#isNode(holder, undefined) ? { ...holder, isPaused: false } : undefined;
  }

  /**
   * Verifies that a process is this node. The pid may have been reused, the files of a copied directory refer to the
   * original's nodes, and another process may use a node's data. The available checks depend on the OS; one match is
   * enough.
   */
  #isNode(identity: ProcessIdentity, processFile: ProcessFile | undefined): boolean {
    const found = findProcess(identity);
    if (found === undefined) return false;
    const { isVerified, commandLine } = found;
    if (isVerified && isStdoutFile(identity.pid, this.#layout.logPath(this.id))) return true;
    if (commandLine?.includes(' serve ') === false) return false;
    const config = this.#configPath();
    if (commandLine?.includes(` --config ${config} `)) return true;
    if (processFile === undefined) return false;
    return (isVerified && processFile.config === config) || holdsLock(identity.pid, this.#layout.lockPath(this.id));
  }

  /** Asks the node to shut down cleanly and waits for its end. A paused node is resumed first. */
  async stop(listener?: StopListener): Promise<void> {
    const found = this.#find();
    if (found === undefined) {
      this.#removeFile();
      // A node that has died counts as stopped from now on.
      removeStaleLock(this.#layout.lockPath(this.id));
      return;
    }
    this.#appendLogMarker('stopped');
    const isClean = await stopNode(this.#verifiedNode(found), this.#clock, listener);
    this.#removeStaleFile(found);
    if (!isClean) throw new ClusterError(`node ${this.id} ${KILLED_TEXT}`);
  }

  /** Kills the node, like a crash. Throws ClusterError when it does not run. */
  async kill(): Promise<void> {
    const found = this.#requireRunning();
    this.#appendLogMarker('killed');
    await killNode(this.#verifiedNode(found), this.#clock);
    this.#removeStaleFile(found);
  }

  /** Freezes the node. Throws ClusterError when it does not run, and on Windows. */
  pause(): void {
    checkCanPause();
    const found = this.#requireRunning();
    signalNode(this.#verifiedNode(found), pauseProcess);
    this.#appendLogMarker('paused');
    this.#writeFile({ ...found, isPaused: true });
  }

  /** Resumes a paused node. Throws ClusterError when it does not run, and on Windows. */
  resume(): void {
    checkCanPause();
    const found = this.#requireRunning();
    // Log first, so that the marker precedes the node's next output.
    if (found.isPaused) this.#appendLogMarker('resumed');
    signalNode(this.#verifiedNode(found), resumeProcess);
    this.#writeFile({ ...found, isPaused: false });
  }

  /** Writes the launcher's own line into the node's log. A full disk must not keep a node from starting or stopping. */
  #appendLogMarker(text: string): void {
    const line = `[${logDate(this.#clock.nowMs())}] ---- ${text} ----\n`;
    attempt(() => appendFileSync(this.#layout.logPath(this.id), line));
  }

  /** The warnings and errors since the node's last start, for display only. */
  #messages(): string[] {
    const lines = readFrom(this.#layout.logPath(this.id), 0).toString().trimEnd().split('\n');
    return lines
      .slice(lines.findLastIndex((line) => START_LINE.test(line)) + 1)
      .filter((line) => line !== '' && !isReadyEvent(line) && !line.replace(TIMESTAMP_PREFIX, '').startsWith('INFO '));
  }

  /** The messages since the node's last start, 15 at most. */
  lastLines(): string {
    return this.#messages().slice(-MAX_TAIL_LINES).join('\n');
  }

  /** The reason why the node ended: its last message, or the last lines when the output ends with a crash. */
  exitReason(): string {
    const lines = this.#messages();
    const last = lines.at(-1);
    if (last === undefined) return 'it printed nothing';
    return TIMESTAMP_PREFIX.test(last)
      ? last.replace(TIMESTAMP_PREFIX, '').replace(/^---- (.*) ----$/, 'it was $1')
      : lines.slice(-MAX_TAIL_LINES).join('\n');
  }

  #requireRunning(): ProcessFile {
    const found = this.#find();
    if (found !== undefined) return found;
    this.#removeFile();
    throw new ClusterError(`node ${this.id} is not running`);
  }

  #verifiedNode(identity: ProcessIdentity): VerifiedNode {
    const isStillNode = (): boolean => this.#find()?.pid === identity.pid;
    return { title: `node ${this.id}`, identity, lockPath: this.#layout.lockPath(this.id), isStillNode };
  }

  /** Removes the file of a process that has ended. Another launcher may have started the node again meanwhile. */
  #removeStaleFile(identity: ProcessIdentity): void {
    if (this.#readFile()?.pid === identity.pid && findProcess(identity) === undefined) this.#removeFile();
  }

  #removeFile(): void {
    const path = this.#layout.processPath(this.id);
    if (this.#fileSystem.exists(path)) this.#fileSystem.remove(path);
  }

  #readFile(): ProcessFile | undefined {
    const { pid, startedAt, isPaused, config } =
      parseObject(this.#tryRead(this.#layout.processPath(this.id)) ?? '') ?? {};
    if (typeof pid !== 'number' || typeof startedAt !== 'string') return undefined;
    return { pid, startedAt, isPaused: isPaused === true, config: typeof config === 'string' ? config : undefined };
  }

  #tryRead(path: string): string | undefined {
    try {
      return this.#fileSystem.exists(path) ? this.#fileSystem.readFile(path).toString() : undefined;
    } catch {
      // The node has removed the file just now, or a JVM has locked it on Windows.
      return undefined;
    }
  }

  #writeFile(file: ProcessFile): void {
    this.#fileSystem.writeFileAtomically(this.#layout.processPath(this.id), JSON.stringify(file));
  }
}
