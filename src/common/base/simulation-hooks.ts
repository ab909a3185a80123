/** The places where the simulation and other tests reach into a broker. None does anything outside them. */

/** The constants that the simulation makes small, so that a few records reach the code beyond them. */
export type TunableConstant =
  | 'cleanerBytesPerStep'
  | 'cleanerMapBytes'
  | 'maxLogsPerTick'
  | 'maxOpenFiles'
  | 'metadataCleaningIntervalMs'
  | 'repairBytesPerStep';

export const simulationHooks: {
  constants: Partial<Record<TunableConstant, number>>;
  onRareBranch: ((name: string) => void) | undefined;
  /** Replaces every function of the diagnostics listeners that are created from now on. */
  eventHandler: (() => void) | undefined;
} = { constants: {}, onRareBranch: undefined, eventHandler: undefined };

export function tunable(name: TunableConstant, value: number): number {
  return simulationHooks.constants[name] ?? value;
}

/** Names a branch that only rare faults reach. The soak fails when the simulation never gets there. */
export function rareBranch(name: string): void {
  simulationHooks.onRareBranch?.(name);
}
