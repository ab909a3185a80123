/** Goal: a replica that lost records may lead again, but only after a leader has added it to the ISR. */
import { expect, test } from 'vitest';
import { LOST_DIRECTORY } from '../../../../../src/common/base/uuid.ts';
import type { Partition } from '../../../../../src/server/broker/partitions/partition.ts';
import {
  LostReplicas,
  type LostReplicasOptions,
} from '../../../../../src/server/broker/partitions/replication/lost-replicas.ts';

const OWN_DIRECTORY = 'mrOnex_rSB-0mO1X97XAag';

/** Broker 2 has lost records of a partition that broker 1 leads. `apply` returns the directory that broker 2 then reports. */
function lostReplica() {
  let reported: string | undefined;
  const registration = { leader: 1, replicas: [1, 2], isr: [1, 2], directories: [OWN_DIRECTORY, OWN_DIRECTORY] };
  const log = { logEndOffset: 48, corruptions: [] };
  const partition = { registration, log } as unknown as Partition;
  const replicas = new LostReplicas({
    nodeId: 2,
    clock: { schedule() {} },
    logger: { warn() {} },
    image: { metadataVersion: Number.MAX_SAFE_INTEGER },
    logManager: {
      directoryIds: new Map([['/data', OWN_DIRECTORY]]),
      directoryOf: () => '/data',
      lostLogs: { endOffsetOf: () => 128 },
      clearDataLoss() {},
    },
    assignments: {
      assign(_topicId: string, _partition: number, directory: string) {
        reported = directory;
      },
    },
  } as unknown as LostReplicasOptions);
  replicas.detectLoss(partition, false, true);
  log.logEndOffset = 128;
  return {
    mayLead: () => !replicas.blocksLeadership(partition),
    apply(isr: number[], directory: string) {
      reported = undefined;
      Object.assign(registration, { isr, directories: [OWN_DIRECTORY, directory] });
      replicas.advanceRecovery(partition);
      return reported;
    },
  };
}

test.each([0, 1, 2])('a lost replica recovers after it has missed its time outside the ISR %i times', (missed) => {
  const { apply, mayLead } = lostReplica();
  expect(apply([1, 2], OWN_DIRECTORY)).toBe(LOST_DIRECTORY);
  for (let i = 0; i < missed; i++) {
    // The controller has removed it, and the leader has added it again. One metadata update has both changes.
    expect(apply([1, 2], LOST_DIRECTORY)).toBe(OWN_DIRECTORY);
    expect(apply([1, 2], OWN_DIRECTORY)).toBe(LOST_DIRECTORY);
  }
  expect(apply([1], LOST_DIRECTORY)).toBeUndefined();
  expect(mayLead()).toBe(false);
  apply([1, 2], LOST_DIRECTORY);
  expect(mayLead()).toBe(true);
});
