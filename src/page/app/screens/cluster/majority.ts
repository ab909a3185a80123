import { plural } from '../../../../base/text/counts.ts';
import type { ClusterNode, NodeCommand } from '../../../api.ts';

/** The actions after which a controller does not take part, each with the button that ends that. */
const UNDO_BUTTONS: Partial<Record<NodeCommand['action'], string>> = {
  kill: 'Start',
  stop: 'Start',
  pause: 'Resume',
  cut: 'Heal',
};

/** Says what happens when an action takes away the majority of the controllers, and how to end it. Undefined when it does not. */
export function majorityWarning(
  nodes: readonly ClusterNode[],
  id: number,
  action: NodeCommand['action'],
): string | undefined {
  const undoButton = UNDO_BUTTONS[action];
  const controllers = nodes.filter(({ isController }) => isController);
  const needed = Math.floor(controllers.length / 2) + 1;
  const present = controllers.filter(({ process }) => {
    if (process === null) return true;
    const reached = controllers.filter((other) => !process.cutOffFrom.includes(other.id));
    return process.state === 'running' && reached.length >= needed;
  });
  if (undoButton === undefined || present.length !== needed || present.every((node) => node.id !== id))
    return undefined;
  const left = needed - 1;
  const reason =
    left === 0
      ? `Node ${id} is the only controller.`
      : `Then only ${left} of ${controllers.length} controllers ${plural(left, 'is', 'are')} left, and ${needed} are needed.`;
  const effect = 'Until it is back, no topic, leader or config can change, and pages may show old data.';
  return `${reason} ${effect} To end this, press ${undoButton}, or run your command ottla cluster start again.`;
}
