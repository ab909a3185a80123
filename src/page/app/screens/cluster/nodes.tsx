import { useSignal } from '@preact/signals';
import type { JSX } from 'preact';
import { count } from '../../../../base/text/counts.ts';
import type { ClusterNode, ClusterView, Hello, NodeCommand } from '../../../api.ts';
import { FormDialog } from '../../parts/form-dialog.tsx';
import { useAction } from '../../parts/hooks.ts';
import { TableHead } from '../../parts/table.tsx';
import { request } from '../../server.ts';
import { majorityWarning } from './majority.ts';

type Action = NodeCommand['action'];

const LABELS: Readonly<Record<Action, string>> = {
  kill: 'Kill',
  stop: 'Stop',
  start: 'Start',
  pause: 'Pause',
  resume: 'Resume',
  cut: 'Cut off',
  heal: 'Heal',
};

const EXPLANATIONS: Readonly<Record<Action, string>> = {
  kill: 'Ends the process at once, like a crash',
  stop: 'Stops the node cleanly: it hands over its partitions first',
  start: 'Starts the node again',
  pause: 'Freezes the process: it neither answers nor ends',
  resume: 'Lets the frozen process continue',
  cut: 'Drops all traffic between this node and the others; clients still reach it',
  heal: 'Ends all cuts in the network',
};

/** The actions after which the page of the node does not answer. */
const ENDS_PAGE: ReadonlySet<Action> = new Set(['kill', 'stop', 'pause']);

const send = (id: number, action: Action) => request<void>('POST', `/_/cluster/nodes/${id}`, { action });

function stateOf({ state, isBroker, process }: ClusterNode): string {
  if (process !== null && process.state !== 'running') return process.state;
  const isKnown = isBroker || process !== null;
  const text = state === 'fenced' ? 'fenced' : isKnown ? 'running' : '';
  const cut = process?.cutOffFrom ?? [];
  return cut.length === 0 ? text : `${text}, cut off from ${cut.join(', ')}`;
}

function actionsFor({ process }: ClusterNode): Action[] {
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
  const asked = useSignal<NodeAction | undefined>(undefined);
  const press = (id: number, action: Action): void => {
    lastAction.value = `${LABELS[action]}: node ${id}`;
    const endsPage = id === hello.nodeId && ENDS_PAGE.has(action);
    const warning = majorityWarning(view.nodes, id, action);
    if (endsPage || warning !== undefined) asked.value = { id, action, endsPage, warning };
    else void run(() => send(id, action));
  };
  const hasActions = !isPast && view.nodes.some(({ process }) => process !== null);
  return (
    <section class="panel">
      <table class="table nodes">
        <TableHead
          columns={[
            'Node',
            ['Address', 'wide'],
            'State',
            ['Leads', 'number'],
            ['Follows', 'number wide'],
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
              <td class="number wide">{node.partitionsOutOfSync === 0 ? '' : count(node.partitionsOutOfSync)}</td>
            </tr>
            {hasActions && (
              <tr>
                <td colspan={6}>
                  <div class="tools">
                    {actionsFor(node).map((action) => (
                      <button
                        key={action}
                        type="button"
                        title={EXPLANATIONS[action]}
                        aria-label={`${LABELS[action]} node ${node.id}`}
                        disabled={isBusy}
                        onClick={() => press(node.id, action)}
                      >
                        {LABELS[action]}
                      </button>
                    ))}
                    {node.id === hello.nodeId ? (
                      <span class="faint">serves this page</span>
                    ) : (
                      node.page !== null &&
                      node.process?.state === 'running' && <a href={`${node.page}/cluster`}>Its page</a>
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
interface NodeAction {
  readonly id: number;
  readonly action: Action;
  /** True when the node serves this page. */
  readonly endsPage: boolean;
  /** The effect on the controllers, in words. */
  readonly warning: string | undefined;
}

/** Says that the page goes with its node, or that the cluster loses its controller, before that happens. */
function Confirmation(
  props: NodeAction & {
    readonly nodes: readonly ClusterNode[];
    readonly hello: Hello;
    readonly onClose: () => void;
  },
): JSX.Element {
  const { id, action, endsPage, warning, nodes, hello, onClose } = props;
  return (
    <FormDialog
      title={`${LABELS[action]} node ${id}`}
      action={`${LABELS[action]} it`}
      isDangerous
      onClose={onClose}
      onSubmit={() => send(id, action)}
    >
      {warning !== undefined && <p>{warning}</p>}
      {endsPage && (
        <>
          <p>Node {id} serves this page, so the page goes with it. The other nodes show the same:</p>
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
  if (others.length === 0) return <p>No other node with a page is running.</p>;
  return (
    <p class="tools">
      {others.map(({ id, page }) => (
        <a key={id} class="button" href={`${page}/cluster`}>
          The page of node {id}
        </a>
      ))}
    </p>
  );
}

/** Leads to the pages of the other nodes, when the node that served this page is gone. */
export function OtherPages({
  nodes,
  hello,
}: {
  readonly nodes: readonly ClusterNode[];
  readonly hello: Hello;
}): JSX.Element {
  return (
    <section class="lost" role="status">
      <p>The broker does not answer. This page goes on as soon as it is back.</p>
      {hello.hasFaults && <PageLinks nodes={nodes} hello={hello} />}
    </section>
  );
}
