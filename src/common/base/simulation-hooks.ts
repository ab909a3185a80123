/** The two places where the simulation reaches into a broker. Neither does anything outside it. */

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
} = { constants: {}, onRareBranch: undefined };

export function tunable(name: TunableConstant, value: number): number {
  return simulationHooks.constants[name] ?? value;
}

/** Names a branch that only rare faults reach. The soak fails when the simulation never gets there. */
export function rareBranch(name: string): void {
  simulationHooks.onRareBranch?.(name);
}
