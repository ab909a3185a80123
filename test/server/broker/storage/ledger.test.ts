/**
 * Goal: after damage to any one file, each difference from a ledger of the writes is an error or is covered by a finding. No aborted
 * record is ever delivered, and undamaged partitions are exact and have no findings. OTTLA_LEDGER_SEEDS=FIRST,COUNT chooses the seeds.
 */

import { existsSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import type { Finding } from '../../../../src/admin/doctor/types.ts';
import { seededRandom } from '../../../../src/common/base/random.ts';
import { produceRequest, produceResponse } from '../../../../src/common/protocol/messages/00-produce.ts';
import { BatchBuilder } from '../../../../src/common/records/batch-builder.ts';
import { batchPositions, CorruptibleBroker } from '../../../support/corruptible-broker.ts';
import { connectTo } from '../../../support/raw-client.ts';
import { stableOffset } from '../../../support/raw-transactions.ts';
import { seedsOf } from '../../../support/seeds.ts';
import { sendUntilSuccess } from '../../../support/side-by-side.ts';
import { until } from '../../../support/wait.ts';

/** Seed 1012 deletes a segment whose former files from a compaction still exist. */
const SEEDS = [...seedsOf(1, 9, 'OTTLA_LEDGER_SEEDS'), 1012];
const TOPICS = ['plain', 'transactional', 'compacted', 'formerly-compacted'];
const DIRECTORIES = [
  ...TOPICS,
  'transactional',
  'transactional',
  '__transaction_state',
  '__consumer_offsets',
  '__cluster_metadata',
].map((topic) => `${topic}-0`);

interface Written {
  readonly topic: string;
  readonly key?: string;
  readonly value: string;
  readonly offset: number;
  isCommitted: boolean;
}

class Scenario {
  readonly #ledger: Written[] = [];
  readonly #random: ReturnType<typeof seededRandom>;
  readonly #it: CorruptibleBroker;
  #groupOffset = -1;
  #timestamp = 0;
  /** The damaged partition; empty for a file beside the partitions. */
  directory = '';
  #description = '';

  constructor(it: CorruptibleBroker, seed: number) {
    this.#it = it;
    this.#random = seededRandom(seed);
  }

  #below(limit: number): number {
    return Math.floor(this.#random.float() * limit);
  }

  pick<const T>(items: readonly T[]): T {
    return items[this.#below(items.length)] as T;
  }

  async writeRecords(count: number): Promise<void> {
    const connection = await connectTo(this.#it.address);
    for (const topic of TOPICS.filter((name) => name !== 'transactional')) {
      for (let i = 0; i < count; i++) {
        const value = `v${this.#ledger.length}`;
        // The first key is replaced. Without any trace in the segments, only the cleaner's checkpoint tells of a compaction.
        const key = topic === 'plain' ? value : `k${i < 2 ? 0 : this.#below(10)}`;
        const builder = new BatchBuilder();
        this.#timestamp = Math.max(Date.now(), this.#timestamp + 1);
        builder.append(this.#timestamp, Buffer.from(key), Buffer.from(value));
        const topicData = [{ name: topic, partitionData: [{ index: 0, records: builder.finish({}) }] }];
        const { responses } = await connection.send(produceRequest, produceResponse, 9, {
          acks: -1,
          timeoutMs: 30_000,
          topicData,
        });
        const { errorCode, baseOffset: offset = -1 } = responses[0]?.partitionResponses[0] ?? {};
        expect(errorCode, this.#description).toBe(0);
        this.#ledger.push({ topic, key, value, offset, isCommitted: true });
      }
    }
    connection.close();
  }

  /** Starting the producers aborts the transactions that they have left open. */
  async writeTransactions(steps: number, leavesOpen: boolean): Promise<void> {
    const topic = 'transactional';
    const producers = [];
    for (const version of [1, 2])
      producers.push({ ...(await this.#it.producer(`v${version}`, version)), open: [] as Written[] });
    const order = Array.from({ length: steps }, () => this.#below(2));
    for (const [step, index] of [...order, ...(leavesOpen ? [] : [0, 1])].entries()) {
      const { write, end, open } = producers[index] as (typeof producers)[number];
      if (open.length > 0 && (step >= steps || this.#below(2) === 0)) {
        const isCommit = this.#below(2) === 0;
        await end(isCommit);
        for (const written of open.splice(0)) written.isCommitted = isCommit;
      } else if (step < steps) {
        const value = `v${this.#ledger.length}`;
        const written = { topic, value, offset: await write(topic, value), isCommitted: false };
        // A coordinator that has lost records gives out an old epoch.
        if (written.offset < 0) expect(this.directory, this.#description).toBe('__transaction_state-0');
        else for (const list of [open, this.#ledger]) list.push(written);
      }
    }
  }

  async commitOffsets(): Promise<void> {
    const { raw, end } = await this.#it.producer('offsets', 2);
    await stableOffset(this.#it.address, 'g', 'plain');
    for (const offset of [1, 2, 3]) {
      const isCommit = this.#below(3) > 0;
      await raw.commitOffset('g', 'plain', offset);
      await end(isCommit);
      if (isCommit) this.#groupOffset = offset;
    }
  }

  /** Without a checkpoint, no file tells of whole batches that are lost at the end of a log. */
  async untilCheckpointed(): Promise<void> {
    const it = this.#it;
    const path = it.path('replication-offset-checkpoint');
    const lines = DIRECTORIES.slice(0, -1).map((directory) => {
      const last = it.files(directory).at(-1) ?? '';
      const endOffset = Number(last.slice(-24, -4)) + batchPositions(readFileSync(last)).length;
      return `\n${directory.slice(0, -2)} 0 ${endOffset}\n`;
    });
    await until(
      'the checkpoint is current',
      () => existsSync(path) && lines.every((line) => readFileSync(path, 'utf8').includes(line)),
    );
  }

  /** Returns the function that restores the file. */
  damage(stop: string): () => void {
    // The metadata log has no checkpoint yet at a kill. test/admin/doctor/storage.test.ts has that case.
    this.directory = this.pick(['', ...DIRECTORIES.slice(0, stop === 'kill' ? -1 : undefined)]);
    const pattern = this.directory === '' ? /-checkpoint$|shutdown$/ : this.pick([/\.log$/, /\.(log|txnindex)$/, /./]);
    const path = this.pick(this.#it.files(this.directory, pattern));
    const whole = readFileSync(path);
    const bytes = Buffer.from(whole);
    const how = bytes.length === 0 ? 'delete' : this.pick(['flip', 'truncate', 'zero', 'delete']);
    const isAtBatch = path.endsWith('.log') && how !== 'flip' && this.#below(2) === 0;
    const at = isAtBatch ? this.pick(batchPositions(bytes)) : this.#below(bytes.length);
    if (how === 'flip') bytes.writeUInt8(bytes.readUInt8(at) ^ (1 << this.#below(8)), at);
    if (how === 'zero') bytes.fill(0, at, Math.min(bytes.length, at + this.pick([8, 100, 4096])));
    // Snapshots are read-only, so the file is replaced.
    rmSync(path);
    if (how !== 'delete') writeFileSync(path, how === 'truncate' ? bytes.subarray(0, at) : bytes);
    this.#description = `${stop}, then ${how} at ${at} of ${bytes.length} bytes in ${path}`;
    return () => writeFileSync(path, whole);
  }

  async check(): Promise<void> {
    for (const topic of TOPICS) await this.#checkTopic(topic);
    const isExact = (await stableOffset(this.#it.address, 'g', 'plain')) === this.#groupOffset;
    const findings = await this.#it.findings();
    const context = `${this.#description}: ${JSON.stringify(findings)}`;
    expect(isExact || findings.some(({ about }) => about.topic === '__consumer_offsets'), context).toBe(true);
    for (const { sentence, command } of findings) {
      // The outcome of an open transaction is stored in __transaction_state alone.
      const isUndecided = this.directory === '__transaction_state-0' && sentence.includes('has lost the outcome');
      expect(isUndecided || (this.directory !== '' && sentence.includes(this.directory)), context).toBe(true);
      expect(command, context).not.toBeNull();
    }
  }

  async #checkTopic(topic: string): Promise<void> {
    const { values, errors } = await this.#it.read(topic, this.pick([1, 300, 1 << 20]));
    const committed = this.#ledger.filter((it) => it.topic === topic && it.isCommitted);
    expect(values, this.#description).toEqual(
      committed.map(({ value }) => value).filter((value) => values.includes(value)),
    );
    const isReplaced = ({ key }: Written, i: number) =>
      key !== undefined && committed.slice(i + 1).some((it) => it.key === key);
    const absent = committed.filter((it, i) => !values.includes(it.value) && !isReplaced(it, i));
    // A fetch in a gap of compaction fails with the damage that follows it.
    const mayBeGap = (offset: number) =>
      errors.has(offset + 1) && committed.some((it, i) => it.offset === offset && isReplaced(it, i));
    const offsets = [
      ...absent.map(({ offset }) => offset),
      ...[...errors.keys()].filter((offset) => !mayBeGap(offset)),
    ];
    if (offsets.length === 0) return;
    const findings = (await this.#it.findings()).filter(({ about }) => about.topic === topic);
    const uncovered = offsets.filter((offset) => !findings.some((finding) => covers(finding, offset)));
    expect(uncovered, `${this.#description}: ${topic} ${[...errors]} ${JSON.stringify(findings)}`).toEqual([]);
  }
}

function covers({ sentence, evidence, severity }: Finding, offset: number): boolean {
  const formerLast = /had records up to offset (\d+)/.exec(evidence.join())?.[1];
  if (formerLast !== undefined) return offset <= Number(formerLast);
  const [, isOpen, first, last = first] = /offsets? (from )?(\d+)(?: to (\d+))?/.exec(sentence) ?? [];
  const from = /fails from offset (\d+)/.exec(sentence)?.[1] ?? first;
  return severity !== 'note' && offset >= Number(from) && (isOpen !== undefined || offset <= Number(last));
}

test.each(SEEDS)('after damage to one file, each loss gives an error or a finding, seed %i', async (seed) => {
  const topics = TOPICS.map((name) => ({
    name,
    configs: {
      'internal.segment.bytes': '400',
      'index.interval.bytes': seed % 2 === 0 ? '100' : '4096',
      'cleanup.policy': name.endsWith('compacted') ? 'compact' : 'delete',
    },
  }));
  const it = await CorruptibleBroker.start(topics, { 'replica.high.watermark.checkpoint.interval.ms': '20' });
  const scenario = new Scenario(it, seed);
  await scenario.writeRecords(14);
  for (const topic of TOPICS.slice(2)) await it.broker.compact(topic);
  const configs = [{ name: 'cleanup.policy', configOperation: 0, value: 'delete' }];
  await sendUntilSuccess(it.address, [
    44,
    1,
    { resources: [{ resourceType: 2, resourceName: 'formerly-compacted', configs }] },
  ]);
  await scenario.writeRecords(8);
  await scenario.commitOffsets();
  await scenario.writeTransactions(22, true);
  const stop = scenario.pick(['stop', 'kill']);
  await scenario.untilCheckpointed();
  await it.stop(stop);
  const undo = scenario.damage(stop);
  try {
    await it.start();
  } catch (error) {
    expect([scenario.directory, error]).toMatchObject(['__cluster_metadata-0', { errorName: 'KAFKA_STORAGE_ERROR' }]);
    return;
  }
  const unopened = (await it.findings()).find(({ sentence }) => sentence.includes('cannot be opened'));
  if (unopened !== undefined) {
    expect(unopened.sentence).toContain(scenario.directory);
    await it.restart('stop', undo);
  }
  for (const round of [1, 2]) {
    await scenario.writeRecords(2);
    await scenario.writeTransactions(4, false);
    // Damage must also be found when nobody has read it before the restart.
    if (round === 2 || scenario.pick([true, false])) await scenario.check();
    if (round === 2) break;
    if (scenario.pick([true, false])) await it.broker.compact('compacted');
    await it.restart(scenario.pick(['stop', 'kill']));
  }
});
