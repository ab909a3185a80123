// Runs a TypeScript file of the repository with arguments: `node scripts/run-ts.mjs bench/main.ts --runs 5`. Node 20
// cannot run TypeScript. The script bundles the file into a temporary file in node_modules, where Node finds the packages.
import { mkdirSync, rmSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { fileURLToPath, pathToFileURL } from 'node:url';
import { build } from 'esbuild';

const root = join(dirname(fileURLToPath(import.meta.url)), '..');
const [file, ...rest] = process.argv.slice(2);
if (file === undefined) {
  process.stderr.write('usage: node scripts/run-ts.mjs FILE.ts [ARGUMENTS]\n');
  process.exit(2);
}
const directory = join(root, 'node_modules', '.cache', 'ottla');
mkdirSync(directory, { recursive: true });
const outfile = join(directory, `${file.replaceAll(/[^a-z0-9]/gi, '-')}-${process.pid}.mjs`);
await build({
  absWorkingDir: root,
  entryPoints: [file],
  outfile,
  bundle: true,
  format: 'esm',
  platform: 'node',
  target: 'node20',
  packages: 'external',
  sourcemap: 'inline',
  logLevel: 'warning',
});
process.argv = [process.argv[0] ?? 'node', file, ...rest];
process.on('exit', () => rmSync(outfile, { force: true }));
await import(pathToFileURL(outfile).href);
