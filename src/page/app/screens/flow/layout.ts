/**
 * Lays out the boxes and arrows of one subgraph. Only names and edges affect the layout, so changing numbers move
 * nothing.
 */
import { type EdgeLabel, Graph, type GraphLabel, layout, type NodeLabel, type Point } from '@dagrejs/dagre';
import type { Box, Part } from './drawing.ts';
import { isFolded, titleOf } from './labels.ts';

/** The same as in flow.css. */
const BOX_HEIGHT = 46;
const MIN_BOX_WIDTH = 112;
const MAX_BOX_WIDTH = 260;
const TITLE_FONT = '600 14px system-ui, sans-serif';
const LABEL = { width: 70, height: 32, labelpos: 'c' } as const;
/** The space before and after a label. A long chain tries TIGHT_GAP before it switches to a vertical layout. */
const GAP = 44;
const TIGHT_GAP = 20;
/** A graph that would have to shrink more is laid out vertically, or scrolls. */
const MIN_SCALE = 0.8;

export interface Layout {
  readonly width: number;
  readonly height: number;
  readonly scale: number;
  /** True when the flow runs from top to bottom. */
  readonly isDown: boolean;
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
function sideOf({ x = 0, y = 0, width }: NodeLabel, other: Point, direction: Direction, isBack: boolean): Point {
  if (direction === 'LR') {
    return { x: x + (Math.sign(other.x - x) * width) / 2, y: y + (isBack ? Math.sign(other.y - y) * 12 : 0) };
  }
  return { x: x + (isBack ? Math.sign(other.x - x) * 24 : 0), y: y + (Math.sign(other.y - y) * BOX_HEIGHT) / 2 };
}

const pen = document.createElement('canvas').getContext('2d');

function widthOf(box: Box): number {
  if (pen === null) return MAX_BOX_WIDTH;
  pen.font = TITLE_FONT;
  // A collapsed box has a plus before its title, and a name below it.
  const width = Math.ceil(pen.measureText(titleOf(box)).width) + (isFolded(box) ? 76 : 28);
  return Math.min(MAX_BOX_WIDTH, Math.max(MIN_BOX_WIDTH, width));
}

function place({ boxes, arrows }: Part, direction: Direction, ranksep = GAP): Omit<Layout, 'scale'> {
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
    const along = direction === 'LR' ? 'x' : 'y';
    const isBack = (end[along] ?? 0) < (start[along] ?? 0);
    // The line runs straight below its label.
    const half = ((direction === 'LR' ? LABEL.width : LABEL.height) / 2 - 6) * (isBack ? -1 : 1);
    const inner = points
      .slice(1, -1)
      .flatMap((point) => [-half, half].map((by) => ({ ...point, [along]: point[along] + by })));
    const first = sideOf(start, inner[0] ?? { x, y }, direction, isBack);
    const last = sideOf(end, inner.at(-1) ?? { x, y }, direction, isBack);
    const beforeTip = { ...last, [along]: last[along] - (isBack ? -8 : 8) };
    return [id, { x, y, path: `${curve([first, ...inner, beforeTip], direction)}L${last.x},${last.y}` }] as const;
  });
  const placed = boxes.map(({ id }) => {
    const { x = 0, y = 0, width } = graph.node(keyOf(id));
    return [id, { x, y, width }] as const;
  });
  const { width = 0, height = 0 } = graph.graph();
  return { width, height, isDown: direction === 'TB', boxes: new Map(placed), arrows: new Map(lines) };
}

/** A memoization key that changes exactly when a subgraph needs a new layout. */
export function shapeOf({ boxes, arrows }: Part): string {
  return JSON.stringify([boxes.map((box) => [box.id, titleOf(box)]), arrows.map(({ id }) => id).sort()]);
}

/** Lays out from left to right. A tall subgraph gets wider gaps if there is space, because steep lines overlap. */
function placeAcross(part: Part, roomWidth: number): Omit<Layout, 'scale'> {
  const usual = place(part, 'LR');
  if (usual.width * MIN_SCALE > roomWidth) return place(part, 'LR', TIGHT_GAP);
  const columnCount = new Set([...usual.boxes.values()].map(({ x }) => x)).size;
  const gap = Math.floor(Math.min(usual.height / 2 - 2 * BOX_HEIGHT, GAP + (roomWidth - usual.width) / columnCount));
  return gap > GAP ? place(part, 'LR', gap) : usual;
}

export function layOut(part: Part, roomWidth: number): Layout {
  const across = placeAcross(part, roomWidth);
  const down = across.width * MIN_SCALE > roomWidth ? place(part, 'TB') : across;
  const best = down.width < across.width ? down : across;
  return { ...best, scale: Math.max(MIN_SCALE, Math.min(1, roomWidth / best.width)) };
}
