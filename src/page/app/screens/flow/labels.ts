/** The labels and link targets of the flow graph's boxes and arrows. */
import { count, counted } from '../../../../base/text/counts.ts';
import type { FlowApplication, FlowEdge, FlowTopic } from '../../../flow/api.ts';
import { to } from '../../route.ts';
import type { Box } from './drawing.ts';

/** The statuses whose label does not begin with their `kind`. */
const STATUS_LABELS: Readonly<Record<string, string>> = { standing: 'stalled', held: 'blocked' };

const sum = <T>(items: readonly T[], of: (item: T) => number): number => items.reduce((all, it) => all + of(it), 0);

/** `9,999`, `12k`, `3.4M` */
function short(value: number): string {
  if (value < 10_000) return count(value < 10 ? value : Math.round(value));
  return value < 999_500 ? `${Math.round(value / 1000)}k` : `${count(value / 1e6)}M`;
}

export const isFolded = ({ topics, applications }: Box): boolean => topics.length + applications.length > 1;

export function titleOf(box: Box): string {
  const { topics, applications } = box;
  if (!isFolded(box)) return (topics[0] ?? applications[0])?.name ?? '';
  return topics.length > 0 ? counted(topics.length, 'topic') : counted(applications.length, 'application');
}

function topicNote({ offline, recordCount, isEstimate, recordsPerSecond }: FlowTopic, hasProducers: boolean): string {
  if (offline > 0) return 'offline';
  if (!hasProducers && recordsPerSecond > 0) return `in ${short(recordsPerSecond)}/s`;
  return `${isEstimate ? '~' : ''}${counted(recordCount, 'record', short)}`;
}

function applicationNote({ name, groups, programs, instanceCount, isConnected }: FlowApplication): string {
  if (instanceCount === 0) return groups.length > 0 ? 'stopped' : 'disconnected';
  if (!isConnected) return counted(instanceCount, 'member');
  const program = programs.find((other) => other !== name) ?? 'running';
  return instanceCount > 1 ? counted(instanceCount, 'instance') : program;
}

/** The second line of a box. */
export function noteOf(box: Box, hasProducers: boolean): string {
  const [topic] = box.topics;
  const [application] = box.applications;
  const all = [...box.topics, ...box.applications];
  if (all.some(({ faults }) => faults.length > 0)) return 'fault injected';
  if (isFolded(box)) return `${all[0]?.name}, …`;
  if (application !== undefined) return applicationNote(application);
  return topic === undefined ? '' : topicNote(topic, hasProducers);
}

export function applicationHref({ id, groups, isConnected }: FlowApplication): string | undefined {
  if (isConnected) return `/clients?open=${encodeURIComponent(id)}`;
  return groups[0] === undefined ? undefined : to('groups', groups[0]);
}

export function recordsHref(topic: string): string {
  return `/?q=${encodeURIComponent(`topic:${topic}`)}`;
}

/** The screen that explains the edges of an arrow; the list of topics when they have none in common. */
export function edgesHref(edges: readonly FlowEdge[]): string {
  const [first] = edges;
  if (first === undefined) return '/topics';
  if (edges.some(({ faults }) => faults.length > 0)) return '/faults';
  if (first.group !== null && edges.every(({ group }) => group === first.group)) return to('groups', first.group);
  return edges.every(({ topic }) => topic === first.topic) ? recordsHref(first.topic) : '/topics';
}

export const rateOf = (edges: readonly FlowEdge[]): number => sum(edges, ({ recordsPerSecond }) => recordsPerSecond);

const isMeasuring = (edges: readonly FlowEdge[]): boolean =>
  rateOf(edges) === 0 && edges.some(({ isRateUnknown }) => isRateUnknown);
const rateText = (edges: readonly FlowEdge[]): string => (isMeasuring(edges) ? '…' : `${short(rateOf(edges))}/s`);

/** A group that is only known by its commits may be consuming between two of them, so it is not labelled idle. */
function rateLines(edges: readonly FlowEdge[]): string[] {
  if (rateOf(edges) > 0) return [rateText(edges)];
  if (edges.every(({ group, lag }) => group !== null && lag === null)) return ['unknown'];
  if (edges.some(({ lag }) => (lag ?? 0) > 0)) return [];
  return [isMeasuring(edges) ? '…' : 'idle'];
}

/** The problem of an edge in a few words; undefined when it has none. */
export function problemOf({ stuck, verdict, holdsReaders }: FlowEdge): string | undefined {
  if (holdsReaders) return 'open transaction blocks consumers';
  return stuck ?? (verdict?.kind === 'falling-behind' ? verdict.label : undefined);
}

/** The one or two lines on an arrow. */
export function labelOf(edges: readonly FlowEdge[]): string[] {
  const lags = edges.flatMap((edge) => edge.lag ?? []);
  const total = `${edges.some(({ isLagEstimate }) => isLagEstimate) ? '~' : ''}${short(sum(lags, Number))}`;
  const lag = lags.length === 0 ? [] : [`${lags.length > 1 ? 'Σ ' : ''}lag ${total}`];
  if (edges.some(({ holdsReaders }) => holdsReaders)) return ['open', 'transaction'];
  const isBehind = edges.some(({ verdict }) => verdict?.kind === 'falling-behind');
  // A consumer without a group has no status, and can only be stalled.
  const kinds = edges.flatMap(({ stuck, verdict }) => (stuck === null ? [] : (verdict?.kind ?? 'standing')));
  const states = new Set(kinds.map((kind) => STATUS_LABELS[kind] ?? kind));
  const problem = states.size > 1 ? 'problems' : [...states][0];
  const first = problem !== undefined ? [problem] : isBehind ? ['falling behind'] : rateLines(edges);
  if (!edges.some(({ faults }) => faults.length > 0)) return [...first, ...lag];
  return problem !== undefined ? [`${problem}, fault`, ...lag] : ['fault', lag[0] ?? rateText(edges)];
}
