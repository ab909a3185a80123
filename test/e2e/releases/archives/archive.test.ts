/** Goal: each release has an archive with all its kinds of data. */
import { expect, test } from 'vitest';
import { RELEASES } from '../builds.ts';
import { dataKindsOf } from '../data/kinds.ts';
import { readArchive } from './archive.ts';

test.each(RELEASES)('the archive of %s has each kind of data that the release writes', (version) => {
  const hint = `to record it, run: node scripts/run-ts.mjs test/e2e/releases/record.ts --archive ${version}`;
  const names = dataKindsOf(version).map(({ name }) => name);
  expect([...readArchive(version).keys()], hint).toEqual(names.sort());
});
