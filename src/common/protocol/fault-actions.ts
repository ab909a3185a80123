/**
 * The actions of a fault injection rule, by field name; `silence` never responds. A rule has at most one; without any
 * it only counts requests.
 */
export const FAULT_ACTIONS = ['error', 'delayMs', 'disconnect', 'silence'] as const;

export type FaultAction = (typeof FAULT_ACTIONS)[number];

/** The actions that a rule names. */
export function actionsOf(rule: Readonly<Partial<Record<FaultAction, unknown>>>): FaultAction[] {
  return FAULT_ACTIONS.filter((action) => rule[action] !== undefined && rule[action] !== false);
}
