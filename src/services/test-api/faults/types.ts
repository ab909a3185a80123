/**
 * Re-exports the types of faults and recorded requests, so that the library and the CLI need no import from the broker.
 */
import type {
  FaultRule,
  FaultState,
  GivenRule,
  RecordedRequest,
  RequestChoice,
  RequestFilter,
} from '../../../server/broker/faults/types.ts';

export type { FaultRule, FaultState, GivenRule, RecordedRequest, RequestChoice, RequestFilter };
