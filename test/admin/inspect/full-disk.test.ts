/** Goal: a broker with a full disk still answers, and every front names the disk. */
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { findingsForDisplay } from '../../../src/admin/doctor/display.ts';
import { withCause } from '../../../src/admin/inspect/problems/cause.ts';
import { executeStep } from '../../../src/admin/operations/step.ts';
import { KafkaClient } from '../../../src/client/index.ts';
import { namedError } from '../../../src/common/network/errors.ts';
import { TopicReader } from '../../../src/services/test-api/records/topic-reader.ts';
import type { TestApiSession } from '../../../src/services/test-api/session.ts';
import { clusters, settle } from '../../server/broker/cluster-harness.ts';
import { failingDisk } from '../../support/failing-disk.ts';
import { ottla } from '../../support/ottla.ts';
import { createTempDir, removeTempDir } from '../../support/processes.ts';
import { produceBatch } from '../../support/raw-client.ts';
import { until } from '../../support/wait.ts';
import { practice } from '../doctor/harness.ts';

const { startAll, connect } = clusters();
const { call } = practice();
const FULL = { totalBytes: 1e9, usableBytes: 0 };

function impatient(address = ''): Map<string, string> {
  const times = ['default.api.timeout.ms', 'request.timeout.ms'].map((name) => [name, '1000'] as const);
  return new Map([['bootstrap.servers', address], ...times]);
}

test('a broker that has fenced itself is reported as a full disk', async () => {
  const directory = createTempDir();
  onTestFinished(() => removeTempDir(directory));
  const records = failingDisk(join(directory, 't-0'));
  const room = failingDisk(join(directory, '.room'), records.fileSystem);
  let space = { totalBytes: 1e12, usableBytes: 1e12 };
  const environment = { fileSystem: room.fileSystem, diskSpace: () => space };
  const nodes = await startAll([
    { id: 1, roles: 'broker,controller' },
    { id: 2, roles: 'broker', properties: { 'log.dirs': directory }, environment },
  ]);
  const [address = '', full] = [nodes.get(1)?.bootstrapServers, nodes.get(2)];
  if (full === undefined) throw new Error('no broker 2');
  const stderrOf = async (line: string): Promise<string> => (await ottla(line, { address })).stderr;
  await stderrOf('topics --create --topic t --replica-assignment 2:1');
  await stderrOf('topics --create --topic one --replica-assignment 2');
  await settle(nodes.values());
  await until('broker 2 leads', () => full.internals.replicaManager.get('t', 0)?.isLeader);
  for (const disk of [records, room]) disk.fail('ENOSPC', 'write');
  space = FULL;
  await expect(produceBatch(await connect(full), 't', 0, ['rejected'])).rejects.toThrow('produce failed with 56');
  await until('it is fenced', () => nodes.get(1)?.view.metadata.topic('one')?.partitions[0]?.leader === -1);

  const { doctor } = await call(address);
  const session = { clientProperties: impatient(address), clientEnvironment: {} } as unknown as TestApiSession;
  const reader = await TopicReader.open(session, 'one');
  onTestFinished(() => reader.close());
  const [error, emptied, { findings }] = await Promise.all([
    reader.refreshOffsets().catch(withCause),
    stderrOf('topics empty one'),
    doctor.examine(),
  ]);
  expect(error).toMatchObject({ message: 'one-0 has no leader (the disk of broker 2 is full)' });
  expect(emptied).toContain('no leader answers for one-0, so nothing was deleted: the disk of broker 2 is full.');
  expect(findings.map(({ sentence }) => sentence)).toEqual(
    expect.arrayContaining([
      expect.stringContaining('The disk of broker 2 is full'),
      'Broker 2 is running but fenced: 1 partition is under-replicated.',
    ]),
  );
  expect(findingsForDisplay(findings).map(({ rule }) => rule)).toEqual(['disk-full']);
});

test('a change that a broker cannot apply names its full disk', async () => {
  const nodes = await startAll([{ id: 1, roles: 'broker,controller', environment: { diskSpace: () => FULL } }]);
  const client = await KafkaClient.create('admin', impatient(nodes.get(1)?.bootstrapServers));
  onTestFinished(() => client.close());
  const news = new Set<string | undefined>();
  const endings = await executeStep(
    { client },
    {
      keys: ['z'],
      send: async () => new Map([['z', undefined]]),
      findApplied: async (keys) => keys,
      checkPropagation: async () => {
        news.add(client.waits.longest?.statusText);
        return namedError('NOT_LEADER_OR_FOLLOWER');
      },
    },
  );
  expect(endings.get('z')).toMatchObject({
    propagationError: { message: expect.stringContaining('yet: the disk of broker 1 is full') },
  });
  expect(news).toContain('broker 1 does not work with the change yet');
});
