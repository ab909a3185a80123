import type { NodeCommand, NodeSummary } from '../../../api.ts';

/**
 * The actions that make a controller unavailable, each with the button that undoes it. `cut` is a network partition.
 */
const UNDO_BUTTONS: Partial<Record<NodeCommand['action'], string>> = {
  kill: 'Start',
  stop: 'Start',
  pause: 'Resume',
  cut: 'Heal',
};

/** The reason why an action is disabled; undefined when it is not. */
export function disabledReason(
  nodes: readonly NodeSummary[],
  id: number,
  action: NodeCommand['action'],
): string | undefined {
  if (action === 'cut') return nodes.length === 1 ? 'The cluster has no other node.' : undefined;
  const voters = nodes.filter(
    ({ isController, process }) => isController && (process?.state ?? 'running') === 'running',
  );
  const isLast = voters.length === 1 && voters[0]?.id === id;
  return isLast && action in UNDO_BUTTONS
    ? `Node ${id} is the last running quorum voter. To ${action} it anyway, run ottla cluster ${action} ${id}.`
    : undefined;
}

/**
 * The warning for an action that would lose the controller quorum, with how to recover. Undefined for other actions.
 */
export function quorumLossWarning(
  nodes: readonly NodeSummary[],
  id: number,
  action: NodeCommand['action'],
): string | undefined {
  const undoButton = UNDO_BUTTONS[action];
  const controllers = nodes.filter(({ isController }) => isController);
  const majority = Math.floor(controllers.length / 2) + 1;
  const available = controllers.filter(({ process }) => {
    if (process === null) return true;
    const reachable = controllers.filter((other) => !process.cutOffFrom.includes(other.id));
    return process.state === 'running' && reachable.length >= majority;
  });
  if (undoButton === undefined || available.length !== majority || available.every((node) => node.id !== id))
    return undefined;
  const loss = `The quorum is lost: ${majority - 1} of ${controllers.length} voters left, ${majority} required.`;
  return `${loss} Topics, leaders and configs cannot change, and the web UI may be stale. To recover, press ${undoButton}, or run ottla start NAME.`;
}
