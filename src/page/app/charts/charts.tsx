import { useSignal } from '@preact/signals';
import type { JSX, RefObject } from 'preact';
import { useLayoutEffect, useRef } from 'preact/hooks';
import './valid-language.ts';
import uPlot from 'uplot';
import { count, counted } from '../../../base/text/counts.ts';
import { sizeText } from '../../../base/text/sizes.ts';
import type { ChartData, Marker, SeriesName } from '../../charts/api.ts';
import { withEarlier } from '../../charts/with-earlier.ts';
import { request, useAnswer } from '../server.ts';
import { time } from '../times.ts';
import { highestShown, minutesShown, runsOf } from './chart-layout.ts';
import './charts.css';

interface ChartKind {
  readonly title: string;
  /** The first line is solid, the second dashed. */
  readonly lines: readonly (readonly [SeriesName, label: string])[];
  readonly format: (value: number) => string;
  readonly unit: '/s' | '';
}

const KINDS: readonly ChartKind[] = [
  {
    title: 'Records per second',
    lines: [
      ['recordsIn', 'In'],
      ['recordsOut', 'Out'],
    ],
    format: count,
    unit: '/s',
  },
  {
    title: 'Bytes per second',
    lines: [
      ['bytesIn', 'In'],
      ['bytesOut', 'Out'],
    ],
    format: (value) => sizeText(Math.round(value)),
    unit: '/s',
  },
  { title: 'Lag in records', lines: [['lag', 'Lag']], format: count, unit: '' },
];
const UPDATE_MS = 2500;
const HEIGHT_PX = 160;
const MAX_LISTED_MARKS = 30;
/** Markers that are closer than this are merged into one band. */
const BAND_PX = 14;
/** The points that a key moves the readout by. */
const KEY_STEPS: Readonly<Record<string, number>> = {
  ArrowLeft: -1,
  ArrowDown: -1,
  ArrowRight: 1,
  ArrowUp: 1,
  PageDown: -12,
  PageUp: 12,
  Home: Number.NEGATIVE_INFINITY,
  End: Number.POSITIVE_INFINITY,
};

/** The charts whose data is at an API path, with their rebalance and failover markers. */
export function ChartsPanel(props: {
  readonly path: string;
  /** The lag that the rest of the screen shows. The chart ends with it. */
  readonly presentLag?: number | null;
}): JSX.Element {
  const { path, presentLag = null } = props;
  // `useFetch` keeps the first `load` closure for each path, so this variable survives re-renders.
  let seen: ChartData | undefined;
  const load = async (): Promise<ChartData> => {
    seen = withEarlier(await request<ChartData>('GET', path), seen);
    return seen;
  };
  const { value, problem } = useAnswer(path, { load, everyMs: UPDATE_MS });
  const lag = value?.values.lag;
  const charts =
    value && lag?.at(-1) != null && presentLag !== null
      ? { ...value, values: { lag: [...lag.slice(0, -1), presentLag] } }
      : value;
  const marks = charts?.marks ?? [];
  const title = charts?.timesMs.length ? `Last ${minutesOf(charts)} minutes` : 'History';
  const markCounts = (['rebalance', 'failover'] as const).flatMap((kind) => {
    const { length } = marks.filter((mark) => mark.kind === kind);
    return length === 0 ? [] : counted(length, kind);
  });
  return (
    <section class="panel charts" aria-label={title}>
      <h2>{title}</h2>
      <div class="chart-grid">
        {charts &&
          KINDS.map((kind) => ({ ...kind, lines: kind.lines.filter(([name]) => name in charts.values) }))
            .filter(({ lines }) => lines.length > 0)
            .map((kind) => <Chart key={kind.title} kind={kind} charts={charts} />)}
      </div>
      {[...(charts?.notes ?? []), ...(problem === undefined ? [] : [problem])].map((note) => (
        <p key={note} class="faint">
          {note}
        </p>
      ))}
      {marks.length > 0 && (
        <details>
          <summary>Markers: {markCounts.join(', ')}</summary>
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

function valueText(value: number | null | undefined, { format, unit }: ChartKind): string {
  return value == null ? 'unknown' : format(value) + unit;
}

/** The last and the highest value of a line: `0/s, peak 24/s`. */
function summaryOf(values: readonly (number | null)[], kind: ChartKind): string {
  const peak = Math.max(0, ...values.map((value) => value ?? 0));
  return valueText(values.at(-1), kind) + (peak > 0 ? `, peak ${valueText(peak, kind)}` : '');
}

/** The index of the first point that is drawn: there are no values or markers before it. */
function firstShown({ timesMs, values, marks }: ChartData): number {
  const lines = Object.values(values);
  const markMs = marks[0]?.timeMs ?? Number.POSITIVE_INFINITY;
  const first = timesMs.findIndex(
    (_, at) => (timesMs[at + 1] ?? markMs) >= markMs || lines.some((line) => line[at] !== null),
  );
  return Math.max(0, first);
}

function minutesOf(charts: ChartData): number {
  return minutesShown((charts.timesMs.at(-1) ?? 0) - (charts.timesMs[firstShown(charts)] ?? 0));
}

/** The index of the point that is nearest to a time. */
function nearest(timesMs: readonly number[], timeMs: number): number {
  const distances = timesMs.map((ms) => Math.abs(ms - timeMs));
  return distances.indexOf(Math.min(...distances));
}

/** The text for one data point, with the markers at its time. */
function readoutOf(chart: ChartKind, { timesMs, values, marks }: ChartData, at: number): string {
  const numbers = chart.lines.map(([name, label]) => `${label} ${valueText(values[name]?.[at], chart)}`);
  const [fromMs = 0, toMs = Number.POSITIVE_INFINITY] = [
    timesMs[at - 1],
    at + 1 < timesMs.length ? timesMs[at] : undefined,
  ];
  const kinds = new Set(marks.filter(({ timeMs }) => timeMs > fromMs && timeMs <= toMs).map(({ kind }) => kind));
  return `${time(timesMs[at] ?? 0)}: ${[...numbers, ...kinds].join(', ')}`;
}

function Chart({ kind, charts }: { readonly kind: ChartKind; readonly charts: ChartData }): JSX.Element {
  const box = useRef<HTMLDivElement>(null);
  const plot = useRef<uPlot | undefined>(undefined);
  const latest = useRef(charts);
  latest.current = charts;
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
    const from = firstShown(charts);
    const lines = kind.lines.map(([name]) => charts.values[name]?.slice(from) ?? []);
    plot.current?.setData([charts.timesMs.slice(from), ...lines]);
  }, [charts]);
  return (
    <figure>
      <figcaption>
        <strong>{kind.title}</strong>
        {kind.lines.map(([name, label], at) => (
          <span key={name} class={at === 0 ? 'line' : 'line dashed'}>
            {label} {summaryOf(charts.values[name] ?? [], kind)}
          </span>
        ))}
      </figcaption>
      <div class="plot">
        <div ref={box} class="chart" aria-hidden="true" />
        <Readout kind={kind} charts={charts} plot={plot} />
      </div>
    </figure>
  );
}

/** An overlay that shows the values at the point selected with the pointer or the arrow keys. */
function Readout(props: {
  readonly kind: ChartKind;
  readonly charts: ChartData;
  readonly plot: RefObject<uPlot | undefined>;
}): JSX.Element {
  const { kind, charts, plot } = props;
  const { timesMs } = charts;
  const chosenMs = useSignal<number | undefined>(undefined);
  const [first, last] = [firstShown(charts), timesMs.length - 1];
  const at = chosenMs.value === undefined ? last : Math.max(first, nearest(timesMs, chosenMs.value));
  const text = readoutOf(kind, charts, at);
  const chart = plot.current;
  const leftPx = chart ? chart.over.offsetLeft + chart.valToPos(timesMs[at] ?? 0, 'x') : 0;
  const point = ({ clientX }: PointerEvent): void => {
    chosenMs.value = plot.current?.posToVal(clientX - plot.current.over.getBoundingClientRect().left, 'x');
  };
  const forget = (): void => {
    chosenMs.value = undefined;
  };
  return (
    <div
      class="readout"
      role="slider"
      tabIndex={0}
      aria-label={kind.title}
      aria-valuemin={first}
      aria-valuemax={last}
      aria-valuenow={at}
      aria-valuetext={text}
      onPointerMove={point}
      onPointerDown={point}
      onPointerLeave={({ pointerType }) => pointerType === 'mouse' && forget()}
      onBlur={forget}
      onKeyDown={(event) => {
        const step = KEY_STEPS[event.key];
        if (step === undefined || event.altKey) return;
        event.preventDefault();
        chosenMs.value = timesMs[Math.max(first, Math.min(last, at + step))];
      }}
    >
      {chosenMs.value !== undefined && <span class="needle" style={{ left: `${leftPx}px` }} />}
      <span class="words">{text}</span>
    </div>
  );
}

/** The values between two gaps. No line reaches them, so they are drawn as dots. */
function lonePoints({ data }: uPlot, seriesIndex: number): number[] {
  const line = Array.from(data[seriesIndex] ?? []);
  return line.flatMap((value, at) => (value != null && line[at - 1] == null && line[at + 1] == null ? at : []));
}

/** Returns a function that draws a label at the first candidate position where it overlaps no earlier label. */
function labeller({ ctx }: uPlot, y: number): (text: string, ...lefts: ((width: number) => number)[]) => void {
  const taken: (readonly [number, number])[] = [];
  ctx.textAlign = 'left';
  return (text, ...lefts) => {
    const { width } = ctx.measureText(`${text} `);
    const left = lefts
      .map((leftOf) => Math.min(leftOf(width), ctx.canvas.width - width))
      .find((x) => taken.every(([from, to]) => x >= to || x + width <= from));
    if (left === undefined) return;
    taken.push([left, left + width]);
    ctx.fillText(text, left, y);
  };
}

/** A single marker is drawn as a line, and a group of them as a light band with their count. */
function drawMarkers(chart: uPlot, marks: readonly Marker[]): void {
  const { ctx, bbox } = chart;
  const xOf = (timeMs: number): number =>
    Math.round(Math.min(chart.valToPos(timeMs, 'x', true), bbox.left + bbox.width));
  const leftMs = chart.posToVal(0, 'x');
  const shown = marks.filter(({ timeMs }) => timeMs >= leftMs);
  const label = labeller(chart, bbox.top);
  ctx.textBaseline = 'bottom';
  for (const run of runsOf(shown, chart.posToVal(BAND_PX, 'x') - leftMs)) {
    const [from, to] = [xOf(run.fromMs), xOf(run.toMs)];
    ctx.globalAlpha = 0.15;
    ctx.fillRect(from, bbox.top, to - from, bbox.height);
    ctx.globalAlpha = run.kind === 'failover' ? 1 : 0.5;
    ctx.fillRect(from, bbox.top, 1, bbox.height);
    ctx.globalAlpha = 1;
    const text = run.count > 1 ? counted(run.count, run.kind) : run.kind;
    label(
      text,
      (width) => (from + to - width) / 2,
      () => from,
      (width) => from - width,
      () => to,
    );
  }
}

/** Labels each clipped spike with its value, the highest first. */
function drawSpikes(chart: uPlot, format: ChartKind['format']): void {
  const [timesMs, ...lines] = chart.data;
  const top = chart.scales['y']?.max ?? Number.POSITIVE_INFINITY;
  const values = Array.from(timesMs, (_, at) => Math.max(...lines.map((line) => line[at] ?? 0)));
  const peaks = values.flatMap((value, at) =>
    value > top && value >= (values[at - 1] ?? 0) && value > (values[at + 1] ?? 0) ? { value, at } : [],
  );
  const label = labeller(chart, chart.bbox.top + 2);
  chart.ctx.textBaseline = 'top';
  for (const { value, at } of peaks.sort((a, b) => b.value - a.value)) {
    const x = chart.valToPos(timesMs[at] ?? 0, 'x', true);
    label(`↑${format(value)}`, () => x + 5 * uPlot.pxRatio);
  }
}

function optionsOf({ lines, format }: ChartKind, element: HTMLElement, latest: () => ChartData): uPlot.Options {
  // A canvas cannot use CSS variables, so the colours are read from the element's computed style.
  const colour = (name: 'color' | 'outlineColor' | 'borderTopColor') => (): string => getComputedStyle(element)[name];
  const axis = {
    stroke: colour('color'),
    grid: { stroke: colour('borderTopColor'), width: 1 },
    ticks: { show: false },
  };
  const draw = (chart: uPlot): void => {
    chart.ctx.save();
    chart.ctx.fillStyle = colour('color')();
    drawMarkers(chart, latest().marks);
    drawSpikes(chart, format);
    chart.ctx.restore();
  };
  return {
    width: element.clientWidth,
    height: HEIGHT_PX,
    ms: 1,
    padding: [18, 28, 0, 0],
    legend: { show: false },
    cursor: { show: false },
    scales: {
      x: {
        range: ({ data: [timesMs] }) => {
          const lastMs = timesMs[timesMs.length - 1] ?? 0;
          return [lastMs - minutesOf(latest()) * 60_000, lastMs];
        },
      },
      y: { range: ({ data: [, ...values] }) => [0, Math.max(4, highestShown(values) * 1.25)] },
    },
    axes: [
      { ...axis, size: 28, space: 70, values: (_, ticks) => ticks.map((ms) => time(ms)) },
      { ...axis, size: 72, values: (_, ticks) => ticks.map((value) => format(value)) },
    ],
    series: [
      {},
      ...lines.map((_, at) => ({
        stroke: colour(at === 0 ? 'outlineColor' : 'color'),
        width: 2,
        dash: at === 0 ? [] : [6, 4],
        points: { show: false, filter: lonePoints, size: 6 },
      })),
    ],
    hooks: { draw: [draw] },
  };
}
