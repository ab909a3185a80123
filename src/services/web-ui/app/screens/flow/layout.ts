/**
 * Lays out the boxes and arrows of one subgraph. Only names and edges affect the layout, so changing numbers move
 * nothing.
 */
import { type EdgeLabel, Graph, type GraphLabel, layout, type NodeLabel, type Point } from '@dagrejs/dagre';
import type { FlowBox, Subgraph } from './graph.ts';
import { isCollapsed, titleOf } from './labels.ts';

/** The same as in flow.css. */
const BOX_HEIGHT = 46;
const MIN_BOX_WIDTH = 112;
const MAX_BOX_WIDTH = 260;
const TITLE_FONT = '600 14px system-ui, sans-serif';
const LABEL = { width: 100, height: 48, labelpos: 'c' } as const;
/** The space before and after a label. A long chain tries TIGHT_GAP before it switches to a vertical layout. */
const GAP = 32;
const TIGHT_GAP = 20;
/** A graph that would have to shrink more is laid out vertically, or scrolls. */
const MIN_SCALE = 0.8;

export interface Layout {
  readonly width: number;
  readonly height: number;
  readonly scale: number;
  /** True when the flow runs from top to bottom. */
  readonly isVertical: boolean;
  /** The centre and the width of each box. */
  readonly boxes: ReadonlyMap<string, Point & { readonly width: number }>;
  /** The centre of each arrow's label, and its line. */
  readonly arrows: ReadonlyMap<string, Point & { readonly path: string }>;
}

type Direction = 'LR' | 'TB';

/** A line through points that leaves and reaches each of them in the direction of the flow. */
function curve(points: readonly Point[], direction: Direction): string {
  const steps = points.map(({ x, y }, i) => {
    const last = points[i - 1];
    if (last === undefined) return `M${x},${y}`;
    const [midX, midY] = [(last.x + x) / 2, (last.y + y) / 2];
    return direction === 'LR'
      ? `C${midX},${last.y} ${midX},${y} ${x},${y}`
      : `C${last.x},${midY} ${x},${midY} ${x},${y}`;
  });
  return steps.join('');
}

/** The point on the side of a box that faces another point. A back edge is offset from the middle. */
function anchorPoint(
  { x = 0, y = 0, width }: NodeLabel,
  other: Point,
  direction: Direction,
  isBackEdge: boolean,
): Point {
  if (direction === 'LR') {
    return { x: x + (Math.sign(other.x - x) * width) / 2, y: y + (isBackEdge ? Math.sign(other.y - y) * 12 : 0) };
  }
  return { x: x + (isBackEdge ? Math.sign(other.x - x) * 24 : 0), y: y + (Math.sign(other.y - y) * BOX_HEIGHT) / 2 };
}

const canvasContext = document.createElement('canvas').getContext('2d');

function widthOf(box: FlowBox): number {
  if (canvasContext === null) return MAX_BOX_WIDTH;
  canvasContext.font = TITLE_FONT;
  // A collapsed box has a plus before its title, and a name below it.
  const width = Math.ceil(canvasContext.measureText(titleOf(box)).width) + (isCollapsed(box) ? 76 : 28);
  return Math.min(MAX_BOX_WIDTH, Math.max(MIN_BOX_WIDTH, width));
}

function runDagre({ boxes, arrows }: Subgraph, direction: Direction, ranksep = GAP): Omit<Layout, 'scale'> {
  const graph = new Graph<GraphLabel, NodeLabel, EdgeLabel>();
  graph.setGraph({ rankdir: direction, nodesep: 14, edgesep: 8, ranksep, marginx: 4, marginy: 4 });
  // User-chosen names are unsafe as keys for dagre, which keeps nodes in plain objects.
  const keys = new Map(boxes.map(({ id }, i) => [id, `n${i}`]));
  const keyOf = (id: string): string => keys.get(id) ?? '';
  for (const box of boxes) {
    graph.setNode(keyOf(box.id), { width: widthOf(box), height: BOX_HEIGHT });
  }
  for (const { from, to } of arrows) graph.setEdge(keyOf(from), keyOf(to), { ...LABEL });
  layout(graph);
  const lines = arrows.map(({ id, from, to }) => {
    const { x = 0, y = 0, points = [] } = graph.edge(keyOf(from), keyOf(to));
    const [start, end] = [graph.node(keyOf(from)), graph.node(keyOf(to))];
    const axis = direction === 'LR' ? 'x' : 'y';
    const isBackEdge = (end[axis] ?? 0) < (start[axis] ?? 0);
    // The line runs straight below its label.
    const half = ((direction === 'LR' ? LABEL.width : LABEL.height) / 2 - 6) * (isBackEdge ? -1 : 1);
    const inner = points
      .slice(1, -1)
      .flatMap((point) => [-half, half].map((by) => ({ ...point, [axis]: point[axis] + by })));
    const first = anchorPoint(start, inner[0] ?? { x, y }, direction, isBackEdge);
    const last = anchorPoint(end, inner.at(-1) ?? { x, y }, direction, isBackEdge);
    const beforeTip = { ...last, [axis]: last[axis] - (isBackEdge ? -8 : 8) };
    return [id, { x, y, path: `${curve([first, ...inner, beforeTip], direction)}L${last.x},${last.y}` }] as const;
  });
  const placed = boxes.map(({ id }) => {
    const { x = 0, y = 0, width } = graph.node(keyOf(id));
    return [id, { x, y, width }] as const;
  });
  const { width = 0, height = 0 } = graph.graph();
  return { width, height, isVertical: direction === 'TB', boxes: new Map(placed), arrows: new Map(lines) };
}

/** A memoization key that changes exactly when a subgraph needs a new layout. */
export function layoutKey({ boxes, arrows }: Subgraph): string {
  return JSON.stringify([boxes.map((box) => [box.id, titleOf(box)]), arrows.map(({ id }) => id).sort()]);
}

/** Lays out from left to right. A tall subgraph gets wider gaps if there is space, because steep lines overlap. */
function layOutHorizontally(subgraph: Subgraph, availableWidth: number): Omit<Layout, 'scale'> {
  const initial = runDagre(subgraph, 'LR');
  if (initial.width * MIN_SCALE > availableWidth) return runDagre(subgraph, 'LR', TIGHT_GAP);
  const columnCount = new Set([...initial.boxes.values()].map(({ x }) => x)).size;
  const gap = Math.floor(
    Math.min(initial.height / 2 - 2 * BOX_HEIGHT, GAP + (availableWidth - initial.width) / columnCount),
  );
  return gap > GAP ? runDagre(subgraph, 'LR', gap) : initial;
}

export function layOut(subgraph: Subgraph, availableWidth: number): Layout {
  const horizontal = layOutHorizontally(subgraph, availableWidth);
  const vertical = horizontal.width * MIN_SCALE > availableWidth ? runDagre(subgraph, 'TB') : horizontal;
  const best = vertical.width < horizontal.width ? vertical : horizontal;
  return { ...best, scale: Math.max(MIN_SCALE, Math.min(1, availableWidth / best.width)) };
}
