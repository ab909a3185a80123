import * as v from 'valibot';
import type { FaultState } from '../../../server/broker/faults/types.ts';
import { defineCall } from '../call.ts';
import { arrayField, booleanField, integerField, nameField, timeoutMs } from '../fields.ts';
import { addFault, listFaults, removeFaults, waitForHits } from './faults.ts';
import { recordedRequests } from './requests.ts';
import { checkRequestMatcher, normalizeFaultRule, REQUEST_MATCHER_FIELDS, RULE_FIELDS } from './rule.ts';

const id = integerField('The id of the fault rule.', 1);
const fault: v.GenericSchema<unknown, FaultState> = v.object({
  id,
  ...RULE_FIELDS,
  error: v.optional(nameField('The current Kafka name of the error.')),
  hits: integerField('The number of requests that it has hit, on all brokers.', 0, Number.MAX_SAFE_INTEGER),
  isActive: booleanField('False once it has reached its limit in times.'),
  description: nameField('A description of the rule.'),
});
const faults = v.object({ faults: v.array(fault) });

const request = v.object({
  timestamp: v.pipe(v.number(), v.description('The arrival time, in milliseconds since the Unix epoch.')),
  node: v.number(),
  api: v.string(),
  version: v.number(),
  clientId: v.string(),
  user: v.string(),
  group: v.pipe(v.nullable(v.string()), v.description('The first of groups.')),
  groups: v.array(v.string()),
  transactionalId: v.optional(v.pipe(v.string(), v.description('The first transactional id that it names.'))),
  topics: v.array(v.string()),
  partitions: v.array(v.object({ topic: v.string(), partition: v.number(), committedOffset: v.optional(v.number()) })),
  faults: arrayField('The faults that have hit it.', id),
});

export const FAULT_CALLS = {
  fault: defineCall({
    summary:
      'Adds a fault injection rule that matches client requests, and fails, delays, disconnects, drops or counts them.',
    method: 'POST',
    path: '/faults',
    isDisruptive: true,
    fields: RULE_FIELDS,
    output: fault,
    run: async (session, rule) => addFault(session, normalizeFaultRule(rule)),
  }),

  faults: defineCall({
    summary: 'Returns the faults with their hits, oldest first.',
    method: 'GET',
    path: '/faults',
    isDisruptive: false,
    fields: {},
    output: faults,
    run: async (session) => ({ faults: await listFaults(session) }),
  }),

  waitForHits: defineCall({
    summary: 'Returns a fault. With hits, it waits until the fault has hit that many requests.',
    method: 'GET',
    path: '/faults/:id',
    isDisruptive: false,
    fields: { id, hits: v.optional(integerField('The minimum number of hits.'), 0), timeoutMs },
    output: fault,
    run: (session, input) => waitForHits(session, input.id, input.hits, input.timeoutMs),
  }),

  removeFault: defineCall({
    summary: 'Removes a fault, and releases the requests that it holds. Returns it with its last hits.',
    method: 'DELETE',
    path: '/faults/:id',
    isDisruptive: true,
    fields: { id },
    output: fault,
    run: async (session, input) => (await removeFaults(session, input.id))[0] as FaultState,
  }),

  removeFaults: defineCall({
    summary: 'Removes all faults, and returns them.',
    method: 'DELETE',
    path: '/faults',
    isDisruptive: true,
    fields: {},
    output: faults,
    run: async (session) => ({ faults: await removeFaults(session) }),
  }),

  requests: defineCall({
    summary: 'Returns the requests that clients have sent since the last clear, oldest first.',
    method: 'GET',
    path: '/requests',
    isDisruptive: false,
    fields: {
      ...REQUEST_MATCHER_FIELDS,
      last: v.optional(integerField('Returns only this many of the newest, even if older requests were evicted.', 1)),
    },
    output: v.object({ requests: v.array(request) }),
    async run(session, filter) {
      checkRequestMatcher(filter);
      return { requests: await recordedRequests(session, filter) };
    },
  }),
};
