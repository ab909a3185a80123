/**
 * Goal: today's package finds the data that a release has just written in its default place, whole, and can write on. Outside the full
 * run, only the previous release runs; processes/releases/archives.test.ts has the data of all.
 */
import { afterAll, beforeAll, describe, test } from 'vitest';
import { createTempDir, removeTempDir } from '../../../support/processes.ts';
import { type Build, buildRelease, LIVE_RELEASES } from '../../releases/builds.ts';
import { dataKindsOf } from '../../releases/data/kinds.ts';
import { onMachine } from '../../releases/harness.ts';
import { installToday } from '../../releases/today.ts';

const BUILD_MS = 1_200_000;
const directory = createTempDir();
let today: Build;
beforeAll(async () => {
  today = await installToday(directory);
}, BUILD_MS);
afterAll(() => removeTempDir(directory));

describe.each(LIVE_RELEASES)('data of %s', (version) => {
  let release: Build;
  beforeAll(async () => {
    release = await buildRelease(version, { hasTypes: false });
  }, BUILD_MS);

  for (const kind of dataKindsOf(version)) {
    test.concurrent(kind.title, { timeout: 600_000 }, () =>
      onMachine(release, async (machine) => {
        const expected = await kind.write(machine);
        machine.build = today;
        await kind.check(machine, expected, true);
      }),
    );
  }
});
