/** Goal: today's commands keep the exit codes, JSON and piped output that were recorded from a release, also when they fail. */
import { afterAll, beforeAll, expect, test, vi } from 'vitest';
import { removeTempDir as removeDirectory, createTempDir as temporaryDirectory } from '../../../support/processes.ts';
import type { Build } from '../../releases/builds.ts';
import { nameOf, playScenario, scenariosOf } from '../../releases/outputs/recorder.ts';
import { differences, RECORDED_RELEASES, type Recording, readRecordings } from '../../releases/outputs/recording.ts';
import { installToday } from '../../releases/today.ts';

const directory = temporaryDirectory();
let today: Build;
beforeAll(async () => {
  today = await installToday(directory);
}, 1_200_000);
afterAll(() => removeDirectory(directory));

for (const version of RECORDED_RELEASES) {
  const [scenarios, recordings] = [await scenariosOf(version), readRecordings(version)];

  test(`${version}: every recorded scenario is played`, () => {
    expect(scenarios.map(nameOf)).toEqual([...recordings.keys()]);
  });

  for (const scenario of scenarios) {
    test(`${version}: ${nameOf(scenario)} prints compatible output`, { timeout: 900_000 }, async () => {
      // The scenarios have this time zone, and their commands can run in this process only if it has the same.
      vi.stubEnv('TZ', 'UTC');
      const recorded = recordings.get(nameOf(scenario)) ?? [];
      const results = await playScenario(scenario, today, recorded);
      expect(results.map(({ command }) => command)).toEqual(recorded.map(({ command }) => command));
      const breaks = results.flatMap((result, i) =>
        differences(recorded[i] as Recording, result).map((text) => `${text}\n${result.stderr}`.trim()),
      );
      expect(breaks).toEqual([]);
    });
  }
}
