import { resolve } from 'node:path';
import { repository } from '../test/support/processes.ts';
import { median, type Row } from './support.ts';

const against = process.env['BENCH_AGAINST'];
/** Another built clone of ottla, such as the last release. The usage text in main.ts lists the groups that compare with it. */
export const OTHER_CLONE = against ? resolve(against) : undefined;

/** Measures this clone and the other one in pairs, in changing order. The first pair only fills the caches of compiled code. */
export async function againstOtherClone(
  otherClone: string,
  runs: number,
  row: Pick<Row, 'name' | 'unit'>,
  measure: (clone: string) => Promise<number>,
): Promise<Row[]> {
  const own: number[] = [];
  const other: number[] = [];
  const sides = [
    { clone: repository, values: own },
    { clone: otherClone, values: other },
  ];
  for (let i = 0; i <= runs; i++) {
    for (const { clone, values } of sides.reverse()) {
      const value = await measure(clone);
      if (i > 0) values.push(value);
    }
  }
  return pairedRows(row, own, other);
}

/** The rows for values of this clone and the other one that were measured in pairs. */
export function pairedRows({ name, unit }: Pick<Row, 'name' | 'unit'>, own: number[], other: number[]): Row[] {
  const ratios = own.map((value, i) => value / (other[i] ?? Number.NaN));
  const note = `lower in ${ratios.filter((ratio) => ratio < 1).length} of ${own.length} pairs`;
  return [
    { name, unit, ottla: median(own) },
    { name: 'the same in the other clone', unit, ottla: median(other) },
    { name: 'this clone to the other, median of the pairs', unit: 'ratio', ottla: median(ratios), note },
  ];
}
