/** Transactions in every state, of both transaction versions. Each has a topic and a group with its own name. */

import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'vitest';
import { TRANSACTIONS_TOPIC } from '../../../../../src/common/base/internal-topics.ts';
import { coordinatorPartition } from '../../../../../src/common/base/java/hash.ts';
import { forEachRecord } from '../../../../../src/common/records/record-cursor.ts';
import { buildCoordinatorBatch } from '../../../../../src/server/coordinator-common/batch.ts';
import type { CoordinatorRecord } from '../../../../../src/server/coordinator-common/types.ts';
import type { PartitionLog } from '../../../../../src/server/log/partition-log.ts';
import { transactionKey } from '../../../../../src/server/transaction-coordinator/transaction.ts';
import { setUp } from '../../../../server/log/harness.ts';
import type { DataDirState } from '../../../../support/data-dir-state.ts';
import { createTopicAndGroup, RawProducer, readCommitted, stableOffset } from '../../../../support/raw-transactions.ts';
import { type ResponseRecorder, sendRawRequest } from '../../../../support/side-by-side.ts';

/** `transaction.state.log.num.partitions` of the test. */
const STATE_PARTITIONS = 3;

const PLANS = ['open', 'prepared', 'finished'].flatMap((stage) =>
  [true, false].flatMap((isCommit) =>
    [4, 5].map((version) => ({
      stage,
      isCommit,
      version,
      name: `txn-${stage}-${isCommit ? 'commit' : 'abort'}-v${version}`,
    })),
  ),
);

type Plan = (typeof PLANS)[number];

async function write(producer: RawProducer, { name, version }: Plan, value: string, offset: number): Promise<void> {
  if (version < 5) {
    await producer.add(name, [0]);
    await producer.addOffsets(name);
  }
  await producer.untilWritten(name, value, { version: version < 5 ? 11 : 12 });
  await producer.commitOffset(name, name, offset, version);
}

/** Changes a log of a stopped broker, and corrects its rows in the checkpoints. */
function changeLog(dataDir: string, topic: string, partition: number, change: (log: PartitionLog) => void): void {
  const directory = join(dataDir, `${topic}-${partition}`);
  const log = setUp({ dataDir: dataDir }).open({}, { directory, topic, partition, hadCleanShutdown: true });
  change(log);
  log.close();
  for (const name of ['recovery-point-offset-checkpoint', 'replication-offset-checkpoint']) {
    const text = readFileSync(join(dataDir, name), 'utf8');
    writeFileSync(
      join(dataDir, name),
      text.replace(new RegExp(`(?<=^${topic} ${partition} )\\d+`, 'm'), String(log.logEndOffset)),
    );
  }
}

/** Takes the topic's marker away, and makes the broker's own Prepare record the newest of the transactional id. */
function backToPrepared(dataDir: string, name: string): void {
  changeLog(dataDir, name, 0, (log) => log.truncateTo(log.logEndOffset - 1));
  changeLog(dataDir, TRANSACTIONS_TOPIC, coordinatorPartition(name, STATE_PARTITIONS), (log) => {
    const key = transactionKey(name);
    const records: CoordinatorRecord[] = [];
    forEachRecord(Buffer.concat(log.readSkippingCorruption(0, 1 << 20).chunks), (cursor) => {
      if (cursor.key()?.equals(key)) records.push({ key, value: cursor.value() });
    });
    log.appendAsLeader(buildCoordinatorBatch(records.slice(-2, -1), -1), log.latestEpoch ?? 0, {
      origin: 'coordinator',
    });
  });
}

async function goOn(producer: RawProducer, plan: Plan, note: ResponseRecorder): Promise<void> {
  const { address } = producer;
  const { name, stage, isCommit, version } = plan;
  const visible = async (when: string) => {
    const { values } = note(`${name} ${when}: records`, await readCommitted(address, name));
    note(
      `${name} ${when}: producers`,
      await sendRawRequest(address, [61, 0, { topics: [{ name, partitionIndexes: [0] }] }]),
    );
    return [values, await stableOffset(address, name, name)];
  };
  note(`${name}: state`, await producer.untilMarkersWritten());
  if (stage === 'open') {
    expect(await visible('while open'), name).toEqual([[], 'unstable']);
    note(`${name}: end`, await producer.end(isCommit, version));
  }
  expect(await visible('after the end'), name).toEqual(isCommit ? [['first'], 1] : [[], -1]);
  await write(producer, plan, 'second', 2);
  note(`${name}: next end`, await producer.end(true, version));
  expect(await visible('after the next end'), name).toEqual([isCommit ? ['first', 'second'] : ['second'], 2]);
  note(`${name}: next epoch`, await producer.init());
}

export const transactionState: DataDirState = async (bootstrap) => {
  const producers = new Map<Plan, RawProducer>();
  for (const plan of PLANS) {
    await createTopicAndGroup(bootstrap, plan.name);
    const producer = await RawProducer.start(bootstrap, plan.name);
    await write(producer, plan, 'first', 1);
    if (plan.stage !== 'open') await producer.end(plan.isCommit, plan.version);
    producers.set(plan, producer);
  }
  return {
    ignoredFields: ['lastTimestamp'],
    whileStopped(dataDir) {
      for (const { stage, name } of PLANS) if (stage === 'prepared') backToPrepared(dataDir, name);
    },
    async resume(address, note) {
      for (const [plan, producer] of producers) await goOn(producer.copy({ address }), plan, note);
    },
  };
};
