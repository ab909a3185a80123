import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { gzipSync } from 'node:zlib';
import { build, root } from './project.mjs';

/**
 * Builds the files for the browser. They are compressed here, so that the broker only sends them. Script and styles are inside the
 * HTML file: each request of its own would delay the first screen.
 */
export async function buildPage() {
  const source = join(root, 'src/page/app');
  const result = await build({
    absWorkingDir: root,
    entryPoints: ['main.tsx', 'app.css'].map((name) => ({ in: join(source, name), out: 'app' })),
    outdir: 'dist/page',
    bundle: true,
    minify: true,
    format: 'esm',
    target: ['chrome110', 'firefox115', 'safari16.4'],
    jsx: 'automatic',
    jsxImportSource: 'preact',
    legalComments: 'none',
    logLevel: 'warning',
    metafile: true,
    write: false,
  });
  const textOf = (ending) => result.outputFiles.find(({ path }) => path.endsWith(ending)).text.trim();
  const html = readFileSync(join(source, 'index.html'), 'utf8')
    .replace('<!-- app.css -->', () => `<style>${textOf('.css')}</style>`)
    .replace('<!-- app.js -->', () => `<script type="module">${textOf('.js')}</script>`);
  const files = { 'index.html': html, 'favicon.svg': readFileSync(join(source, 'favicon.svg')) };
  mkdirSync(join(root, 'dist/page'), { recursive: true });
  for (const [name, content] of Object.entries(files))
    writeFileSync(join(root, `dist/page/${name}.gz`), gzipSync(content, { level: 9 }));
  return { metafile: result.metafile };
}
