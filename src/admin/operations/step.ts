/** Sends a change, and classifies each of its items as applied, rejected or unknown. No other code decides that. */

import { queryAllBrokers } from '../../client/admin/all-brokers.ts';
import { ignoreKafkaError, resultOf, resultsFor } from '../../client/results.ts';
import type { ChangeOptions, Results } from '../../client/types.ts';
import type { OperationWait } from '../../client/waits.ts';
import { pollUntil } from '../../common/base/async/deadline.ts';
import { getOrInsert } from '../../common/base/get-or-insert.ts';
import { KafkaError } from '../../common/base/kafka-error.ts';
import { namedError, timeoutError } from '../../common/network/errors.ts';
import { explainFailure, findClusterProblem, withCause } from '../inspect/problems/cause.ts';
import type { AdminContext, ItemResult } from './outcome.ts';

/**
 * After these errors a change may have been applied, or still may be: a broker also returns them when it times out
 * waiting for others.
 */
const INCONCLUSIVE: ReadonlySet<string> = new Set([
  'REQUEST_TIMED_OUT',
  'NETWORK_EXCEPTION',
  'UNKNOWN_SERVER_ERROR',
  'BROKER_NOT_AVAILABLE',
  'KAFKA_STORAGE_ERROR',
  'NOT_CONTROLLER',
  'NOT_COORDINATOR',
  'COORDINATOR_NOT_AVAILABLE',
  'NOT_LEADER_OR_FOLLOWER',
  'NOT_ENOUGH_REPLICAS_AFTER_APPEND',
]);
/** What an error means when it comes from a broker that has not applied a change yet. */
const PROPAGATION_DELAY_REASONS: Readonly<Record<string, string>> = {
  NOT_LEADER_OR_FOLLOWER: 'it has not opened the new partitions',
  UNKNOWN_TOPIC_OR_PARTITION: 'its metadata are behind',
};
/** How long to poll for a change whose outcome is uncertain. */
const VERIFY_TIMEOUT_MS = 1000;
const PROBE_TIMEOUT_MS = 2000;
const POLL_INTERVAL_MS = 4;
/** Each diagnosis queries the whole cluster. Errors beyond this limit keep the broker's message. */
const MAX_DIAGNOSES = 5;

/** The options of a request that verifies a change. Without `node`, it goes to any broker. */
export interface ProbeOptions {
  readonly node?: number;
  readonly timeoutMs: number;
}

/**
 * One kind of request, for several items. The client retries a request that gets no response, so its values must be
 * absolute.
 */
export interface ChangeStep {
  readonly keys: readonly string[];
  send(options: ChangeOptions): Promise<Results<string, unknown>>;
  /** Those of the keys whose change is visible. Throws KafkaError when it gets no response. */
  findApplied(keys: readonly string[], requestOptions: ProbeOptions): Promise<readonly string[]>;
  /**
   * Only for a change that must propagate to every broker. Returns the reason why a broker has not applied it yet, or
   * undefined. Throws KafkaError when the broker does not respond.
   */
  checkPropagation?(keys: readonly string[], requestOptions: Required<ProbeOptions>): Promise<KafkaError | undefined>;
}

/**
 * The {@link ChangeStep.checkPropagation} for a change that takes effect on a broker as soon as it is visible there.
 */
export function propagationCheck(findApplied: ChangeStep['findApplied']): NonNullable<ChangeStep['checkPropagation']> {
  return async (keys, requestOptions) =>
    (await findApplied(keys, requestOptions)).length === keys.length
      ? undefined
      : timeoutError('its metadata are behind');
}

/** Replaces the message of a timeout with its diagnosed cause. Items with the same error share one diagnosis. */
function errorExplainer({ client }: AdminContext): (error: KafkaError) => Promise<KafkaError> {
  const causes = new Map<string, Promise<KafkaError>>();
  return async (error) => {
    if (!INCONCLUSIVE.has(error.errorName)) return error;
    if (client.isClosed)
      return new KafkaError(error.errorName, 'the wait for the answer was interrupted', { cause: error });
    if (causes.size >= MAX_DIAGNOSES && !causes.has(error.message)) return error;
    return getOrInsert(causes, error.message, async () => {
      const cause = await withCause(error);
      return new KafkaError(cause.errorName, await explainFailure(client, cause), { cause });
    });
  };
}

/** Those of the keys whose change becomes visible within VERIFY_TIMEOUT_MS. */
async function pollForApplied(context: AdminContext, step: ChangeStep, keys: readonly string[]): Promise<Set<string>> {
  const changed = new Set<string>();
  const poll = async (): Promise<boolean> => {
    const pending = keys.filter((key) => !changed.has(key));
    for (const key of (await ignoreKafkaError(step.findApplied(pending, { timeoutMs: PROBE_TIMEOUT_MS }))) ?? [])
      changed.add(key);
    return changed.size === keys.length;
  };
  if (keys.length > 0)
    await ignoreKafkaError(pollUntil(context.client.pollOptions(VERIFY_TIMEOUT_MS, 10 * POLL_INTERVAL_MS), poll));
  return changed;
}

/**
 * Waits until every responsive broker has applied a change. Returns an error that names the first broker that timed
 * out.
 */
async function awaitPropagation(
  context: AdminContext,
  step: ChangeStep,
  keys: readonly string[],
): Promise<KafkaError | undefined> {
  const { client, initialMetadata } = context;
  const { checkPropagation } = step;
  if (checkPropagation === undefined || keys.length === 0) return undefined;
  const { defaultApiTimeoutMs } = client.config;
  const timeoutMs = initialMetadata?.timeoutMs ?? defaultApiTimeoutMs;
  const waitFor = async (node: number, wait: OperationWait): Promise<KafkaError | undefined> => {
    let propagationError: KafkaError | undefined;
    await pollUntil(client.pollOptions(defaultApiTimeoutMs, POLL_INTERVAL_MS), async () => {
      // The result is an error too, so it is wrapped to distinguish it from a failed request.
      propagationError = (
        await ignoreKafkaError(checkPropagation(keys, { node, timeoutMs }).then((found) => ({ found })))
      )?.found;
      return propagationError === undefined;
    });
    if (propagationError === undefined) return undefined;
    const cause =
      (await findClusterProblem(client, wait))?.text ??
      PROPAGATION_DELAY_REASONS[propagationError.errorName] ??
      propagationError.message.replace(/\.$/, '');
    const text = `the change is made, but broker ${node} does not work with it yet: ${cause}`;
    return Object.assign(timeoutError(text), { outcome: 'done' });
  };
  const awaitBroker = async (node: number): Promise<KafkaError | undefined> =>
    (await initialMetadata?.unresponsive)?.has(node)
      ? undefined
      : client.waits.track({ node, isWrite: true, awaitsChange: true }, (wait) => waitFor(node, wait));
  const errors = await ignoreKafkaError(queryAllBrokers(client, awaitBroker));
  return [...(errors?.values() ?? [])].find((propagationError) => propagationError !== undefined);
}

/** Returns the result for each key, in their order. */
export async function executeStep(context: AdminContext, step: ChangeStep): Promise<Map<string, ItemResult>> {
  const { keys } = step;
  if (keys.length === 0) return new Map();
  const sendCounts = new Map<string, number>();
  const onSend = (sent: readonly string[]): void => {
    for (const key of sent) sendCounts.set(key, (sendCounts.get(key) ?? 0) + 1);
  };
  const results = await resultsFor(keys, step.send({ onSend, timeoutMs: context.changeTimeoutMs }));
  const errors = new Map<string, KafkaError>();
  for (const key of keys) {
    const result = results.has(key)
      ? results.get(key)
      : namedError('UNKNOWN_SERVER_ERROR', 'the answer has left it out');
    if (result instanceof KafkaError) errors.set(key, result);
  }
  // The rejection of a retry proves nothing: the success of the first attempt may have caused it.
  const isUncertain = (key: string, { errorName }: KafkaError): boolean =>
    (sendCounts.get(key) ?? 0) > (INCONCLUSIVE.has(errorName) ? 0 : 1);
  const uncertain = [...errors].flatMap(([key, error]) => (isUncertain(key, error) ? key : []));
  for (const key of await pollForApplied(context, step, uncertain)) errors.delete(key);
  const propagationError = await awaitPropagation(
    context,
    step,
    keys.filter((key) => !errors.has(key)),
  );
  const explain = errorExplainer(context);
  const itemResultOf = async (key: string): Promise<[string, ItemResult]> => {
    const error = errors.get(key);
    if (error === undefined) return [key, { outcome: 'done', propagationError }];
    return [key, { outcome: isUncertain(key, error) ? 'unknown' : 'refused', cause: await explain(error) }];
  };
  return new Map(await Promise.all(keys.map(itemResultOf)));
}

/** Merges the results of an item's parts. The item is rejected only when every part is. */
export function mergeResults(results: readonly ItemResult[]): ItemResult {
  const failed = results.flatMap((result) => (result.outcome === 'done' ? [] : result));
  const worst = failed.find(({ outcome }) => outcome === 'unknown') ?? failed[0];
  if (worst === undefined)
    return results.find((result) => result.outcome === 'done' && result.propagationError) ?? { outcome: 'done' };
  return failed.length === results.length
    ? worst
    : { outcome: 'unknown', cause: worst.cause, isPartlyRejected: worst.outcome === 'refused' };
}

/** The errors of a validateOnly request. When the whole request fails, every item gets that error. */
export async function validationErrorsOf(
  context: AdminContext,
  keys: readonly string[],
  dryRun: Promise<Results<string, unknown>>,
): Promise<Map<string, KafkaError>> {
  const explain = errorExplainer(context);
  const results = await resultOf(dryRun);
  const errors = new Map<string, KafkaError>();
  for (const key of keys) {
    const result = results instanceof KafkaError ? results : results.get(key);
    if (result instanceof KafkaError) errors.set(key, await explain(result));
  }
  return errors;
}
