/** Goal: every partition and every member is served, the load is even, and few partitions move. */
import { expect, test } from 'vitest';
import { seededRandom } from '../../../../src/common/base/random.ts';
import type { PartitionsByTopicId } from '../../../../src/server/group-coordinator/modern/partitions.ts';
import {
  assignSimple,
  validateShareAssignors,
} from '../../../../src/server/group-coordinator/share/simple-assignor.ts';
import { seedOf } from '../../../support/seeds.ts';

type Targets = ReadonlyMap<string, PartitionsByTopicId>;

const range = (length: number): number[] => Array.from({ length }, (_, i) => i);

function assign(
  members: number[],
  counts: number[],
  old: Targets = new Map(),
  topicsOf = (_member: number) => range(counts.length),
): Targets {
  const changed = assignSimple(
    members.map((member) => ({
      memberId: String(member),
      topicIds: new Set(topicsOf(member).map(String)),
      current: old.get(String(member)) ?? new Map(),
    })),
    new Map(counts.map((count, topic) => [String(topic), new Set(range(count))])),
  );
  return new Map(members.map(String).map((id) => [id, changed.get(id) ?? old.get(id) ?? new Map()]));
}

function names(targets: Targets): string[][] {
  return [...targets.values()].map((target) =>
    [...target].flatMap(([topic, partitions]) => [...partitions].map((index) => `${topic}-${index}`)),
  );
}

test('after any change of the members, loads differ by at most one and partitions are shared evenly', () => {
  const random = seededRandom(seedOf(1));
  for (let count = 1; count <= 20; count++) {
    let targets: Targets = new Map();
    for (let round = 0; round < 40; round++) {
      const members = range(1 + random.int(30)).filter((member) => member === 0 || random.int(4) > 0);
      targets = assign(members, [count >> 1, count - (count >> 1)], targets);
      const loads = names(targets).map(({ length }) => length);
      expect(Math.min(...loads)).toBeGreaterThanOrEqual(Math.max(1, Math.max(...loads) - 1));
      const all = names(targets).flat();
      const shares = [...new Set(all)].map((name) => all.filter((other) => other === name).length);
      expect(shares).toEqual(range(count).map(() => Math.ceil(members.length / count)));
    }
  }
});

test('the hundredth member on 300 partitions gets three of them, and no other partition moves', () => {
  const before = assign(range(99), [300]);
  const old = names(before);
  const gained = names(assign(range(100), [300], before)).map(
    (now, i) => now.filter((name) => !old[i]?.includes(name)).length,
  );
  expect(gained).toEqual([...range(99).map(() => 0), 3]);
});

test('with different subscriptions, each topic is divided among its own subscribers', () => {
  const targets = assign(range(3), [2, 1], new Map(), (member) => [[0], [0, 1], [1]][member] ?? []);
  expect(names(targets)).toEqual([['0-0'], ['0-1', '1-0'], ['1-0']]);
});

test('a member loses a topic that it has left, and one that is deleted', () => {
  const before = assign(range(2), [2, 2]);
  expect(names(assign(range(2), [2, 2], before, (member) => [member])).join(' ')).toBe('0-0,0-1 1-1,1-0');
  expect(names(assign(range(2), [2], before, () => [0, 1])).join(' ')).toBe('0-0 0-1');
});

test('an assignor that needs a JVM is rejected', () => {
  expect(() => validateShareAssignors(['com.example.Mine'])).toThrow('can only name simple');
});
