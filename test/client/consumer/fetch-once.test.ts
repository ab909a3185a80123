/** Goal: a fetch carries the isolation level of its mode, or the debugging replica id in the field of its version. */
import { expect, test, vi } from 'vitest';
import { fetchOnce } from '../../../src/client/consumer/fetch-once.ts';

test.each([
  ['replica', 14, { replicaId: -2 }],
  ['replica', 15, { replicaState: { replicaId: -2 } }],
  ['committed', 12, { isolationLevel: 1 }],
] as const)('mode %s in Fetch v%i sends %j', (mode, version, fields) => {
  const connection = { versions: { choose: () => version }, request: vi.fn() };
  void fetchOnce(connection as never, [], { mode, partitionMaxBytes: 1, maxWaitMs: 0, timeoutMs: 1 }, () => {});
  expect(connection.request.mock.lastCall).toContainEqual(expect.objectContaining(fields));
});
