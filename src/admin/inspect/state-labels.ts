/** The browser shares this file, so it imports nothing. */

const LABELS: Readonly<Record<string, string>> = {
  Stable: 'running',
  Empty: 'stopped',
  Dead: 'deleted',
  NotReady: 'not ready',
  PreparingRebalance: 'rebalancing',
  CompletingRebalance: 'rebalancing',
  Assigning: 'rebalancing',
  Reconciling: 'rebalancing',
};

/**
 * The label for a Kafka group state, for groups without a computed status. It matches the status labels where they
 * overlap.
 */
export function groupStateLabel(state: string): string {
  return LABELS[state] ?? 'unknown';
}
