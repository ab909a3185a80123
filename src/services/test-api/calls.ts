/** All test API calls, by their library names. The HTTP routes and openapi.json are generated from this table. */

import { BROKER_CALLS } from './broker-calls.ts';
import { invokeCall, type TestApiCall } from './call.ts';
import { FAULT_CALLS } from './faults/calls.ts';
import { FORCE_CALLS } from './force/calls.ts';
import { NODE_CALLS } from './nodes.ts';
import { RECORD_CALLS } from './records/calls.ts';
import { SEED_CALLS } from './seeds/calls.ts';
import type { TestApiSession } from './session.ts';
import { SNAPSHOT_CALLS } from './snapshots/calls.ts';
import { TOPIC_CALLS } from './topics.ts';

export const CALLS = {
  ...TOPIC_CALLS,
  ...RECORD_CALLS,
  ...SEED_CALLS,
  ...BROKER_CALLS,
  ...SNAPSHOT_CALLS,
  ...FAULT_CALLS,
  ...NODE_CALLS,
  ...FORCE_CALLS,
};

export type CallName = keyof typeof CALLS;
export type ResultOf<Name extends CallName> = Awaited<ReturnType<(typeof CALLS)[Name]['run']>>;

/** Checks the input of a call, and runs it. Throws KafkaError. */
export function runCall<Name extends CallName>(
  session: TestApiSession,
  name: Name,
  input: unknown,
): Promise<ResultOf<Name>> {
  const call: TestApiCall = CALLS[name];
  return invokeCall(name, call, session, input) as Promise<ResultOf<Name>>;
}
