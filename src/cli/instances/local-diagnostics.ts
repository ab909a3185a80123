import type { DiagnosticsSource } from '../../admin/inspect/diagnostics.ts';
import type { KafkaClient } from '../../client/index.ts';
import { causesOf } from '../../common/base/errors.ts';
import { KafkaError } from '../../common/base/kafka-error.ts';
import { HttpTimeout } from '../../http/client.ts';
import { diagnosticsSourceOf, remoteBroker } from '../../services/test-api/remote.ts';
import type { CommandContext } from '../framework/context.ts';
import { localBrokerHttpTargets } from './local-http-endpoints.ts';

export type LocalDiagnostics = DiagnosticsSource & {
  /** Why a broker's diagnostics were missing from a result so far, as a message fragment; undefined when none were. */
  unavailableReason(): string | undefined;
};

const NOT_LOCAL_REASON = 'only an ottla broker on the same machine tells that, by HTTP and to a super user';
const TIMEOUT_REASON = 'a broker has not answered in time';

function reasonOf(error: unknown): string {
  const isTimeout = causesOf(error).some(
    (cause) => cause instanceof HttpTimeout || (cause instanceof KafkaError && cause.errorName === 'REQUEST_TIMED_OUT'),
  );
  if (isTimeout) return TIMEOUT_REASON;
  const isUnavailable = error instanceof KafkaError && error.errorName === 'BROKER_NOT_AVAILABLE';
  return isUnavailable
    ? 'a broker does not answer by HTTP, as with --no-page'
    : 'a broker does not tell it to this user';
}

/**
 * Fetches diagnostics over HTTP from the cluster's brokers that ottla runs on this machine. They are discovered on the
 * first query.
 */
export function localDiagnostics(client: KafkaClient, io: CommandContext, isOttla = false): LocalDiagnostics {
  let targets: ReturnType<typeof localBrokerHttpTargets> | undefined;
  let reason: string | undefined;
  const recordFailure = (error: unknown): [] => {
    reason = reasonOf(error);
    return [];
  };
  const source: DiagnosticsSource = async (query) => {
    targets ??= localBrokerHttpTargets(client, io, isOttla).catch(recordFailure);
    const brokers = (await targets).map((target, i) => remoteBroker(i, async () => target));
    if (brokers.length === 0) reason ??= NOT_LOCAL_REASON;
    return diagnosticsSourceOf(brokers, recordFailure)(query);
  };
  return Object.assign(source, { unavailableReason: () => reason });
}
