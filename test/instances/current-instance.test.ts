/** Goal: the current instance, its reason and its doubt follow the manual's rules. */
import { expect, test } from 'vitest';
import { actionFor, type Candidate, currentInstance } from '../../src/instances/current-instance.ts';

const up = (name: string, sinceMs: number, fields: Partial<Candidate> = {}) =>
  ({ name, portClaim: 'none', sinceMs, startedAtMs: sinceMs, ...fields }) as const;
const died = (name: string, atMs: number, hasDefaultPort = false) => ({ name, hasDied: true, hasDefaultPort, atMs });
const stopped = (name: string, atMs: number, hasDefaultPort = false) => ({
  ...died(name, atMs, hasDefaultPort),
  hasDied: false,
});
const [LISTENS, KEEPS, PROJECT] = [{ portClaim: 'listens' }, { portClaim: 'keeps' }, { portClaim: 'project' }] as const;

test('a name comes before the selection, and that before all that run', () => {
  const facts = { selected: 'shop', candidates: [up('a', 1, LISTENS)], down: [died('b', 2, true)] };
  expect(currentInstance({ ...facts, named: 'crm' })).toEqual({ reason: 'named', name: 'crm' });
  expect(currentInstance({ ...facts, named: undefined })).toEqual({ reason: 'selected', name: 'shop' });
  expect(currentInstance({ candidates: [], down: facts.down })).toBeUndefined();
});

// The actions are those of a deletion on a terminal and in a script, and then those of a stop.
test.for([
  [[up('a', 5)], [], 'a only', 'use use use use'],
  [[up('a', 5), up('b', 6)], [], 'b newest', 'ask use ask refuse'],
  [[up('a', 5, LISTENS), up('b', 6)], [], 'a port', 'ask use ask refuse'],
  [[up('a', 5, LISTENS), up('b', 6, KEEPS)], [], 'a port', 'ask use ask refuse'],
  [[up('a', 5, KEEPS), up('b', 4)], [], 'a port', 'ask use ask refuse'],
  [[up('a', 5, KEEPS), up('b', 6)], [], 'a port, order b', 'ask refuse ask refuse'],
  [[up('a', 5, PROJECT), up('b', 6)], [], 'a port, order b', 'ask refuse ask refuse'],
  [[up('a', 5, { startedAtMs: 7 }), up('b', 6)], [], 'b newest, order a', 'ask refuse ask refuse'],
  [[up('a', 5), up('b', 6, { startedAtMs: 7 })], [], 'b newest', 'ask use ask refuse'],
  [[up('a', 5), up('b', 6, { startedAtMs: 5 })], [], 'b newest', 'ask use ask refuse'],
  [[up('a', 5), up('b', 6, { startedAtMs: undefined })], [], 'b newest, order a', 'ask refuse ask refuse'],
  [[up('a', 5, LISTENS), up('b', 6, { startedAtMs: 7 })], [], 'a port', 'ask use ask refuse'],
  [[up('a', 5)], [died('x', 1, true)], 'a only, died x', 'ask refuse ask use'],
  [[up('a', 5)], [died('x', 6)], 'a only, died x', 'ask refuse ask use'],
  [[up('a', 5, { startedAtMs: 7 })], [died('x', 6)], 'a only, died x', 'ask refuse ask use'],
  [[up('a', 5)], [died('x', 4)], 'a only', 'use use use use'],
  [[up('a', 5)], [died('x', 6), died('y', 1, true)], 'a only, died y', 'ask refuse ask use'],
  [[up('a', 5, LISTENS)], [died('x', 6, true)], 'a only', 'use use use use'],
  [[up('a', 5, KEEPS)], [died('x', 6), died('y', 1, true), stopped('z', 6, true)], 'a only', 'use use use use'],
  [[up('a', 5)], [stopped('x', 6, true)], 'a only, stopped x', 'ask use use use'],
  [[up('a', 5)], [stopped('x', 4, true)], 'a only', 'use use use use'],
  [[up('a', 5, { startedAtMs: 7 })], [stopped('x', 6, true)], 'a only', 'use use use use'],
  [[up('a', 5)], [stopped('x', 6)], 'a only', 'use use use use'],
  [[up('a', 5)], [stopped('x', 7, true), died('y', 6)], 'a only, died y', 'ask refuse ask use'],
  [[up('a', 5, { startedAtMs: 7 }), up('b', 6)], [stopped('x', 8, true)], 'b newest, order a', 'ask refuse ask refuse'],
] as const)('%j beside %j: %s', ([candidates, down, expected, actions]) => {
  const choice =
    currentInstance<ReturnType<typeof up>, ReturnType<typeof died>>({ candidates, down }) ?? expect.unreachable();
  const { instance, reason, doubt } = choice;
  expect(`${instance.name} ${reason}${doubt ? `, ${doubt.kind} ${doubt.rival.name}` : ''}`).toBe(expected);
  const effects = ['delete', 'stop'] as const;
  expect(effects.flatMap((effect) => [true, false].map((canAsk) => actionFor(choice, effect, canAsk))).join(' ')).toBe(
    actions,
  );
});
