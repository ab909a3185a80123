import { useSignal } from '@preact/signals';
import type { JSX, RefObject } from 'preact';
import { useLayoutEffect, useRef } from 'preact/hooks';
import './valid-language.ts';
import uPlot from 'uplot';
import { formatCount, pluralize } from '../../../../common/base/text/counts.ts';
import { sizeText } from '../../../../common/base/text/sizes.ts';
import type { ChartData, ChartMarker, SeriesName } from '../../charts/api.ts';
import { fillChartGaps } from '../../charts/fill-gaps.ts';
import { request, useFetch } from '../server.ts';
import { formatTime, timeOfDay } from '../times.ts';
import { groupMarkers, timeAxisMinutes, yAxisMax } from './chart-layout.ts';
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
    format: formatCount,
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
  { title: 'Lag in records', lines: [['lag', 'Lag']], format: formatCount, unit: '' },
];
const REFRESH_INTERVAL_MS = 2500;
const HEIGHT_PX = 160;
const MAX_LISTED_MARKERS = 30;
/** Markers that are closer than this are merged into one band. */
const BAND_PX = 14;
/** The number of data points by which each key moves the cursor. */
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
  readonly currentLag?: number | null;
  /** Hides the notes about missing history. */
  readonly hidesNotes?: boolean;
}): JSX.Element {
  const { path, currentLag = null, hidesNotes = false } = props;
  // `useFetch` keeps the first `load` closure for each path, so this variable survives re-renders.
  let accumulated: ChartData | undefined;
  const load = async (): Promise<ChartData> => {
    accumulated = fillChartGaps(await request<ChartData>('GET', path), accumulated);
    return accumulated;
  };
  const { value, errorMessage } = useFetch(path, { load, refreshMs: REFRESH_INTERVAL_MS });
  const lag = value?.values.lag;
  const charts =
    value && lag?.at(-1) != null && currentLag !== null
      ? { ...value, values: { lag: [...lag.slice(0, -1), currentLag] } }
      : value;
  const markers = charts?.marks ?? [];
  const title = charts?.timesMs.length ? `Last ${minutesOf(charts)} minutes` : 'History';
  const markerCounts = (['rebalance', 'failover'] as const).flatMap((kind) => {
    const { length } = markers.filter((marker) => marker.kind === kind);
    return length === 0 ? [] : pluralize(length, kind);
  });
  const isEmpty = charts?.timesMs.length === 0;
  const footer = [
    ...(markers.length > 0 ? [`Markers: ${markerCounts.join(', ')}.`] : []),
    ...(isEmpty || hidesNotes ? [] : (charts?.notes ?? [])),
  ];
  return (
    <section class="panel charts" aria-label={title}>
      <h2>{title}</h2>
      <div class="chart-grid">
        {charts &&
          KINDS.map((kind) => ({ ...kind, lines: kind.lines.filter(([name]) => name in charts.values) }))
            .filter(({ lines }) => lines.length > 0)
            .map((kind) => <Chart key={kind.title} kind={kind} charts={charts} />)}
      </div>
      {isEmpty && <p class="faint">{charts.notes.join(' ')}</p>}
      {errorMessage !== undefined && <p class="faint">{errorMessage}</p>}
      {footer.length > 0 && (
        <details>
          <summary>{footer.join(' ')}</summary>
          <ul class="events">
            {markers
              .slice(-MAX_LISTED_MARKERS)
              .reverse()
              .map(({ timeMs, text }) => (
                <li key={`${timeMs} ${text}`}>
                  <time>{formatTime(timeMs)}</time>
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
function firstVisibleIndex({ timesMs, values, marks: markers }: ChartData): number {
  const lines = Object.values(values);
  const firstMarkerMs = markers[0]?.timeMs ?? Number.POSITIVE_INFINITY;
  const first = timesMs.findIndex(
    (_, index) => (timesMs[index + 1] ?? firstMarkerMs) >= firstMarkerMs || lines.some((line) => line[index] !== null),
  );
  return Math.max(0, first);
}

function minutesOf(charts: ChartData): number {
  return timeAxisMinutes((charts.timesMs.at(-1) ?? 0) - (charts.timesMs[firstVisibleIndex(charts)] ?? 0));
}

/** The index of the point that is nearest to a time. */
function nearest(timesMs: readonly number[], timeMs: number): number {
  const distances = timesMs.map((ms) => Math.abs(ms - timeMs));
  return distances.indexOf(Math.min(...distances));
}

/** The text for one data point, with the markers at its time. */
function tooltipText(chart: ChartKind, { timesMs, values, marks: markers }: ChartData, index: number): string {
  const numbers = chart.lines.map(([name, label]) => `${label} ${valueText(values[name]?.[index], chart)}`);
  const [fromMs = 0, toMs = Number.POSITIVE_INFINITY] = [
    timesMs[index - 1],
    index + 1 < timesMs.length ? timesMs[index] : undefined,
  ];
  const kinds = new Set(markers.filter(({ timeMs }) => timeMs > fromMs && timeMs <= toMs).map(({ kind }) => kind));
  return `${formatTime(timesMs[index] ?? 0)}: ${[...numbers, ...kinds].join(', ')}`;
}

function Chart({ kind, charts }: { readonly kind: ChartKind; readonly charts: ChartData }): JSX.Element {
  const container = useRef<HTMLDivElement>(null);
  const plot = useRef<uPlot | undefined>(undefined);
  const latest = useRef(charts);
  latest.current = charts;
  useLayoutEffect(() => {
    const element = container.current;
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
    const from = firstVisibleIndex(charts);
    const lines = kind.lines.map(([name]) => charts.values[name]?.slice(from) ?? []);
    plot.current?.setData([charts.timesMs.slice(from), ...lines]);
  }, [charts]);
  return (
    <figure>
      <figcaption>
        <strong>{kind.title}</strong>
        {kind.lines.map(([name, label], index) => (
          <span key={name} class={index === 0 ? 'line' : 'line dashed'}>
            {label} {summaryOf(charts.values[name] ?? [], kind)}
          </span>
        ))}
      </figcaption>
      <div class="plot">
        <div ref={container} class="chart" aria-hidden="true" />
        <CursorOverlay kind={kind} charts={charts} plot={plot} />
      </div>
    </figure>
  );
}

/** An overlay that shows the values at the point selected with the pointer or the arrow keys. */
function CursorOverlay(props: {
  readonly kind: ChartKind;
  readonly charts: ChartData;
  readonly plot: RefObject<uPlot | undefined>;
}): JSX.Element {
  const { kind, charts, plot } = props;
  const { timesMs } = charts;
  const cursorMs = useSignal<number | undefined>(undefined);
  const [first, last] = [firstVisibleIndex(charts), timesMs.length - 1];
  const index = cursorMs.value === undefined ? last : Math.max(first, nearest(timesMs, cursorMs.value));
  const text = tooltipText(kind, charts, index);
  const chart = plot.current;
  const leftPx = chart ? chart.over.offsetLeft + chart.valToPos(timesMs[index] ?? 0, 'x') : 0;
  const moveCursor = ({ clientX }: PointerEvent): void => {
    cursorMs.value = plot.current?.posToVal(clientX - plot.current.over.getBoundingClientRect().left, 'x');
  };
  const clearCursor = (): void => {
    cursorMs.value = undefined;
  };
  return (
    <div
      class="readout"
      role="slider"
      tabIndex={0}
      aria-label={kind.title}
      aria-valuemin={first}
      aria-valuemax={last}
      aria-valuenow={index}
      aria-valuetext={text}
      onPointerMove={moveCursor}
      onPointerDown={moveCursor}
      onPointerLeave={({ pointerType }) => pointerType === 'mouse' && clearCursor()}
      onBlur={clearCursor}
      onKeyDown={(event) => {
        const step = KEY_STEPS[event.key];
        if (step === undefined || event.altKey) return;
        event.preventDefault();
        cursorMs.value = timesMs[Math.max(first, Math.min(last, index + step))];
      }}
    >
      {cursorMs.value !== undefined && <span class="needle" style={{ left: `${leftPx}px` }} />}
      <span class="words">{text}</span>
    </div>
  );
}

/** The values between two gaps. No line reaches them, so they are drawn as dots. */
function isolatedPoints({ data }: uPlot, seriesIndex: number): number[] {
  const line = Array.from(data[seriesIndex] ?? []);
  return line.flatMap((value, index) =>
    value != null && line[index - 1] == null && line[index + 1] == null ? index : [],
  );
}

/** Returns a function that draws a label at the first candidate position where it overlaps no earlier label, nor the y axis. */
function createLabelPlacer(
  { ctx, bbox }: uPlot,
  y: number,
): (text: string, ...lefts: ((width: number) => number)[]) => void {
  const occupied: (readonly [number, number])[] = [];
  const gap = 12 * uPlot.pxRatio;
  ctx.textAlign = 'left';
  return (text, ...lefts) => {
    const { width } = ctx.measureText(text);
    const left = lefts
      .map((leftOf) => Math.max(bbox.left, Math.min(leftOf(width), ctx.canvas.width - width)))
      .find((x) => occupied.every(([from, to]) => x >= to || x + width <= from));
    if (left === undefined) return;
    occupied.push([left - gap, left + width + gap]);
    ctx.fillText(text, left, y);
  };
}

/** A single marker is drawn as a line, and a group of them as a light band with their count. */
function drawMarkers(chart: uPlot, markers: readonly ChartMarker[]): void {
  const { ctx, bbox } = chart;
  const xOf = (timeMs: number): number =>
    Math.round(Math.min(chart.valToPos(timeMs, 'x', true), bbox.left + bbox.width));
  const leftMs = chart.posToVal(0, 'x');
  const visibleMarkers = markers.filter(({ timeMs }) => timeMs >= leftMs);
  const label = createLabelPlacer(chart, bbox.top);
  ctx.textBaseline = 'bottom';
  for (const group of groupMarkers(visibleMarkers, chart.posToVal(BAND_PX, 'x') - leftMs)) {
    const [from, to] = [xOf(group.fromMs), xOf(group.toMs)];
    ctx.globalAlpha = 0.15;
    ctx.fillRect(from, bbox.top, to - from, bbox.height);
    ctx.globalAlpha = group.kind === 'failover' ? 1 : 0.5;
    ctx.fillRect(from, bbox.top, 1, bbox.height);
    ctx.globalAlpha = 1;
    const text = group.count > 1 ? pluralize(group.count, group.kind) : group.kind;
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
  const values = Array.from(timesMs, (_, index) => Math.max(...lines.map((line) => line[index] ?? 0)));
  const peaks = values.flatMap((value, index) =>
    value > top && value >= (values[index - 1] ?? 0) && value > (values[index + 1] ?? 0) ? { value, at: index } : [],
  );
  const label = createLabelPlacer(chart, chart.bbox.top + 2);
  chart.ctx.textBaseline = 'top';
  for (const { value, at: index } of peaks.sort((a, b) => b.value - a.value)) {
    const x = chart.valToPos(timesMs[index] ?? 0, 'x', true);
    label(`↑${format(value)}`, () => x + 5 * uPlot.pxRatio);
  }
}

/** The width for the longest label. uPlot first asks without labels. */
function yAxisWidth(_: uPlot, labels: readonly string[] | null): number {
  return 8 * Math.max(4, ...(labels ?? []).map(({ length }) => length)) + 8;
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
      y: { range: ({ data: [, ...values] }) => [0, Math.max(4, yAxisMax(values) * 1.25)] },
    },
    axes: [
      { ...axis, size: 28, gap: 10, space: 70, values: (_, ticks) => ticks.map((ms) => timeOfDay(new Date(ms))) },
      { ...axis, size: yAxisWidth, values: (_, ticks) => ticks.map((value) => format(value)) },
    ],
    series: [
      {},
      ...lines.map((_, index) => ({
        stroke: colour(index === 0 ? 'outlineColor' : 'color'),
        width: 2,
        dash: index === 0 ? [] : [6, 4],
        points: { show: false, filter: isolatedPoints, size: 6 },
      })),
    ],
    hooks: { draw: [draw] },
  };
}
