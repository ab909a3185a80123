/** Goal: a cluster keeps its promises without its diagnostics, and a listener that throws changes nothing in a run. */
import { expect, test } from 'vitest';
import { IS_FULL_RUN } from '../../support/full-run.ts';
import { LISTENER_MODES, replaceListeners } from '../../support/listener-modes.ts';
import { seedsOf } from '../../support/seeds.ts';
import { runScenario } from './scenario.ts';

/** The trace of a run, without the log lines about the listener itself. */
async function traceOf(seed: number, mode: keyof typeof LISTENER_MODES) {
  let eventCount = 0;
  using _ = replaceListeners(() => {
    eventCount++;
    LISTENER_MODES[mode]();
  });
  const lines: string[] = [];
  const coverage = await runScenario({
    seed,
    trace: (line) => lines.push(line),
    ...(!IS_FULL_RUN && { actionCount: 4 }),
  });
  expect(eventCount).toBeGreaterThan(0);
  return { coverage, eventCount, lines: lines.filter((line) => !line.includes('the diagnostics are incomplete')) };
}

test.each(seedsOf(1, IS_FULL_RUN ? 6 : 1))(
  'seed %i runs alike with a throwing listener and with none',
  { timeout: 900_000 },
  async (seed) => {
    expect(await traceOf(seed, 'throwing-listener')).toEqual(await traceOf(seed, 'no-listener'));
  },
);
