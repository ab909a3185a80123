/** Goal: the picture of the flow folds only boxes that would look the same, and its summary agrees with it and with the doctor. */
import { expect, test } from 'vitest';
import {
  buildFlowGraph,
  healthySummaryOf,
  severityCounts,
} from '../../../../src/services/web-ui/app/screens/flow/graph.ts';
import type { FlowEdge, FlowEvent } from '../../../../src/services/web-ui/flow/api.ts';

/** The names in each box of applications that all read one topic. */
function boxesOf(readers: readonly (readonly [instanceCount: number, stuck: string | null])[]): string[] {
  const common = { recordsPerSecond: 0, faults: [] };
  const flow: FlowEvent = {
    topics: [{ ...common, name: 'orders', partitionCount: 1, recordCount: 9, offline: 0, isInternal: false }],
    applications: readers.map(([instanceCount], at) => {
      const names = { id: `group:${at}`, name: String(at), groups: [], clientIds: [], programs: [] };
      return { ...names, instanceCount, isConnected: instanceCount > 0, faults: [] };
    }),
    edges: readers.map(([, stuck], at) => {
      return { ...common, kind: 'read', application: `group:${at}`, topic: 'orders', group: String(at), lag: 9, stuck };
    }),
    faults: [],
    silentBrokers: [],
    isOutdated: false,
  };
  const [part] = buildFlowGraph(flow, { text: '', withInternal: false, expandedIds: [] }).subgraphs;
  return (part?.boxes ?? []).flatMap(({ applications }) => applications.map(({ name }) => name).join('') || []);
}

test.each([
  ['a running application and ended ones', [1, null], [0, null]],
  ['applications that are stuck for different reasons', [1, 'one reason'], [1, 'another']],
] as const)('%s stay apart', (_, first, other) => {
  expect(boxesOf([first, other, other, other, other])).toEqual(['1234', '0']);
});

const EDGE = { recordsPerSecond: 0, faults: [], group: null, lag: null, stuck: null };

test('disconnected producers with one name share a box, but not with a running one, another name or a consumer', () => {
  const runs = [
    ['tool', 0, 'write'],
    ['tool', 0, 'write'],
    ['tool', 1, 'write'],
    ['shop', 0, 'write'],
    ['tool', 0, 'read'],
  ] as const;
  const topic = { partitionCount: 1, recordCount: 9, recordsPerSecond: 0, offline: 0, isInternal: false, faults: [] };
  const application = { groups: [], clientIds: [], programs: [], isConnected: false, faults: [] };
  const flow: FlowEvent = {
    topics: runs.map((_, at) => ({ ...topic, name: `t${at}` })),
    applications: runs.map(([name, instanceCount], at) => ({ ...application, id: `a${at}`, name, instanceCount })),
    edges: runs.map(([, , kind], at) => ({ ...EDGE, kind, application: `a${at}`, topic: `t${at}` })),
    faults: [],
    silentBrokers: [],
    isOutdated: false,
  };
  const { subgraphs } = buildFlowGraph(flow, { text: '', withInternal: false, expandedIds: [] });
  expect(subgraphs.map(({ boxes }) => boxes.map(({ id }) => id).join(' '))).toEqual([
    'a0 topic:t0 topic:t1',
    'a2 topic:t2',
    'a3 topic:t3',
    'a4 topic:t4',
  ]);
});

test('stuck groups are counted once each, by severity', () => {
  const edge = (group: string, topic: string, severity: 'problem' | 'warning'): FlowEdge => {
    const verdict = { kind: 'stopped', severity, label: '', sentence: '', lagMs: null } as const;
    return { ...EDGE, kind: 'read', application: group, group, topic, verdict };
  };
  const stuck = [edge('a', 'x', 'warning'), edge('a', 'y', 'warning'), edge('b', 'x', 'warning')];
  expect(severityCounts(stuck)).toBe('2 warnings');
  expect(severityCounts([...stuck, edge('c', 'x', 'problem')])).toBe('1 problem, 2 warnings');
});

const TOPIC = { partitionCount: 1, recordCount: 9, recordsPerSecond: 0, offline: 0, isInternal: false, faults: [] };

/** An application reads `orders` and an internal topic, and two runs of a tool have written to `orders`. */
function summarize(internalEdge: Partial<FlowEdge>, changes: Partial<FlowEvent> = {}, text = '') {
  const application = { groups: [], clientIds: [], programs: [], isConnected: false, instanceCount: 0, faults: [] };
  const flow: FlowEvent = {
    topics: ['orders', 'state'].map((name) => ({ ...TOPIC, name, isInternal: name === 'state' })),
    applications: ['shop', 'tool1', 'tool2'].map((id) => ({ ...application, id, name: id.slice(0, 4) })),
    edges: [
      { ...EDGE, kind: 'read', application: 'shop', topic: 'orders' },
      { ...EDGE, kind: 'read', application: 'shop', topic: 'state', ...internalEdge },
      { ...EDGE, kind: 'write', application: 'tool1', topic: 'orders' },
      { ...EDGE, kind: 'write', application: 'tool2', topic: 'orders' },
    ],
    ...{ faults: [], silentBrokers: [], isOutdated: false, ...changes },
  };
  const graph = buildFlowGraph(flow, { text, withInternal: false, expandedIds: [] });
  const topics = graph.subgraphs.flatMap(({ boxes }) => boxes.flatMap((box) => box.topics.map(({ name }) => name)));
  return { summary: healthySummaryOf(flow, graph), topics };
}

test('the summary counts what the graph shows', () => {
  expect(summarize({})).toEqual({ summary: '2 applications, 1 topic', topics: ['orders'] });
  expect(summarize({}, {}, 'nothing').summary).toMatch(/^0 applications, 0 topics/);
});

test.each<[string, Partial<FlowEdge>]>([
  ['stalled', { stuck: 'stalled' }],
  ['falling behind', { verdict: { kind: 'falling-behind', severity: 'warning', label: '', sentence: '', lagMs: 0 } }],
])('a consumer that is %s is in the graph, and the summary does not deny it', (_, edge) => {
  expect(summarize(edge)).toEqual({ summary: undefined, topics: ['orders', 'state'] });
});

test('the summary denies no offline partition or fault', () => {
  expect(summarize({}, { topics: [{ ...TOPIC, name: 'orders', offline: 1 }] }).summary).toBeUndefined();
  expect(summarize({}, { faults: [{ id: 1, description: 'delay Fetch' }] }).summary).toBeUndefined();
});
