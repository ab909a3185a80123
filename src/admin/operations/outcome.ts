/** The types that all admin operations share: plans, results and errors. */

import type { KafkaClient } from '../../client/index.ts';
import { KafkaError } from '../../common/base/kafka-error.ts';
import { hintText, type Message, withMessage } from '../../common/base/text/hint.ts';
import type { DeadMembersInput, MembersObstacle } from '../../server/broker/operations.ts';
import { formatList, nameText, subcommandLine } from '../inspect/format.ts';
import type { InitialMetadata } from '../inspect/unresponsive-brokers.ts';

/**
 * `done`: the change was applied. `refused`: it was rejected, and nothing changed. `unknown`: it may be applied, wholly
 * or in part, now or later.
 */
export type Outcome = 'done' | 'refused' | 'unknown';

export type ResourceKind = 'topic' | 'group';

/** The client and the settings with which an admin operation runs. */
export interface AdminContext {
  readonly client: KafkaClient;
  /** When set, topic metadata is not fetched again, and unresponsive brokers are skipped. */
  readonly initialMetadata?: InitialMetadata | undefined;
  /** Defaults to `default.api.timeout.ms`. */
  readonly changeTimeoutMs?: number | undefined;
  /** The command line that shows a topic or a group to this user. */
  readonly showCommand?: (kind: ResourceKind, name: string) => string;
  /** Runs the operation `removeDeadMembers` on a coordinator; resolves with undefined for one that is not ottla's. */
  readonly removeDeadMembers?: (nodeId: number, input: DeadMembersInput) => Promise<MembersObstacle | null | undefined>;
}

/** The result for one item of a change, such as a topic, a group or a partition. */
export type ItemResult =
  | {
      readonly outcome: 'done';
      /** Names the responsive brokers to which the change did not propagate in time. */
      readonly propagationError?: KafkaError | undefined;
    }
  | {
      readonly outcome: 'refused' | 'unknown';
      readonly cause: KafkaError;
      /** True for an item that is partly changed, and whose other parts were rejected. */
      readonly isPartlyRejected?: boolean;
    };

export interface ItemReport {
  readonly name: string;
  readonly outcome: Outcome;
  /** Set unless the outcome is `done`. */
  readonly failure?: ChangeFailure | undefined;
  readonly propagationError?: KafkaError | undefined;
}

export interface PlanItem {
  readonly name: string;
  /** Set when validation shows that Kafka would reject this item. No item is changed then. */
  readonly validationError?: KafkaError | undefined;
}

/** A validated change that is not applied yet. Its numbers are absolute, so retries are idempotent. */
export interface ChangePlan<Item extends PlanItem, R extends ItemReport = ItemReport> {
  readonly items: readonly Item[];
  /** Applies the change, and returns a report for each item, in their order. */
  apply(): Promise<R[]>;
}

/** The error for an item that was rejected or whose outcome is unknown. `errorName` is that of the cause. */
export class ChangeFailure extends KafkaError {
  static override readonly name: string = 'KafkaError';
  readonly outcome: 'refused' | 'unknown';
  override readonly cause: KafkaError;

  constructor(outcome: 'refused' | 'unknown', message: Message, cause: KafkaError) {
    super(cause.errorName, message.toString());
    withMessage(this, message);
    this.outcome = outcome;
    this.cause = cause;
  }
}

/** The validation errors to which a caller, such as the CLI, adds its own hint. */
export type PlanErrorReason =
  | 'fewer-partitions'
  | 'too-many-replicas'
  | 'unknown-config'
  | 'no-leader'
  | 'no-topic-named'
  | 'several-topics'
  | 'no-offset'
  | 'past-the-end';

/** An invalid request; nothing was changed. The message is a fragment, for the caller to embed. */
export class PlanError extends KafkaError {
  /** The reason code. Callers of the library see this field, so it keeps its released name. */
  readonly mistake: PlanErrorReason;

  constructor(errorName: string, reason: PlanErrorReason, message: string) {
    super(errorName, message);
    this.mistake = reason;
  }
}

/** The cause for an item that was skipped because other items are invalid. */
export class SkippedItemError extends KafkaError {}

/**
 * Adds the missing permission to an authorization failure, and keeps the broker's message. Other errors stay as they are.
 * @param permission such as `Alter on the cluster`
 */
export function withPermissionHint(error: KafkaError, permission: string): KafkaError {
  if (!error.errorName.endsWith('_AUTHORIZATION_FAILED')) return error;
  const brokerMessage = withoutRequestDump(error.message).replace(/\.$/, '') || error.errorName;
  return new KafkaError(error.errorName, `you lack the permission ${permission} (${brokerMessage})`, { cause: error });
}

/** Applies `withPermissionHint` to the cause of a failed result. */
export function resultWithPermissionHint(result: ItemResult, permission: string): ItemResult {
  return result.outcome === 'done' ? result : { ...result, cause: withPermissionHint(result.cause, permission) };
}

function asSentence(text: string): string {
  const capitalized = text.replace(/^[a-z]+(?= )/, (word) => word.charAt(0).toUpperCase() + word.slice(1));
  return /[.?]$/.test(capitalized) ? capitalized : `${capitalized}.`;
}

type FailedResult = Exclude<ItemResult, { outcome: 'done' }>;

function describeCommand(context: AdminContext, kind: ResourceKind, name: string): string {
  const prefix = { command: 'ottla', bootstrapServers: context.client.config.bootstrapServers.join(',') };
  return context.showCommand?.(kind, name) ?? subcommandLine(prefix, kind, 'describe', name);
}

function buildFailure(
  summary: string,
  { outcome, cause, isPartlyRejected }: FailedResult,
  showCommand: () => string,
): ChangeFailure {
  const text = `${summary}. ${asSentence(cause.message || `the broker has answered ${cause.errorName}`)}`;
  if (outcome === 'refused') return new ChangeFailure(outcome, text, cause);
  const hint = isPartlyRejected ? 'To see it' : 'It can still happen later, so look again before you repeat it';
  return new ChangeFailure(outcome, hintText`${text} ${hint}: [[${showCommand()}]]`, cause);
}

/** @param summary such as `topic orders was not deleted` */
export function changeFailure(
  context: AdminContext,
  kind: ResourceKind,
  name: string,
  summary: string,
  result: FailedResult,
): ChangeFailure {
  return buildFailure(summary, result, () => describeCommand(context, kind, name));
}

/**
 * @param item its label in messages, such as `user bob`
 * @param pastTenseVerb such as `deleted`
 */
export function itemReport(
  name: string,
  item: string,
  pastTenseVerb: string,
  result: ItemResult,
  showCommand: () => string,
): ItemReport {
  if (result.outcome === 'done') return { name, outcome: 'done', propagationError: result.propagationError };
  const summary =
    result.outcome === 'refused'
      ? `${item} was not ${pastTenseVerb}`
      : `it is unknown whether ${item} was ${pastTenseVerb}`;
  return { name, outcome: result.outcome, failure: buildFailure(summary, result, showCommand) };
}

/** `itemReport` for a topic or a group. */
export function resourceReport(
  context: AdminContext,
  kind: ResourceKind,
  name: string,
  pastTenseVerb: string,
  result: ItemResult,
): ItemReport {
  return itemReport(name, `${kind} ${nameText(name)}`, pastTenseVerb, result, () =>
    describeCommand(context, kind, name),
  );
}

/** Rejects all items when any of them has a validation error; otherwise returns undefined. */
export function rejectAllIfInvalid(items: readonly PlanItem[]): Map<string, ItemResult> | undefined {
  const invalid = items.filter(({ validationError }) => validationError !== undefined);
  const [first] = invalid;
  if (first?.validationError === undefined) return undefined;
  const names = formatList(invalid, ({ name }) => nameText(name));
  const skipped = new SkippedItemError(first.validationError.errorName, `nothing was changed because of ${names}`);
  return new Map(
    items.map(({ name, validationError = skipped }) => [name, { outcome: 'refused', cause: validationError }]),
  );
}

/**
 * Throws the most significant failure, or else a propagation error: the caller must not assume that all brokers have
 * the change.
 */
export function throwUnlessDone(
  reports: readonly ItemReport[],
  isAccepted = (_failure: ChangeFailure): boolean => false,
): void {
  const failures = reports.flatMap(({ failure }) => (failure === undefined || isAccepted(failure) ? [] : failure));
  const error =
    failures.find(({ outcome }) => outcome === 'unknown') ??
    failures.find(({ cause }) => !(cause instanceof SkippedItemError)) ??
    failures[0] ??
    reports.find(({ propagationError }) => propagationError !== undefined)?.propagationError;
  if (error !== undefined) throw error;
}

/** Removes the dump of the whole request, which Kafka's AuthHelper puts into the message of an authorization failure. */
function withoutRequestDump(message: string): string {
  return message.replace(/(?:Request )?Request\(processor=.*\)/s, 'the request');
}
