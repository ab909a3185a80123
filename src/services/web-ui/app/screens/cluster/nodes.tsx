import { useSignal } from '@preact/signals';
import type { JSX } from 'preact';
import { formatCount } from '../../../../../common/base/text/counts.ts';
import type { ClusterOverview, NodeCommand, NodeSummary, ServerInfo } from '../../../api.ts';
import { Action } from '../../components/action.tsx';
import { FormDialog } from '../../components/form-dialog.tsx';
import { useAction } from '../../components/hooks.ts';
import { TableHead } from '../../components/table.tsx';
import { request } from '../../server.ts';
import { disabledReason, quorumLossWarning } from './majority.ts';
import { userReplicaCount } from './replicas.tsx';

/** `cut` isolates a node with a network partition; `process.cutOffFrom` then lists the unreachable peers. */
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

const TOOLTIPS: Readonly<Record<NodeAction, string>> = {
  kill: 'Kill the process, as in a crash',
  stop: 'Controlled shutdown: leadership moves first',
  start: 'Start the node',
  pause: 'Freeze the process, as in a long GC pause',
  resume: 'Unfreeze the process',
  cut: 'Network partition from the other nodes; clients still reach it',
  heal: 'Remove all network partitions',
};

/** The actions after which the node's web UI stops responding. */
const STOPS_WEB_UI: ReadonlySet<NodeAction> = new Set(['kill', 'stop', 'pause']);

const send = (id: number, action: NodeAction) => request<void>('POST', `/_/cluster/nodes/${id}`, { action });

function stateOf({ state, isBroker, process }: NodeSummary): string {
  if (process !== null && process.state !== 'running') return process.state;
  const isKnown = isBroker || process !== null;
  const text = state === 'fenced' ? 'fenced' : isKnown ? 'running' : '';
  const isolatedFrom = process?.cutOffFrom ?? [];
  return isolatedFrom.length === 0 ? text : `${text}, isolated from ${isolatedFrom.join(', ')}`;
}

function actionsFor({ process }: NodeSummary): NodeAction[] {
  if (process === null) return [];
  if (process.state === 'stopped') return ['start'];
  if (process.state === 'paused') return ['resume', 'kill'];
  return ['kill', 'stop', 'pause', process.cutOffFrom.length > 0 ? 'heal' : 'cut'];
}

/** The nodes with their roles, states and web UI links (`page`). Buttons control those that `ottla cluster` started. */
export function Nodes(props: {
  readonly view: ClusterOverview;
  readonly serverInfo: ServerInfo;
  readonly isHistorical: boolean;
}): JSX.Element {
  const { view, serverInfo, isHistorical } = props;
  const { run, errorMessage, isBusy } = useAction();
  const lastAction = useSignal('');
  const pendingAction = useSignal<PendingAction | undefined>(undefined);
  const handleAction = (id: number, action: NodeAction): void => {
    lastAction.value = `${LABELS[action]} node ${id}`;
    const stopsWebUi = id === serverInfo.nodeId && STOPS_WEB_UI.has(action);
    const warning = quorumLossWarning(view.nodes, id, action);
    if (stopsWebUi || warning !== undefined) pendingAction.value = { id, action, stopsWebUi, warning };
    else void run(() => send(id, action));
  };
  const hasActions = !isHistorical && view.nodes.some(({ process }) => process !== null);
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
              <td class="number">{node.isBroker ? formatCount(userReplicaCount(node, 'partitionsLed')) : ''}</td>
              <td class="number wide">
                {node.isBroker ? formatCount(userReplicaCount(node, 'partitionsFollowed')) : ''}
              </td>
              <td class="number wide">
                {node.isBroker ? formatCount(userReplicaCount(node, 'partitionsOutOfSync')) : ''}
              </td>
            </tr>
            {hasActions && (
              <tr>
                <td colspan={6}>
                  <div class="tools">
                    {actionsFor(node).map((action) => (
                      <Action
                        key={action}
                        label={LABELS[action]}
                        title={TOOLTIPS[action]}
                        name={`${LABELS[action]} node ${node.id}`}
                        disabledReason={
                          isBusy ? `In progress: ${lastAction.value}` : disabledReason(view.nodes, node.id, action)
                        }
                        onClick={() => handleAction(node.id, action)}
                      />
                    ))}
                    {node.id === serverInfo.nodeId ? (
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
      {errorMessage !== '' && <p class="problem">{errorMessage}</p>}
      {pendingAction.value !== undefined && (
        <Confirmation
          {...pendingAction.value}
          nodes={view.nodes}
          serverInfo={serverInfo}
          onClose={() => {
            pendingAction.value = undefined;
          }}
        />
      )}
    </section>
  );
}

function rolesOf({ isBroker, isController, isActiveController }: NodeSummary): string {
  if (isActiveController) return 'active controller';
  return isBroker ? '' : isController ? 'controller' : '';
}

/** An action that must be confirmed. */
interface PendingAction {
  readonly id: number;
  readonly action: NodeAction;
  /** True when the action stops the node that serves this web UI. */
  readonly stopsWebUi: boolean;
  /** The warning about losing the controller quorum. */
  readonly warning: string | undefined;
}

/** Asks for confirmation before an action stops this web UI's node or loses the controller quorum. */
function Confirmation(
  props: PendingAction & {
    readonly nodes: readonly NodeSummary[];
    readonly serverInfo: ServerInfo;
    readonly onClose: () => void;
  },
): JSX.Element {
  const { id, action, stopsWebUi, warning, nodes, serverInfo, onClose } = props;
  return (
    <FormDialog
      title={`${LABELS[action]} node ${id}`}
      action={LABELS[action]}
      isDangerous
      onClose={onClose}
      onSubmit={() => send(id, action)}
    >
      {warning !== undefined && <p>{warning}</p>}
      {stopsWebUi && (
        <>
          <p>Node {id} serves this web UI. Continue on another node:</p>
          <WebUiLinks nodes={nodes} serverInfo={serverInfo} />
        </>
      )}
    </FormDialog>
  );
}

function WebUiLinks({
  nodes,
  serverInfo,
}: {
  readonly nodes: readonly NodeSummary[];
  readonly serverInfo: ServerInfo;
}): JSX.Element {
  const others = nodes.filter(
    ({ id, page: webUiUrl, process }) => id !== serverInfo.nodeId && webUiUrl !== null && process?.state === 'running',
  );
  if (others.length === 0) return <p>No other node with a web UI is running.</p>;
  return (
    <p class="tools">
      {others.map(({ id, page: webUiUrl }) => (
        <a key={id} class="button" href={`${webUiUrl}/cluster`}>
          Open node {id}
        </a>
      ))}
    </p>
  );
}

/** Links to the web UIs of the other nodes while this one's node is unreachable. */
export function NodeUnreachableBanner({
  nodes,
  serverInfo,
}: {
  readonly nodes: readonly NodeSummary[];
  readonly serverInfo: ServerInfo;
}): JSX.Element {
  return (
    <section class="lost" role="status">
      <p>The broker is unreachable. Reconnecting…</p>
      {serverInfo.hasFaults && <WebUiLinks nodes={nodes} serverInfo={serverInfo} />}
    </section>
  );
}
