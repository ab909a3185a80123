/** Goal: the manual names exactly the rules that the doctor has. */
import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { RULES } from '../../src/doctor/rules/index.ts';

/** The names in all table columns of the manual whose title ends with "rule". */
function documentedNames(): string[] {
  const tables = readFileSync('docs/reference/doctor.md', 'utf8').match(/(?:^\|.*\n)+/gm) ?? [];
  return tables.flatMap((table) => {
    const [titles = [], , ...rows] = table.split('\n').map((row) => row.split('|'));
    const column = titles.findIndex((title) => title.trim().endsWith('rule'));
    return rows.flatMap((cells) => cells[column]?.match(/(?<=`)[a-z-]+(?=`)/g) ?? []);
  });
}

test('each rule has a row in the manual, and each row has a rule', () => {
  expect(new Set(documentedNames())).toEqual(new Set(RULES.flatMap(({ names }) => names)));
});

test('no two rules confirm the same state', () => {
  const states = RULES.flatMap(({ healthy }) => healthy ?? []);
  expect(states).toEqual([...new Set(states)]);
});
