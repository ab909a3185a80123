import { useSignal } from '@preact/signals';
import type { JSX } from 'preact';
import { count } from '../../../../base/text/counts.ts';
import type { ClusterNode, ClusterView, Hello, NodeCommand } from '../../../api.ts';
import { Action } from '../../parts/action.tsx';
import { FormDialog } from '../../parts/form-dialog.tsx';
import { useAction } from '../../parts/hooks.ts';
import { TableHead } from '../../parts/table.tsx';
import { request } from '../../server.ts';
import { disabledReason, majorityWarning } from './majority.ts';

type NodeAction = NodeCommand['action'];

const LABELS: Readonly<Record<NodeAction, string>> = {
  kill: 'Kill',
  stop: 'Stop',
  start: 'Start',
  pause: 'Pause',
  resume: 'Resume',
  cut: 'Isolate',
  heal: 'Heal',
};

const EXPLANATIONS: Readonly<Record<NodeAction, string>> = {
  kill: 'Kill the process, as in a crash',
  stop: 'Controlled shutdown: leadership moves first',
  start: 'Start the node',
  pause: 'Freeze the process, as in a long GC pause',
  resume: 'Unfreeze the process',
  cut: 'Network partition from the other nodes; clients still reach it',
  heal: 'Remove all network partitions',
};

/** The actions after which the node's web UI stops responding. */
const ENDS_PAGE: ReadonlySet<NodeAction> = new Set(['kill', 'stop', 'pause']);

const send = (id: number, action: NodeAction) => request<void>('POST', `/_/cluster/nodes/${id}`, { action });

function stateOf({ state, isBroker, process }: ClusterNode): string {
  if (process !== null && process.state !== 'running') return process.state;
  const isKnown = isBroker || process !== null;
  const text = state === 'fenced' ? 'fenced' : isKnown ? 'running' : '';
  const cut = process?.cutOffFrom ?? [];
  return cut.length === 0 ? text : `${text}, isolated from ${cut.join(', ')}`;
}

function actionsFor({ process }: ClusterNode): NodeAction[] {
  if (process === null) return [];
  if (process.state === 'stopped') return ['start'];
  if (process.state === 'paused') return ['resume', 'kill'];
  return ['kill', 'stop', 'pause', process.cutOffFrom.length > 0 ? 'heal' : 'cut'];
}

/** The nodes with their roles and states. Buttons control those that `ottla cluster` started. */
export function Nodes(props: {
  readonly view: ClusterView;
  readonly hello: Hello;
  readonly isPast: boolean;
}): JSX.Element {
  const { view, hello, isPast } = props;
  const { run, problem, isBusy } = useAction();
  const lastAction = useSignal('');
  const asked = useSignal<PendingAction | undefined>(undefined);
  const press = (id: number, action: NodeAction): void => {
    lastAction.value = `${LABELS[action]} node ${id}`;
    const endsPage = id === hello.nodeId && ENDS_PAGE.has(action);
    const warning = majorityWarning(view.nodes, id, action);
    if (endsPage || warning !== undefined) asked.value = { id, action, endsPage, warning };
    else void run(() => send(id, action));
  };
  const hasActions = !isPast && view.nodes.some(({ process }) => process !== null);
  return (
    <section class="panel" aria-label="Nodes">
      <h2>Nodes</h2>
      <table class="table nodes">
        <TableHead
          columns={[
            'Node',
            ['Address', 'wide'],
            'Status',
            ['Leaders', 'number'],
            ['Followers', 'number wide'],
            ['Out of sync', 'number wide'],
          ]}
        />
        {view.nodes.map((node) => (
          <tbody key={node.id}>
            <tr>
              <td>
                {node.id} <span class="faint">{rolesOf(node)}</span>
              </td>
              <td class="faint wide">
                {node.address}
                {node.rack !== null && `, ${node.rack}`}
              </td>
              <td class={stateOf(node) === 'running' ? '' : 'problem'}>{stateOf(node)}</td>
              <td class="number">{node.isBroker ? count(node.partitionsLed) : ''}</td>
              <td class="number wide">{node.isBroker ? count(node.partitionsFollowed) : ''}</td>
              <td class="number wide">{node.isBroker ? count(node.partitionsOutOfSync) : ''}</td>
            </tr>
            {hasActions && (
              <tr>
                <td colspan={6}>
                  <div class="tools">
                    {actionsFor(node).map((action) => (
                      <Action
                        key={action}
                        label={LABELS[action]}
                        title={EXPLANATIONS[action]}
                        name={`${LABELS[action]} node ${node.id}`}
                        disabledReason={
                          isBusy ? `In progress: ${lastAction.value}` : disabledReason(view.nodes, node.id, action)
                        }
                        onClick={() => press(node.id, action)}
                      />
                    ))}
                    {node.id === hello.nodeId ? (
                      <span class="faint">serves this UI</span>
                    ) : (
                      node.page !== null &&
                      node.process?.state === 'running' && <a href={`${node.page}/cluster`}>Open UI</a>
                    )}
                  </div>
                </td>
              </tr>
            )}
          </tbody>
        ))}
      </table>
      <p class="faint" role="status">
        {isBusy && lastAction.value}
      </p>
      {problem !== '' && <p class="problem">{problem}</p>}
      {asked.value !== undefined && (
        <Confirmation
          {...asked.value}
          nodes={view.nodes}
          hello={hello}
          onClose={() => {
            asked.value = undefined;
          }}
        />
      )}
    </section>
  );
}

function rolesOf({ isBroker, isController, isActiveController }: ClusterNode): string {
  if (isActiveController) return 'active controller';
  return isBroker ? '' : isController ? 'controller' : '';
}

/** An action that must be confirmed. */
interface PendingAction {
  readonly id: number;
  readonly action: NodeAction;
  /** True when the action stops the node that serves this web UI. */
  readonly endsPage: boolean;
  /** The warning about losing the controller quorum. */
  readonly warning: string | undefined;
}

/** Asks for confirmation before an action stops this web UI's node or loses the controller quorum. */
function Confirmation(
  props: PendingAction & {
    readonly nodes: readonly ClusterNode[];
    readonly hello: Hello;
    readonly onClose: () => void;
  },
): JSX.Element {
  const { id, action, endsPage, warning, nodes, hello, onClose } = props;
  return (
    <FormDialog
      title={`${LABELS[action]} node ${id}`}
      action={LABELS[action]}
      isDangerous
      onClose={onClose}
      onSubmit={() => send(id, action)}
    >
      {warning !== undefined && <p>{warning}</p>}
      {endsPage && (
        <>
          <p>Node {id} serves this web UI. Continue on another node:</p>
          <PageLinks nodes={nodes} hello={hello} />
        </>
      )}
    </FormDialog>
  );
}

function PageLinks({ nodes, hello }: { readonly nodes: readonly ClusterNode[]; readonly hello: Hello }): JSX.Element {
  const others = nodes.filter(
    ({ id, page, process }) => id !== hello.nodeId && page !== null && process?.state === 'running',
  );
  if (others.length === 0) return <p>No other node with a web UI is running.</p>;
  return (
    <p class="tools">
      {others.map(({ id, page }) => (
        <a key={id} class="button" href={`${page}/cluster`}>
          Open node {id}
        </a>
      ))}
    </p>
  );
}

/** Links to the web UIs of the other nodes while this one's node is unreachable. */
export function OtherPages({
  nodes,
  hello,
}: {
  readonly nodes: readonly ClusterNode[];
  readonly hello: Hello;
}): JSX.Element {
  return (
    <section class="lost" role="status">
      <p>The broker is unreachable. Reconnecting…</p>
      {hello.hasFaults && <PageLinks nodes={nodes} hello={hello} />}
    </section>
  );
}
