import './flow.css';
import { useSignal } from '@preact/signals';
import type { JSX } from 'preact';
import { useLayoutEffect, useRef } from 'preact/hooks';
import { formatCount, plural, pluralize } from '../../../../../common/base/text/counts.ts';
import type { ServerInfo } from '../../../api.ts';
import type { FlowEvent, FlowTopic } from '../../../flow/api.ts';
import { ConnectionLostBanner, CopyableCommand, Loading } from '../../components/basics.tsx';
import { Filter, filterText, Switch } from '../../components/query-controls.tsx';
import { useShowAll } from '../../components/table.tsx';
import { moveFocus, useKeys } from '../../keys.ts';
import { pathTo, query, setQuery } from '../../route.ts';
import { diagnosis, useLatestEvent } from '../../server.ts';
import { EdgeTable } from './edge-table.tsx';
import {
  buildFlowGraph,
  hasProblem,
  healthySummaryOf,
  isSlow,
  isUnhealthy,
  type Subgraph,
  severityCounts,
} from './graph.ts';
import { Arrowheads, SubgraphView } from './subgraph-view.tsx';

const INITIAL_SUBGRAPHS = 12;
const INITIAL_UNUSED_TOPICS = 12;
/** With more subgraphs, those with problems come first, so that they are visible without scrolling. */
const SUBGRAPHS_PER_SCREEN = 4;
/** The container width is rounded to this, so that a scroll bar causes no new layout. */
const WIDTH_STEP = 24;

/** A live graph of the producers and consumers of each topic. */
export function Flow({ serverInfo }: { readonly serverInfo: ServerInfo }): JSX.Element {
  const { latest: flow, connection } = useLatestEvent<FlowEvent | null>('/_/flow/live', 'flow');
  const isTable = query.value.has('table');
  useKeys([
    { keys: 'j', description: 'Next topic or application', run: () => moveFocus('.flow-box', 1) },
    { keys: 'k', description: 'Previous topic or application', run: () => moveFocus('.flow-box', -1) },
    { keys: 'v', description: 'Switch between graph and table', run: () => setQuery('table', isTable ? '' : '1') },
  ]);
  return (
    <>
      <ConnectionLostBanner connection={connection} />
      <div class="tools">
        <Filter label="Filter by topic, application or group" />
        {query.value.has('open') && (
          <button type="button" class="quiet" onClick={() => setQuery('open', '')}>
            Collapse
          </button>
        )}
        <Switch name="internal" label="Internal topics" />
        <Switch name="table" label="Table view" />
      </div>
      {flow ? <Content serverInfo={serverInfo} flow={flow} isTable={isTable} /> : connection !== 'lost' && <Loading />}
    </>
  );
}

function Content({
  serverInfo,
  flow,
  isTable,
}: {
  readonly serverInfo: ServerInfo;
  readonly flow: FlowEvent;
  readonly isTable: boolean;
}): JSX.Element {
  const text = filterText().trim();
  const view = { text, withInternal: query.value.has('internal'), expandedIds: query.value.getAll('open') };
  const graph = buildFlowGraph(flow, view);
  const { subgraphs, unused } = graph;
  const { silentBrokers: unresponsiveBrokers } = flow;
  const edges = subgraphs.flatMap(({ arrows }) => arrows.flatMap((arrow) => arrow.edges));
  return (
    <>
      {flow.edges.length + flow.faults.length > 0 && (
        <Status flow={flow} healthySummary={healthySummaryOf(flow, graph)} />
      )}
      {subgraphs.length > 0 &&
        (isTable ? <EdgeTable flow={flow} edges={edges} /> : <SubgraphList subgraphs={subgraphs} />)}
      {subgraphs.length === 0 && text === '' && <NoFlow serverInfo={serverInfo} />}
      {subgraphs.length + unused.length === 0 && text !== '' && <p class="empty">No matches.</p>}
      {unused.length > 0 && (
        <UnusedTopics
          topics={unused}
          title={serverInfo.isEmbedded ? 'Topics without clients' : 'Topics without groups'}
        />
      )}
      {!serverInfo.isEmbedded && (
        <p class="faint">
          Producers and consumers without a group are shown only in the built-in web UI of an ottla broker. Rates are
          derived from offsets.
          {serverInfo.isLimited && ' Topics and groups without the Describe permission are hidden.'}
        </p>
      )}
      {unresponsiveBrokers.length > 0 && (
        <p class="faint">
          The clients of {plural(unresponsiveBrokers.length, 'broker')} {unresponsiveBrokers.join(', ')} are missing:
          unreachable.
        </p>
      )}
      {flow.isOutdated && <p class="faint">Topics and lag are stale: a broker is unreachable.</p>}
    </>
  );
}

/** One line that names the problem. Its height is fixed, so that the graph does not shift. */
function Status({
  flow,
  healthySummary,
}: {
  readonly flow: FlowEvent;
  readonly healthySummary: string | undefined;
}): JSX.Element {
  const stoppedRank = ({ verdict: status }: FlowEvent['edges'][number]): number => Number(status?.kind === 'stopped');
  const stuck = flow.edges
    .filter((edge) => edge.stuck !== null)
    .sort((a, b) => stoppedRank(a) - stoppedRank(b) || a.recordsPerSecond - b.recordsPerSecond);
  const slow = [...new Map(flow.edges.filter(isSlow).map((edge) => [edge.group, edge])).values()];
  const offline = flow.topics.filter((topic) => topic.offline > 0);
  // The edges have a more recent status than the doctor. It adds the other findings, such as lost records.
  const unnamed = new Set(flow.edges.map(({ group }) => group));
  for (const { group } of [...stuck, ...slow]) unnamed.delete(group);
  const { findings, verdicts: statuses = [] } = diagnosis.value;
  const statusRules = new Set<string | null>(statuses.map(({ rule }) => rule));
  const [finding, ...otherFindings] = findings.filter(
    ({ rule, severity, about: { group } }) =>
      severity !== 'note' && !statusRules.has(rule) && group !== undefined && unnamed.has(group),
  );
  const [first] = stuck;
  const stuckCount = new Set(stuck.map(({ group, application }) => group ?? application)).size;
  const name = flow.applications.find(({ id }) => id === first?.application)?.name ?? '';
  return (
    <p class="flow-status" role="status">
      {healthySummary !== undefined && <span class="faint">{healthySummary}</span>}
      {first !== undefined && (
        <a
          class="problem"
          href={
            stuck.length > 1
              ? '/flow?table=1'
              : first.group === null
                ? `/flow?q=${encodeURIComponent(name)}`
                : pathTo('groups', first.group)
          }
        >
          <strong>{severityCounts(stuck)}:</strong> {name} on {first.topic}, {first.stuck}
          {stuckCount > 1 && `; and ${formatCount(stuckCount - 1)} more`}
        </a>
      )}
      {slow[0]?.group != null && (
        <a class="problem" href={slow.length > 1 ? '/flow?table=1' : pathTo('groups', slow[0].group)}>
          {slow[0].group}: {slow[0].verdict?.label}
          {slow.length > 1 && `, and ${formatCount(slow.length - 1)} more`}
        </a>
      )}
      {finding?.about.group !== undefined && (
        <a
          class="problem flow-finding"
          href={otherFindings.length > 0 ? '/doctor' : pathTo('groups', finding.about.group)}
        >
          {otherFindings.length > 0 && <strong>{pluralize(otherFindings.length + 1, 'finding')}: </strong>}
          {finding.sentence}
        </a>
      )}
      {offline.length > 0 && (
        <a class="problem" href="/cluster">
          {pluralize(offline.length, 'topic')} with offline partitions
        </a>
      )}
      {flow.faults.length > 0 && (
        <a class="problem" href="/faults">
          <strong>{pluralize(flow.faults.length, 'fault')}:</strong> {flow.faults[0]?.description}
          {flow.faults.length > 1 && `; and ${formatCount(flow.faults.length - 1)} more`}
        </a>
      )}
    </p>
  );
}

function SubgraphList({ subgraphs }: { readonly subgraphs: readonly Subgraph[] }): JSX.Element {
  const container = useRef<HTMLDivElement>(null);
  const width = useSignal(0);
  useLayoutEffect(() => {
    const measure = (): void => {
      const currentWidth = container.current?.clientWidth ?? 0;
      if (currentWidth < width.value || currentWidth > width.value + 2 * WIDTH_STEP)
        width.value = currentWidth - (currentWidth % WIDTH_STEP);
    };
    measure();
    const observer = new ResizeObserver(measure);
    if (container.current !== null) observer.observe(container.current);
    return () => observer.disconnect();
  }, []);
  const problemRank = ({ boxes, arrows }: Subgraph): number =>
    Number(boxes.some(hasProblem) || arrows.some(({ edges }) => edges.some(isUnhealthy)));
  const ordered =
    subgraphs.length > SUBGRAPHS_PER_SCREEN
      ? [...subgraphs].sort((a, b) => problemRank(b) - problemRank(a))
      : subgraphs;
  const { visibleItems, showAllButton } = useShowAll(ordered, INITIAL_SUBGRAPHS, 'flows');
  // Stable keys let a subgraph keep its elements, and so the focus, when boxes are added.
  const keys = useRef(new Map<string, string>());
  const usedKeys = new Set<string>();
  const keyed = visibleItems.map((subgraph) => {
    const previousKey = subgraph.boxes
      .map(({ id }) => keys.current.get(id))
      .find((key) => key !== undefined && !usedKeys.has(key));
    const key = previousKey ?? `${subgraph.boxes[0]?.id} ${performance.now()}`;
    usedKeys.add(key);
    return { key, subgraph };
  });
  keys.current = new Map(keyed.flatMap(({ key, subgraph }) => subgraph.boxes.map(({ id }) => [id, key] as const)));
  return (
    <section class="panel flow" aria-label="Flow graph. Table view shows the same as text.">
      <Arrowheads />
      <div ref={container} class="flow-parts">
        {width.value > 0 &&
          keyed.map(({ key, subgraph }) => <SubgraphView key={key} subgraph={subgraph} availableWidth={width.value} />)}
      </div>
      {showAllButton}
      <p class="flow-legend faint" aria-hidden="true">
        <span class="application" /> application <span class="topic" /> topic
        {subgraphs.some(({ arrows }) => arrows.some(({ edges }) => edges.length === 1 && edges[0]?.assignments)) && (
          <span>
            <span class="assignment">0 1</span> partitions of one member
          </span>
        )}
      </p>
    </section>
  );
}

function UnusedTopics({
  topics,
  title,
}: {
  readonly topics: readonly FlowTopic[];
  readonly title: string;
}): JSX.Element {
  const noteOf = ({ offline, faults, recordsPerSecond }: FlowTopic): string =>
    offline > 0
      ? 'offline'
      : faults.length > 0
        ? 'fault'
        : recordsPerSecond > 0
          ? `${formatCount(recordsPerSecond)}/s`
          : '';
  const problemRank = ({ offline, faults }: FlowTopic): number => Number(offline + faults.length > 0);
  const { visibleItems, showAllButton } = useShowAll(
    [...topics].sort((a, b) => problemRank(b) - problemRank(a)),
    INITIAL_UNUSED_TOPICS,
    'topics',
  );
  return (
    <section class="flow-unused" aria-label={title}>
      <h2 class="faint">{title}</h2>
      {visibleItems.map((topic) => (
        <a key={topic.name} href={pathTo('topics', topic.name)} class={problemRank(topic) > 0 ? 'problem' : undefined}>
          {topic.name} <span class="faint">{noteOf(topic)}</span>
        </a>
      ))}
      {showAllButton}
    </section>
  );
}

function NoFlow({ serverInfo }: { readonly serverInfo: ServerInfo }): JSX.Element {
  return (
    <div class="empty">
      <h1>{serverInfo.isEmbedded ? 'No producers or consumers yet' : 'No consumer groups'}</h1>
      <p>
        Applications and their topics appear here as a graph, with rates and lag.
        {serverInfo.isEmbedded && ' Try it:'}
      </p>
      {serverInfo.isEmbedded && serverInfo.firstCommands.map((text) => <CopyableCommand key={text} text={text} />)}
    </div>
  );
}
