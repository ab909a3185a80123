/** Stores the library's `topics` option as the first seed (test fixture), so that a reseed writes it again. */
import { type RecordToWrite, recordToProduce } from '../records/records.ts';
import type { TestCluster } from '../test-cluster.ts';
import { readSeedStore, type StoredSeed, writeSeedStore } from './store/seed-store.ts';
import type { SeedTopic } from './types.ts';

type InitialTopic = Pick<SeedTopic, 'name' | 'partitions' | 'replicationFactor' | 'configs'> & {
  readonly records?: readonly (string | RecordToWrite)[];
};

/** The bytes are those that `produce` has written. */
function seedRecord(record: string | RecordToWrite): object {
  const { key, value, headers, partition, timestampMs: timestamp, needsSchema: schema } = recordToProduce(record);
  const headerBytes = headers.map((header) => ({ name: header.key, value: header.value?.toString('base64') }));
  return {
    keyBytes: key?.toString('base64'),
    valueBytes: value?.toString('base64'),
    headerBytes,
    partition,
    timestamp,
    schema,
  };
}

export function storeInitialTopics(target: TestCluster, definitions: readonly InitialTopic[]): void {
  // The option may name a topic twice; then its first definition counts.
  const distinct = definitions.filter(({ name }, i) => definitions.findIndex((other) => other.name === name) === i);
  const topics = distinct.map(({ name, partitions, replicationFactor, configs = {}, records }) => ({
    ...{ name, partitions, replicationFactor, records: records?.map(seedRecord) },
    configs: Object.fromEntries(Object.entries(configs).map(([config, value]) => [config, String(value)])),
  }));
  const first: StoredSeed = { origin: 'topics', source: { text: JSON.stringify({ topics }) } };
  const { seeds, shapes: topicSpecs } = readSeedStore(target);
  const others = seeds.filter(({ origin }) => origin !== 'topics');
  // The option is passed again on every start, so it needs no fsync unless there are other seeds.
  writeSeedStore(target, { seeds: [first, ...others], shapes: topicSpecs }, others.length > 0);
}
