/** Runs admin operations for the web UI's mutating routes, and maps their errors to HTTP responses. */

import { subcommandLine } from '../../admin/inspect/format.ts';
import { explainFailure } from '../../admin/inspect/problems/cause.ts';
import { readInitialMetadata } from '../../admin/inspect/unresponsive-brokers.ts';
import {
  type AdminContext,
  ChangeFailure,
  type ItemReport,
  PlanError,
  type PlanErrorReason,
} from '../../admin/operations/outcome.ts';
import type { KafkaClient } from '../../client/index.ts';
import { KafkaError } from '../../common/base/kafka-error.ts';
import { HttpError, type HttpResult } from '../../http/route.ts';
import { remoteBroker } from '../test-api/remote.ts';
import type { ErrorResponse } from './api.ts';
import type { WebUiContext } from './context.ts';

const STATUS_OF: Readonly<Record<string, number>> = {
  UNKNOWN_TOPIC_OR_PARTITION: 404,
  GROUP_ID_NOT_FOUND: 404,
  NON_EMPTY_GROUP: 409,
  REQUEST_TIMED_OUT: 503,
};

const HINTS: Partial<Record<PlanErrorReason, string>> = {
  'no-topic-named': 'enter a topic',
  'several-topics': 'enter one of them',
  'no-offset': 'choose another position',
  'no-leader': 'see Doctor',
};

async function errorResponseOf(client: KafkaClient, error: KafkaError): Promise<ErrorResponse> {
  if (error instanceof ChangeFailure) return { error: error.message, outcome: error.outcome };
  // `mistake` is the reason code of the validation error.
  const hint = error instanceof PlanError ? HINTS[error.mistake] : undefined;
  const text =
    error.errorName === 'REQUEST_TIMED_OUT'
      ? `nothing was changed: ${await explainFailure(client, error)}`
      : error.message;
  return { error: hint === undefined ? text : `${text}; ${hint}`, outcome: 'refused' };
}

/** The result of a single-item change. Throws its failure. `delay` is the message of a propagation timeout. */
export function singleItemResult(
  reports: readonly ItemReport[],
): Pick<ItemReport, 'outcome'> & { readonly delay?: string | undefined } {
  const [{ failure, propagationError } = { failure: undefined, propagationError: undefined }] = reports;
  if (failure !== undefined) throw failure;
  return { outcome: 'done', delay: propagationError?.message };
}

/** The context of an admin operation. Inside a broker, dead members do not block a change of their group. */
export function adminContextOf({ broker, localBroker, httpTargetOf }: WebUiContext, client: KafkaClient): AdminContext {
  return {
    client,
    async removeDeadMembers(nodeId, input) {
      if (nodeId === broker?.node.nodeId) return localBroker?.operations.removeDeadMembers(input);
      const target = broker && httpTargetOf(nodeId);
      return target && remoteBroker(nodeId, async () => target).operations.removeDeadMembers(input);
    },
  };
}

/**
 * Runs a change or its preview, and responds with the result. An error response says whether something may have
 * changed.
 */
export async function runAdminChange(
  context: WebUiContext,
  clientPromise: Promise<KafkaClient>,
  operation: (context: AdminContext) => Promise<unknown>,
): Promise<HttpResult> {
  let client: KafkaClient | undefined;
  try {
    client = await clientPromise;
    const showCommand: AdminContext['showCommand'] = (kind, name) =>
      subcommandLine(context.commandPrefix, kind, 'describe', name);
    const initialMetadata = await readInitialMetadata(client);
    return { json: await operation({ ...adminContextOf(context, client), initialMetadata, showCommand }) };
  } catch (error) {
    if (error instanceof HttpError) return { status: error.status, json: { error: error.message, outcome: 'refused' } };
    if (!(error instanceof KafkaError) || client === undefined) throw error;
    return { status: STATUS_OF[error.errorName] ?? 422, json: await errorResponseOf(client, error) };
  }
}
