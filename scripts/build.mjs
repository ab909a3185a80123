// Builds dist/ and the launchers in bin/. --types adds the library's type declarations; --readable keeps names for debugging.
import { cpSync, mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { dirname, join } from 'node:path';
import { buildBundles } from './build/bundles.mjs';
import { writeLaunchers } from './build/launchers.mjs';
import { writeLicenses } from './build/licenses.mjs';
import { root } from './build/project.mjs';
import { writeTypes } from './build/types.mjs';
import { buildPage } from './build/web-ui.mjs';

const dist = join(root, 'dist');
rmSync(dist, { recursive: true, force: true });
cpSync(join(root, 'scripts/build/entries'), dist, { recursive: true });
const [bundles, page] = await Promise.all([
  buildBundles({ minify: !process.argv.includes('--readable') }),
  buildPage(),
]);
writeLicenses([...bundles.inputs, ...Object.keys(page.metafile.inputs)]);
// The code of jq-wasm looks for this file below its own directory.
cpSync(createRequire(import.meta.url).resolve('jq-wasm/jq.wasm'), join(dist, 'packages/build/jq.wasm'));
// launch.cjs comes last, because bin/ottla takes it as the sign of a finished build.
for (const { path, contents } of bundles.files) {
  mkdirSync(dirname(path), { recursive: true });
  writeFileSync(path, contents);
}

writeLaunchers();
if (process.argv.includes('--types')) await writeTypes();
