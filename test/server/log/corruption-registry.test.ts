/** Goal: damage that is gone stays gone after a power failure. A start would take a compaction gap at its offsets for lost records. */
import { expect, test } from 'vitest';
import { silentLogger } from '../../../src/common/base/logger.ts';
import { seededRandom } from '../../../src/common/base/random.ts';
import { CorruptionRegistry } from '../../../src/server/log/recovery/corruption-registry.ts';
import { SimulatedClock } from '../../e2e/simulation/simulated-clock.ts';
import { SimulatedFileSystem } from '../../e2e/simulation/simulated-file-system.ts';
import { seedsOf } from '../../support/seeds.ts';

test.each([
  ['its only entry', [0], []],
  ['one of two entries', [0, 1], [1]],
])('the registry removes %s durably', (_, damaged, remaining) => {
  for (const seed of seedsOf(1, 10)) {
    const clock = new SimulatedClock();
    const fileSystem = new SimulatedFileSystem({ clock, random: seededRandom(seed) });
    fileSystem.makeDirectory('/data');
    const open = () => {
      const opened = new CorruptionRegistry({ fileSystem, clock, logger: silentLogger });
      opened.load('/data');
      return opened;
    };
    const registry = open();
    for (const partition of damaged)
      registry.record(
        { topic: 't', partition },
        { kind: 'damaged', firstOffset: 4, nextOffset: 5, message: 'damaged' },
      );
    registry.save();
    registry.remove({ topic: 't', partition: 0 });
    fileSystem.crash();
    expect(open().all.map(({ partition }) => partition)).toEqual(remaining);
  }
});
