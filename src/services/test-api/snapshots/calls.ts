import * as v from 'valibot';
import { defineCall } from '../call.ts';
import { booleanField, integerField, nameField } from '../fields.ts';
import { restore } from './restore.ts';
import { takeSnapshot } from './take-snapshot.ts';

/**
 * The calls that take (`remember`) and restore a snapshot. Their `state` field is the snapshot id, and `notes` are
 * warnings.
 */
export const SNAPSHOT_CALLS = {
  remember: defineCall({
    summary: 'Takes a snapshot of the topics, configs, ACLs, quotas, users, groups, subjects, seeds, faults and nodes.',
    method: 'POST',
    path: '/states',
    // Guarded, because a snapshot reads the brokers' credentials.
    isDisruptive: true,
    fields: {
      base: v.optional(
        nameField('Derives the snapshot from this one, plus the changes between the snapshots since and until.'),
      ),
      since: v.optional(nameField('The id of a snapshot; it needs base.')),
      until: v.optional(nameField('The id of a snapshot. The default is the present.')),
    },
    output: v.object({ state: nameField('The id of the snapshot.') }),
    run: async (session, options) => ({ state: await takeSnapshot(session, options) }),
  }),

  restore: defineCall({
    summary: 'Restores a snapshot. It removes all records, and writes the seeds of the snapshot again.',
    method: 'POST',
    path: '/states/:state/restore',
    isDisruptive: true,
    fields: {
      state: nameField('The id that remember has returned.'),
      keepMembers: v.optional(
        booleanField('Keeps the members that have joined since, until another one joins their group.'),
      ),
      keepRecords: v.optional(
        booleanField('Leaves the records in the topics that stay, unless a later seed has written there.'),
      ),
      timeoutMs: v.optional(
        integerField('The longest wait for work in flight. The default is 10000, or 3500 while nothing moves.'),
      ),
    },
    output: v.object({
      notes: v.pipe(v.array(v.string()), v.description('A warning for each thing that could affect the next test.')),
    }),
    run: (session, { state, ...options }) => restore(session, state, options),
  }),
};
