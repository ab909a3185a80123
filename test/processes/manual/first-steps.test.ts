/** Goal: the README's first steps show what it says, and its picture is their output. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { stripVTControlCharacters } from 'node:util';
import { expect, test } from 'vitest';
import { playFirstSteps } from '../../readme/first-steps.ts';
import { PICTURE, pictureOf } from '../../readme/picture.ts';
import { HAS_TERMINALS, repository } from '../../support/processes.ts';

/** Times and ports differ, and so does the consumer that gets partition 0. */
const withoutNumbers = (picture: string): string[] => picture.replaceAll(/\d+/g, 'N').split(/\r?\n/);

test.skipIf(!HAS_TERMINALS)('two consumers share six records, as in the picture', async () => {
  const terminals = await playFirstSteps(0);
  const [, first = '', second = '', , kafka] = terminals.map(stripVTControlCharacters);
  const valuesIn = (text: string): string => Array.from(text.matchAll(/ \d:\d {2}(.*)/g), ([, value]) => value).join();
  expect([valuesIn(first), valuesIn(second)].sort()).toEqual(['1,3,5', '2,4,6']);
  expect(kafka).toMatch(/Partition +Leader/);
  const drawn = readFileSync(join(repository, PICTURE), 'utf8');
  // On a busy machine, the commands also say what they are waiting for.
  const printed = withoutNumbers(pictureOf(terminals));
  const outdated = withoutNumbers(drawn).filter((row) => !printed.includes(row));
  expect(outdated, 'run "npm run picture"').toEqual([]);
});
