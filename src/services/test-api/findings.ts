/**
 * Collects the findings of the doctor (ottla's diagnostic checks) and the rejected clients; `sentence` is the message
 * of each. Clients often hide their errors, so a test only sees a timeout.
 */

import type { Finding } from '../../admin/doctor/types.ts';
import { STATUS_RULE_NAMES } from '../../admin/inspect/status/kinds.ts';
import type { ClientProblemKind } from '../../server/broker/broker-view.ts';
import type { TestApiSession } from './session.ts';

const FINDINGS_TIMEOUT_MS = 10_000;
/** TLS, SASL ("login") and authorization failures. The doctor's rules have the same names. */
const REJECTION_KINDS: ReadonlySet<string> = new Set<ClientProblemKind>([
  'tls-client',
  'missing-login',
  'needless-login',
  'wrong-mechanism',
  'wrong-password',
  'not-allowed',
]);

/** Replaces the findings of a broker that does not respond in time. */
export const DOCTOR_TIMEOUT_FINDING: Finding = {
  rule: 'not-examined',
  severity: 'note',
  about: {},
  sentence: 'The doctor of a broker did not respond in time, so findings may be missing.',
  evidence: [],
  command: null,
};

/** The doctor findings of all running brokers, deduplicated. */
export async function collectFindings(session: TestApiSession, timeoutMs = FINDINGS_TIMEOUT_MS): Promise<Finding[]> {
  const { target, clock } = session;
  let abort = (): void => {};
  const timedOut = new Promise<readonly Finding[]>((resolve) => {
    abort = () => resolve([DOCTOR_TIMEOUT_FINDING]);
  });
  const doctors = target.diagnose === undefined ? target.brokers() : [{ findings: target.diagnose }];
  const timer = clock.schedule(timeoutMs, abort);
  const queryAll = () =>
    Promise.all(doctors.map((it) => Promise.race([it.findings().catch(() => [DOCTOR_TIMEOUT_FINDING]), timedOut])));
  const found = await session.using({ close: abort }, queryAll).finally(() => timer.cancel());
  // Every broker reports the status of every group, at slightly different times, so the messages can differ.
  const keyOf = (it: Finding): string => (isGroupStatusFinding(it) ? `${it.rule} ${it.about.group}` : it.sentence);
  return [...new Map(found.flat().map((finding) => [keyOf(finding), finding])).values()];
}

/** True for a finding about records that a group never received or has dropped, which may explain a failed wait. */
export function isAboutMissedRecords({ rule }: Finding): boolean {
  return ['records-skipped', 'records-deleted-unread', 'records-dropped', 'shared-client-id'].includes(rule);
}

export function isGroupStatusFinding({ rule, about }: Finding): boolean {
  return STATUS_RULE_NAMES.has(rule) && about.group !== undefined;
}

export function isRejectionFinding({ rule }: Finding): boolean {
  return REJECTION_KINDS.has(rule);
}

/**
 * One message per rejected client, newest last. A single broker reports those since `clear`; for a cluster they come
 * from the findings.
 */
export async function rejectionMessages({ target }: TestApiSession, found: readonly Finding[]): Promise<string[]> {
  if (target.kind === 'cluster') return found.filter(isRejectionFinding).map(({ sentence }) => sentence);
  const problems = await Promise.all(target.brokers().map(({ operations }) => operations.clientProblems()));
  return problems.flat().flatMap(({ kind, sentence }) => (REJECTION_KINDS.has(kind) ? sentence : []));
}

export async function listRejections(session: TestApiSession): Promise<string[]> {
  return rejectionMessages(session, session.target.kind === 'cluster' ? await collectFindings(session) : []);
}
