import { appendFileSync } from 'node:fs';
import { OWNER_ONLY } from '../../../common/base/system/files/safe-removal.ts';
import { ClusterError, type ClusterLayout, type NodeSpec } from '../layout.ts';

/** A validated rule of `--fault`. */
export interface InitialFault {
  readonly node?: number | undefined;
}

/**
 * Appends rules to the fault rules file that the brokers share. Rules do not outlive a stop of the whole cluster.
 * Throws ClusterError for a rule that names a node that is not a broker.
 */
export function writeInitialFaults(
  { fileSystem, faultRulesPath }: ClusterLayout,
  nodes: readonly NodeSpec[],
  rules: readonly InitialFault[],
  isRunning: boolean,
): void {
  const brokers = nodes.flatMap(({ id, roles }) => (roles.includes('broker') ? id : []));
  const invalid = rules.find(({ node }) => node !== undefined && !brokers.includes(node));
  if (invalid !== undefined)
    throw new ClusterError(`--fault: there is no broker ${invalid.node}; the brokers are ${brokers.join(', ')}`);
  if (!isRunning) fileSystem.remove(faultRulesPath);
  for (const add of rules) appendFileSync(faultRulesPath, `\n${JSON.stringify({ add })}\n`, { mode: OWNER_ONLY });
}
