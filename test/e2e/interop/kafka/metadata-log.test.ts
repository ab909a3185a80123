/** Goal: ottla reads the metadata log, the snapshots and the quorum state that Apache Kafka has written in this run. */
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { silentLogger } from '../../../../src/common/base/logger.ts';
import { nodeFileSystem } from '../../../../src/common/base/system/files/file-system.ts';
import { MetadataLoader } from '../../../../src/server/metadata/metadata-loader.ts';
import {
  decodeMetadataRecord,
  encodeMetadataRecord,
  printedRecordType,
} from '../../../../src/server/metadata/metadata-record.ts';
import { QuorumStateFile } from '../../../../src/server/raft/election/quorum-state-file.ts';
import { decodeCommittedBatches } from '../../../../src/server/raft/raft-listeners.ts';
import { parseSnapshot, parseSnapshotFileName } from '../../../../src/server/raft/storage/snapshot-format.ts';
import { KRaftControlState } from '../../../../src/server/raft/voters/control-state.ts';
import { VoterSet } from '../../../../src/server/raft/voters/voter-set.ts';
import { ottla } from '../../../support/built-ottla.ts';
import { linesOf } from '../../../support/java.ts';
import {
  apacheKafka,
  BackgroundProcess,
  createTempDir,
  freePort,
  isMissing,
  removeTempDir,
} from '../../../support/processes.ts';
import { sendUntilSuccess, untilTopicsKnown } from '../../../support/side-by-side.ts';
import { until } from '../../../support/wait.ts';

const SEGMENT = '00000000000000000000.log';
const PROPERTIES = [
  'metadata.log.max.record.bytes.between.snapshots=1000',
  'authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer',
  'super.users=User:ANONYMOUS',
];
/** Commands that write many kinds of records. */
const CHANGES = [
  'kafka-topics --create --topic kept --partitions 20 --config retention.ms=123456',
  'kafka-topics --create --topic deleted',
  'kafka-topics --delete --topic deleted',
  'kafka-configs --alter --entity-type brokers --entity-default --add-config log.cleaner.threads=2',
  'kafka-configs --alter --user anna --add-config producer_byte_rate=1000',
  'kafka-configs --alter --user anna --add-config SCRAM-SHA-256=[password=secret]',
  'kafka-acls --add --allow-principal User:anna --operation Read --topic kept',
  'kafka-console-producer --topic kept',
];

describe.skipIf(isMissing(apacheKafka))('a metadata log of Apache Kafka', () => {
  const directory = createTempDir();
  const logDir = join(directory, 'data/__cluster_metadata-0');
  const bytesOf = (name: string): Buffer => readFileSync(join(logDir, name));
  const snapshots = () => readdirSync(logDir).filter((name) => name.endsWith('.checkpoint'));
  const dump = (name: string) =>
    linesOf(apacheKafka, ['kafka-dump-log', '--cluster-metadata-decoder', '--files', join(logDir, name)]);
  let kafka: BackgroundProcess | undefined;

  // Two lives give two epochs. The second ends after a snapshot of its epoch, which has all changes of the first.
  beforeAll(async () => {
    const port = await freePort();
    for (const epoch of [1, 2]) {
      kafka = new BackgroundProcess(apacheKafka, ['broker', directory, String(port), ...PROPERTIES]);
      await sendUntilSuccess(`localhost:${port}`, [60, 0, {}]);
      for (const line of epoch === 1 ? CHANGES : []) {
        const [tool = '', ...args] = line.split(' ');
        const result = await ottla(tool, ['--bootstrap-server', `localhost:${port}`, ...args], { input: 'a\n' });
        expect(result.code, result.stderr).toBe(0);
        if (args[0] === '--create') await untilTopicsKnown(`localhost:${port}`, args[2] ?? '');
      }
      await until('there is a snapshot', () =>
        snapshots().some((name) => parseSnapshotFileName(name)?.id.epoch === epoch),
      );
      await kafka.stop('SIGTERM', 60_000);
    }
  }, 300_000);

  afterAll(async () => {
    await kafka?.stop('SIGKILL');
    removeTempDir(directory);
  });

  test('every record decodes as kafka-dump-log prints it, and encodes to the same bytes', async () => {
    const printed = (await dump(SEGMENT)).flatMap((line) => /payload: (\{.*\})/.exec(line)?.[1] ?? []);
    const values = decodeCommittedBatches(bytesOf(SEGMENT)).flatMap((batch) => batch.values);
    expect(values).toHaveLength(printed.length);
    const types = new Set<string>();
    for (const [i, value] of values.entries()) {
      const record = decodeMetadataRecord(value);
      expect(encodeMetadataRecord(record)).toEqual(value);
      // kafka-dump-log prints bytes in base64, and hides those of credentials.
      const { salt, storedKey, serverKey, ...data } = JSON.parse(printed[i] ?? '').data;
      expect(JSON.parse(printed[i] ?? '')).toMatchObject({
        type: printedRecordType(record.type),
        version: record.version,
      });
      expect(record.body).toMatchObject(data);
      types.add(record.type);
    }
    expect(types.size).toBeGreaterThanOrEqual(14);
  });

  test('the newest snapshot has the image that the log has at its offset', async () => {
    const name = snapshots().sort().at(-1) ?? '';
    const id = parseSnapshotFileName(name)?.id ?? { offset: 0, epoch: 0 };
    const { values } = parseSnapshot(id, bytesOf(name));
    expect(values).toHaveLength((await dump(name)).filter((line) => line.includes('payload:')).length);
    const fromSnapshot = new MetadataLoader();
    fromSnapshot.handleLoadSnapshot(values, id.offset, id.epoch);
    const fromLog = new MetadataLoader();
    fromLog.handleCommit(decodeCommittedBatches(bytesOf(SEGMENT)).filter(({ baseOffset }) => baseOffset < id.offset));
    // The features of a broker are in no fixed order.
    const sorted = (_key: string, value: unknown) =>
      Array.isArray(value) && typeof value[0] === 'object'
        ? value.map((one) => JSON.stringify(one, sorted)).sort()
        : value;
    const recordsOf = ({ image }: MetadataLoader): string[] => JSON.parse(JSON.stringify(image.toRecords(), sorted));
    expect(recordsOf(fromSnapshot)).toEqual(recordsOf(fromLog));
    const { image } = fromSnapshot;
    expect(image.topic('kept')?.partitions).toHaveLength(20);
    expect(image.topic('deleted')).toBeUndefined();
    expect(image.nextProducerId).toBe(1000);
    expect(image.configs(4, '').get('log.cleaner.threads')).toBe('2');
  });

  test('its epochs, its voters and its quorum state are found', () => {
    const batches = decodeCommittedBatches(bytesOf(SEGMENT));
    expect([...new Set(batches.map(({ epoch }) => epoch))]).toEqual([1, 2]);
    const control = new KRaftControlState(new VoterSet([]));
    control.applyControlRecords(bytesOf(SEGMENT));
    expect(control.kraftVersion).toBe(1);
    expect(control.votersAt(2)?.ids).toEqual([1]);
    control.truncateFrom(3);
    expect(control.votersOffset).toBe(2);
    control.truncateFrom(2);
    expect(control.votersOffset).toBeUndefined();
    expect(new QuorumStateFile(nodeFileSystem, logDir, silentLogger).read(true)).toEqual({ epoch: 2, leaderId: 1 });
  });
});
