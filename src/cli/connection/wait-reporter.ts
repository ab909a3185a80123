/** Reports why a native ottla command is blocked, such as by a partition without a leader. */

import type { BlockingCause } from '../../admin/inspect/problems/reasons.ts';
import type { ClientEnvironment, KafkaClient } from '../../client/index.ts';
import type { OperationWait } from '../../client/waits.ts';
import type { CommandContext } from '../framework/context.ts';

/** Longer than a normal election or leader change. */
const REPORT_AFTER_MS = 2500;
const CHECK_INTERVAL_MS = 500;
/** The interval between two diagnoses of the cluster doubles up to this. */
const MAX_BACKOFF_MS = 8000;
/** A reason that has not been observed for this long is reported again. */
const REASON_EXPIRY_MS = 30_000;

/** Monitors the pending calls of a command's clients, and prints each new reason for a delay once. */
export class WaitReporter {
  /** Prints a line. A command with a prompt replaces it. */
  print: (text: string) => void;
  /** The reason that was found last; undefined when no wait was long. */
  lastReason: string | undefined;
  /** True for a wait that is expected to end by itself, and so is not reported yet. */
  isTransient: (cause: BlockingCause | undefined, waitedMs: number) => boolean = () => false;
  readonly #io: CommandContext;
  /** The monotonic time at which each reason was last observed. */
  readonly #lastSeenMs = new Map<string, number>();

  readonly #reportedElsewhere: BlockingCause['kind'];

  /** @param reportedElsewhere a kind of reason that the command reports itself */
  constructor(io: CommandContext, reportedElsewhere?: BlockingCause['kind']) {
    this.#reportedElsewhere = reportedElsewhere;
    this.#io = io;
    this.print = (text) => io.stderr.write(`${io.name}: ${text}\n`);
  }

  /** The environment of the command's clients, without a logger. */
  get environment(): Omit<ClientEnvironment, 'logger'> {
    const { clock, random, env, isWatching } = this.#io;
    return {
      clock,
      random,
      guard: this.#io.target.resolved?.guard,
      // Extra output would corrupt the `--watch` screen, which shows the failure of each run.
      onClient: isWatching ? undefined : (client) => this.#scheduleCheck(client, CHECK_INTERVAL_MS, REPORT_AFTER_MS),
      localControllers: async (id) => (await import('../instances/offline-nodes.ts')).localControllers(id, env),
    };
  }

  #scheduleCheck(client: KafkaClient, delayMs: number, backoffMs: number): void {
    this.#io.clock.schedule(delayMs, () => void this.#check(client, backoffMs), true);
  }

  async #check(client: KafkaClient, backoffMs: number): Promise<void> {
    if (client.isClosed) return;
    const wait = this.#overdueWait(client);
    if (wait === undefined) return this.#scheduleCheck(client, CHECK_INTERVAL_MS, REPORT_AFTER_MS);
    const { findClusterProblem } = await import('../../admin/inspect/problems/cause.ts');
    const reason = await findClusterProblem(client, wait);
    const stillWaiting = this.#overdueWait(client);
    const text = reason?.text ?? (wait.subject.isLongRunning === true ? undefined : stillWaiting?.statusText);
    // A logger that receives connection events has already reported the disconnects.
    const reportsDisconnects = client.environment.logger.onConnectionEvent !== undefined;
    const isElection = reason === undefined && stillWaiting?.brokerError?.errorName === 'LEADER_NOT_AVAILABLE';
    const kind = isElection ? 'no leader' : reason?.kind;
    const isDisconnect = kind === 'no broker' || (kind === 'dead leader' && this.#io.terminal.stderr);
    const isReported = isDisconnect ? reportsDisconnects : kind !== undefined && kind === this.#reportedElsewhere;
    const isTransient = this.isTransient(reason, this.#io.clock.nowMs() - wait.sinceMs);
    if (stillWaiting !== undefined && text !== undefined && !isTransient) this.#report(text, isReported);
    this.#scheduleCheck(client, backoffMs, Math.min(2 * backoffMs, MAX_BACKOFF_MS));
  }

  #overdueWait({ waits, isClosed }: KafkaClient): OperationWait | undefined {
    const wait = isClosed ? undefined : waits.longest;
    return wait !== undefined && this.#io.clock.nowMs() - wait.sinceMs >= REPORT_AFTER_MS ? wait : undefined;
  }

  #report(reason: string, isReported: boolean): void {
    const nowMs = this.#io.clock.monotonicMs();
    const isNew = nowMs - (this.#lastSeenMs.get(reason) ?? Number.NEGATIVE_INFINITY) > REASON_EXPIRY_MS;
    this.#lastSeenMs.set(reason, nowMs);
    this.lastReason = reason;
    if (isNew && !isReported) this.print(`waiting, because ${reason}`);
  }
}
