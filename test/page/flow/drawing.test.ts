/** Goal: the picture of the flow folds only boxes that would look the same. */
import { expect, test } from 'vitest';
import { drawingOf } from '../../../src/page/app/screens/flow/drawing.ts';
import type { FlowEvent } from '../../../src/page/flow/api.ts';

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
  const [part] = drawingOf(flow, { text: '', withInternal: false, opened: [] }).parts;
  return (part?.boxes ?? []).flatMap(({ applications }) => applications.map(({ name }) => name).join('') || []);
}

test.each([
  ['a running application and ended ones', [1, null], [0, null]],
  ['applications that are stuck for different reasons', [1, 'one reason'], [1, 'another']],
] as const)('%s stay apart', (_, first, other) => {
  expect(boxesOf([first, other, other, other, other])).toEqual(['1234', '0']);
});
