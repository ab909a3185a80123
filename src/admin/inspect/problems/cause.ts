/** Diagnoses why a request failed or is blocked, by probing the cluster. Works with any Kafka. */

import type { KafkaClient } from '../../../client/client.ts';
import { findClientSideCause } from '../../../client/connections/client-side-causes.ts';
import { failedWaitOf, OperationWait } from '../../../client/waits.ts';
import { KafkaError } from '../../../common/base/kafka-error.ts';
import { hasReason, isRetriable, PeerError } from '../../../common/network/errors.ts';
import type { BlockingCause } from './reasons.ts';

/** The errors whose message already names the cause. */
const explained = new WeakSet<Error>();

function isExplained(error: unknown): boolean {
  return error instanceof Error && (explained.has(error) || isExplained(error.cause));
}

/**
 * Finds the cluster problem that explains a blocked request; undefined when there is none. Never rejects, and is
 * bounded by the probe's timeout. The client may be closed.
 */
export async function findClusterProblem(client: KafkaClient, wait: OperationWait): Promise<BlockingCause | undefined> {
  const knownCause = findClientSideCause(client, wait);
  if (knownCause !== undefined) return knownCause;
  const [{ isDiagnosable, findBlockingCause, topicsToProbe }, { probeCluster }] = await Promise.all([
    import('./reasons.ts'),
    import('./probe.ts'),
  ]);
  if (!isDiagnosable(wait) || client.config.usesControllers) return undefined;
  const probe = await probeCluster(client, topicsToProbe(wait));
  const clusterId = probe.clusterId ?? client.metadata.clusterId;
  return findBlockingCause(wait, probe, await client.environment.localControllers?.(clusterId));
}

/** Explains why these brokers are unavailable, and whether the controller quorum is lost. Never rejects. */
export async function explainUnavailableBrokers(
  client: KafkaClient,
  brokers: readonly number[],
): Promise<string | undefined> {
  return (await findClusterProblem(client, new OperationWait({ brokers }, 0)))?.text;
}

/** False for a failure that names its cause: a port with another protocol, or a TLS handshake that fails. */
function needsDiagnosis(error: KafkaError): boolean {
  const peer = [error, error.cause].find((it) => it instanceof PeerError);
  return !isExplained(error) && peer?.kind !== 'wrong answer' && !hasReason(error, 'lost-before-tls', 'lost-in-tls');
}

/**
 * Explains why a call of this client failed, as a clause without a full stop. Never rejects, and is bounded by the
 * probe's timeout.
 */
export async function explainFailure(client: KafkaClient, error: Error): Promise<string> {
  const { message } = await withCause(error);
  // A per-item error in a response has no retry state attached.
  const isItemError =
    error instanceof KafkaError && failedWaitOf(error) === undefined && isRetriable(error) && needsDiagnosis(error);
  if (!isItemError || error.errorName === 'UNKNOWN_TOPIC_OR_PARTITION') return message.replace(/\.$/, '');
  const wait = new OperationWait({}, 0).recordError(error);
  return (
    (await findClusterProblem(client, wait))?.text ??
    (error instanceof PeerError ? wait.statusText : message.replace(/\.$/, ''))
  );
}

/**
 * Puts the cause into the message of an error with which a client has given up. Any other error stays as it is. The name of the error
 * stays too, except that a full disk is KAFKA_STORAGE_ERROR.
 */
export async function withCause<E>(error: E): Promise<E | KafkaError> {
  const failure = failedWaitOf(error);
  if (failure === undefined || !(error instanceof KafkaError) || !needsDiagnosis(error)) return error;
  const { client, wait } = failure;
  const reason = await findClusterProblem(client, wait);
  const isWrapper = failure.error !== error && !(failure.error instanceof PeerError);
  if (isWrapper && reason === undefined) return error;
  const hasOwnText = isWrapper && !hasReason(error, 'no-leader');
  const text = (hasOwnText ? `${error.message}: ` : '') + (reason?.text ?? wait.statusText);
  const isFull = reason?.kind === 'full disk' && wait.brokerError?.errorName === 'KAFKA_STORAGE_ERROR';
  const annotated = new KafkaError(isFull ? 'KAFKA_STORAGE_ERROR' : error.errorName, text, { cause: error });
  explained.add(annotated);
  return annotated;
}

/** The error of a failed write. A timeout says so when the records may be in the log all the same. */
export async function withDeliveryOutcome(error: KafkaError, isPossiblyPersisted: boolean): Promise<KafkaError> {
  if (!isPossiblyPersisted || error.errorName !== 'REQUEST_TIMED_OUT') return error;
  const { errorName, message } = await withCause(error);
  return new KafkaError(errorName, `${message.replace(/\.$/, '')}; the outcome of the write is unknown`);
}
