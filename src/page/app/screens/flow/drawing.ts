/**
 * Builds the flow graph: applies the search, collapses similar boxes, and splits the result into connected subgraphs.
 */
import { getOrInsert } from '../../../../base/get-or-insert.ts';
import { counted } from '../../../../base/text/counts.ts';
import type { FlowApplication, FlowEdge, FlowEvent, FlowTopic } from '../../../flow/api.ts';

/** This many topics or applications with the same neighbours become one box. */
const MIN_FOLDED = 4;

/** A graph node: a topic, an application, or several of one kind collapsed together. */
export interface Box {
  readonly id: string;
  readonly topics: readonly FlowTopic[];
  readonly applications: readonly FlowApplication[];
  readonly isMatch: boolean;
}

/** The edges from one box to another. */
export interface Arrow {
  readonly id: string;
  readonly from: string;
  readonly to: string;
  readonly edges: readonly FlowEdge[];
}

export interface Part {
  readonly boxes: readonly Box[];
  readonly arrows: readonly Arrow[];
}

export interface View {
  /** The search text in lower case. */
  readonly text: string;
  readonly withInternal: boolean;
  /** The ids of the collapsed boxes that the user has expanded. */
  readonly opened: readonly string[];
}

export interface Drawing {
  readonly parts: readonly Part[];
  /** The topics without producers or consumers. */
  readonly unused: readonly FlowTopic[];
}

export const isUnhealthy = ({ stuck, faults }: FlowEdge): boolean => stuck !== null || faults.length > 0;

/** Counts stuck edges as the doctor counts findings, by severity and each group once: `1 problem, 2 warnings`. */
export function severityCounts(stuck: readonly FlowEdge[]): string {
  return (['problem', 'warning'] as const)
    .flatMap((severity) => {
      const found = stuck.filter(({ verdict }) => (verdict?.severity ?? 'warning') === severity);
      const { size } = new Set(found.map(({ group, application }) => group ?? application));
      return size === 0 ? [] : counted(size, severity);
    })
    .join(', ');
}

export function hasProblem({ topics, applications }: Box): boolean {
  return (
    topics.some(({ offline }) => offline > 0) || [...topics, ...applications].some(({ faults }) => faults.length > 0)
  );
}

/** The box id of each application. Identical disconnected ones share a box, unless they both produce and consume. */
function boxIdsOf({ applications, edges }: FlowEvent): Map<string, string> {
  const kinds = new Map<string, Set<FlowEdge['kind']>>();
  for (const { application, kind } of edges) getOrInsert(kinds, application, () => new Set()).add(kind);
  const firstIds = new Map<string, string>();
  return new Map(
    applications.map(({ id, name, clientIds, groups, instanceCount, faults }) => {
      const [kind, otherKind] = kinds.get(id) ?? [];
      if (instanceCount > 0 || groups.length > 0 || otherKind !== undefined) return [id, id];
      return [id, getOrInsert(firstIds, JSON.stringify([name, clientIds, kind, faults]), () => id)];
    }),
  );
}

function arrowOf(edge: FlowEdge, boxIds: ReadonlyMap<string, string>): Arrow {
  const topic = `topic:${edge.topic}`;
  const application = boxIds.get(edge.application) ?? edge.application;
  const [from, to] = edge.kind === 'write' ? [application, topic] : [topic, application];
  return { id: '', from, to, edges: [edge] };
}

type Neighbours = ReadonlyMap<string, readonly string[]>;

function neighboursBy(arrows: readonly Arrow[], ...ways: readonly ('down' | 'up')[]): Neighbours {
  const found = new Map<string, string[]>();
  for (const { from, to } of arrows) {
    if (ways.includes('down')) getOrInsert(found, from, () => []).push(to);
    if (ways.includes('up')) getOrInsert(found, to, () => []).push(from);
  }
  return found;
}

/** The reachable ids in breadth-first order. */
function reach(starts: readonly string[], neighbours: Neighbours): Set<string> {
  const reached = new Set(starts);
  for (const id of reached) for (const next of neighbours.get(id) ?? []) reached.add(next);
  return reached;
}

function only(ids: ReadonlySet<string>, { boxes, arrows }: Part): Part {
  return {
    boxes: boxes.filter(({ id }) => ids.has(id)),
    arrows: arrows.filter(({ from, to }) => ids.has(from) && ids.has(to)),
  };
}

/** The flags that decide how a box is styled. */
function stateOf({ topics, applications }: Box): boolean[] {
  return [
    applications.some(({ instanceCount }) => instanceCount > 0),
    topics.some(({ offline }) => offline > 0),
    [...topics, ...applications].some(({ faults }) => faults.length > 0),
  ];
}

/** Collapses the boxes of one kind that have the same neighbours and the same state. */
function fold({ boxes, arrows }: Part, kind: 'topics' | 'applications', opened: readonly string[]): Part {
  const marks = new Map<string, Set<string>>();
  for (const { from, to, edges } of arrows) {
    const reasons = [...new Set(edges.map(({ stuck, verdict }) => stuck ?? verdict?.kind === 'falling-behind'))].sort();
    const state = JSON.stringify([reasons, edges.some(({ faults }) => faults.length > 0)]);
    getOrInsert(marks, from, () => new Set()).add(`to ${to} ${state}`);
    getOrInsert(marks, to, () => new Set()).add(`from ${from} ${state}`);
  }
  const alike = new Map<string, Box[]>();
  for (const box of boxes) {
    const key = JSON.stringify([box.isMatch, stateOf(box), [...(marks.get(box.id) ?? [])].sort()]);
    getOrInsert(alike, box[kind].length > 0 ? key : box.id, () => []).push(box);
  }
  const newIds = new Map<string, string>();
  const folded = [...alike.values()].flatMap((same): Box[] => {
    const [first] = same;
    const id = `fold:${first?.id}`;
    if (first === undefined || same.length < MIN_FOLDED || opened.includes(id)) return same;
    for (const box of same) newIds.set(box.id, id);
    const topics = same.flatMap((box) => box.topics);
    return [{ id, topics, applications: same.flatMap((box) => box.applications), isMatch: first.isMatch }];
  });
  const joined = new Map<string, Arrow & { readonly edges: FlowEdge[] }>();
  for (const arrow of arrows) {
    const [from = '', to = ''] = [arrow.from, arrow.to].map((id) => newIds.get(id) ?? id);
    const id = JSON.stringify([from, to]);
    getOrInsert(joined, id, () => ({ id, from, to, edges: [] })).edges.push(...arrow.edges);
  }
  return { boxes: folded.sort((a, b) => (a.id < b.id ? -1 : 1)), arrows: [...joined.values()] };
}

function divide({ boxes, arrows }: Part): Part[] {
  const neighbours = neighboursBy(arrows, 'down', 'up');
  const partOf = new Map<string, { readonly boxes: Box[]; readonly arrows: Arrow[] }>();
  for (const box of boxes) {
    const part = partOf.get(box.id) ?? { boxes: [], arrows: [] };
    if (part.boxes.length === 0) for (const id of reach([box.id], neighbours)) partOf.set(id, part);
    part.boxes.push(box);
  }
  for (const arrow of arrows) partOf.get(arrow.from)?.arrows.push(arrow);
  return [...new Set(partOf.values())].sort((a, b) => b.boxes.length - a.boxes.length);
}

export function drawingOf(flow: FlowEvent, { text, withInternal, opened }: View): Drawing {
  const { topics, applications, edges } = flow;
  const fits = (...names: readonly string[]): boolean =>
    text !== '' && names.some((name) => name.toLowerCase().includes(text));
  const unhealthy = new Set(edges.filter(isUnhealthy).map(({ topic }) => topic));
  const visible = topics.filter(({ name, isInternal }) => withInternal || !isInternal || unhealthy.has(name));
  const names = new Set(visible.map(({ name }) => name));
  const boxIds = boxIdsOf(flow);
  const arrows = edges.filter(({ topic }) => names.has(topic)).map((edge) => arrowOf(edge, boxIds));
  const used = new Set(arrows.flatMap(({ from, to }) => [from, to]));
  const boxes: Box[] = [
    ...visible.map((topic) => ({
      id: `topic:${topic.name}`,
      topics: [topic],
      applications: [],
      isMatch: fits(topic.name),
    })),
    ...applications.map((application) => {
      const { id, name, groups, clientIds, programs } = application;
      return { id, topics: [], applications: [application], isMatch: fits(name, ...groups, ...clientIds, ...programs) };
    }),
  ];
  let whole = only(used, { boxes, arrows });
  if (text !== '') {
    const matches = whole.boxes.filter(({ isMatch }) => isMatch).map(({ id }) => id);
    const [down = [], up = []] = (['down', 'up'] as const).map((way) => reach(matches, neighboursBy(arrows, way)));
    whole = only(new Set([...down, ...up]), whole);
  }
  return {
    parts: divide(fold(fold(whole, 'topics', opened), 'applications', opened)),
    unused: visible.filter(({ name }) => !used.has(`topic:${name}`) && (text === '' || fits(name))),
  };
}

/** Trims a large subgraph to the boxes nearest to search matches and problems. */
export function nearest(part: Part, boxCount: number): Part {
  if (part.boxes.length <= boxCount) return part;
  const starts = [
    ...part.boxes.filter(({ isMatch }) => isMatch).map(({ id }) => id),
    ...part.arrows.filter(({ edges }) => edges.some(isUnhealthy)).flatMap(({ from, to }) => [from, to]),
    ...part.boxes.filter(hasProblem).map(({ id }) => id),
  ];
  const neighbours = neighboursBy(part.arrows, 'down', 'up');
  const reached = reach(starts.length > 0 ? starts : [part.boxes[0]?.id ?? ''], neighbours);
  const near = new Set([...reached].slice(0, boxCount));
  // Keep hubs, or their neighbours would seem to have no producer or consumer.
  const isHub = (id: string): boolean =>
    (neighbours.get(id) ?? []).filter((other) => near.has(other)).length >= MIN_FOLDED;
  return only(new Set([...near, ...[...reached].slice(boxCount).filter(isHub).slice(0, MIN_FOLDED)]), part);
}
