/**
 * The seeds of all generated tests. They are fixed, unless OTTLA_FRESH_SEED is set, as it is in the soak. That number is added to
 * each fixed seed, so generators that had different seeds still have. A test's own variable wins over both.
 */

type SeedVariable = `OTTLA_${string}`;

function numbersIn(variable: SeedVariable | undefined): number[] {
  const text = variable === undefined ? undefined : process.env[variable];
  if (text === undefined || text === '') return [];
  if (!/^\d+(?:,\d+)?$/.test(text)) throw new Error(`${variable} must be SEED or FIRST,COUNT, but is "${text}"`);
  return text.split(',').map(Number);
}

/** True when a test's own variable chooses its seeds. */
export function hasChosenSeeds(variable: SeedVariable): boolean {
  return numbersIn(variable).length > 0;
}

/** The seed of one generator. */
export function seedOf(fixed: number, variable?: SeedVariable): number {
  return numbersIn(variable)[0] ?? fixed + (numbersIn('OTTLA_FRESH_SEED')[0] ?? 0);
}

/** Consecutive seeds. The variable is `FIRST,COUNT`, or a single seed. */
export function seedsOf(fixedFirst: number, fixedCount: number, variable?: SeedVariable): number[] {
  const [first = seedOf(fixedFirst), count = 1] = numbersIn(variable);
  return Array.from({ length: variable && hasChosenSeeds(variable) ? count : fixedCount }, (_, i) => first + i);
}

/** True in the soak. A fixed seed is known to exercise its test; a rare fresh one may do little. */
export function hasFreshSeeds(): boolean {
  return numbersIn('OTTLA_FRESH_SEED').length > 0;
}
