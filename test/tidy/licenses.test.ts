/** Goal: the license texts that were gathered for packages are those of the versions in the lock file. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { repository } from '../support/processes.ts';

type Versions = Record<string, { version: string }>;
const read = (path: string): string => readFileSync(join(repository, path), 'utf8');

test('no package has been raised without its texts; scripts/licenses/README.md says how to renew them', () => {
  const gathered: Versions = JSON.parse(read('scripts/licenses/inside.json'));
  const { packages }: { packages: Versions } = JSON.parse(read('package-lock.json'));
  const names = Object.keys(gathered);
  expect(names.map((name) => `${name} ${packages[`node_modules/${name}`]?.version}`)).toEqual(
    names.map((name) => `${name} ${gathered[name]?.version}`),
  );
  // crc-32 is plain JavaScript of one author. A new dependency needs a look at what is inside it.
  expect(Object.keys(JSON.parse(read('package.json')).dependencies).filter((name) => !(name in gathered))).toEqual([
    'crc-32',
  ]);
});
