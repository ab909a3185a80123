/**
 * Builds the flow graph: applies the search, collapses similar boxes, and splits the result into connected subgraphs.
 */
import { getOrInsert } from '../../../../../common/base/get-or-insert.ts';
import { pluralize } from '../../../../../common/base/text/counts.ts';
import type { FlowApplication, FlowEdge, FlowEvent, FlowTopic } from '../../../flow/api.ts';

/** This many topics or applications with the same neighbours become one box. */
const MIN_COLLAPSED = 4;

/** A graph node: a topic, an application, or several of one kind collapsed together. */
export interface FlowBox {
  readonly id: string;
  readonly topics: readonly FlowTopic[];
  readonly applications: readonly FlowApplication[];
  readonly isMatch: boolean;
}

/** The edges from one box to another. */
export interface FlowArrow {
  readonly id: string;
  readonly from: string;
  readonly to: string;
  readonly edges: readonly FlowEdge[];
}

export interface Subgraph {
  readonly boxes: readonly FlowBox[];
  readonly arrows: readonly FlowArrow[];
}

export interface GraphOptions {
  /** The search text in lower case. */
  readonly text: string;
  readonly withInternal: boolean;
  /** The ids of the collapsed boxes that the user has expanded. */
  readonly expandedIds: readonly string[];
}

export interface FlowGraph {
  readonly subgraphs: readonly Subgraph[];
  /** The topics without producers or consumers. */
  readonly unused: readonly FlowTopic[];
}

export const isSlow = ({ verdict: status }: FlowEdge): boolean => status?.kind === 'falling-behind';
export const isUnhealthy = (edge: FlowEdge): boolean => edge.stuck !== null || isSlow(edge) || edge.faults.length > 0;

/** The counts of what a graph shows, such as `2 applications, 3 topics`; undefined when the flow has a problem. */
export function healthySummaryOf({ edges, topics, faults }: FlowEvent, { subgraphs }: FlowGraph): string | undefined {
  if (edges.some(isUnhealthy) || topics.some(({ offline }) => offline > 0) || faults.length > 0) return undefined;
  const boxes = subgraphs.flatMap((subgraph) => subgraph.boxes);
  const countOf = (kind: 'applications' | 'topics'): number => boxes.reduce((sum, box) => sum + box[kind].length, 0);
  return `${pluralize(countOf('applications'), 'application')}, ${pluralize(countOf('topics'), 'topic')}`;
}

/** Counts stuck edges as the doctor counts findings, by severity and each group once: `1 problem, 2 warnings`. */
export function severityCounts(stuck: readonly FlowEdge[]): string {
  return (['problem', 'warning'] as const)
    .flatMap((severity) => {
      const found = stuck.filter(({ verdict: status }) => (status?.severity ?? 'warning') === severity);
      const { size } = new Set(found.map(({ group, application }) => group ?? application));
      return size === 0 ? [] : pluralize(size, severity);
    })
    .join(', ');
}

export function hasProblem({ topics, applications }: FlowBox): boolean {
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

function arrowOf(edge: FlowEdge, boxIds: ReadonlyMap<string, string>): FlowArrow {
  const topic = `topic:${edge.topic}`;
  const application = boxIds.get(edge.application) ?? edge.application;
  const [from, to] = edge.kind === 'write' ? [application, topic] : [topic, application];
  return { id: '', from, to, edges: [edge] };
}

type Neighbours = ReadonlyMap<string, readonly string[]>;

function neighboursBy(arrows: readonly FlowArrow[], ...directions: readonly ('down' | 'up')[]): Neighbours {
  const found = new Map<string, string[]>();
  for (const { from, to } of arrows) {
    if (directions.includes('down')) getOrInsert(found, from, () => []).push(to);
    if (directions.includes('up')) getOrInsert(found, to, () => []).push(from);
  }
  return found;
}

/** The reachable ids in breadth-first order. */
function reachableFrom(starts: readonly string[], neighbours: Neighbours): Set<string> {
  const reached = new Set(starts);
  for (const id of reached) for (const next of neighbours.get(id) ?? []) reached.add(next);
  return reached;
}

function restrictTo(ids: ReadonlySet<string>, { boxes, arrows }: Subgraph): Subgraph {
  return {
    boxes: boxes.filter(({ id }) => ids.has(id)),
    arrows: arrows.filter(({ from, to }) => ids.has(from) && ids.has(to)),
  };
}

/** The flags that decide how a box is styled. */
function stateOf({ topics, applications }: FlowBox): boolean[] {
  return [
    applications.some(({ instanceCount }) => instanceCount > 0),
    topics.some(({ offline }) => offline > 0),
    [...topics, ...applications].some(({ faults }) => faults.length > 0),
  ];
}

/** Collapses the boxes of one kind that have the same neighbours and the same state. */
function collapse(
  { boxes, arrows }: Subgraph,
  kind: 'topics' | 'applications',
  expandedIds: readonly string[],
): Subgraph {
  const signatures = new Map<string, Set<string>>();
  for (const { from, to, edges } of arrows) {
    const reasons = [...new Set(edges.map((edge) => edge.stuck ?? isSlow(edge)))].sort();
    const state = JSON.stringify([reasons, edges.some(({ faults }) => faults.length > 0)]);
    getOrInsert(signatures, from, () => new Set()).add(`to ${to} ${state}`);
    getOrInsert(signatures, to, () => new Set()).add(`from ${from} ${state}`);
  }
  const bySignature = new Map<string, FlowBox[]>();
  for (const box of boxes) {
    const key = JSON.stringify([box.isMatch, stateOf(box), [...(signatures.get(box.id) ?? [])].sort()]);
    getOrInsert(bySignature, box[kind].length > 0 ? key : box.id, () => []).push(box);
  }
  const newIds = new Map<string, string>();
  const collapsed = [...bySignature.values()].flatMap((similar): FlowBox[] => {
    const [first] = similar;
    const id = `fold:${first?.id}`;
    if (first === undefined || similar.length < MIN_COLLAPSED || expandedIds.includes(id)) return similar;
    for (const box of similar) newIds.set(box.id, id);
    const topics = similar.flatMap((box) => box.topics);
    return [{ id, topics, applications: similar.flatMap((box) => box.applications), isMatch: first.isMatch }];
  });
  const joined = new Map<string, FlowArrow & { readonly edges: FlowEdge[] }>();
  for (const arrow of arrows) {
    const [from = '', to = ''] = [arrow.from, arrow.to].map((id) => newIds.get(id) ?? id);
    const id = JSON.stringify([from, to]);
    getOrInsert(joined, id, () => ({ id, from, to, edges: [] })).edges.push(...arrow.edges);
  }
  return { boxes: collapsed.sort((a, b) => (a.id < b.id ? -1 : 1)), arrows: [...joined.values()] };
}

function splitConnected({ boxes, arrows }: Subgraph): Subgraph[] {
  const neighbours = neighboursBy(arrows, 'down', 'up');
  const subgraphByBox = new Map<string, { readonly boxes: FlowBox[]; readonly arrows: FlowArrow[] }>();
  for (const box of boxes) {
    const subgraph = subgraphByBox.get(box.id) ?? { boxes: [], arrows: [] };
    if (subgraph.boxes.length === 0)
      for (const id of reachableFrom([box.id], neighbours)) subgraphByBox.set(id, subgraph);
    subgraph.boxes.push(box);
  }
  for (const arrow of arrows) subgraphByBox.get(arrow.from)?.arrows.push(arrow);
  return [...new Set(subgraphByBox.values())].sort((a, b) => b.boxes.length - a.boxes.length);
}

export function buildFlowGraph(flow: FlowEvent, { text, withInternal, expandedIds }: GraphOptions): FlowGraph {
  const { topics, applications, edges } = flow;
  const matchesSearch = (...names: readonly string[]): boolean =>
    text !== '' && names.some((name) => name.toLowerCase().includes(text));
  const unhealthy = new Set(edges.filter(isUnhealthy).map(({ topic }) => topic));
  const visible = topics.filter(({ name, isInternal }) => withInternal || !isInternal || unhealthy.has(name));
  const names = new Set(visible.map(({ name }) => name));
  const boxIds = boxIdsOf(flow);
  const arrows = edges.filter(({ topic }) => names.has(topic)).map((edge) => arrowOf(edge, boxIds));
  const used = new Set(arrows.flatMap(({ from, to }) => [from, to]));
  const boxes: FlowBox[] = [
    ...visible.map((topic) => ({
      id: `topic:${topic.name}`,
      topics: [topic],
      applications: [],
      isMatch: matchesSearch(topic.name),
    })),
    ...applications.map((application) => {
      const { id, name, groups, clientIds, programs } = application;
      return {
        id,
        topics: [],
        applications: [application],
        isMatch: matchesSearch(name, ...groups, ...clientIds, ...programs),
      };
    }),
  ];
  let graph = restrictTo(used, { boxes, arrows });
  if (text !== '') {
    const matches = graph.boxes.filter(({ isMatch }) => isMatch).map(({ id }) => id);
    const [down = [], up = []] = (['down', 'up'] as const).map((direction) =>
      reachableFrom(matches, neighboursBy(arrows, direction)),
    );
    graph = restrictTo(new Set([...down, ...up]), graph);
  }
  return {
    subgraphs: splitConnected(collapse(collapse(graph, 'topics', expandedIds), 'applications', expandedIds)),
    unused: visible.filter(({ name }) => !used.has(`topic:${name}`) && (text === '' || matchesSearch(name))),
  };
}

/** Trims a large subgraph to the boxes nearest to search matches and problems. */
export function trimSubgraph(subgraph: Subgraph, boxCount: number): Subgraph {
  if (subgraph.boxes.length <= boxCount) return subgraph;
  const starts = [
    ...subgraph.boxes.filter(({ isMatch }) => isMatch).map(({ id }) => id),
    ...subgraph.arrows.filter(({ edges }) => edges.some(isUnhealthy)).flatMap(({ from, to }) => [from, to]),
    ...subgraph.boxes.filter(hasProblem).map(({ id }) => id),
  ];
  const neighbours = neighboursBy(subgraph.arrows, 'down', 'up');
  const reached = reachableFrom(starts.length > 0 ? starts : [subgraph.boxes[0]?.id ?? ''], neighbours);
  const near = new Set([...reached].slice(0, boxCount));
  // Keep hubs, or their neighbours would seem to have no producer or consumer.
  const isHub = (id: string): boolean =>
    (neighbours.get(id) ?? []).filter((other) => near.has(other)).length >= MIN_COLLAPSED;
  return restrictTo(
    new Set([...near, ...[...reached].slice(boxCount).filter(isHub).slice(0, MIN_COLLAPSED)]),
    subgraph,
  );
}
