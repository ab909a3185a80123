import { describe, expect, test } from 'vitest';
import { seededRandom } from '../../../src/common/base/random.ts';
import * as batch from '../../../src/common/records/record-batch.ts';
import { writeBootstrapCheckpoint } from '../../../src/server/raft/storage/bootstrap-checkpoint.ts';
import {
  buildSnapshot,
  compareOffsetAndEpoch,
  parseSnapshot,
  parseSnapshotFileName,
  snapshotFileName,
} from '../../../src/server/raft/storage/snapshot-format.ts';
import { KRaftControlState } from '../../../src/server/raft/voters/control-state.ts';
import { VoterSet } from '../../../src/server/raft/voters/voter-set.ts';
import { SimulatedClock } from '../../e2e/simulation/simulated-clock.ts';
import { SimulatedFileSystem } from '../../e2e/simulation/simulated-file-system.ts';

const BOOTSTRAP = { offset: 0, epoch: 0 };

/** A checkpoint for three voters by `kafka-storage format --initial-controllers` of Apache Kafka 4.4.0. */
const KAFKA_CHECKPOINT = Buffer.from(
  [
    'AAAAAAAAAAAAAAEBAAAAAAIJEGw8ACAAAAACAAABog9VPPQAAAGiD1U89P//////////////////AAAAAyoAAAAIAAAAAxYAAAAA',
    'AaIPVTzEAAAeAAACCAAAAAUKAAAAAQAA0AIAAAQIAAAABroCAAAEAAAAAZhGMlTbOknNlVNiQxgIonsCC0NPTlRST0xMRVIKbG9j',
    'YWxob3N0v8YAAAAAAQAAAAAAAsCFD5fMQEyomFktDJ3Cgh0CC0NPTlRST0xMRVIKbG9jYWxob3N0v8gAAAAAAQAAAAAAA1RDaII9',
    'nkATuQMjyUe/e7cCC0NPTlRST0xMRVIKbG9jYWxob3N0v8oAAAAAAQAAAAAAAAAAAAAAAwAAAPEAAAAAAu/xhKoAAAAAAAUAAAGi',
    'D1U9MAAAAaIPVT0w//////////////////8AAAAGOgAAAAEuAQwAEW1ldGFkYXRhLnZlcnNpb24AIQAAWgAAAgFOAQwAIWVsaWdp',
    'YmxlLmxlYWRlci5yZXBsaWNhcy52ZXJzaW9uAAEAADQAAAQBKAEMAA5ncm91cC52ZXJzaW9uAAEAADQAAAYBKAEMAA5zaGFyZS52',
    'ZXJzaW9uAAIAADgAAAgBLAEMABBzdHJlYW1zLnZlcnNpb24AAQAAQAAACgE0AQwAFHRyYW5zYWN0aW9uLnZlcnNpb24AAgAAAAAA',
    'AAAAAAkAAAA/AAAAAALxrbOyACAAAAAAAAABog9VPTcAAAGiD1U9N///////////////////AAAAARoAAAAIAAAABAYAAAAA',
  ].join(''),
  'base64',
);

const VOTERS = [
  { id: 1, directoryId: 'mEYyVNs6Sc2VU2JDGAiiew', port: 49094 },
  { id: 2, directoryId: 'wIUPl8xATKiYWS0MncKCHQ', port: 49096 },
  { id: 3, directoryId: 'VENogj2eQBO5AyPJR797tw', port: 49098 },
].map(({ id, directoryId, port }) => ({
  id,
  directoryId,
  endpoints: [{ name: 'CONTROLLER', host: 'localhost', port }],
}));

function batchesOf(bytes: Buffer): Buffer[] {
  const batches: Buffer[] = [];
  for (let at = 0; at < bytes.length; at += batch.batchSizeBytes(bytes, at)) {
    batches.push(bytes.subarray(at, at + batch.batchSizeBytes(bytes, at)));
  }
  return batches;
}

function disk(): SimulatedFileSystem {
  return new SimulatedFileSystem({ clock: new SimulatedClock(), random: seededRandom(1) });
}

// Goal: Kafka's snapshots can be read, and ours have the same bytes.
describe('the bootstrap checkpoint', () => {
  test('of Apache Kafka is read: header, voters, values, footer', () => {
    const content = parseSnapshot(BOOTSTRAP, KAFKA_CHECKPOINT);
    expect(content.lastContainedLogTimestamp).toBe(1795553574084);
    expect(content.values).toHaveLength(6);
    const control = new KRaftControlState(new VoterSet([]));
    control.applyControlRecords(KAFKA_CHECKPOINT, -1);
    expect(control.kraftVersion).toBe(1);
    expect(control.votersOffset).toBe(-1);
    expect(
      control.voters.nodes.map((node) => ({
        id: node.key.id,
        directoryId: node.key.directoryId,
        endpoints: node.endpoints,
      })),
    ).toEqual(VOTERS);
  });

  test('is written byte for byte as Apache Kafka writes it', () => {
    const { values, lastContainedLogTimestamp } = parseSnapshot(BOOTSTRAP, KAFKA_CHECKPOINT);
    const expected = batchesOf(KAFKA_CHECKPOINT);
    // Kafka gives each batch the current time.
    expected.forEach((bytes, i) => {
      const voters = new VoterSet(
        VOTERS.map(({ id, directoryId, endpoints }) => ({
          key: { id, directoryId },
          endpoints,
          supportedKRaftVersions: { min: 0, max: 1 },
        })),
      );
      const ours = buildSnapshot({
        id: BOOTSTRAP,
        lastContainedLogTimestamp,
        kraftVersion: 1,
        voters,
        values,
        timestampMs: batch.maxTimestamp(bytes, 0),
      });
      expect(batchesOf(ours)[i]?.toString('hex')).toBe(bytes.toString('hex'));
    });
  });

  test('is in the metadata directory, and only its owner can read it', () => {
    const fileSystem = disk();
    const checkpoint = { directory: '/d/__cluster_metadata-0', kraftVersion: 1, voters: VOTERS } as const;
    writeBootstrapCheckpoint(fileSystem, { ...checkpoint, values: [Buffer.from('a')], timestampMs: 5 });
    const path = '/d/__cluster_metadata-0/00000000000000000000-0000000000.checkpoint';
    expect(fileSystem.fileMode(path)).toBe(0o400);
    expect(parseSnapshot(BOOTSTRAP, fileSystem.readFile(path)).values.map(String)).toEqual(['a']);
  });

  test('names no voters without initial controllers, and no kraft.version in a static quorum', () => {
    const read = (kraftVersion: 0 | 1): KRaftControlState => {
      const fileSystem = disk();
      writeBootstrapCheckpoint(fileSystem, {
        directory: '/d',
        kraftVersion,
        voters: undefined,
        values: [],
        timestampMs: 5,
      });
      const control = new KRaftControlState(new VoterSet([]));
      control.applyControlRecords(fileSystem.readFile(`/d/${snapshotFileName(BOOTSTRAP)}`), -1);
      return control;
    };
    expect([read(1).kraftVersion, read(1).votersOffset]).toEqual([1, undefined]);
    expect([read(0).kraftVersion, read(0).votersOffset]).toEqual([0, undefined]);
  });
});

describe('a snapshot file', () => {
  test('has its end offset and epoch in its name', () => {
    expect(snapshotFileName({ offset: 1840, epoch: 5 })).toBe('00000000000000001840-0000000005.checkpoint');
    expect(parseSnapshotFileName('00000000000000001840-0000000005.checkpoint')).toEqual({
      id: { offset: 1840, epoch: 5 },
      isComplete: true,
    });
    expect(parseSnapshotFileName('00000000000000001840-0000000005.checkpoint.part')?.isComplete).toBe(false);
    expect(parseSnapshotFileName('00000000000000001840.snapshot')).toBeUndefined();
    expect(compareOffsetAndEpoch({ offset: 9, epoch: 1 }, { offset: 3, epoch: 2 })).toBeLessThan(0);
  });

  test('is rejected when bytes are missing or changed', () => {
    for (let length = 0; length < KAFKA_CHECKPOINT.length; length++) {
      expect(() => parseSnapshot(BOOTSTRAP, KAFKA_CHECKPOINT.subarray(0, length)), `${length} bytes`).toThrow(
        /damaged/,
      );
    }
    for (let at = 0; at < KAFKA_CHECKPOINT.length; at += 7) {
      const changed = Buffer.from(KAFKA_CHECKPOINT);
      changed[at] = (changed[at] ?? 0) ^ 0x10;
      const isCovered = ![...coveredByNothing(KAFKA_CHECKPOINT)].includes(at);
      if (isCovered) expect(() => parseSnapshot(BOOTSTRAP, changed), `byte ${at}`).toThrow();
    }
  });

  test('splits its values into batches of at most 8 MiB with continuous offsets', () => {
    const values = Array.from({ length: 20 }, () => Buffer.alloc(1024 * 1024, 1));
    const bytes = buildSnapshot({
      id: { offset: 7, epoch: 3 },
      lastContainedLogTimestamp: 1,
      kraftVersion: 0,
      voters: undefined,
      values,
      timestampMs: 2,
    });
    const batches = batchesOf(bytes);
    expect(batches.map((one) => batch.recordCount(one, 0))).toEqual([1, 7, 7, 6, 1]);
    expect(batches.map((one) => batch.baseOffset(one, 0))).toEqual([0, 1, 8, 15, 21]);
    expect(batches.every((one) => batch.partitionLeaderEpoch(one, 0) === 3)).toBe(true);
    expect(parseSnapshot({ offset: 7, epoch: 3 }, bytes).values).toHaveLength(20);
  });
});

/** Yields the positions of bytes that no check covers: base offsets and leader epochs are outside the CRC. */
function* coveredByNothing(bytes: Buffer): Generator<number> {
  for (let at = 0; at < bytes.length; at += batch.batchSizeBytes(bytes, at)) {
    for (let i = 0; i < 8; i++) yield at + i;
    for (let i = batch.PARTITION_LEADER_EPOCH_AT; i < batch.MAGIC_AT; i++) yield at + i;
  }
}
