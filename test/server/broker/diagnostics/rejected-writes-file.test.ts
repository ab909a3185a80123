/** Goal: the file of rejected records follows its content in the background, and no disk problem makes it harmful. */
import { expect, onTestFinished, test } from 'vitest';
import { systemRandom } from '../../../../src/common/base/random.ts';
import { nodeFileSystem } from '../../../../src/common/base/system/files/file-system.ts';
import { RejectedWritesFile } from '../../../../src/server/broker/diagnostics/rejections/rejected-writes-file.ts';
import { DiskReserves } from '../../../../src/server/log/directories/disk-reserve.ts';
import { ManualClock } from '../../../support/clock.ts';
import { createTempDir, removeTempDir } from '../../../support/processes.ts';

const NAME = 'ottla-rejected-writes.json';

function setUp() {
  const directory = createTempDir();
  onTestFinished(() => removeTempDir(directory));
  const clock = new ManualClock();
  const warnings: string[] = [];
  const logger = { info: () => {}, warn: (line: string) => void warnings.push(line), error: () => {} };
  const space = { totalBytes: 2 ** 40, usableBytes: 2 ** 33 };
  const disk = { fileSystem: nodeFileSystem, clock, random: systemRandom, logger, diskSpace: () => space };
  const reserves = new DiskReserves([directory], disk);
  const content = ['a'];
  const open = () =>
    new RejectedWritesFile({ clock, logger, directory, fileSystem: reserves.fileSystem }, () => content);
  return { directory, clock, warnings, space, reserves, content, open, files: () => nodeFileSystem.list(directory) };
}

test('changes are saved later and together, and nothing is written after close', () => {
  const { directory, clock, content, open, files } = setUp();
  const file = open();
  file.markDirty(1);
  content.push('b');
  file.markDirty(2);
  expect(files()).toEqual([]);
  clock.advance(2000);
  expect(nodeFileSystem.readFile(`${directory}/${NAME}`).toString()).toBe('["a","b"]');
  file.close();
  content.length = 0;
  file.markDirty(0);
  clock.advance(2000);
  // A broker that fails to start has not read the file.
  open().close();
  expect(files()).toEqual([NAME]);
});

test('a full disk keeps its reserve, and the file is written when there is space again', () => {
  const { clock, warnings, space, reserves, open, files } = setUp();
  space.usableBytes = 1000;
  reserves.start();
  open().markDirty(1);
  clock.advance(5000);
  expect([files(), warnings]).toEqual([[], [expect.stringContaining('is full')]]);
  space.usableBytes = 2 ** 33;
  clock.advance(5000);
  expect(files()).toEqual([NAME]);
});

test.each([
  ['[{"topicId', 0],
  ['null', 1],
])('the invalid file %s is dropped with %i warnings', (text, warningCount) => {
  const { directory, clock, warnings, content, open, files } = setUp();
  nodeFileSystem.writeFileAtomically(`${directory}/${NAME}`, text);
  content.length = 0;
  open().load((entry) => content.push(entry));
  clock.advance(2000);
  expect([content, files(), warnings.length]).toEqual([[], [], warningCount]);
});
