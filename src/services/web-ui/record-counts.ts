import { type CountedLog, RecordCounter } from '../../admin/inspect/record-counter.ts';
import { withTimeout } from '../../common/base/async/deadline.ts';
import { messageOf } from '../../common/base/errors.ts';
import type { WebUiContext } from './context.ts';

/**
 * A screen waits this long for exact record counts. After that it shows estimates, while counting continues in the
 * background.
 */
const MAX_WAIT_MS = 500;

const counters = new WeakMap<WebUiContext, RecordCounter>();

/** The counter that all screens share, so that they agree. `readTopicStates` keeps it up to date. */
export function recordCounterOf(context: WebUiContext): RecordCounter {
  const counter = counters.get(context) ?? new RecordCounter();
  counters.set(context, counter);
  return counter;
}

export async function updateRecordCounts(context: WebUiContext, logs: readonly CountedLog[]): Promise<void> {
  if (logs.length === 0) return;
  const counting = context
    .fetchClient()
    .then((client) => recordCounterOf(context).refresh(client, logs))
    .catch((error) => context.logger.debug?.(`the web UI could not count records: ${messageOf(error)}`));
  await withTimeout(context.clock, MAX_WAIT_MS, counting, true);
}
