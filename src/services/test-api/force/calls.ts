/**
 * The test API calls that force a broker event: a rebalance, an expiry, log cleanup, or a leader or coordinator move.
 */

import * as v from 'valibot';
import { KafkaError } from '../../../common/base/kafka-error.ts';
import { calendarHint, durationWarning, parseDuration } from '../../../common/base/text/durations.ts';
import { defineCall, type InputOf } from '../call.ts';
import { integerField, nameField, WARNINGS } from '../fields.ts';
import { applyRetention, compact } from './cleanup.ts';
import { moveGroupCoordinator, moveTransactionCoordinator } from './move-coordinator.ts';
import { moveLeader } from './move-leader.ts';
import { expireLocks, expireTransaction, runOnGroupCoordinator } from './timeouts.ts';
import type { Cleanup } from './types.ts';

const group = nameField('The id of the group.');
const topic = nameField('The name of the topic.');
const transactionalId = nameField('The transactional.id of the producer.');
const count = (description: string) => integerField(description, 0, Number.MAX_SAFE_INTEGER);
const isDuration = (text: string): boolean => (parseDuration(text) ?? Number.NaN) <= Number.MAX_SAFE_INTEGER;
const DURATION = 'a duration with its unit, such as 8d or 1h30m';

const CLEANUP_FIELDS = {
  topic,
  afterMs: v.optional(count('The simulated elapsed time. The default is 0.')),
  after: v.optional(
    v.pipe(
      v.string(DURATION),
      v.check(isDuration, ({ input }) => DURATION + calendarHint(input)),
      v.description(`The same as ${DURATION}.`),
    ),
  ),
};

function elapsedMs({ afterMs, after }: InputOf<typeof CLEANUP_FIELDS>): number {
  if (after === undefined) return afterMs ?? 0;
  if (afterMs === undefined) return Math.round(parseDuration(after) ?? 0);
  throw new KafkaError('INVALID_REQUEST', 'after and afterMs mean the same; give one of them');
}

function withWarning(result: Cleanup, { after = '' }: InputOf<typeof CLEANUP_FIELDS>): Cleanup {
  const warning = durationWarning(after);
  return warning === undefined ? result : { ...result, warnings: [warning] };
}

const member = v.object({ memberId: v.string(), clientId: v.string(), groupInstanceId: v.nullable(v.string()) });
const removedRecords = count('The number of removed records, without the markers of transactions.');
const cleanup = v.object({
  removedRecords,
  partitions: v.array(
    v.object({ partition: v.number(), removedRecords, logStartOffset: count('The log start offset afterwards.') }),
  ),
  warnings: WARNINGS,
});
const records = count('The number of records whose lock has expired.');
const coordinator = v.optional(integerField('The new coordinator. The default is the next node that is in sync.'));
const coordinatorMove = v.object({ coordinator: v.number(), previousCoordinator: v.number() });

export const FORCE_CALLS = {
  rebalance: defineCall({
    summary: 'Starts a rebalance of a group. Its members learn of it with their next heartbeat.',
    method: 'POST',
    path: '/groups/:group/rebalance',
    isDisruptive: true,
    fields: { group },
    output: v.object({ members: v.array(member) }),
    run: async (session, { group }) => ({
      members: await runOnGroupCoordinator(session, group, (broker) => broker.rebalance(group)),
    }),
  }),

  expireMember: defineCall({
    summary: 'Removes a member as if its session had timed out. A group with one member needs no selector.',
    method: 'POST',
    path: '/groups/:group/expire-member',
    isDisruptive: true,
    fields: {
      group,
      clientId: v.optional(nameField('The client.id of the member.')),
      memberId: v.optional(nameField('The id of the member.')),
      groupInstanceId: v.optional(nameField('The group.instance.id of the member.')),
    },
    output: member,
    run: (session, { group: groupId, ...selector }) =>
      runOnGroupCoordinator(session, groupId, (broker) => broker.expireMember({ groupId, selector })),
  }),

  expireLocks: defineCall({
    summary: 'Expires the record locks of a share group as if they had timed out.',
    method: 'POST',
    path: '/groups/:group/expire-locks',
    isDisruptive: true,
    fields: { group },
    output: v.object({ records, partitions: v.array(v.object({ topic: v.string(), partition: v.number(), records })) }),
    run: (session, { group }) => expireLocks(session, group),
  }),

  compact: defineCall({
    summary:
      'Compacts all replicas of a topic. Tombstones are removed when the simulated time reaches delete.retention.ms.',
    method: 'POST',
    path: '/topics/:topic/compact',
    isDisruptive: true,
    fields: CLEANUP_FIELDS,
    output: cleanup,
    run: async (session, input) => withWarning(await compact(session, input.topic, elapsedMs(input)), input),
  }),

  applyRetention: defineCall({
    summary: 'Deletes the records that retention.ms and retention.bytes do not keep, as if the time had passed.',
    method: 'POST',
    path: '/topics/:topic/apply-retention',
    isDisruptive: true,
    fields: CLEANUP_FIELDS,
    output: cleanup,
    run: async (session, input) => withWarning(await applyRetention(session, input.topic, elapsedMs(input)), input),
  }),

  moveLeader: defineCall({
    summary: 'Makes a node the leader and the preferred replica of a partition.',
    method: 'POST',
    path: '/topics/:topic/partitions/:partition/move-leader',
    isDisruptive: true,
    fields: {
      topic,
      partition: integerField('The partition number.'),
      node: v.optional(integerField('The new leader. The default is the next replica that is in sync.')),
    },
    output: v.object({ leader: v.number(), previousLeader: v.number(), replicas: v.array(v.number()) }),
    run: (session, { node, ...partition }) => moveLeader(session, partition, node),
  }),

  moveCoordinator: defineCall({
    summary: 'Makes a node the coordinator of a group.',
    method: 'POST',
    path: '/groups/:group/move-coordinator',
    isDisruptive: true,
    fields: { group, node: coordinator },
    output: coordinatorMove,
    run: (session, { group, node }) => moveGroupCoordinator(session, group, node),
  }),

  moveTransactionCoordinator: defineCall({
    summary: 'Makes a node the coordinator of a transactional id.',
    method: 'POST',
    path: '/transactions/:transactionalId/move-coordinator',
    isDisruptive: true,
    fields: { transactionalId, node: coordinator },
    output: coordinatorMove,
    run: (session, { transactionalId, node }) => moveTransactionCoordinator(session, transactionalId, node),
  }),

  expireTransaction: defineCall({
    summary: 'Aborts an open transaction as if its timeout had passed.',
    method: 'POST',
    path: '/transactions/:transactionalId/expire',
    isDisruptive: true,
    fields: { transactionalId },
    output: v.object({ partitions: v.array(v.object({ topic: v.string(), partition: v.number() })) }),
    run: (session, { transactionalId }) => expireTransaction(session, transactionalId),
  }),
};
