import { useSignal } from '@preact/signals';
import type { JSX } from 'preact';
import { formatCount, pluralize } from '../../../../../common/base/text/counts.ts';
import type {
  ClusterEvent,
  ClusterHistory,
  ClusterOverview,
  NodeSummary,
  PartitionCounts,
  ServerInfo,
} from '../../../api.ts';
import { CopyableCommand } from '../../components/basics.tsx';
import { Stat, Stats } from '../../components/stats.tsx';
import { REPLICA_COLUMNS, ReplicaCells, TablePanel } from '../../components/table.tsx';
import { query, setQuery } from '../../route.ts';
import { useEventStream, useFetch } from '../../server.ts';
import { formatExactTime, formatTime } from '../../times.ts';
import { Nodes, NodeUnreachableBanner } from './nodes.tsx';
import { downState, Replicas } from './replicas.tsx';

const MAX_EVENTS = 500;

/** The nodes, partition leaders and metadata changes: live, or as of the metadata offset in the URL. */
export function Cluster({ serverInfo }: { readonly serverInfo: ServerInfo }): JSX.Element {
  const current = useSignal<ClusterOverview | undefined>(undefined);
  const history = useSignal<ClusterHistory | undefined>(undefined);
  const connection = useEventStream<{ cluster: ClusterOverview; history: ClusterHistory }>('/_/cluster/live', {
    cluster: (view) => {
      current.value = view;
    },
    history: (update) => {
      const previous = update.isFirst ? [] : (history.value?.events ?? []);
      history.value = { ...update, events: [...previous, ...update.events].slice(-MAX_EVENTS) };
    },
  });
  const at = query.value.get('at');
  // Debounced, so that only the slider's final position is fetched.
  const past = useFetch<ClusterOverview>(at === null ? null : `/_/cluster/at?offset=${encodeURIComponent(at)}`, {
    debounceMs: 80,
    keepPrevious: true,
  });
  const view = at === null ? current.value : past.value;
  const events = history.value?.events ?? [];
  return (
    <>
      {connection.value === 'lost' && (
        <NodeUnreachableBanner serverInfo={serverInfo} nodes={current.value?.nodes ?? []} />
      )}
      {view !== undefined && <Summary view={view} serverInfo={serverInfo} />}
      {events.length > 0 && <HistorySlider events={events} at={at} />}
      {past.errorMessage !== undefined && <p class="problem">{past.errorMessage}</p>}
      {view !== undefined && <Replicas view={view} />}
      <div class="sides">
        <div>
          {view !== undefined && <Nodes view={view} serverInfo={serverInfo} isHistorical={at !== null} />}
          {view !== undefined && view.nodes.length === 1 && <SingleNodeHint serverInfo={serverInfo} />}
          {view !== undefined && view.partitions.length > 0 && <Partitions view={view} />}
        </div>
        {history.value !== undefined && <Changes history={history.value} at={at} />}
      </div>
    </>
  );
}

/** True when a node is partitioned from (`cutOffFrom`) a majority, so that its metadata is stale. */
function isIsolatedFromMajority(process: NodeSummary['process'], nodeCount: number): boolean {
  return process !== null && process.cutOffFrom.length >= nodeCount / 2;
}

function Summary({
  view,
  serverInfo,
}: {
  readonly view: ClusterOverview;
  readonly serverInfo: ServerInfo;
}): JSX.Element {
  const { nodes, underReplicated, offline, activeController } = view;
  const isIsolated = nodes.some(
    ({ id, process }) => id === serverInfo.nodeId && isIsolatedFromMajority(process, nodes.length),
  );
  const role = nodes.some(({ id, isBroker }) => id === activeController && isBroker) ? 'Broker' : 'Controller';
  const count = (name: keyof PartitionCounts): JSX.Element => {
    const internal = view.internal?.[name] ?? 0;
    return (
      <>
        {formatCount(view[name] - internal)}
        {internal > 0 && <small class="faint"> + {formatCount(internal)} internal</small>}
      </>
    );
  };
  const problems = [
    ...nodes.map((node) => (downState(node) === undefined ? '' : `node ${node.id} ${downState(node)}`)),
    isIsolated ? `node ${serverInfo.nodeId} isolated: this view is stale` : '',
    offline > 0 ? 'offline partitions' : underReplicated > 0 ? 'under-replicated' : '',
    activeController < 0 ? 'no active controller: this view may be stale' : '',
  ].filter((problem) => problem !== '');
  return (
    <section class="panel summary" aria-label="Summary">
      <Stats>
        <Stat label="Status" isProblem={problems.length > 0}>
          <span role="status">{problems.join(', ') || 'healthy'}</span>
        </Stat>
        <Stat label="Nodes">{formatCount(nodes.length)}</Stat>
        <Stat label="Active controller">{activeController < 0 ? 'none' : `${role} ${activeController}`}</Stat>
        <Stat label="Topics">{count('topicCount')}</Stat>
        <Stat label="Partitions">{count('partitionCount')}</Stat>
        <Stat label="Under-replicated" isProblem={underReplicated > 0}>
          {count('underReplicated')}
        </Stat>
        <Stat label="Offline" isProblem={offline > 0}>
          {count('offline')}
        </Stat>
      </Stats>
    </section>
  );
}

/** Selects an earlier metadata offset. Each change is one step. */
function HistorySlider({
  events,
  at,
}: {
  readonly events: readonly ClusterEvent[];
  readonly at: string | null;
}): JSX.Element {
  const offsets = [...new Set(events.map(({ offset }) => offset))];
  const before = at === null ? offsets.length : offsets.filter((offset) => offset <= Number(at)).length - 1;
  const selectedEvent = at === null ? undefined : events.filter(({ offset }) => offset <= Number(at)).at(-1);
  const text =
    selectedEvent === undefined
      ? at === null
        ? 'now'
        : `metadata offset ${at}`
      : `${formatTime(selectedEvent.timeMs)}: ${selectedEvent.text}`;
  return (
    <div class="moment panel">
      <label for="moment">History</label>
      <input
        id="moment"
        type="range"
        min={0}
        max={offsets.length}
        value={Math.max(0, before)}
        aria-valuetext={text}
        onInput={(event) => setQuery('at', String(offsets[Number(event.currentTarget.value)] ?? ''))}
      />
      <span class={at === null ? 'faint' : ''}>{text}</span>
      {at !== null && (
        <button type="button" onClick={() => setQuery('at', '')}>
          Back to now
        </button>
      )}
    </div>
  );
}

function Partitions({ view }: { readonly view: ClusterOverview }): JSX.Element {
  const { partitions, partitionCount } = view;
  return (
    <TablePanel
      class="panel last"
      title="Partitions"
      columns={['Partition', ...REPLICA_COLUMNS]}
      items={partitions}
      row={({ topic, partition, leader, replicas, isr }) => (
        <tr key={`${topic}-${partition}`}>
          <td>
            <a href={`/topics/${encodeURIComponent(topic)}`}>
              {topic}-{partition}
            </a>
          </td>
          <ReplicaCells leader={leader} replicas={replicas} isr={isr} />
        </tr>
      )}
    >
      {partitions.length < partitionCount && (
        <p class="faint">
          {partitions.length} of {pluralize(partitionCount, 'partition')}, unhealthy ones first.
        </p>
      )}
    </TablePanel>
  );
}

/** The metadata changes, newest first. Each links to the cluster state at that offset. */
function Changes({ history, at }: { readonly history: ClusterHistory; readonly at: string | null }): JSX.Element {
  const { events, sinceMs } = history;
  return (
    <section class="panel" aria-label="Metadata changes">
      <h2>Metadata changes</h2>
      <ul class="feed">
        {[...events].reverse().map(({ offset, timeMs, text }) => (
          <li key={`${offset} ${text}`}>
            <a href={`/cluster?at=${offset}`} aria-current={at === String(offset) ? 'true' : undefined}>
              <time class="faint" title={formatExactTime(timeMs)}>
                {formatTime(timeMs)}
              </time>
              {text}
            </a>
          </li>
        ))}
      </ul>
      {sinceMs !== null && <p class="faint">Changes before {formatExactTime(sinceMs)} are not listed.</p>}
    </section>
  );
}

function SingleNodeHint({ serverInfo }: { readonly serverInfo: ServerInfo }): JSX.Element {
  return (
    <section class="panel form">
      <p>To try failover, start a cluster of three nodes. Its web UI can kill, pause and isolate them.</p>
      <CopyableCommand text={`${serverInfo.command} start --brokers 3 --port 0`} />
    </section>
  );
}
