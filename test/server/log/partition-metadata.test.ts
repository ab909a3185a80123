/**
 * Goal: the records of a topic never appear in another topic with the same name. `partition.metadata` has the topic id of
 * a log. It is on the disk after the first flush, and creating partitions needs no sync for it. A log with records
 * that has lost its id belongs to no topic.
 */

import { describe, expect, test } from 'vitest';
import { seededRandom } from '../../../src/common/base/random.ts';
import { SimulatedClock } from '../../e2e/simulation/simulated-clock.ts';
import { SimulatedFileSystem } from '../../e2e/simulation/simulated-file-system.ts';
import { keyedBatchOf } from '../../support/batches.ts';
import { seedsOf } from '../../support/seeds.ts';
import { contentsOf, setUp } from './harness.ts';

const TOPIC_ID = '_EkOrYngTSyEGigPJ1IRkg';
const OTHER_ID = 'nKK84nrPS5uyX13XK4QTZg';
const WHOLE = `version: 0\ntopic_id: ${TOPIC_ID}`;

function simulated(seed: number) {
  const fileSystem = new SimulatedFileSystem({ clock: new SimulatedClock(), random: seededRandom(seed) });
  return { fileSystem, ...setUp({ fileSystem, dataDir: '/data' }) };
}

describe('a power failure', () => {
  test.each(seedsOf(1, 5))('keeps the topic id of a log that has flushed records (seed %i)', (seed) => {
    const { fileSystem, open } = simulated(seed);
    const log = open({}, { topicId: TOPIC_ID });
    log.appendAsLeader(keyedBatchOf(['a']), 0);
    log.flush();
    fileSystem.crash();
    expect(open().topicId).toBe(TOPIC_ID);
  });

  test.each(seedsOf(1, 5))('keeps the topic id of a flushed replica that starts after offset 0 (seed %i)', (seed) => {
    const { fileSystem, open } = simulated(seed);
    const log = open({}, { topicId: TOPIC_ID });
    log.truncateFullyAndStartAt(8);
    log.flush();
    fileSystem.crash();
    expect(open().topicId).toBe(TOPIC_ID);
  });

  test('may lose the topic id of an empty log, which any topic with that name can then use', () => {
    const { fileSystem, directory, open } = simulated(1);
    open({}, { topicId: TOPIC_ID });
    expect(fileSystem.syncCount).toBe(0);
    fileSystem.open(`${directory}/partition.metadata`, 'write').truncate(0);
    const log = open();
    expect(log.belongsTo(OTHER_ID)).toBe(true);
    log.assignTopicId(OTHER_ID);
    expect(open().topicId).toBe(OTHER_ID);
  });
});

describe('a log with records', () => {
  const damaged = (content: string) => {
    const { fileSystem, directory, open } = simulated(1);
    open({}, { topicId: TOPIC_ID }).appendAsLeader(keyedBatchOf(['a']), 0);
    fileSystem.writeFileAtomically(`${directory}/partition.metadata`, content);
    return open;
  };

  test.each([
    ['a changed letter in the id', WHOLE.replace('_Ek', '_Ej')],
    ['an invalid character in the id', WHOLE.replace('_Ek', '_E+')],
    ['a changed first line', WHOLE.replace('version', 'vession')],
    ['a missing end', WHOLE.slice(0, -10)],
    ['zeros at its end', WHOLE.slice(0, -10).padEnd(WHOLE.length, '\0')],
  ])('keeps its topic when partition.metadata has %s', (_what, content) => {
    const open = damaged(content);
    expect(open().belongsTo(TOPIC_ID)).toBe(true);
    expect(() => open().assignTopicId(OTHER_ID)).toThrowError();
    open().assignTopicId(TOPIC_ID);
    expect(open().topicId).toBe(TOPIC_ID);
    expect(contentsOf(open())).toEqual(['0:a']);
  });

  test('belongs to no other topic when partition.metadata has most of its id', () => {
    expect(damaged(WHOLE.slice(0, -10))().belongsTo(OTHER_ID)).toBe(false);
  });

  test.each([
    ['only zeros', '\0'.repeat(WHOLE.length)],
    ['no content', ''],
    ['only the start of an id', WHOLE.slice(0, 25)],
  ])('belongs to no topic when partition.metadata has %s, and the error says what to do', (_what, content) => {
    const open = damaged(content);
    expect(open().belongsTo(TOPIC_ID)).toBeUndefined();
    expect(() => open().assignTopicId(TOPIC_ID)).toThrowError(/topic-0 holds records, .* write the lines .* or|move/);
    expect(() => open({}, { topicId: TOPIC_ID })).toThrowError(
      expect.objectContaining({ errorName: 'KAFKA_STORAGE_ERROR' }),
    );
    expect(contentsOf(open())).toEqual(['0:a']);
  });
});
