/** Goal: a native package that cannot be loaded is no error, and a process says so once. */
import { beforeEach, expect, test, vi } from 'vitest';

let natives: typeof import('../../../src/common/base/system/native-packages.ts');
let warnings: string[];
const logger = { warn: (message: string) => void warnings.push(message) };
beforeEach(async () => {
  vi.resetModules();
  natives = await import('../../../src/common/base/system/native-packages.ts');
  warnings = [];
});

test('a package that was missed before the start is named once, however many brokers start', () => {
  expect(natives.loadNative('./first.node')).toBeUndefined();
  natives.warnOfMissingNatives(logger);
  natives.loadNative('./second.node');
  natives.warnOfMissingNatives(logger);
  expect(warnings).toEqual([expect.stringMatching(/first\.node .* more slowly$/)]);
});

test('a package that is missed later is named then', () => {
  natives.warnOfMissingNatives(logger);
  expect(natives.loadNative('snappy')).toHaveProperty('compressSync');
  expect(warnings).toEqual([]);
  natives.loadNative('./late.node');
  expect(warnings).toEqual([expect.stringContaining('late.node')]);
});
