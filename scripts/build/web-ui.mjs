import { createHash } from 'node:crypto';
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { gzipSync } from 'node:zlib';
import { build, root } from './project.mjs';

const source = join(root, 'src/services/web-ui/app');

/** The name of a script or of styles in a content security policy. */
const hashOf = (text) => `'sha256-${createHash('sha256').update(text).digest('base64')}'`;

/**
 * Builds the files for the browser. They are compressed here, so that the broker only sends them. The script and the styles are
 * inside the HTML file: the page's policy allows them by their hashes, and all browsers check those for inline content.
 */
export async function buildPage() {
  const { outputFiles, metafile } = await build({
    absWorkingDir: root,
    // The common styles come first, so that those of a screen win over them.
    stdin: { contents: "import './app.css'; import './main.tsx';", resolveDir: source },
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
  const [script, styles] = ['.js', '.css'].map((end) => outputFiles.find(({ path }) => path.endsWith(end)).text.trim());
  const files = {
    'favicon.svg': readFileSync(join(source, 'favicon.svg')),
    'index.html': readFileSync(join(source, 'index.html'), 'utf8')
      .replace('<!-- app.css -->', () => `<style>${styles}</style>`)
      .replace('<!-- app.js -->', () => `<script type="module">${script}</script>`),
  };
  mkdirSync(join(root, 'dist/page'), { recursive: true });
  for (const [name, content] of Object.entries(files))
    writeFileSync(join(root, `dist/page/${name}.gz`), gzipSync(content, { level: 9 }));
  const sources = `script-src ${hashOf(script)}; style-src ${hashOf(styles)}`;
  const version = createHash('sha256').update(Object.values(files).join()).digest('hex').slice(0, 16);
  writeFileSync(join(root, 'dist/page/hashes.json'), JSON.stringify({ sources, version }));
  return { metafile };
}
