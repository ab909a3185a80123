/** Goal: the soak fails when enough seeds have missed a named branch. */
import { expect, test } from 'vitest';
import { BranchTally, MIN_SEEDS, rareBranchNames } from './rare-branches.ts';

const outputOf = (seeds: number, names: string[]): string =>
  `progress\n${JSON.stringify({ seeds, branches: Object.fromEntries(names.map((name) => [name, 1])) })}\nsummary\n`;

test('each branch has its own name', () => {
  const names = rareBranchNames();
  expect(names).toContain('a start completes an interrupted swap');
  expect(new Set(names).size).toBe(names.length);
});

test('a branch counts as missed after enough seeds, until any job reaches it', () => {
  const [missed = '', ...others] = rareBranchNames();
  const tally = new BranchTally();
  tally.add(outputOf(MIN_SEEDS - 1, others));
  tally.add('a job that was stopped');
  expect(tally.failures()).toEqual([]);
  tally.add(outputOf(1, []));
  expect(tally.failures()).toEqual([
    `FAILED: none of ${MIN_SEEDS} simulation seeds has reached the branch "${missed}"`,
  ]);
  tally.add(outputOf(1, [missed]));
  expect(tally.failures()).toEqual([]);
});
