/** Goal: a button that takes away the majority of the controllers warns first, and only then. */
import { expect, test } from 'vitest';
import type { NodeSummary } from '../../../src/services/web-ui/api.ts';
import { disabledReason, quorumLossWarning } from '../../../src/services/web-ui/app/screens/cluster/majority.ts';

type State = 'running' | 'paused' | 'stopped';

function nodesWith(states: readonly State[], cutOff?: number): NodeSummary[] {
  const ids = states.map((_, i) => i + 1);
  return states.map((state, i) => ({
    id: i + 1,
    address: '',
    rack: null,
    isBroker: true,
    isController: true,
    isActiveController: i === 0,
    state: 'running',
    partitionsLed: 0,
    partitionsFollowed: 0,
    partitionsOutOfSync: 0,
    process: { state, cutOffFrom: cutOff === i + 1 ? ids.filter((id) => id !== cutOff) : cutOff ? [cutOff] : [] },
    page: null,
  }));
}

test('taking down the last controller that the majority needs gets a warning', () => {
  const nodes = nodesWith(['running', 'running', 'stopped']);
  expect(quorumLossWarning(nodes, 2, 'kill')).toBe(
    'The quorum is lost: 1 of 3 voters left, 2 required. Topics, leaders and configs cannot change, and the web UI may be stale. To recover, press Start, or run ottla start NAME.',
  );
  expect(quorumLossWarning(nodes, 2, 'cut')).toContain('press Heal');
  expect(quorumLossWarning(nodesWith(['running', 'running', 'running'], 3), 1, 'pause')).toContain('press Resume');
});

test('the last running voter cannot be taken down, and a single node cannot be isolated', () => {
  const nodes = nodesWith(['running', 'paused', 'stopped']);
  for (const action of ['kill', 'stop', 'pause'] as const)
    expect(disabledReason(nodes, 1, action)).toContain('last running quorum voter');
  expect(disabledReason(nodes, 2, 'kill')).toBeUndefined();
  expect(disabledReason(nodes, 3, 'start')).toBeUndefined();
  expect(disabledReason(nodesWith(['running', 'running', 'stopped']), 1, 'kill')).toBeUndefined();
  expect(disabledReason(nodesWith(['running']), 1, 'cut')).toBe('The cluster has no other node.');
});

test('no warning when enough controllers are left, none leads already, or the node comes back', () => {
  expect(quorumLossWarning(nodesWith(['running', 'running', 'running']), 1, 'kill')).toBeUndefined();
  expect(quorumLossWarning(nodesWith(['running', 'stopped', 'stopped']), 1, 'kill')).toBeUndefined();
  expect(quorumLossWarning(nodesWith(['running', 'running', 'paused']), 3, 'kill')).toBeUndefined();
  expect(quorumLossWarning(nodesWith(['running', 'running', 'stopped']), 3, 'start')).toBeUndefined();
  const brokers = nodesWith(['running', 'running', 'stopped']).map((node) => ({ ...node, isController: node.id < 2 }));
  expect(quorumLossWarning(brokers, 2, 'kill')).toBeUndefined();
});
