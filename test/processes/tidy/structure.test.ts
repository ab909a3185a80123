/**
 * Goal: `src` has no crowded folder, no import cycle at run time, and no file or export that nobody uses. Each check also
 * runs on a small project that breaks its rule.
 */
import { copyFileSync, mkdirSync, readdirSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { describe, expect, onTestFinished, test } from 'vitest';
import { removeFolder, run, temporaryFolder } from '../../support/processes.ts';

const root = join(import.meta.dirname, '../../..');
const MAX_ENTRIES = 20;
/** These folders are lists, with one file for each API of Kafka. */
const LISTS = ['src/broker/handlers', 'src/protocol/messages'];

function crowdedFolders(project: string, folder = 'src'): string[] {
  const entries = readdirSync(join(project, folder), { withFileTypes: true });
  const count = entries.filter((entry) => entry.isFile()).length;
  return [
    ...(count > MAX_ENTRIES && !LISTS.includes(folder) ? [`${folder} has ${count} files`] : []),
    ...entries.flatMap((entry) => (entry.isDirectory() ? crowdedFolders(project, `${folder}/${entry.name}`) : [])),
  ];
}

/** Runs knip with the project's knip.json. */
async function knip(project: string) {
  const args = ['--directory', project, '--no-progress', '--no-config-hints', '--reporter', 'compact'];
  // Without this variable, knip's parser reserves 6 GB of address space.
  const env = { KNIP_DISABLE_RAW_TRANSFER: '1', NO_COLOR: '1' };
  const knipPath = join(root, 'node_modules/knip/bin/knip.js');
  const { code, stdout, stderr } = await run(process.execPath, [knipPath, ...args], { env, timeoutMs: 240_000 });
  return { code, output: stdout + stderr };
}

function projectOf(files: Record<string, string>): string {
  const project = temporaryFolder();
  onTestFinished(() => removeFolder(project));
  for (const [path, text] of Object.entries({ 'package.json': '{}', ...files })) {
    mkdirSync(dirname(join(project, path)), { recursive: true });
    writeFileSync(join(project, path), text);
  }
  copyFileSync(join(root, 'knip.json'), join(project, 'knip.json'));
  return project;
}

describe('folders', () => {
  test(`a folder has at most ${MAX_ENTRIES} files`, () => {
    expect(crowdedFolders(root)).toEqual([]);
  });

  test('the check finds one file too many', () => {
    const filesIn = (folder: string, length: number) => Array.from({ length }, (_, i) => [`${folder}/${i}.ts`, '']);
    const project = projectOf(Object.fromEntries([...filesIn('src/a', 20), ...filesIn('src/a/b', 21)]));
    expect(crowdedFolders(project)).toEqual(['src/a/b has 21 files']);
  });
});

describe('imports and exports', { timeout: 300_000 }, () => {
  // `npm test` runs the same check as a part of the lint. A CI run that has it says so.
  if (process.env['OTTLA_HAS_LINT'] !== '1')
    test('every file and export is used, and no imports form a cycle at run time', async () => {
      expect(await knip(root)).toEqual({ code: 0, output: '' });
    });

  test('the check finds each of these, and allows a cycle of types', async () => {
    const { code, output } = await knip(
      projectOf({
        'src/index.ts': "export { hen } from './hen.ts'; export { child } from './child.ts'; export type Parent = 1;",
        'src/hen.ts': "import { egg } from './egg.ts'; export const hen = () => egg; export const spareValue = 1;",
        'src/egg.ts': "import { hen } from './hen.ts'; export const egg = () => hen; export type SpareType = 1;",
        'src/child.ts': "import type { Parent } from './index.ts'; export const child: Parent = 1;",
        'src/forgotten.ts': 'export {};',
      }),
    );
    expect(code).toBe(1);
    for (const finding of [/spareValue/, /SpareType/, /forgotten\.ts/, /hen\.ts.*egg\.ts|egg\.ts.*hen\.ts/])
      expect(output).toMatch(finding);
    expect(output).not.toContain('child.ts');
  });
});
