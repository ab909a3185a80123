/** The labels and link targets of the flow graph's boxes and arrows. */
import { formatCount, pluralize } from '../../../../../common/base/text/counts.ts';
import type { FlowApplication, FlowEdge, FlowTopic } from '../../../flow/api.ts';
import { pathTo } from '../../route.ts';
import { type FlowBox, isSlow } from './graph.ts';

/** The labels of group statuses whose released `kind` is not the usual term. Other kinds are their own label. */
const STATUS_LABELS: Readonly<Record<string, string>> = { standing: 'stalled', held: 'blocked' };

const sum = <T>(items: readonly T[], select: (item: T) => number): number =>
  items.reduce((all, it) => all + select(it), 0);

/** `9,999`, `12k`, `3.4M` */
function compactNumber(value: number): string {
  if (value < 10_000) return formatCount(value < 10 ? value : Math.round(value));
  return value < 999_500 ? `${Math.round(value / 1000)}k` : `${formatCount(value / 1e6)}M`;
}

export const isCollapsed = ({ topics, applications }: FlowBox): boolean => topics.length + applications.length > 1;

export function titleOf(box: FlowBox): string {
  const { topics, applications } = box;
  if (!isCollapsed(box)) return (topics[0] ?? applications[0])?.name ?? '';
  return topics.length > 0 ? pluralize(topics.length, 'topic') : pluralize(applications.length, 'application');
}

function topicSubtitle(
  { offline, recordCount, isEstimate, recordsPerSecond }: FlowTopic,
  hasProducers: boolean,
): string {
  if (offline > 0) return 'offline';
  if (!hasProducers && recordsPerSecond > 0) return `in ${compactNumber(recordsPerSecond)}/s`;
  return `${isEstimate ? '~' : ''}${pluralize(recordCount, 'record', compactNumber)}`;
}

function applicationSubtitle({ name, groups, programs, instanceCount, isConnected }: FlowApplication): string {
  if (instanceCount === 0) return groups.length > 0 ? 'stopped' : 'disconnected';
  if (!isConnected) return pluralize(instanceCount, 'member');
  const program = programs.find((other) => other !== name) ?? 'running';
  return instanceCount > 1 ? pluralize(instanceCount, 'instance') : program;
}

/** The second line of a box. */
export function subtitleOf(box: FlowBox, hasProducers: boolean): string {
  const [topic] = box.topics;
  const [application] = box.applications;
  const all = [...box.topics, ...box.applications];
  if (all.some(({ faults }) => faults.length > 0)) return 'fault injected';
  if (isCollapsed(box)) return `${all[0]?.name}, …`;
  if (application !== undefined) return applicationSubtitle(application);
  return topic === undefined ? '' : topicSubtitle(topic, hasProducers);
}

export function applicationHref({ id, groups, isConnected }: FlowApplication): string | undefined {
  if (isConnected) return `/clients?open=${encodeURIComponent(id)}`;
  return groups[0] === undefined ? undefined : pathTo('groups', groups[0]);
}

export function recordsHref(topic: string): string {
  return `/?q=${encodeURIComponent(`topic:${topic}`)}`;
}

/** The screen that explains the edges of an arrow; the list of topics when they have none in common. */
export function edgesHref(edges: readonly FlowEdge[]): string {
  const [first] = edges;
  if (first === undefined) return '/topics';
  if (edges.some(({ faults }) => faults.length > 0)) return '/faults';
  if (first.group !== null && edges.every(({ group }) => group === first.group)) return pathTo('groups', first.group);
  return edges.every(({ topic }) => topic === first.topic) ? recordsHref(first.topic) : '/topics';
}

export const rateOf = (edges: readonly FlowEdge[]): number => sum(edges, ({ recordsPerSecond }) => recordsPerSecond);

const isMeasuring = (edges: readonly FlowEdge[]): boolean =>
  rateOf(edges) === 0 && edges.some(({ isRateUnknown }) => isRateUnknown);
const rateText = (edges: readonly FlowEdge[]): string =>
  isMeasuring(edges) ? '…' : `${compactNumber(rateOf(edges))}/s`;

/** A group that is only known by its commits may be consuming between two of them, so it is not labelled idle. */
function rateLines(edges: readonly FlowEdge[]): string[] {
  if (rateOf(edges) > 0) return [rateText(edges)];
  if (edges.every(({ group, lag }) => group !== null && lag === null)) return ['unknown'];
  if (edges.some(({ lag }) => (lag ?? 0) > 0)) return [];
  return [isMeasuring(edges) ? '…' : 'idle'];
}

/** The problem of an edge in a few words; undefined when it has none. */
export function problemOf({ stuck, verdict: status, holdsReaders: blocksConsumers }: FlowEdge): string | undefined {
  if (blocksConsumers) return 'open transaction blocks consumers';
  return stuck ?? (status?.kind === 'falling-behind' ? status.label : undefined);
}

/** The one or two lines on an arrow. */
export function labelOf(edges: readonly FlowEdge[]): string[] {
  const lags = edges.flatMap((edge) => edge.lag ?? []);
  const total = `${edges.some(({ isLagEstimate }) => isLagEstimate) ? '~' : ''}${compactNumber(sum(lags, Number))}`;
  const lag = lags.length === 0 ? [] : [`${lags.length > 1 ? 'Σ ' : ''}lag ${total}`];
  if (edges.some(({ holdsReaders: blocksConsumers }) => blocksConsumers)) return ['open', 'transaction'];
  const isBehind = edges.some(isSlow);
  // A consumer without a group has no status, and can only be stalled.
  const kinds = edges.flatMap(({ stuck, verdict: status }) => (stuck === null ? [] : (status?.kind ?? 'standing')));
  const states = new Set(kinds.map((kind) => STATUS_LABELS[kind] ?? kind));
  const problem = states.size > 1 ? 'problems' : [...states][0];
  const first = problem !== undefined ? [problem] : isBehind ? ['falling behind'] : rateLines(edges);
  if (!edges.some(({ faults }) => faults.length > 0)) return [...first, ...lag];
  return problem !== undefined ? [`${problem}, fault`, ...lag] : ['fault', lag[0] ?? rateText(edges)];
}
