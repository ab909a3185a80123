/** Goal: a simulated file has the clock's time, because retention reads it for a segment without timestamps. */
import { expect, test } from 'vitest';
import { SimulatedFile } from './simulated-file.ts';

test('the modification time follows the clock, and differs after each change', () => {
  let nowMs = 1_700_000_000_000;
  const file = new SimulatedFile(0o644, { nowMs: () => nowMs });
  expect(file.modifiedMs).toBe(nowMs);
  nowMs += 1000;
  file.write(Buffer.from('a'), 0);
  expect(file.modifiedMs).toBe(nowMs);
  file.resize(0);
  expect(file.modifiedMs).toBeGreaterThan(nowMs);
  expect(Math.floor(file.modifiedMs)).toBe(nowMs);
});
