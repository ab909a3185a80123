// The facts about the package that all steps of the build need.
import { readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';

export const root = join(dirname(fileURLToPath(import.meta.url)), '../..');
export const { build } = await import('esbuild').catch((error) => {
  if (error.code !== 'ERR_MODULE_NOT_FOUND') throw error;
  console.error(`ottla: the packages of the build are not installed; run "npm ci" in ${root}`);
  process.exit(1);
});
export const manifest = JSON.parse(readFileSync(join(root, 'package.json'), 'utf8'));
export const oldestNode = Number.parseInt(manifest.engines.node.replace('>=', ''), 10);
