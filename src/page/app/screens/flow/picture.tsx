import { useSignal } from '@preact/signals';
import type { JSX } from 'preact';
import { useMemo } from 'preact/hooks';
import { count } from '../../../../base/text/counts.ts';
import { Name } from '../../parts/name.tsx';
import { go, to } from '../../route.ts';
import { type Arrow, type Box, hasProblem, nearest, type Part } from './drawing.ts';
import {
  applicationHref,
  edgesHref,
  isFolded,
  labelOf,
  noteOf,
  problemOf,
  rateOf,
  recordsHref,
  titleOf,
} from './labels.ts';
import { type Layout, layOut, shapeOf } from './layout.ts';

/** A larger subgraph shows only this many boxes at first. */
const FIRST_BOXES = 40;
const LOOKS = ['idle', 'busy', 'fault', 'stuck'] as const;

function lookOf({ edges }: Arrow): (typeof LOOKS)[number] {
  if (edges.some(({ stuck, holdsReaders }) => stuck !== null || holdsReaders)) return 'stuck';
  if (edges.some(({ faults }) => faults.length > 0)) return 'fault';
  return rateOf(edges) > 0 ? 'busy' : 'idle';
}

/** The SVG marker definitions that all arrows share. */
export function ArrowTips(): JSX.Element {
  return (
    <svg class="unseen" aria-hidden="true">
      {LOOKS.map((look) => (
        <marker
          key={look}
          id={`tip-${look}`}
          class={`flow-tip ${look}`}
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

function unfold(id: string): void {
  const next = new URL(location.href);
  next.searchParams.append('open', id);
  go(next.href, true);
  // The button is gone, so the focus goes to the first of its boxes.
  const selector = `[data-box="${CSS.escape(id.slice('fold:'.length))}"]`;
  requestAnimationFrame(() => document.querySelector<HTMLElement>(selector)?.focus());
}

function BoxView(props: {
  readonly box: Box;
  readonly arrows: readonly Arrow[];
  readonly layout: Layout;
  readonly onPoint: (id: string | undefined) => void;
}): JSX.Element {
  const { box, arrows, layout, onPoint } = props;
  const { x = 0, y = 0, width = 0 } = layout.boxes.get(box.id) ?? {};
  const [topic] = box.topics;
  const [application] = box.applications;
  const title = titleOf(box);
  const note = noteOf(
    box,
    arrows.some((arrow) => arrow.to === box.id),
  );
  const looks = [
    topic === undefined ? 'application' : 'topic',
    isFolded(box) && 'folded',
    box.isMatch && 'match',
    hasProblem(box) && 'problem',
    application !== undefined && box.applications.every(({ instanceCount }) => instanceCount === 0) && 'ended',
  ];
  const common = {
    class: `flow-box ${looks.filter(Boolean).join(' ')}`,
    style: { left: `${x - width / 2}px`, top: `${y}px`, width: `${width}px` },
    title: [title, note, ...(isFolded(box) ? [] : (application?.clientIds ?? []))].join('\n'),
    'data-box': box.id,
    onMouseEnter: () => onPoint(box.id),
    onMouseLeave: () => onPoint(undefined),
    onFocus: () => onPoint(box.id),
    onBlur: () => onPoint(undefined),
  };
  const lines = (
    <>
      <strong>
        <Name text={isFolded(box) ? `+ ${title}` : title} />
      </strong>{' '}
      <span>
        <Name text={note} />
      </span>
    </>
  );
  if (isFolded(box)) {
    return (
      <button type="button" {...common} aria-label={`Expand ${title}: ${note}`} onClick={() => unfold(box.id)}>
        {lines}
      </button>
    );
  }
  // A disconnected producer links to its records.
  const written = recordsHref(arrows.find(({ from }) => from === box.id)?.edges[0]?.topic ?? '');
  const href = application === undefined ? to('topics', title) : (applicationHref(application) ?? written);
  return (
    <a {...common} href={href} aria-label={`${topic === undefined ? 'Application' : 'Topic'} ${title}, ${note}`}>
      {lines}
    </a>
  );
}

function Label(props: { readonly arrow: Arrow; readonly part: Part; readonly layout: Layout }): JSX.Element {
  const { arrow, part, layout } = props;
  const { x = 0, y = 0 } = layout.arrows.get(arrow.id) ?? {};
  const [from, target] = [arrow.from, arrow.to].map((id) => part.boxes.filter((box) => box.id === id).map(titleOf));
  const lines = labelOf(arrow.edges);
  const reason = arrow.edges.map(problemOf).find((text) => text !== undefined);
  const action = arrow.edges[0]?.kind === 'write' ? `${from} produces to ${target}` : `${target} consumes ${from}`;
  const lagCount = arrow.edges.filter(({ lag }) => lag !== null).length;
  const sum = lagCount > 1 ? ` (the sum of ${count(lagCount)} lags)` : '';
  const sentence = `${action}: ${lines.join(', ')}${sum}${reason ? `; ${reason}` : ''}`;
  return (
    <a
      class={`flow-label ${lookOf(arrow)}`}
      style={{ left: `${x}px`, top: `${y}px` }}
      href={edgesHref(arrow.edges)}
      title={arrow.edges.length === 1 ? (arrow.edges[0]?.verdict?.sentence ?? sentence) : sentence}
      aria-label={sentence}
    >
      {lines.map((line) => (
        <span key={line}>{line} </span>
      ))}
    </a>
  );
}

/** One connected subgraph. Its boxes and labels are links, whose tab order follows the flow. */
export function Picture({ part: whole, roomWidth }: { readonly part: Part; readonly roomWidth: number }): JSX.Element {
  const isWhole = useSignal(false);
  const pointed = useSignal<string | undefined>(undefined);
  const part = isWhole.value ? whole : nearest(whole, FIRST_BOXES);
  const layout = useMemo(() => layOut(part, roomWidth), [shapeOf(part), roomWidth]);
  const { width, height, scale, isDown } = layout;
  const point = (id: string | undefined): void => {
    pointed.value = id;
  };
  const items = [
    ...part.boxes.map((box) => ({
      at: layout.boxes.get(box.id),
      view: <BoxView key={box.id} box={box} arrows={part.arrows} layout={layout} onPoint={point} />,
    })),
    ...part.arrows.map((arrow) => ({
      at: layout.arrows.get(arrow.id),
      view: <Label key={arrow.id} arrow={arrow} part={part} layout={layout} />,
    })),
  ];
  const rankOf = ({ at: { x, y } = { x: 0, y: 0 } }: { at: { x: number; y: number } | undefined }): number =>
    isDown ? y * width + x : x * height + y;
  items.sort((a, b) => rankOf(a) - rankOf(b));
  const showAll = (): void => {
    isWhole.value = true;
  };
  return (
    <div class="flow-part">
      <div class="flow-frame" style={{ width: `${width * scale}px`, height: `${height * scale}px` }}>
        <div class="flow-sheet" style={{ width: `${width}px`, height: `${height}px`, scale: String(scale) }}>
          <svg width={width} height={height} aria-hidden="true">
            {part.arrows.map((arrow) => {
              const isPointed = pointed.value === arrow.from || pointed.value === arrow.to;
              return (
                <path
                  key={arrow.id}
                  class={`flow-line ${lookOf(arrow)}${isPointed ? ' pointed' : ''}`}
                  d={layout.arrows.get(arrow.id)?.path}
                  marker-end={`url(#tip-${lookOf(arrow)})`}
                />
              );
            })}
          </svg>
          {items.map(({ view }) => view)}
        </div>
      </div>
      {part !== whole && (
        <button type="button" class="quiet" onClick={showAll}>
          Show all {count(whole.boxes.length)} topics and applications
        </button>
      )}
    </div>
  );
}
