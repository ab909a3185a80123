import { HEALTHY } from './healthy.ts';
import { POISONED } from './poisoned.ts';
import type { Scenario } from './scenario.ts';
import { UNHEALTHY } from './unhealthy.ts';

export const SCENARIOS: readonly Scenario[] = [...POISONED, ...UNHEALTHY, ...HEALTHY];

export function scenarioNamed(name: string): Scenario {
  const scenario = SCENARIOS.find((candidate) => candidate.name === name);
  if (scenario === undefined) throw new Error(`there is no scenario ${name}`);
  return scenario;
}
