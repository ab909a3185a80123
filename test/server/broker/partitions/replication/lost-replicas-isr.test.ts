/** Goal: a replica that lost records may lead again, but only after a leader has added it to the ISR. */
import { expect, test } from 'vitest';
import { LOST_DIRECTORY } from '../../../../../src/common/base/uuid.ts';
import type { Partition } from '../../../../../src/server/broker/partitions/partition.ts';
import {
  LostReplicas,
  type LostReplicasOptions,
} from '../../../../../src/server/broker/partitions/replication/lost-replicas.ts';

const OWN_DIRECTORY = 'mrOnex_rSB-0mO1X97XAag';

/** Only the metadata knows that broker 2 has lost records. `apply` returns the directory that broker 2 then reports. */
function lostReplica({ registered = [OWN_DIRECTORY], isWritable = true } = {}) {
  const stored = new Set();
  let reported: string | undefined;
  const registration = { leader: 1, replicas: [1, 2], isr: [1, 2], directories: [OWN_DIRECTORY, OWN_DIRECTORY] };
  const log = { logEndOffset: 48, corruptions: [] };
  const partition = { registration, log } as unknown as Partition;
  const replicas = new LostReplicas({
    nodeId: 2,
    clock: { schedule() {} },
    logger: { warn() {} },
    image: { metadataVersion: Number.MAX_SAFE_INTEGER, brokers: new Map([[2, { directories: registered }]]) },
    logManager: {
      directoryIds: new Map([['/data', OWN_DIRECTORY]]),
      directoryOf: () => '/data',
      lostLogs: { endOffsetOf: () => undefined, add: (lost: unknown) => isWritable && stored.add(lost).size > 0 },
      clearDataLoss() {},
    },
    assignments: {
      assign(_topicId: string, _partition: number, directory: string) {
        reported = directory;
      },
    },
  } as unknown as LostReplicasOptions);
  return {
    isStored: () => stored.has(log),
    mayLead: () => !replicas.blocksLeadership(partition),
    apply(isr: number[], directory: string, leader = 1) {
      reported = undefined;
      Object.assign(registration, { leader, isr, directories: [OWN_DIRECTORY, directory] });
      replicas.advanceRecovery(partition);
      return reported;
    },
  };
}

test.each([0, 1, 2])('a lost replica recovers after it has missed its time outside the ISR %i times', (missed) => {
  const { apply, mayLead, isStored } = lostReplica();
  for (let i = 0; i < missed; i++) {
    // The controller has removed it, and the leader has added it again. One metadata update has both changes.
    expect(apply([1, 2], LOST_DIRECTORY)).toBe(OWN_DIRECTORY);
    expect(isStored()).toBe(true);
    expect(apply([1, 2], OWN_DIRECTORY)).toBe(LOST_DIRECTORY);
  }
  expect(apply([1], LOST_DIRECTORY)).toBeUndefined();
  expect(mayLead()).toBe(false);
  apply([1, 2], LOST_DIRECTORY);
  expect(mayLead()).toBe(true);
});

test.each([
  { reason: 'its loss cannot be stored', options: { isWritable: false }, leader: 1 },
  { reason: 'the controller would leave it in the ISR', options: { registered: [] }, leader: 1 },
  { reason: 'it is the leader', options: {}, leader: 2 },
  { reason: 'there is no leader', options: {}, leader: -1 },
])('a replica stays marked as lost when $reason', ({ options, leader }) => {
  const { apply, mayLead } = lostReplica(options);
  expect([apply([1, 2], LOST_DIRECTORY, leader), mayLead()]).toEqual([undefined, false]);
});
