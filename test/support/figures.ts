import { expect } from 'vitest';

/**
 * Times and memory depend on the machine and on its other work, so they decide no ordinary run. OTTLA_FIGURES=1 checks
 * them, too. Use it on a quiet machine.
 */
export const CHECKS_FIGURES = process.env['OTTLA_FIGURES'] === '1';

/** Expects that a time or an amount of memory is below a limit, if figures are checked. */
export function expectFigureBelow(what: string, figure: number, limit: number): void {
  if (CHECKS_FIGURES) expect(figure, what).toBeLessThan(limit);
}

/** A time limit that no test outlasts. A wait with this limit ends only through the event that the test causes. */
export const NEVER_MS = 3_600_000;
