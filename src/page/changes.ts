/** Runs admin operations for the web UI's mutating routes, and maps their errors to HTTP responses. */
import { KafkaError } from '../base/kafka-error.ts';
import type { KafkaClient } from '../client/index.ts';
import { type Answer, HttpError } from '../http/answer.ts';
import { causeOf } from '../inspect/cause.ts';
import { firstLook } from '../inspect/silent-brokers.ts';
import { subcommandLine } from '../inspect/words.ts';
import { ChangeFailure, type Mistake, PlanError, type Report, type Site } from '../operations/outcome.ts';
import type { Failure } from './api.ts';
import type { PageContext } from './context.ts';

const STATUS_OF: Readonly<Record<string, number>> = {
  UNKNOWN_TOPIC_OR_PARTITION: 404,
  GROUP_ID_NOT_FOUND: 404,
  NON_EMPTY_GROUP: 409,
  REQUEST_TIMED_OUT: 503,
};

const REMEDIES: Partial<Record<Mistake, string>> = {
  'no-topic-named': 'enter a topic',
  'several-topics': 'enter one of them',
  'no-offset': 'choose another position',
  'no-leader': 'see Doctor',
};

async function failureOf(client: KafkaClient, error: KafkaError): Promise<Failure> {
  if (error instanceof ChangeFailure) return { error: error.message, outcome: error.outcome };
  const remedy = error instanceof PlanError ? REMEDIES[error.mistake] : undefined;
  const text =
    error.errorName === 'REQUEST_TIMED_OUT' ? `nothing was changed: ${await causeOf(client, error)}` : error.message;
  return { error: remedy === undefined ? text : `${text}; ${remedy}`, outcome: 'refused' };
}

/** The result of a single-item change. Throws its failure. `delay` is the message of a propagation timeout. */
export function onlyReport(
  reports: readonly Report[],
): Pick<Report, 'outcome'> & { readonly delay?: string | undefined } {
  const [{ failure, delay } = { failure: undefined, delay: undefined }] = reports;
  if (failure !== undefined) throw failure;
  return { outcome: 'done', delay: delay?.message };
}

/**
 * Runs a change or its preview, and responds with the result. An error response says whether something may have
 * changed.
 */
export async function answerOfChange(
  { terminal }: PageContext,
  opening: Promise<KafkaClient>,
  work: (site: Site) => Promise<unknown>,
): Promise<Answer> {
  let client: KafkaClient | undefined;
  try {
    client = await opening;
    const showCommand: Site['showCommand'] = (noun, name) => subcommandLine(terminal, noun, 'describe', name);
    return { json: await work({ client, look: await firstLook(client), showCommand }) };
  } catch (error) {
    if (error instanceof HttpError) return { status: error.status, json: { error: error.message, outcome: 'refused' } };
    if (!(error instanceof KafkaError) || client === undefined) throw error;
    return { status: STATUS_OF[error.errorName] ?? 422, json: await failureOf(client, error) };
  }
}
