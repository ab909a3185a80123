import { useSignal } from '@preact/signals';
import type { JSX } from 'preact';
import { useMemo } from 'preact/hooks';
import { formatCount } from '../../../../../common/base/text/counts.ts';
import { TruncatedName } from '../../components/name.tsx';
import { focusAfterRender } from '../../keys.ts';
import { navigate, pathTo } from '../../route.ts';
import { type FlowArrow, type FlowBox, hasProblem, type Subgraph, trimSubgraph } from './graph.ts';
import {
  applicationHref,
  edgesHref,
  isCollapsed,
  labelOf,
  problemOf,
  rateOf,
  recordsHref,
  subtitleOf,
  titleOf,
} from './labels.ts';
import { type Layout, layOut, layoutKey } from './layout.ts';

/** A larger subgraph shows only this many boxes at first. */
const INITIAL_BOXES = 40;
const ARROW_STYLES = ['idle', 'busy', 'fault', 'stuck'] as const;

function styleOf({ edges }: FlowArrow): (typeof ARROW_STYLES)[number] {
  if (edges.some(({ stuck, holdsReaders: blocksConsumers }) => stuck !== null || blocksConsumers)) return 'stuck';
  if (edges.some(({ faults }) => faults.length > 0)) return 'fault';
  return rateOf(edges) > 0 ? 'busy' : 'idle';
}

/** The SVG marker definitions that all arrows share. */
export function Arrowheads(): JSX.Element {
  return (
    <svg class="unseen" aria-hidden="true">
      {ARROW_STYLES.map((style) => (
        <marker
          key={style}
          id={`tip-${style}`}
          class={`flow-tip ${style}`}
          markerUnits="userSpaceOnUse"
          markerWidth="9"
          markerHeight="9"
          refX="8"
          refY="4.5"
          orient="auto"
        >
          <path d="M0,0L9,4.5L0,9z" />
        </marker>
      ))}
    </svg>
  );
}

function expand(id: string): void {
  const next = new URL(location.href);
  next.searchParams.append('open', id);
  navigate(next.href, true);
  // The button is gone, so the focus goes to the first of its boxes.
  const selector = `[data-box="${CSS.escape(id.slice('fold:'.length))}"]`;
  focusAfterRender(() => document.querySelector(selector));
}

function BoxView(props: {
  readonly box: FlowBox;
  readonly arrows: readonly FlowArrow[];
  readonly layout: Layout;
  readonly onHover: (id: string | undefined) => void;
}): JSX.Element {
  const { box, arrows, layout, onHover } = props;
  const { x = 0, y = 0, width = 0 } = layout.boxes.get(box.id) ?? {};
  const [topic] = box.topics;
  const [application] = box.applications;
  const title = titleOf(box);
  const subtitle = subtitleOf(
    box,
    arrows.some((arrow) => arrow.to === box.id),
  );
  const classes = [
    topic === undefined ? 'application' : 'topic',
    isCollapsed(box) && 'folded',
    box.isMatch && 'match',
    hasProblem(box) && 'problem',
    application !== undefined && box.applications.every(({ instanceCount }) => instanceCount === 0) && 'ended',
  ];
  const common = {
    class: `flow-box ${classes.filter(Boolean).join(' ')}`,
    style: { left: `${x - width / 2}px`, top: `${y}px`, width: `${width}px` },
    title: [title, subtitle, ...(isCollapsed(box) ? [] : (application?.clientIds ?? []))].join('\n'),
    'data-box': box.id,
    onMouseEnter: () => onHover(box.id),
    onMouseLeave: () => onHover(undefined),
    onFocus: () => onHover(box.id),
    onBlur: () => onHover(undefined),
  };
  const lines = (
    <>
      <strong>
        <TruncatedName text={isCollapsed(box) ? `+ ${title}` : title} />
      </strong>{' '}
      <span>
        <TruncatedName text={subtitle} />
      </span>
    </>
  );
  if (isCollapsed(box)) {
    return (
      <button type="button" {...common} aria-label={`Expand ${title}: ${subtitle}`} onClick={() => expand(box.id)}>
        {lines}
      </button>
    );
  }
  // A disconnected producer links to its records.
  const producedHref = recordsHref(arrows.find(({ from }) => from === box.id)?.edges[0]?.topic ?? '');
  const href = application === undefined ? pathTo('topics', title) : (applicationHref(application) ?? producedHref);
  return (
    <a {...common} href={href} aria-label={`${topic === undefined ? 'Application' : 'Topic'} ${title}, ${subtitle}`}>
      {lines}
    </a>
  );
}

/** The label of an arrow. Its tooltip is the group's status message (`sentence`), if there is one. */
function Label(props: {
  readonly arrow: FlowArrow;
  readonly subgraph: Subgraph;
  readonly layout: Layout;
}): JSX.Element {
  const { arrow, subgraph, layout } = props;
  const { x = 0, y = 0 } = layout.arrows.get(arrow.id) ?? {};
  const [from, target] = [arrow.from, arrow.to].map((id) => subgraph.boxes.filter((box) => box.id === id).map(titleOf));
  const lines = labelOf(arrow.edges);
  const reason = arrow.edges.map(problemOf).find((text) => text !== undefined);
  const action = arrow.edges[0]?.kind === 'write' ? `${from} produces to ${target}` : `${target} consumes ${from}`;
  const lagCount = arrow.edges.filter(({ lag }) => lag !== null).length;
  const sum = lagCount > 1 ? ` (the sum of ${formatCount(lagCount)} lags)` : '';
  const assignments = (arrow.edges.length === 1 ? (arrow.edges[0]?.assignments ?? []) : []).map((own) => own.join(' '));
  const split = assignments.length === 0 ? '' : `, ${assignments.join(' | ')} (partitions by member)`;
  const description = `${action}: ${lines.join(', ')}${split}${sum}${reason ? `; ${reason}` : ''}`;
  return (
    <a
      class={`flow-label ${styleOf(arrow)}`}
      style={{ left: `${x}px`, top: `${y}px` }}
      href={edgesHref(arrow.edges)}
      title={arrow.edges.length === 1 ? (arrow.edges[0]?.verdict?.sentence ?? description) : description}
      aria-label={description}
    >
      {lines.map((line) => (
        <span key={line}>{line} </span>
      ))}
      {assignments.length > 0 && (
        <span class="assignments">
          {assignments.map((text) => (
            <span key={text} class="assignment">
              {text}{' '}
            </span>
          ))}
        </span>
      )}
    </a>
  );
}

/** One connected subgraph. Its boxes and labels are links, whose tab order follows the flow. */
export function SubgraphView({
  subgraph: fullSubgraph,
  availableWidth,
}: {
  readonly subgraph: Subgraph;
  readonly availableWidth: number;
}): JSX.Element {
  const isExpanded = useSignal(false);
  const hoveredId = useSignal<string | undefined>(undefined);
  const subgraph = isExpanded.value ? fullSubgraph : trimSubgraph(fullSubgraph, INITIAL_BOXES);
  const layout = useMemo(() => layOut(subgraph, availableWidth), [layoutKey(subgraph), availableWidth]);
  const { width, height, scale, isVertical } = layout;
  const setHovered = (id: string | undefined): void => {
    hoveredId.value = id;
  };
  const items = [
    ...subgraph.boxes.map((box) => ({
      position: layout.boxes.get(box.id),
      view: <BoxView key={box.id} box={box} arrows={subgraph.arrows} layout={layout} onHover={setHovered} />,
    })),
    ...subgraph.arrows.map((arrow) => ({
      position: layout.arrows.get(arrow.id),
      view: <Label key={arrow.id} arrow={arrow} subgraph={subgraph} layout={layout} />,
    })),
  ];
  const rankOf = ({
    position: { x, y } = { x: 0, y: 0 },
  }: {
    position: { x: number; y: number } | undefined;
  }): number => (isVertical ? y * width + x : x * height + y);
  items.sort((a, b) => rankOf(a) - rankOf(b));
  const showAll = (): void => {
    isExpanded.value = true;
  };
  return (
    <div class="flow-part">
      <div class="flow-frame" style={{ width: `${width * scale}px`, height: `${height * scale}px` }}>
        <div class="flow-sheet" style={{ width: `${width}px`, height: `${height}px`, scale: String(scale) }}>
          <svg width={width} height={height} aria-hidden="true">
            {subgraph.arrows.map((arrow) => {
              const isHovered = hoveredId.value === arrow.from || hoveredId.value === arrow.to;
              return (
                <path
                  key={arrow.id}
                  class={`flow-line ${styleOf(arrow)}${isHovered ? ' pointed' : ''}`}
                  d={layout.arrows.get(arrow.id)?.path}
                  marker-end={`url(#tip-${styleOf(arrow)})`}
                />
              );
            })}
          </svg>
          {items.map(({ view }) => view)}
        </div>
      </div>
      {subgraph !== fullSubgraph && (
        <button type="button" class="quiet" onClick={showAll}>
          Show all {formatCount(fullSubgraph.boxes.length)} topics and applications
        </button>
      )}
    </div>
  );
}
