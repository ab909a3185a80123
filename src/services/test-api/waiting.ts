/**
 * Polling waits with a timeout. The timeout error lists what was missing, the rejected clients, and the findings of the
 * doctor (ottla's diagnostic checks), whose message is `sentence`.
 */

import type { Finding } from '../../admin/doctor/types.ts';
import { listTopics } from '../../client/admin/topics/list-topics.ts';
import { pollUntil, WITHOUT_PAUSE, withTimeout } from '../../common/base/async/deadline.ts';
import { sleep } from '../../common/base/clock.ts';
import { KafkaError } from '../../common/base/kafka-error.ts';
import { similarName } from '../../common/base/text/closest.ts';
import { pluralize } from '../../common/base/text/counts.ts';
import { safeLine } from '../../common/base/text/escape.ts';
import type { ClusterNode } from '../../local/cluster/node-control.ts';
import {
  collectFindings,
  DOCTOR_TIMEOUT_FINDING,
  isAboutMissedRecords,
  isGroupStatusFinding,
  isRejectionFinding,
  rejectionMessages,
} from './findings.ts';
import type { Closable, TestApiSession } from './session.ts';

/** The timeout of a wait. */
export interface WaitOptions {
  /**
   * The default is 4000, or 10000 while a node is paused or partitioned. Keep it below the test's own timeout, so that
   * you see the wait's error.
   */
  readonly timeoutMs?: number;
}

export const DEFAULT_TIMEOUT_MS = 4000;
/** Outlasts the election of a controller and then the session of a broker. */
const FAILOVER_TIMEOUT_MS = 10_000;
/** A wait ends this long after its timeout, even when the brokers do not respond. */
const GRACE_MS = 250;
/** Without ottla's setups, Vitest and Jest time out a test after 5 s. A shorter wait must have thrown its full explanation by then. */
const TEST_RUNNER_DEADLINE_MS = 4700;
const MIN_DOCTOR_TIMEOUT_MS = 400;
const MAX_DOCTOR_TIMEOUT_MS = 3000;
const UNAVAILABLE_ERRORS: ReadonlySet<string> = new Set([
  'REQUEST_TIMED_OUT',
  'NETWORK_EXCEPTION',
  'BROKER_NOT_AVAILABLE',
]);
const RETRY_BACKOFF_MS = 50;
const MAX_SHOWN_REJECTIONS = 10;
const MAX_SHOWN_FINDINGS = 6;

/**
 * Throws KafkaError INVALID_REQUEST for a non-numeric value. Numeric strings, as from an environment variable, are
 * accepted.
 */
export function timeoutOf({ target }: TestApiSession, timeoutMs?: number): number {
  const isSilent = ({ id, state }: ClusterNode) =>
    state === 'paused' || target.networkPartitions?.blockedPeersOf(id).length;
  if (timeoutMs === undefined) return target.nodes?.nodes.some(isSilent) ? FAILOVER_TIMEOUT_MS : DEFAULT_TIMEOUT_MS;
  if (!Number.isNaN(Number(timeoutMs))) return Number(timeoutMs);
  throw new KafkaError('INVALID_REQUEST', `timeoutMs must be a number of milliseconds, received ${timeoutMs}`);
}

export interface PollingWait<T> {
  /** The client of the attempts. It is closed when an attempt outlasts the timeout. */
  readonly client: Closable;
  readonly timeoutMs: number;
  /** The subject of the wait. The doctor's findings about it come first. */
  readonly about: Pick<Finding['about'], 'topic' | 'group'>;
  /** Polls once. Without a result, it backs off and returns undefined. */
  attempt(remainingMs: number): Promise<T | undefined>;
  /** Says what was missing at the last attempt. */
  timeoutMessage(): string;
  /** A fallback result on timeout, if the last attempt was good enough. */
  resultOnTimeout?(): T | undefined;
  /** Describes the status of the awaited group. */
  describeGroupStatus?(): Promise<string | undefined>;
}

/** Repeats the attempt until it has a result. Throws KafkaError REQUEST_TIMED_OUT. */
export async function waitUntil<T>(session: TestApiSession, wait: PollingWait<T>): Promise<T> {
  const { clock } = session;
  const deadlineMs = clock.monotonicMs() + wait.timeoutMs;
  const timer = clock.schedule(wait.timeoutMs + GRACE_MS, () => wait.client.close());
  const isLate = (): boolean => clock.monotonicMs() > deadlineMs;
  // Brokers that are down may come back before the timeout.
  const backOffIfUnavailable = async (error: unknown): Promise<undefined> => {
    if (!(error instanceof KafkaError) || !UNAVAILABLE_ERRORS.has(error.errorName) || session.isEnded) throw error;
    await sleep(clock, RETRY_BACKOFF_MS);
    return undefined;
  };
  try {
    const polling = { clock, timeoutMs: wait.timeoutMs, ...WITHOUT_PAUSE };
    const result = await pollUntil(polling, (remainingMs) => wait.attempt(remainingMs).catch(backOffIfUnavailable));
    if (result !== undefined) return result;
  } catch (error) {
    if (!isLate() || session.isEnded) throw error;
  } finally {
    timer.cancel();
  }
  const result = wait.resultOnTimeout?.();
  if (result !== undefined) return result;
  throw new KafkaError('REQUEST_TIMED_OUT', safeLine(wait.timeoutMessage()) + (await explainTimeout(session, wait)));
}

async function explainTimeout(
  session: TestApiSession,
  { timeoutMs, about, describeGroupStatus }: PollingWait<unknown>,
): Promise<string> {
  const remainingMs = timeoutMs > TEST_RUNNER_DEADLINE_MS ? MAX_DOCTOR_TIMEOUT_MS : TEST_RUNNER_DEADLINE_MS - timeoutMs;
  const doctorTimeoutMs = Math.min(MAX_DOCTOR_TIMEOUT_MS, Math.max(MIN_DOCTOR_TIMEOUT_MS, remainingMs));
  // An external cluster has no built-in doctor.
  const hasDoctor = session.target.external === undefined;
  const [all, groupStatus] = await Promise.all([
    hasDoctor ? collectFindings(session, doctorTimeoutMs) : [],
    describeGroupStatus && withTimeout(session.clock, doctorTimeoutMs, describeGroupStatus()).catch(() => undefined),
  ]);
  const statusLines = groupStatus === undefined ? [] : [groupStatus];
  if (!hasDoctor) return formatSection('\nThe doctor finds:', statusLines);
  // A wait for a group reports that group's status; those of other groups do not explain it.
  const found = all.filter((it) => groupStatus === undefined || !isGroupStatusFinding(it));
  const rejections = await rejectionMessages(session, found).catch(() => []);
  const isAbout = ({ about: { topic, group } }: Finding): boolean =>
    (topic !== undefined && topic === about.topic) || (group !== undefined && group === about.group);
  const others = found.filter(
    (finding) => !isAbout(finding) && (finding.severity !== 'note' || isAboutMissedRecords(finding)),
  );
  const messagesOf = (subset: readonly Finding[]): string[] =>
    subset.flatMap((it) => (isRejectionFinding(it) ? [] : it.sentence));
  // Findings about healthy groups go last, so that they do not crowd out problems.
  const isHarmless = (finding: Finding): boolean => isGroupStatusFinding(finding) && finding.severity === 'note';
  const related = found.filter(isAbout);
  const messages = [
    ...messagesOf(related.filter((it) => !isHarmless(it))),
    ...statusLines,
    ...messagesOf([...others, ...related.filter(isHarmless)]),
  ];
  const doctorTimeouts = all.flatMap(({ sentence }) => (sentence === DOCTOR_TIMEOUT_FINDING.sentence ? sentence : []));
  return (
    formatSection(
      `; the ${session.target.kind} has rejected clients:`,
      withOmittedCount(rejections.slice(-MAX_SHOWN_REJECTIONS), rejections, 'earlier rejection'),
    ) +
    formatSection('\nThe doctor finds:', [
      ...withOmittedCount(messages.slice(0, MAX_SHOWN_FINDINGS), messages, 'more finding'),
      ...doctorTimeouts,
    ])
  );
}

/** Appends the number of omitted messages. */
function withOmittedCount(shown: readonly string[], all: readonly string[], noun: string): readonly string[] {
  return all.length === shown.length ? shown : [...shown, `and ${pluralize(all.length - shown.length, noun)}`];
}

function formatSection(heading: string, messages: readonly string[]): string {
  return messages.length === 0 ? '' : [heading, ...messages].join('\n  ');
}

/** Rethrows the timeout of a wait on an empty or missing topic, adding a similar topic name in case of a typo. */
export async function rethrowWithTopicHint(session: TestApiSession, topic: string, error: unknown): Promise<never> {
  if (!(error instanceof KafkaError) || error.errorName !== 'REQUEST_TIMED_OUT') throw error;
  const topics = await session
    .withClient((client) => listTopics(client, { timeoutMs: MIN_DOCTOR_TIMEOUT_MS }).catch(() => []))
    .catch(() => []);
  const similar = similarName(
    topic,
    topics.map(({ name }) => name),
  );
  if (similar === undefined) throw error;
  throw new KafkaError(error.errorName, `${error.message}\nThere is a topic with a similar name: ${similar}`);
}
