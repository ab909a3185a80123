/** Starts a broker that outlives this process, for `ottla serve --detach` and `kafka-server-start -daemon`. */

import { existsSync, openSync, writeSync } from 'node:fs';
import { devNull } from 'node:os';
import { dirname } from 'node:path';
import { pollUntil } from '../../common/base/async/deadline.ts';
import type { Clock } from '../../common/base/clock.ts';
import { attempt, messageOf } from '../../common/base/errors.ts';
import { logDate } from '../../common/base/java/log-date.ts';
import { nodeFileSystem } from '../../common/base/system/files/file-system.ts';
import { openLog } from '../../common/base/system/files/log-file.ts';
import { OWNER_ONLY } from '../../common/base/system/files/safe-removal.ts';
import { requestStop } from '../../common/base/system/processes/signals.ts';
import { hintedMessageOf, joinMessages, type Message } from '../../common/base/text/hint.ts';
import { withoutConfigVariables } from '../../common/configs/env-variables.ts';
import { Launch } from '../../local/cluster/processes/launch.ts';
import { ottlaCommand } from '../../local/cluster/processes/ottla-command.ts';
import type { LifecycleContext } from '../context.ts';
import { InstanceError } from '../error.ts';
import { configsOf, type ServeOptions } from '../options/broker-options.ts';
import { brokerLogPath } from '../registry.ts';
import { startedNodes } from '../running-nodes.ts';
import { isSeeding } from '../seeding.ts';
import type { StartupInfo } from '../startup-info.ts';
import type { BrokerPlan } from './broker-plan.ts';

const POLL_MS = 10;
/** Reading the registry entries of all nodes may spawn a process, so it is done less often. */
const REGISTRY_POLL_MS = 250;
/** The time for an election. A node that needs longer waits for other nodes. */
const QUORUM_WAIT_MS = 3000;
/** A controller that is ready lets a broker register only after its session from before a crash has ended, by default within 9 s. */
const SESSION_WAIT_MS = 15_000;

/** Opens the log of a broker that starts, and returns its descriptor. */
export function beginLog(path: string, clock: Clock): number {
  try {
    nodeFileSystem.makeDirectory(dirname(path));
    const descriptor = openLog(path, OWNER_ONLY);
    attempt(() => writeSync(descriptor, `[${logDate(clock.nowMs())}] ---- the broker starts ----\n`));
    return descriptor;
  } catch (error) {
    throw new InstanceError(
      'FILE_ERROR',
      `a detached broker needs a log, but ${path} cannot be written: ${messageOf(error)}`,
    );
  }
}

/** Lets the node's own code validate a start, in a process with its working directory. Throws InstanceError. */
export async function dryRun(
  options: ServeOptions,
  ownPorts: readonly number[] | 'all',
  context: LifecycleContext,
): Promise<void> {
  const launch = new DetachedBroker({ ...options, dryRun: { ownPorts } }, devNull, context);
  await launch.waitForState();
  if (launch.exitCode === 0) return;
  const error = launch.error();
  throw new InstanceError(error.code, hintedMessageOf(error), {
    hint: joinMessages(['No node was stopped.', error.details.hint], ' '),
    outcome: 'refused',
  });
}

/** The launch of a broker with the options of a command line. */
export class DetachedBroker extends Launch<StartupInfo> {
  readonly #context: LifecycleContext;

  /** @param options the complete options of `readInputs`. They go to stdin, because they may hold passwords. */
  constructor(options: ServeOptions, logPath: string, context: LifecycleContext) {
    // The name and the file are only there for people who read the process list.
    const { name, configFile } = options;
    const labels = [
      name === undefined ? [] : ['--name', name],
      configFile === undefined ? [] : ['--config', configFile],
    ];
    const args = ['serve', ...labels.flat(), '--launched', '--output', 'json'];
    const input = JSON.stringify({ ...options, configs: configsOf(options, context) });
    // The caller's directory may have been deleted.
    const cwd = existsSync(context.cwd) ? context.cwd : undefined;
    const logFd = options.dryRun ? openSync(logPath, 'w') : beginLog(logPath, context.clock);
    super({ command: ottlaCommand(), args, env: withoutConfigVariables(context.env), cwd, logPath, logFd, input });
    this.#context = context;
  }

  static of(
    { name, options, node, context }: BrokerPlan,
    logPath = brokerLogPath(name, node?.logPath, context.env),
  ): DetachedBroker {
    if (logPath !== undefined) return new DetachedBroker({ ...options, name }, logPath, context);
    throw new InstanceError('FILE_ERROR', 'no home directory for the log', {
      hint: `Set HOME${options.isServerScript ? ' or LOG_DIR' : ''}.`,
    });
  }

  get pid(): number | undefined {
    return this.identity?.pid;
  }

  /** The warnings and other messages since the start. */
  get messages(): Message[] {
    return this.eventsOf('message').map(({ message }) => message);
  }

  /** The error of a process that exited during startup. */
  error(): InstanceError {
    const { failure } = this;
    if (failure !== undefined) return new InstanceError(failure.code, failure.message, { hint: failure.hint });
    return new InstanceError('INSTANCE_ERROR', `the broker ${this.crashReport()}`, { exitCode: this.exitCode || 1 });
  }

  /**
   * Waits for the next startup state; `starting` after a timeout. `waiting` is a node that waits for its controllers.
   */
  async waitForState(timeoutMs = Number.POSITIVE_INFINITY): Promise<'ready' | 'exited' | 'waiting' | 'starting'> {
    const { clock, env } = this.#context;
    let nextCheckMs = clock.monotonicMs() + REGISTRY_POLL_MS;
    let waitingFromMs: number | undefined;
    const step = await pollUntil({ clock, timeoutMs, pauseMs: POLL_MS }, () => {
      if (this.exitDescription !== undefined) return 'exited';
      if (this.announcement !== undefined) return 'ready';
      const nowMs = clock.monotonicMs();
      if (waitingFromMs !== undefined && nowMs > waitingFromMs) return 'waiting';
      if (waitingFromMs === undefined && nowMs > nextCheckMs) {
        nextCheckMs = nowMs + REGISTRY_POLL_MS;
        const nodes = startedNodes(env);
        const entry = nodes.find(({ pid }) => pid === this.pid);
        const hasController = nodes.some(
          ({ clusterId, roles, isStarting }) =>
            clusterId === entry?.clusterId && roles.includes('controller') && !isStarting,
        );
        if (entry?.isStarting && !isSeeding(entry.clusterId, env))
          waitingFromMs = nowMs + (hasController ? SESSION_WAIT_MS : QUORUM_WAIT_MS);
      }
      return undefined;
    });
    return step ?? 'starting';
  }

  stop(): void {
    if (this.exitDescription === undefined && this.identity !== undefined) requestStop(this.identity);
  }
}
