/** Goal: the handlers alone decide which versions ottla serves, and the table of the tools follows from them. */

import { readFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { expect, test } from 'vitest';
import { ALL_HANDLERS } from '../../src/server/broker/handlers/all-handlers.ts';

test('a handler states only versions that both of its schemas have', () => {
  const beyond = ALL_HANDLERS.filter(({ versions: { min, max }, request, response }) =>
    [request, response].some(({ versions }) => min > max || min < versions.min || max > versions.max),
  );
  expect(beyond.map(({ name }) => name)).toEqual([]);
});

test('known-apis.ts has the versions of the handlers; --update writes them', async () => {
  const path = fileURLToPath(new URL('../../src/cli/kafka/versions/known-apis.ts', import.meta.url));
  const rows = ALL_HANDLERS.map(
    ({ apiKey, name, versions: { min, max }, listeners }) =>
      `  [${apiKey}, '${name}', ${min}, ${max}, ${listeners.includes('broker')}],\n`,
  );
  const [before, after] = readFileSync(path, 'utf8').split(/(?:^ {2}\[\d.*\n)+/m);
  await expect(`${before}${rows.join('')}${after}`).toMatchFileSnapshot(path);
});
