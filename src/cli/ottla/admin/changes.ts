/** Applies a planned operation, and turns its reports into the result of a command. */

import { nameText } from '../../../admin/inspect/format.ts';
import { usesZooKeeper } from '../../../admin/operations/cluster-checks.ts';
import {
  type AdminContext,
  type ItemReport,
  type Outcome,
  PlanError,
  type PlanErrorReason,
  SkippedItemError,
} from '../../../admin/operations/outcome.ts';
import { safeText } from '../../../common/base/text/escape.ts';
import { hintedMessageOf, joinMessages, type Message } from '../../../common/base/text/hint.ts';
import { classifyError } from '../../framework/classify-error.ts';
import { type CommandContext, SIGNAL_EXIT_CODES } from '../../framework/context.ts';
import { CommandError, type ErrorCode } from '../../framework/error.ts';
import type { CommandResult } from '../../framework/render.ts';
import { warn } from '../../framework/warnings.ts';
import { suggestOnTarget } from '../../targeting/suggested-command.ts';
import type { AdminSession } from './session.ts';

/** ZooKeeper notices a dead controller only after zookeeper.session.timeout.ms, 18 s by default. */
const ZOOKEEPER_FAILOVER_MS = 30_000;

export function adminContextOf({ admin, io, initialMetadata, hasUserTimeout }: AdminSession): AdminContext {
  const showCommand: AdminContext['showCommand'] = (resourceType, name) =>
    suggestOnTarget(
      io,
      `ottla ${resourceType}s describe`,
      /^\w[\w.-]*$/.test(name) ? [name] : [`--${resourceType}`, name],
    );
  const changeTimeoutMs =
    !hasUserTimeout && usesZooKeeper(admin)
      ? Math.max(ZOOKEEPER_FAILOVER_MS, admin.config.defaultApiTimeoutMs)
      : undefined;
  return { client: admin, initialMetadata, showCommand, changeTimeoutMs };
}

/**
 * The hint for a replication factor above the number of brokers. For a local instance it also says how to add brokers.
 */
export async function replicasHint({ admin, io }: Pick<AdminSession, 'admin' | 'io'>, factor = 1): Promise<Message> {
  const { moreBrokersHint } = await import('../../instances/resize-hints.ts');
  return joinMessages(['Use a smaller -r.', moreBrokersHint(admin.metadata.clusterId, factor, io.env)], ' ');
}

/** Returns a rejection handler that adds the hint for a PlanError's reason (`mistake`). */
export function addHints(hints: Partial<Record<PlanErrorReason, Message>>): (error: unknown) => never {
  return (error) => {
    if (!(error instanceof PlanError)) throw error;
    throw new CommandError(error.errorName as ErrorCode, error.message, { hint: hints[error.mistake] });
  };
}

interface AppliedChange<TReport> {
  readonly reports: TReport;
  /** The exit code for a failure: 1, or that of the signal that has interrupted the change. */
  readonly failureCode: number;
}

/** Ctrl-C stops waiting for the response; the affected items are then reported with an unknown outcome. */
export async function applyChange<TReport>(
  { admin, io }: AdminSession,
  apply: () => Promise<TReport>,
): Promise<AppliedChange<TReport>> {
  let failureCode = 1;
  const stopListening = io.onInterrupt((signal) => {
    failureCode = SIGNAL_EXIT_CODES[signal];
    admin.close();
  });
  try {
    const reports = await apply();
    return { reports, failureCode };
  } catch (error) {
    throw (await classifyError(error)).with({ outcome: 'unknown', exitCode: failureCode });
  } finally {
    stopListening();
  }
}

/** The value of a field such as `deleted`. It is null when the outcome is unknown, because false might be wrong. */
export function nullIfOutcomeUnknown<T>({ outcome }: ItemReport, value: T): T | null {
  return outcome === 'unknown' ? null : value;
}

export interface OutcomeFields {
  /** `done`, `refused` when nothing has changed, or `unknown`. */
  readonly outcome: Outcome;
  /** Why the change is not done. */
  readonly error?: string | undefined;
  /** The code of that error. */
  readonly code?: ErrorCode | undefined;
}

/** A subcommand's output for one topic or group. */
export interface ItemOutput<Json> {
  readonly json: Json;
  readonly text?: string | readonly string[] | undefined;
  /** The hint for the item's failure. */
  readonly hint?: Message | undefined;
}

export function changeResult<TReport extends ItemReport, Json>(
  io: CommandContext,
  { reports, failureCode }: AppliedChange<readonly TReport[]>,
  describe: (report: TReport) => ItemOutput<Json>,
): CommandResult<(Json & OutcomeFields)[]> {
  const errors: CommandError[] = [];
  const skippedErrors: CommandError[] = [];
  const items = reports.map((report) => {
    const { outcome, failure, propagationError } = report;
    const { json, text = [], hint } = describe(report);
    if (propagationError !== undefined) warn(io, safeText(propagationError.message));
    if (failure === undefined) return { text, json: { ...json, outcome } };
    const code = failure.errorName as ErrorCode;
    // The root failure is printed before the items that were skipped because of it.
    (failure.cause instanceof SkippedItemError ? skippedErrors : errors).push(
      new CommandError(code, hintedMessageOf(failure), { hint }),
    );
    return { text, json: { ...json, outcome, error: `${failure.message} ${hint?.toString() ?? ''}`.trim(), code } };
  });
  errors.push(...skippedErrors);
  const exitCode = errors.length === 0 ? 0 : failureCode;
  return { json: items.map(({ json }) => json), text: items.flatMap(({ text }) => text), errors, exitCode };
}

/** The `deleted` field and the text for a topic, group or user. Warns about a missing name that looks like a list. */
export function deletionOf(
  io: CommandContext,
  resourceType: string,
  report: ItemReport & { readonly wasMissing: boolean },
) {
  if (report.wasMissing && /[ ,]/.test(report.name))
    warn(io, `${nameText(report.name)} is one name. Give several names as separate arguments.`);
  const item = `${resourceType} ${nameText(report.name)}`;
  const deleted = report.outcome === 'done' && !report.wasMissing;
  const text = deleted ? `Deleted ${item}.` : report.wasMissing ? `There is no ${item}.` : undefined;
  return { deleted: nullIfOutcomeUnknown(report, deleted), text };
}
