import './flow.css';
import { useSignal } from '@preact/signals';
import type { JSX } from 'preact';
import { useLayoutEffect, useRef } from 'preact/hooks';
import { count, counted, plural } from '../../../../base/text/counts.ts';
import type { Hello } from '../../../api.ts';
import type { FlowEvent, FlowTopic } from '../../../flow/api.ts';
import { moveFocus, useKeys } from '../../keys.ts';
import { Command, Loading, Lost } from '../../parts/basics.tsx';
import { Filter, filterText, Switch } from '../../parts/query-controls.tsx';
import { useFirst } from '../../parts/table.tsx';
import { query, setQuery, to } from '../../route.ts';
import { useLatest } from '../../server.ts';
import { drawingOf, hasProblem, isUnhealthy, type Part, severityCounts } from './drawing.ts';
import { EdgeTable } from './edge-table.tsx';
import { ArrowTips, Picture } from './picture.tsx';

const FIRST_PARTS = 12;
const FIRST_UNUSED = 12;
/** With more subgraphs, those with problems come first, so that they are visible without scrolling. */
const PARTS_IN_SIGHT = 4;
/** The container width is rounded to this, so that a scroll bar causes no new layout. */
const WIDTH_STEP = 24;

/** A live graph of the producers and consumers of each topic. */
export function Flow({ hello }: { readonly hello: Hello }): JSX.Element {
  const { latest: flow, connection } = useLatest<FlowEvent | null>('/_/flow/live', 'flow');
  const isTable = query.value.has('table');
  useKeys([
    { keys: 'j', does: 'Next topic or application', run: () => moveFocus('.flow-box', 1) },
    { keys: 'k', does: 'Previous topic or application', run: () => moveFocus('.flow-box', -1) },
    { keys: 'v', does: 'Switch between graph and table', run: () => setQuery('table', isTable ? '' : '1') },
  ]);
  return (
    <>
      <Lost connection={connection} />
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
      {flow ? <Content hello={hello} flow={flow} isTable={isTable} /> : connection !== 'lost' && <Loading />}
    </>
  );
}

function Content({
  hello,
  flow,
  isTable,
}: {
  readonly hello: Hello;
  readonly flow: FlowEvent;
  readonly isTable: boolean;
}): JSX.Element {
  const text = filterText().trim();
  const view = { text, withInternal: query.value.has('internal'), opened: query.value.getAll('open') };
  const { parts, unused } = drawingOf(flow, view);
  const { silentBrokers } = flow;
  const edges = parts.flatMap(({ arrows }) => arrows.flatMap((arrow) => arrow.edges));
  return (
    <>
      {flow.edges.length + flow.faults.length > 0 && <Status flow={flow} />}
      {parts.length > 0 && (isTable ? <EdgeTable flow={flow} edges={edges} /> : <Pictures parts={parts} />)}
      {parts.length === 0 && text === '' && <NoFlow hello={hello} />}
      {parts.length + unused.length === 0 && text !== '' && <p class="empty">No matches.</p>}
      {unused.length > 0 && (
        <Unused topics={unused} title={hello.isInside ? 'Topics without clients' : 'Topics without groups'} />
      )}
      {!hello.isInside && (
        <p class="faint">
          Producers and consumers without a group are shown only in the built-in web UI of an ottla broker. Rates are
          derived from offsets.
          {hello.isLimited && ' Topics and groups without the Describe permission are hidden.'}
        </p>
      )}
      {silentBrokers.length > 0 && (
        <p class="faint">
          The clients of {plural(silentBrokers.length, 'broker')} {silentBrokers.join(', ')} are missing: unreachable.
        </p>
      )}
      {flow.isOutdated && <p class="faint">Topics and lag are stale: a broker is unreachable.</p>}
    </>
  );
}

/** One line that names the problem. Its height is fixed, so that the graph does not shift. */
function Status({ flow }: { readonly flow: FlowEvent }): JSX.Element {
  const isStopped = ({ verdict }: FlowEvent['edges'][number]): number => Number(verdict?.kind === 'stopped');
  const stuck = flow.edges
    .filter((edge) => edge.stuck !== null)
    .sort((a, b) => isStopped(a) - isStopped(b) || a.recordsPerSecond - b.recordsPerSecond);
  const slow = flow.edges.filter(({ verdict }) => verdict?.kind === 'falling-behind');
  const offline = flow.topics.filter((topic) => topic.offline > 0);
  const [first] = stuck;
  const stuckCount = new Set(stuck.map(({ group, application }) => group ?? application)).size;
  const name = flow.applications.find(({ id }) => id === first?.application)?.name ?? '';
  const topicCount = new Set(flow.edges.map(({ topic }) => topic)).size;
  return (
    <p class="flow-status" role="status">
      {first === undefined ? (
        <span class="faint">
          {counted(flow.applications.length, 'application')}, {counted(topicCount, 'topic')}, no consumer problems
        </span>
      ) : (
        <a
          class="problem"
          href={
            stuck.length > 1
              ? '/flow?table=1'
              : first.group === null
                ? `/flow?q=${encodeURIComponent(name)}`
                : to('groups', first.group)
          }
        >
          <strong>{severityCounts(stuck)}:</strong> {name} on {first.topic}, {first.stuck}
          {stuckCount > 1 && `; and ${count(stuckCount - 1)} more`}
        </a>
      )}
      {slow[0]?.group != null && (
        <a class="problem" href={slow.length > 1 ? '/flow?table=1' : to('groups', slow[0].group)}>
          {slow[0].group}: {slow[0].verdict?.label}
          {slow.length > 1 && `, and ${count(slow.length - 1)} more`}
        </a>
      )}
      {offline.length > 0 && (
        <a class="problem" href="/cluster">
          {counted(offline.length, 'topic')} with offline partitions
        </a>
      )}
      {flow.faults.length > 0 && (
        <a class="problem" href="/faults">
          <strong>{counted(flow.faults.length, 'fault')}:</strong> {flow.faults[0]?.description}
          {flow.faults.length > 1 && `; and ${count(flow.faults.length - 1)} more`}
        </a>
      )}
    </p>
  );
}

function Pictures({ parts }: { readonly parts: readonly Part[] }): JSX.Element {
  const room = useRef<HTMLDivElement>(null);
  const width = useSignal(0);
  useLayoutEffect(() => {
    const measure = (): void => {
      const present = room.current?.clientWidth ?? 0;
      if (present < width.value || present > width.value + 2 * WIDTH_STEP)
        width.value = present - (present % WIDTH_STEP);
    };
    measure();
    const observer = new ResizeObserver(measure);
    if (room.current !== null) observer.observe(room.current);
    return () => observer.disconnect();
  }, []);
  const problemsIn = ({ boxes, arrows }: Part): number =>
    Number(boxes.some(hasProblem) || arrows.some(({ edges }) => edges.some(isUnhealthy)));
  const ordered = parts.length > PARTS_IN_SIGHT ? [...parts].sort((a, b) => problemsIn(b) - problemsIn(a)) : parts;
  const { shown, more } = useFirst(ordered, FIRST_PARTS, 'flows');
  // Stable keys let a subgraph keep its elements, and so the focus, when boxes are added.
  const keys = useRef(new Map<string, string>());
  const taken = new Set<string>();
  const keyed = shown.map((part) => {
    const known = part.boxes.map(({ id }) => keys.current.get(id)).find((key) => key !== undefined && !taken.has(key));
    const key = known ?? `${part.boxes[0]?.id} ${performance.now()}`;
    taken.add(key);
    return { key, part };
  });
  keys.current = new Map(keyed.flatMap(({ key, part }) => part.boxes.map(({ id }) => [id, key] as const)));
  return (
    <section class="panel flow" aria-label="Flow graph. Table view shows the same as text.">
      <ArrowTips />
      <div ref={room} class="flow-parts">
        {width.value > 0 && keyed.map(({ key, part }) => <Picture key={key} part={part} roomWidth={width.value} />)}
      </div>
      {more}
      <p class="flow-legend faint" aria-hidden="true">
        <span class="application" /> application <span class="topic" /> topic
      </p>
    </section>
  );
}

function Unused({ topics, title }: { readonly topics: readonly FlowTopic[]; readonly title: string }): JSX.Element {
  const noteOf = ({ offline, faults, recordsPerSecond }: FlowTopic): string =>
    offline > 0 ? 'offline' : faults.length > 0 ? 'fault' : recordsPerSecond > 0 ? `${count(recordsPerSecond)}/s` : '';
  const problemOf = ({ offline, faults }: FlowTopic): number => Number(offline + faults.length > 0);
  const { shown, more } = useFirst(
    [...topics].sort((a, b) => problemOf(b) - problemOf(a)),
    FIRST_UNUSED,
    'topics',
  );
  return (
    <section class="flow-unused" aria-label={title}>
      <h2 class="faint">{title}</h2>
      {shown.map((topic) => (
        <a key={topic.name} href={to('topics', topic.name)} class={problemOf(topic) > 0 ? 'problem' : undefined}>
          {topic.name} <span class="faint">{noteOf(topic)}</span>
        </a>
      ))}
      {more}
    </section>
  );
}

function NoFlow({ hello }: { readonly hello: Hello }): JSX.Element {
  return (
    <div class="empty">
      <h1>{hello.isInside ? 'No producers or consumers yet' : 'No consumer groups'}</h1>
      <p>
        Applications and their topics appear here as a graph, with rates and lag.
        {hello.isInside && ' Try it:'}
      </p>
      {hello.isInside && hello.firstCommands.map((text) => <Command key={text} text={text} />)}
    </div>
  );
}
