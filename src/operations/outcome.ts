/** The types that all admin operations share: plans, results and errors. */
import { KafkaError } from '../base/kafka-error.ts';
import type { KafkaClient } from '../client/index.ts';
import type { FirstLook } from '../inspect/silent-brokers.ts';
import { listed, nameText, subcommandLine } from '../inspect/words.ts';

/** `done`: the change is made. `refused`: nothing is changed. `unknown`: it may be made, wholly or in part, now or later. */
export type Outcome = 'done' | 'refused' | 'unknown';

export type Noun = 'topic' | 'group';

/** The client and the settings with which an admin operation runs. */
export interface Site {
  readonly client: KafkaClient;
  /** When set, topic metadata is not fetched again, and unresponsive brokers are skipped. */
  readonly look?: FirstLook | undefined;
  /** Defaults to `default.api.timeout.ms`. */
  readonly changeTimeoutMs?: number | undefined;
  /** The command line that shows a topic or a group to this user. */
  readonly showCommand?: (noun: Noun, name: string) => string;
}

/** The result for one item of a change, such as a topic, a group or a partition. */
export type Ending =
  | {
      readonly outcome: 'done';
      /** Names the responsive brokers to which the change did not propagate in time. */
      readonly delay?: KafkaError | undefined;
    }
  | {
      readonly outcome: 'refused' | 'unknown';
      readonly cause: KafkaError;
      /** True for an item that is partly changed, and whose other parts were rejected. */
      readonly isFinal?: boolean;
    };

export interface Report {
  readonly name: string;
  readonly outcome: Outcome;
  /** Set unless the outcome is `done`. */
  readonly failure?: ChangeFailure | undefined;
  readonly delay?: KafkaError | undefined;
}

export interface PlanItem {
  readonly name: string;
  /** Set when validation shows that Kafka would reject this item. No item is changed then. */
  readonly refusal?: KafkaError | undefined;
}

/** A validated change that is not applied yet. Its numbers are absolute, so retries are idempotent. */
export interface Plan<Item extends PlanItem, Done extends Report = Report> {
  readonly items: readonly Item[];
  /** Applies the change, and returns a report for each item, in their order. */
  apply(): Promise<Done[]>;
}

/** The error for an item that was rejected or whose outcome is unknown. `errorName` is that of the cause. */
export class ChangeFailure extends KafkaError {
  static override readonly name: string = 'KafkaError';
  readonly outcome: 'refused' | 'unknown';
  override readonly cause: KafkaError;

  constructor(outcome: 'refused' | 'unknown', message: string, cause: KafkaError) {
    super(cause.errorName, message);
    this.outcome = outcome;
    this.cause = cause;
  }
}

/** The validation errors to which a caller, such as the CLI, adds its own hint. */
export type Mistake =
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
  readonly mistake: Mistake;

  constructor(errorName: string, mistake: Mistake, message: string) {
    super(errorName, message);
    this.mistake = mistake;
  }
}

/** The cause for an item that was skipped because other items are invalid. */
export class LeftAlone extends KafkaError {}

/**
 * Adds the missing permission to an authorization failure, and keeps the broker's message. Other errors stay as they are.
 * @param permission such as `Alter on the cluster`
 */
export function withPermission(error: KafkaError, permission: string): KafkaError {
  if (!error.errorName.endsWith('_AUTHORIZATION_FAILED')) return error;
  const answer = withoutRequestDump(error.message).replace(/\.$/, '') || error.errorName;
  return new KafkaError(error.errorName, `you lack the permission ${permission} (${answer})`, { cause: error });
}

/** Applies `withPermissionHint` to the cause of a failed result. */
export function endingWithPermission(ending: Ending, permission: string): Ending {
  return ending.outcome === 'done' ? ending : { ...ending, cause: withPermission(ending.cause, permission) };
}

function asSentence(text: string): string {
  const begun = text.replace(/^[a-z]+(?= )/, (word) => word.charAt(0).toUpperCase() + word.slice(1));
  return /[.?]$/.test(begun) ? begun : `${begun}.`;
}

type Failed = Exclude<Ending, { outcome: 'done' }>;

function describeCommand(site: Site, noun: Noun, name: string): string {
  const terminal = { command: 'ottla', bootstrapServers: site.client.config.bootstrapServers.join(',') };
  return site.showCommand?.(noun, name) ?? subcommandLine(terminal, noun, 'describe', name);
}

function failureWith(what: string, { outcome, cause, isFinal }: Failed, showCommand: () => string): ChangeFailure {
  const text = `${what}. ${asSentence(cause.message || `the broker has answered ${cause.errorName}`)}`;
  if (outcome === 'refused') return new ChangeFailure(outcome, text, cause);
  const advice = isFinal ? 'To see it' : 'It can still happen later, so look again before you repeat it';
  return new ChangeFailure(outcome, `${text} ${advice}: ${showCommand()}`, cause);
}

/** @param summary such as `topic orders was not deleted` */
export function failureOf(site: Site, noun: Noun, name: string, what: string, ending: Failed): ChangeFailure {
  return failureWith(what, ending, () => describeCommand(site, noun, name));
}

/**
 * @param item its label in messages, such as `user bob`
 * @param pastTenseVerb such as `deleted`
 */
export function reportOnItem(
  name: string,
  item: string,
  participle: string,
  ending: Ending,
  showCommand: () => string,
): Report {
  if (ending.outcome === 'done') return { name, outcome: 'done', delay: ending.delay };
  const what =
    ending.outcome === 'refused' ? `${item} was not ${participle}` : `it is unknown whether ${item} was ${participle}`;
  return { name, outcome: ending.outcome, failure: failureWith(what, ending, showCommand) };
}

/** `itemReport` for a topic or a group. */
export function reportOf(site: Site, noun: Noun, name: string, participle: string, ending: Ending): Report {
  return reportOnItem(name, `${noun} ${nameText(name)}`, participle, ending, () => describeCommand(site, noun, name));
}

/** Rejects all items when any of them has a validation error; otherwise returns undefined. */
export function refusedByCheck(items: readonly PlanItem[]): Map<string, Ending> | undefined {
  const refused = items.filter(({ refusal }) => refusal !== undefined);
  const [first] = refused;
  if (first?.refusal === undefined) return undefined;
  const names = listed(refused, ({ name }) => nameText(name));
  const leftAlone = new LeftAlone(first.refusal.errorName, `nothing was changed because of ${names}`);
  return new Map(items.map(({ name, refusal = leftAlone }) => [name, { outcome: 'refused', cause: refusal }]));
}

/**
 * Throws the most significant failure, or else a propagation error: the caller must not assume that all brokers have
 * the change.
 */
export function throwUnlessDone(
  reports: readonly Report[],
  isAccepted = (_failure: ChangeFailure): boolean => false,
): void {
  const failures = reports.flatMap(({ failure }) => (failure === undefined || isAccepted(failure) ? [] : failure));
  const error =
    failures.find(({ outcome }) => outcome === 'unknown') ??
    failures.find(({ cause }) => !(cause instanceof LeftAlone)) ??
    failures[0] ??
    reports.find(({ delay }) => delay !== undefined)?.delay;
  if (error !== undefined) throw error;
}

/** Removes the dump of the whole request, which Kafka's AuthHelper puts into the message of an authorization failure. */
function withoutRequestDump(message: string): string {
  return message.replace(/(?:Request )?Request\(processor=.*\)/s, 'the request');
}
