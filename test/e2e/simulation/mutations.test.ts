/** Goal: `npm run mutate` can apply each of its mutations: the source still has the line that the mutation replaces. */
import { readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { expect, test } from 'vitest';
import { MUTATIONS } from './mutations.ts';

const root = join(dirname(fileURLToPath(import.meta.url)), '../../..');

test.each(MUTATIONS)('this mutation still applies: $name', ({ file, from }) => {
  expect(readFileSync(join(root, file), 'utf8').split(from)).toHaveLength(2);
});
