/** A broker in this process whose files a test corrupts between two runs. */
import { cpSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { onTestFinished } from 'vitest';
import type { Diagnosis, Finding } from '../../src/admin/doctor/types.ts';
import { errorNameOf } from '../../src/common/protocol/error-codes.ts';
import { fetchRequest, fetchResponse } from '../../src/common/protocol/messages/01-fetch.ts';
import * as batch from '../../src/common/records/record-batch.ts';
import { type Broker, type StartBrokerOptions, startBroker } from '../../src/index.ts';
import { createTempDir, removeTempDir } from './processes.ts';
import { connectTo } from './raw-client.ts';
import { committedValues, RawProducer } from './raw-transactions.ts';
import { NEVER_MS } from './wait.ts';

const PROPERTIES = {
  'offsets.topic.num.partitions': '1',
  'transaction.state.log.num.partitions': '1',
  'log.index.size.max.bytes': '4096',
  'replica.high.watermark.checkpoint.interval.ms': String(NEVER_MS),
};

export class CorruptibleBroker {
  /** The directory above `data`. */
  directory = createTempDir();
  broker!: Broker;
  #properties = PROPERTIES;

  static async start(topics: NonNullable<StartBrokerOptions['topics']>, properties = {}): Promise<CorruptibleBroker> {
    const it = new CorruptibleBroker();
    it.#properties = { ...PROPERTIES, ...properties };
    await it.start({ topics });
    onTestFinished(() => it.broker.close().then(() => removeTempDir(it.directory)));
    return it;
  }

  get address(): string {
    return this.broker.bootstrapServers;
  }

  async start(options: StartBrokerOptions = {}): Promise<void> {
    this.broker = await startBroker({ dataDir: this.path(), page: true, config: this.#properties, ...options });
  }

  /** `kill` simulates a crash: the next start uses a copy of the files, taken before the clean shutdown. */
  async stop(mode: 'stop' | 'kill'): Promise<void> {
    const previousDir = this.directory;
    if (mode === 'kill') {
      this.directory = createTempDir();
      cpSync(previousDir, this.directory, { recursive: true, filter: (path) => !/\.(lock|reserve)$/.test(path) });
    }
    await this.broker.close();
    if (mode === 'kill') removeTempDir(previousDir);
  }

  async restart(mode: 'stop' | 'kill' = 'stop', corrupt?: () => void): Promise<void> {
    await this.stop(mode);
    corrupt?.();
    await this.start();
  }

  path(...names: string[]): string {
    return join(this.directory, 'data', ...names);
  }

  files(directory: string, pattern = /\.log$/): string[] {
    return readdirSync(this.path(directory))
      .filter((name) => pattern.test(name))
      .sort()
      .map((name) => this.path(directory, name));
  }

  /**
   * Flips a bit in a batch of a partition's first segment, or truncates the file before it. A negative index counts
   * from the end.
   */
  corrupt(mode: 'flip' | 'cut', directory: string, index: number): void {
    const [path = ''] = this.files(directory);
    const bytes = readFileSync(path);
    const start = batchPositions(bytes).at(index) ?? Number.NaN;
    const at = start + batch.BATCH_HEADER_SIZE;
    bytes.writeUInt8(bytes.readUInt8(at) ^ 1, at);
    writeFileSync(path, mode === 'cut' ? bytes.subarray(0, start) : bytes);
  }

  /** The doctor's findings about storage. */
  async findings(): Promise<Finding[]> {
    const { findings } = (await (await fetch(`${this.broker.url}/_/doctor?now`)).json()) as Diagnosis;
    return findings.filter(({ rule }) => rule === 'storage-damaged' || rule === 'records-lost');
  }

  /** Reads partition 0 with read_committed, and tries the next offset after each error. */
  async read(topic: string, partitionMaxBytes = 1, endOffset = 100) {
    const connection = await connectTo(this.address);
    const values: string[] = [];
    const errors = new Map<number, string>();
    for (let fetchOffset = 0; fetchOffset < endOffset;) {
      const topics = [{ topic, partitions: [{ partition: 0, fetchOffset, partitionMaxBytes }] }];
      const { responses } = await connection.send(fetchRequest, fetchResponse, 12, { isolationLevel: 1, topics });
      const { errorCode = -1, records, abortedTransactions } = responses[0]?.partitions[0] ?? {};
      if (errorCode !== 0) errors.set(fetchOffset++, errorNameOf(errorCode));
      else if (!records?.length) break;
      else {
        values.push(...committedValues(records, abortedTransactions ?? []));
        fetchOffset = batch.lastOffset(records, batchPositions(records).at(-1) ?? 0) + 1;
      }
    }
    connection.close();
    return { values, errors };
  }

  /** A producer that follows this `transaction.version`, and stays usable after a restart. */
  async producer(transactionalId: string, version: number) {
    const raw = await RawProducer.start(this.address, transactionalId);
    const write = async (topic: string, value: string): Promise<number> => {
      raw.address = this.address;
      if (version < 2) await raw.add(topic, [0]);
      const { errorCode, baseOffset } = await raw.write(topic, value, { version: version < 2 ? 11 : 12 });
      return errorCode === 0 ? baseOffset : -1;
    };
    const end = async (isCommit: boolean): Promise<void> => {
      raw.address = this.address;
      await raw.end(isCommit, version < 2 ? 4 : 5);
    };
    return { raw, write, end };
  }
}

export function batchPositions(bytes: Buffer): number[] {
  const positions: number[] = [];
  for (let at = 0; at < bytes.length; at += batch.batchSizeBytes(bytes, at)) positions.push(at);
  return positions;
}
