/** Goal: tests, scripts and benchmarks use the usual terms of the field, apart from released and recorded names. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { repository } from '../support/processes.ts';
import { projectFiles } from '../support/project-files.ts';

const REPLACEMENTS = [
  [/folder/, 'directory'],
  [/refusal/, 'rejection, error response, authorization failure or usage error'],
  [/remed(?:y|ies)/, 'hint'],
  [/\bmend(?:s|ed|ing)?\b/, 'fix'],
  [/\bscenes?\b/, 'scenario'],
  [/\btrouble[ds]?\b/, 'problem'],
  [/kindness/, 'leniency'],
] as const;

/** Released names, a key of the recorded scenarios, and a variable of Yarn. */
const FIXED_NAMES =
  /[./]refusals\b|wantsRefusals|X-Ottla-Refusal|relies-on-kindness|diskTrouble|isTroubled|YARN_GLOBAL_FOLDER/g;
const EXEMPT_FILES = /(?:\.br|\/(?:surface|outputs|wire-names)\.txt|\/package-lock\.json|\/vocabulary\.test\.ts)$/;

function replacementsFor(text: string): string[] {
  const words = text
    .replace(FIXED_NAMES, '')
    .replace(/_|(?<=[a-z])(?=[A-Z])/g, ' ')
    .toLowerCase();
  return REPLACEMENTS.flatMap(([pattern, replacement]) => (pattern.test(words) ? replacement : []));
}

test('a banned word is found inside an identifier, but not in a released name or another word', () => {
  expect(replacementsFor('newFolder(FEW_SCENES, tryMend)')).toEqual(['directory', 'fix', 'scenario']);
  expect(replacementsFor('broker.refusals() recommends troubleshooting')).toEqual([]);
});

test('no file in test, scripts or bench has a banned word', () => {
  const paths = projectFiles().filter((path) => /^(?:test|scripts|bench)\//.test(path) && !EXEMPT_FILES.test(path));
  const offenders = paths.flatMap((path) => {
    const text = readFileSync(join(repository, path), 'utf8');
    if (replacementsFor(text).length === 0) return [];
    return text.split('\n').flatMap((line, i) => replacementsFor(line).map((term) => `${path}:${i + 1} use ${term}`));
  });
  expect(offenders).toEqual([]);
});
