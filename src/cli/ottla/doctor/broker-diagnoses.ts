import { PROBE_TIMEOUT_MS } from '../../../admin/doctor/addresses.ts';
import { CLIENTS_NOT_EXAMINED } from '../../../admin/doctor/gaps.ts';
import { findingOf } from '../../../admin/doctor/rule.ts';
import type { Diagnosis, Finding } from '../../../admin/doctor/types.ts';
import { effectiveTimeoutMs } from '../../../client/admin/snapshot.ts';
import type { KafkaClient } from '../../../client/index.ts';
import { ignoreKafkaError } from '../../../client/results.ts';
import { getJson } from '../../../http/client.ts';
import type { CommandContext } from '../../framework/context.ts';
import { localBrokerHttpTargets } from '../../instances/local-http-endpoints.ts';

const TIMEOUT_MS = 10_000;
/** Short, so that a frozen broker does not block a tool that only adds a note to its table. */
const GROUP_TIMEOUT_MS = 1000;

export interface BrokerDiagnoses {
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
export async function fetchBrokerDiagnoses(
  client: KafkaClient,
  io: CommandContext,
  groupId?: string,
): Promise<BrokerDiagnoses> {
  const brokers = await ignoreKafkaError(localBrokerHttpTargets(client, io));
  if (brokers === undefined) return { diagnoses: [undefined] };
  const probeMs = effectiveTimeoutMs(client, PROBE_TIMEOUT_MS);
  const [path, timeoutMs] =
    groupId === undefined
      ? [`/_/doctor?now&own&probeMs=${probeMs}`, TIMEOUT_MS + probeMs]
      : [`/_/doctor/groups/${encodeURIComponent(groupId)}`, effectiveTimeoutMs(client, GROUP_TIMEOUT_MS)];
  const responses = await Promise.all(brokers.map((broker) => getJson(broker, path, timeoutMs)));
  const diagnoses = responses.map(({ json }) => (isDiagnosis(json) ? json : undefined));
  const rejected = responses.find(
    ({ status, rejection }) => [401, 403, 429].includes(status) && rejection !== 'restricted',
  );
  // The broker's own message for a non-super-user is worded for the web UI.
  const reason =
    rejected?.rejection === 'not-super-user' ? 'only the users in super.users may see them' : rejected?.error;
  if (rejected !== undefined) return { diagnoses, skipped: skippedChecksFinding(reason ?? '') };
  const hasNoHttp = responses.length > 0 && responses.every(({ status, isTimeout }) => status === 0 && !isTimeout);
  return hasNoHttp
    ? { diagnoses, skipped: skippedChecksFinding('no broker answers by HTTP; --no-page switches that off') }
    : { diagnoses };
}

function skippedChecksFinding(reason: string): Finding {
  const sentence = 'Client checks were skipped: a broker does not report the problems of its clients.';
  return findingOf(CLIENTS_NOT_EXAMINED, { severity: 'warning', sentence, evidence: [reason] });
}

function isDiagnosis(json: unknown): json is Diagnosis {
  const { findings, checked } = (json ?? {}) as Partial<Diagnosis>;
  return Array.isArray(findings) && Array.isArray(checked);
}
