/** The types of faults and recorded requests, for the library and the tools. They see no file of the broker. */
import type {
  FaultRule,
  FaultState,
  GivenRule,
  RecordedRequest,
  RequestChoice,
  RequestFilter,
} from '../../broker/faults/types.ts';

export type { FaultRule, FaultState, GivenRule, RecordedRequest, RequestChoice, RequestFilter };
