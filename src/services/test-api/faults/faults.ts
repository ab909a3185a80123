/**
 * Adds, lists and removes fault injection rules. Every broker of a local cluster has all rules. A hit is a request that
 * triggered a rule.
 */

import { withTimeout } from '../../../common/base/async/deadline.ts';
import { KafkaError } from '../../../common/base/kafka-error.ts';
import { pluralize } from '../../../common/base/text/counts.ts';
import { formatWaitTime } from '../../../common/base/text/durations.ts';
import type { FaultRule, FaultState } from '../../../server/broker/faults/types.ts';
import type { TestApiSession } from '../session.ts';
import type { AsyncOperations, BrokerHandle } from '../test-cluster.ts';
import { rethrowWithTopicHint, timeoutOf, waitUntil } from '../waiting.ts';

/** The longest single long poll, so that the wait soon fails over to another broker when one dies. */
const MAX_WAIT_MS = 250;
/** A broker that does not confirm a change in this time is assumed paused. It picks up the change when it resumes. */
const CONFIRM_TIMEOUT_MS = 2000;

/** Throws KafkaError when no broker of ottla runs. */
export function runningBrokers(session: TestApiSession): readonly [BrokerHandle, ...BrokerHandle[]] {
  session.checkOpen();
  const [first, ...others] = session.target.brokers();
  if (first !== undefined) return [first, ...others];
  if (session.target.diagnose === undefined) throw new KafkaError('BROKER_NOT_AVAILABLE', 'no broker is running');
  throw new KafkaError('INVALID_REQUEST', 'faults and recorded requests need an ottla broker, not another Kafka');
}

/** Sends the query to the first available broker. */
async function queryAnyBroker<T>(
  session: TestApiSession,
  query: (operations: AsyncOperations) => Promise<T>,
): Promise<T> {
  const [first, ...others] = runningBrokers(session);
  let response = query(first.operations);
  for (const { operations } of session.target.nodes === undefined ? [] : others) {
    response = response.catch((error: KafkaError) =>
      error.errorName === 'BROKER_NOT_AVAILABLE' ? query(operations) : Promise.reject(error),
    );
  }
  return response;
}

/** Applies a change on one broker, and makes the others reload the rules. */
async function applyChange<T>(
  session: TestApiSession,
  operation: (operations: AsyncOperations) => Promise<T>,
): Promise<T> {
  const [first, ...others] = runningBrokers(session);
  const result = await operation(first.operations);
  await withTimeout(
    session.clock,
    CONFIRM_TIMEOUT_MS,
    Promise.allSettled(others.map(({ operations }) => operations.faults())),
  );
  return result;
}

export function addFault(session: TestApiSession, rule: FaultRule): Promise<FaultState> {
  return applyChange(session, (operations) => operations.addFault(rule));
}

/** Removes one rule, or all. */
export function removeFaults(session: TestApiSession, id?: number): Promise<FaultState[]> {
  return applyChange(session, (operations) => operations.removeFaults({ id }));
}

export function listFaults(session: TestApiSession): Promise<FaultState[]> {
  return queryAnyBroker(session, (operations) => operations.faults());
}

/** Throws KafkaError REQUEST_TIMED_OUT, and RESOURCE_NOT_FOUND when the rule is gone. */
export async function waitForHits(
  session: TestApiSession,
  id: number,
  hits: number,
  timeoutMs = timeoutOf(session),
): Promise<FaultState> {
  const poll = (waitMs: number) => queryAnyBroker(session, (operations) => operations.awaitFault({ id, hits, waitMs }));
  let state = await poll(0);
  if (state.hits >= hits) return state;
  const { times = hits, topic, group } = state;
  if (times < hits)
    throw new KafkaError(
      'INVALID_REQUEST',
      `fault ${id} ends after ${pluralize(times, 'hit')}, so it never has ${hits}`,
    );
  let abort = (): void => {};
  const client = { close: () => abort() };
  const attempt = async (remainingMs: number): Promise<FaultState | undefined> => {
    const waitMs = Math.max(1, Math.min(MAX_WAIT_MS, remainingMs));
    state = await new Promise<FaultState>((resolve, reject) => {
      abort = () => reject(new KafkaError('BROKER_NOT_AVAILABLE', 'the broker does not respond'));
      poll(waitMs).then(resolve, reject);
    });
    return state.hits >= hits ? state : undefined;
  };
  const timeoutMessage = (): string =>
    `fault ${id} has ${pluralize(state.hits, 'hit')} after ${formatWaitTime(timeoutMs)}, expected ${hits}; it ${state.description}`;
  const about = { ...(topic !== undefined && { topic }), ...(group !== undefined && { group }) };
  const waiting = session.using(client, () =>
    waitUntil(session, { client, timeoutMs, about, attempt, timeoutMessage }),
  );
  return topic === undefined ? waiting : waiting.catch((error) => rethrowWithTopicHint(session, topic, error));
}
