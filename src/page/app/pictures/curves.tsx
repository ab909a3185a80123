import type { JSX } from 'preact';
import { useLayoutEffect, useRef } from 'preact/hooks';
import uPlot from 'uplot';
import { count } from '../../../base/text/counts.ts';
import { sizeText } from '../../../base/text/sizes.ts';
import type { CurveName, Curves } from '../../curves/api.ts';
import { useAnswer } from '../server.ts';
import { time } from '../times.ts';
import './curves.css';

interface ChartKind {
  readonly title: string;
  /** The first line is solid, the second dashed. */
  readonly lines: readonly (readonly [CurveName, label: string])[];
  readonly format: (value: number) => string;
}

const KINDS: readonly ChartKind[] = [
  {
    title: 'Records per second',
    lines: [
      ['recordsIn', 'in'],
      ['recordsOut', 'out'],
    ],
    format: count,
  },
  {
    title: 'Bytes per second',
    lines: [
      ['bytesIn', 'in'],
      ['bytesOut', 'out'],
    ],
    format: (value) => sizeText(value),
  },
  { title: 'Lag in offsets', lines: [['lag', 'lag']], format: count },
];
const UPDATE_MS = 2500;
const HEIGHT_PX = 160;
const MAX_LISTED_MARKS = 30;
/** A young broker shows at least this many points. */
const MIN_POINTS = 24;

/** The curves at an address, with their marks. */
export function CurvesPanel({ path }: { readonly path: string }): JSX.Element {
  const { value: curves, problem } = useAnswer<Curves>(path, { everyMs: UPDATE_MS });
  const marks = curves?.marks ?? [];
  return (
    <section class="panel curves" aria-label="The last 15 minutes">
      <h2>The last 15 minutes</h2>
      <div class="charts">
        {curves &&
          KINDS.filter(({ lines }) => lines.some(([name]) => name in curves.values)).map((kind) => (
            <Chart key={kind.title} kind={kind} curves={curves} />
          ))}
      </div>
      {[...(curves?.notes ?? []), ...(problem === undefined ? [] : [problem])].map((note) => (
        <p key={note} class="faint">
          {note}
        </p>
      ))}
      {marks.length > 0 && (
        <details>
          <summary>Rebalances (R) and failovers (F): {count(marks.length)}</summary>
          <ul class="events">
            {marks
              .slice(-MAX_LISTED_MARKS)
              .reverse()
              .map(({ timeMs, text }) => (
                <li key={`${timeMs} ${text}`}>
                  <time>{time(timeMs)}</time>
                  {text}
                </li>
              ))}
          </ul>
        </details>
      )}
    </section>
  );
}

/** A curve in words: its last value, its highest, and the time of its last value above zero. */
function summaryOf(
  values: readonly (number | null)[],
  timesMs: readonly number[],
  format: ChartKind['format'],
): string {
  const last = values.at(-1) ?? null;
  const highest = Math.max(0, ...values.map((value) => value ?? 0));
  const lastActive = values.map((value) => (value ?? 0) > 0).lastIndexOf(true);
  const since = last === 0 && lastActive >= 0 ? ` since ${time(timesMs[lastActive] ?? 0)}` : '';
  return `${last === null ? 'unknown' : format(last)}${since}${highest > 0 ? `, at most ${format(highest)}` : ''}`;
}

function Chart({ kind, curves }: { readonly kind: ChartKind; readonly curves: Curves }): JSX.Element {
  const box = useRef<HTMLDivElement>(null);
  const plot = useRef<uPlot | undefined>(undefined);
  const latest = useRef(curves);
  latest.current = curves;
  useLayoutEffect(() => {
    const element = box.current;
    if (element === null) return undefined;
    const chart = new uPlot(
      optionsOf(kind, element, () => latest.current),
      [[], ...kind.lines.map(() => [])],
      element,
    );
    plot.current = chart;
    const observer = new ResizeObserver(() => chart.setSize({ width: element.clientWidth, height: HEIGHT_PX }));
    observer.observe(element);
    return () => {
      observer.disconnect();
      chart.destroy();
    };
  }, []);
  useLayoutEffect(() => {
    const lines = kind.lines.map(([name]) => curves.values[name] ?? []);
    const firstKnown = lines[0]?.findIndex((value) => value !== null) ?? -1;
    const from = Math.min(firstKnown < 0 ? Number.POSITIVE_INFINITY : firstKnown, curves.timesMs.length - MIN_POINTS);
    plot.current?.setData([curves.timesMs.slice(from), ...lines.map((line) => line.slice(from))]);
  }, [curves]);
  return (
    <figure>
      <figcaption>
        {kind.title}
        {kind.lines.map(([name, label], at) => (
          <span key={name} class={at === 0 ? 'line' : 'line dashed'}>
            {label} {summaryOf(curves.values[name] ?? [], curves.timesMs, kind.format)}
          </span>
        ))}
      </figcaption>
      <div ref={box} class="chart" aria-hidden="true" />
    </figure>
  );
}

function optionsOf({ lines, format }: ChartKind, element: HTMLElement, latest: () => Curves): uPlot.Options {
  // A canvas cannot use variables of styles, so the element has the colours in properties.
  const colour = (name: 'color' | 'outlineColor' | 'borderTopColor') => (): string => getComputedStyle(element)[name];
  const axis = {
    stroke: colour('color'),
    grid: { stroke: colour('borderTopColor'), width: 1 },
    ticks: { show: false },
  };
  const drawMarks = (chart: uPlot): void => {
    const { ctx, bbox } = chart;
    ctx.save();
    ctx.fillStyle = colour('color')();
    ctx.textAlign = 'center';
    ctx.textBaseline = 'bottom';
    for (const { timeMs, kind } of latest().marks) {
      const x = Math.min(chart.valToPos(timeMs, 'x', true), bbox.left + bbox.width);
      if (x < bbox.left) continue;
      ctx.fillRect(x, bbox.top, 1, bbox.height);
      ctx.fillText(kind === 'rebalance' ? 'R' : 'F', x, bbox.top);
    }
    ctx.restore();
  };
  return {
    width: element.clientWidth,
    height: HEIGHT_PX,
    ms: 1,
    padding: [18, 28, 0, 0],
    legend: { show: false },
    cursor: { show: false },
    scales: { y: { range: (_chart, _low, high) => [0, Math.max(4, (high ?? 0) * 1.1)] } },
    axes: [
      { ...axis, size: 28, space: 90, values: (_, ticks) => ticks.map((ms) => time(ms)) },
      { ...axis, size: 72, values: (_, ticks) => ticks.map((value) => format(value)) },
    ],
    series: [
      {},
      ...lines.map((_, at) => ({
        stroke: colour(at === 0 ? 'outlineColor' : 'color'),
        width: 2,
        dash: at === 0 ? [] : [6, 4],
        points: { show: false },
      })),
    ],
    hooks: { draw: [drawMarks] },
  };
}
