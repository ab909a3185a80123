import type { NodeProcessStatus } from '../../../admin/doctor/context.ts';
import { recoveryCommand } from '../../../local/cluster/faults/recovery-command.ts';
import { unavailableNodes } from '../../../local/cluster/faults/unavailable-nodes.ts';
import { findCluster } from '../../test-api/http/context.ts';
import type { WebUiContext } from '../context.ts';

/** The processes of the nodes for the doctor. Undefined when `ottla cluster` did not start them. */
export function nodeProcessStatus(context: WebUiContext): NodeProcessStatus | undefined {
  const cluster = findCluster(context);
  if (cluster === undefined) return undefined;
  const running = new Set(cluster.runningIds());
  const unavailableReasons = unavailableNodes(cluster);
  return {
    unavailable: new Set(cluster.nodes.flatMap(({ id }) => (running.has(id) && !unavailableReasons.has(id) ? [] : id))),
    recoveryCommand: (ids) => recoveryCommand(cluster, ids, process.env, context.commandPrefix.command),
  };
}
