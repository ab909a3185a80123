/** Goal: with the project's knip.json, `npm run lint` fails on an import cycle at run time, and on an unused file or export. */
import { copyFileSync, mkdirSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { createTempDir, removeTempDir, run } from '../../../support/processes.ts';

const root = join(import.meta.dirname, '../../../..');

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
  const project = createTempDir();
  onTestFinished(() => removeTempDir(project));
  for (const [path, text] of Object.entries({ 'package.json': '{}', ...files })) {
    mkdirSync(dirname(join(project, path)), { recursive: true });
    writeFileSync(join(project, path), text);
  }
  copyFileSync(join(root, 'knip.json'), join(project, 'knip.json'));
  return project;
}

test('knip finds unused code and an import cycle, and allows a cycle of types', { timeout: 300_000 }, async () => {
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
