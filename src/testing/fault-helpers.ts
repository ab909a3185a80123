/** The library's methods for fault injection and recorded requests. */
import type { KafkaError } from '../common/base/kafka-error.ts';
import type { CallName, ResultOf } from '../services/test-api/calls.ts';
import type { FaultState, GivenRule, RecordedRequest, RequestFilter } from '../services/test-api/faults/types.ts';
import { checkOptions } from '../services/test-api/options.ts';
import type { WaitOptions } from '../services/test-api/waiting.ts';

/** The handle of a rule that was added. */
export interface Fault {
  readonly id: number;
  /** Returns the number of requests that the rule has hit, on all brokers together. */
  hits(): Promise<number>;
  /** Waits until the rule has hit at least `count` requests (default 1). */
  waitForHits(count?: number, options?: WaitOptions): Promise<void>;
  /** Removes the rule, and releases the requests that it holds. A rule that is gone already is no error. */
  remove(): Promise<void>;
}

export interface FaultHelpers {
  /**
   * Adds a fault injection rule that fails, delays, disconnects, drops or counts matching client requests:
   * `fault({ api: 'Produce', topic: 'orders', error: 'NOT_ENOUGH_REPLICAS', times: 2 })`. Resolves when it is in force.
   */
  fault(rule: GivenRule): Promise<Fault>;
  /** Returns the rules with their hits, oldest first. */
  faults(): Promise<FaultState[]>;
  /**
   * Returns the requests that clients have sent since the last `clear`, oldest first. Fails if the list could be
   * incomplete.
   */
  requests(filter?: RequestFilter): Promise<RecordedRequest[]>;
}

type RunCall = <Name extends CallName>(name: Name, input: unknown) => Promise<ResultOf<Name>>;

function handleOf(call: RunCall, id: number): Fault {
  let lastHits: number | undefined;
  return {
    id,
    hits: async () => lastHits ?? (await call('waitForHits', { id })).hits,
    async waitForHits(count = 1, options = {}) {
      checkOptions('waitForHits', options, ['timeoutMs']);
      if (lastHits === undefined || lastHits < count) await call('waitForHits', { id, hits: count, ...options });
    },
    async remove() {
      try {
        lastHits = (await call('removeFault', { id })).hits;
      } catch (error) {
        if ((error as KafkaError).errorName !== 'RESOURCE_NOT_FOUND') throw error;
      }
    },
  };
}

export function faultHelpers(call: RunCall): FaultHelpers {
  return {
    async fault(rule) {
      // `fail` takes Infinity, which JSON does not have.
      const input = rule?.times === Number.POSITIVE_INFINITY ? { ...rule, times: undefined } : rule;
      return handleOf(call, (await call('fault', input)).id);
    },
    faults: async () => (await call('faults', {})).faults,
    requests: async (filter = {}) => (await call('requests', filter)).requests,
  };
}
