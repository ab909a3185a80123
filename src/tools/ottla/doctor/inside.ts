import { timeLimitMs } from '../../../client/admin/snapshot.ts';
import type { KafkaClient } from '../../../client/index.ts';
import { ifAnswered } from '../../../client/results.ts';
import { PROBE_TIMEOUT_MS } from '../../../doctor/addresses.ts';
import { CLIENTS_NOT_EXAMINED } from '../../../doctor/gaps.ts';
import { findingOf } from '../../../doctor/rule.ts';
import type { Diagnosis, Finding } from '../../../doctor/types.ts';
import { getJson } from '../../../http/client.ts';
import type { CommandContext } from '../../framework/context.ts';
import { localBrokers } from '../../instances/local-pages.ts';

const TIMEOUT_MS = 10_000;
/** Short, so that a frozen broker does not block a tool that only adds a note to its table. */
const GROUP_TIMEOUT_MS = 1000;

export interface InsideAnswers {
  /** The diagnosis of each queried broker; undefined for one that did not respond. */
  readonly diagnoses: readonly (Diagnosis | undefined)[];
  /** Set when brokers reject the request, as opposed to timing out. */
  readonly skipped?: Finding;
}

/**
 * Fetches the diagnoses of ottla's brokers over HTTP; only they know their clients' problems. Only local nodes are
 * queried, because Apache Kafka would log an error for the HTTP request.
 * @param groupId limits the findings to this group
 */
export async function insideFindings(
  client: KafkaClient,
  io: CommandContext,
  groupId?: string,
): Promise<InsideAnswers> {
  const brokers = await ifAnswered(localBrokers(client, io));
  if (brokers === undefined) return { diagnoses: [undefined] };
  const probeMs = timeLimitMs(client, PROBE_TIMEOUT_MS);
  const [path, timeoutMs] =
    groupId === undefined
      ? [`/_/doctor?now&own&probeMs=${probeMs}`, TIMEOUT_MS + probeMs]
      : [`/_/doctor/groups/${encodeURIComponent(groupId)}`, timeLimitMs(client, GROUP_TIMEOUT_MS)];
  const answers = await Promise.all(brokers.map((broker) => getJson(broker, path, timeoutMs)));
  const diagnoses = answers.map(({ json }) => (isDiagnosis(json) ? json : undefined));
  const refused = answers.find(({ status, refusal }) => [401, 403, 429].includes(status) && refusal !== 'restricted');
  // The broker's own message for a non-super-user is worded for the web UI.
  const reason = refused?.refusal === 'not-super-user' ? 'only the users in super.users may see them' : refused?.error;
  if (refused !== undefined) return { diagnoses, skipped: notExamined(reason ?? '') };
  const hasNoHttp = answers.length > 0 && answers.every(({ status, isLate }) => status === 0 && !isLate);
  return hasNoHttp
    ? { diagnoses, skipped: notExamined('no broker answers by HTTP; --no-page switches that off') }
    : { diagnoses };
}

function notExamined(reason: string): Finding {
  const sentence = 'Client checks were skipped: a broker does not report the problems of its clients.';
  return findingOf(CLIENTS_NOT_EXAMINED, { severity: 'warning', sentence, evidence: [reason] });
}

function isDiagnosis(answer: unknown): answer is Diagnosis {
  const { findings, checked } = (answer ?? {}) as Partial<Diagnosis>;
  return Array.isArray(findings) && Array.isArray(checked);
}
