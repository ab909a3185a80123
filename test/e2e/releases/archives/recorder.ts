/** Lets a release write each kind of data that its archive lacks. What is archived already stays as it is. */
import { basename, join } from 'node:path';
import { afterAll, describe, expect, test } from 'vitest';
import { repository } from '../../../support/processes.ts';
import { buildRelease, RELEASES } from '../builds.ts';
import { dataKindsOf } from '../data/kinds.ts';
import { onMachine } from '../harness.ts';
import { readArchive, writeArchive } from './archive.ts';
import { pack } from './machine-files.ts';

describe.each(RELEASES)('the archive of %s', (version) => {
  const archive = new Map(readArchive(version));
  afterAll(() => writeArchive(version, archive));

  for (const kind of dataKindsOf(version)) {
    test.concurrent(`has the kind "${kind.name}"`, async () => {
      if (archive.has(kind.name)) return;
      await onMachine(await buildRelease(version, { hasTypes: false }), async (machine) => {
        machine.env['NODE_OPTIONS'] = `--require ${JSON.stringify(join(import.meta.dirname, 'anonymous-host.cjs'))}`;
        const expected = await kind.write(machine);
        await kind.stopNodes?.(machine, expected);
        const archived = pack(machine.directory, expected);
        const ownPaths = [basename(machine.directory), repository, process.execPath];
        const hasOwnPath = (part: unknown): boolean => ownPaths.some((path) => JSON.stringify(part).includes(path));
        expect([archived.expected, ...archived.files].filter(hasOwnPath), 'paths of this machine').toEqual([]);
        archive.set(kind.name, archived);
      });
    });
  }
});
