/** Goal: checksums work in an incomplete installation, where an error would make intact files look corrupt. */
import { crc32c as nativeCrc32c } from '@node-rs/crc32';
import { expect, test, vi } from 'vitest';
import { loadDependency } from '../../../src/common/base/system/dependencies.ts';
import { crc32c } from '../../../src/common/records/crc32c.ts';

vi.mock('../../../src/common/base/system/dependencies.ts');

test('CRC-32C is correct without any package, and uses one again after a reinstall', () => {
  const [small, large] = [Buffer.alloc(1000, 'record'), Buffer.alloc(2 * 1024 * 1024, 'record')];
  const load = vi.mocked(loadDependency).mockImplementation(() => {
    throw new Error('Cannot find module');
  });
  expect(crc32c(small)).toBe(nativeCrc32c(small));

  const reinstalled = vi.fn(nativeCrc32c);
  load.mockClear().mockReturnValue({ crc32c: reinstalled });
  expect(crc32c(small)).toBe(nativeCrc32c(small));
  expect(load).not.toHaveBeenCalled();

  expect(crc32c(large)).toBe(nativeCrc32c(large));
  expect(reinstalled).toHaveBeenCalledOnce();
});
