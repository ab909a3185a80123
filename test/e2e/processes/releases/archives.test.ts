/**
 * Goal: today's version finds the archived data of every release in its default place, whole, and can write on. The tests run one at a
 * time, because each sets the clock and the working directory of this process.
 */
import { describe, expect, test } from 'vitest';
import { type ArchivedMachine, readArchive } from '../../releases/archives/archive.ts';
import { setClock } from '../../releases/archives/clock.ts';
import { unpack } from '../../releases/archives/machine-files.ts';
import { CHECKOUT, RELEASES } from '../../releases/builds.ts';
import type { DataKind } from '../../releases/data/kind.ts';
import { dataKindsOf } from '../../releases/data/kinds.ts';
import { onMachine } from '../../releases/harness.ts';

function open(kind: DataKind, archived: ArchivedMachine): Promise<void> {
  // Otherwise records, offsets, transactions and findings would expire.
  if (!kind.usesTls) setClock(archived.recordedAtMs);
  return onMachine(CHECKOUT, async (machine) => {
    machine.servesInProcess = true;
    machine.launchesInProcess = true;
    await kind.check(machine, await unpack(archived, machine.directory), false);
  });
}

describe.each(RELEASES)('the archive of %s', { timeout: 600_000 }, (version) => {
  const archive = readArchive(version);
  for (const kind of dataKindsOf(version))
    test(kind.title, () => open(kind, archive.get(kind.name) ?? expect.unreachable('it is not archived')));
});

describe('the check of an archive', () => {
  const archive = readArchive('0.7.0');
  test.each([
    ['committed offsets', 'stopped broker', /__consumer_offsets-\d+\//, /offset: 1/],
    ['transactions', 'killed broker', /__transaction_state-\d+\//, /kafka-transactions/],
    ['schemas', 'stopped broker', /_schemas-0\//, /subjects\/items-value/],
    ['stored seeds', 'state', /ottla-seeds\.json$/, /records/],
    ['instance record', 'named broker with --data-dir', /\/instances\//, /shop/],
  ])('fails without the %s', async (_, name, lost, message) => {
    const kind = dataKindsOf('0.7.0').find((each) => each.name === name) ?? expect.unreachable();
    const whole = archive.get(name) ?? expect.unreachable();
    const files = whole.files.filter(({ path }) => !lost.test(path));
    await expect(open(kind, { ...whole, files })).rejects.toThrow(message);
  });
});
