/**
 * Compiles each file of src/ once, so that Node loads it as it loads a package. Otherwise vitest would compile some 850 modules at
 * each start, and hand them to each worker one by one.
 */
import { createHash, randomUUID } from 'node:crypto';
import { existsSync, mkdirSync, readdirSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, join, relative, resolve, sep } from 'node:path';
import { pathToFileURL } from 'node:url';
import { type BuildOptions, type Plugin as BuildPlugin, build, version } from 'esbuild';
import type { Plugin } from 'vitest/config';

const OPTIONS = {
  // Only a bundle lets a plugin change the endings of imports. All imports stay external, so each file becomes one file.
  bundle: true,
  format: 'esm',
  platform: 'node',
  target: 'node20',
  outExtension: { '.js': '.mjs' },
  sourcemap: 'inline',
  sourcesContent: false,
  // Code that looks for files beside its own gets the place of its source.
  define: { 'import.meta.url': 'SOURCE_URL' },
  write: false,
  logLevel: 'silent',
} as const satisfies BuildOptions;

const sourcesOf = (root: string): string => join(root, 'src');
const compiledOf = (root: string): string => join(root, 'node_modules/.cache/ottla-src');
const compiledName = (path: string): string => path.replace(/\.ts$/, '.mjs');

/** The paths of the files with this ending below a directory, from that directory. */
function filesBelow(directory: string, ending: string): string[] {
  if (!existsSync(directory)) return [];
  return readdirSync(directory, { recursive: true, encoding: 'utf8' }).filter((path) => path.endsWith(ending));
}

interface Source {
  readonly path: string;
  readonly contents: Buffer;
  /** The last line of the compiled file. It changes with the text and the place of the source, and with the compiler. */
  readonly stamp: string;
}

/** Gives esbuild the very text that has the stamp, and keeps each file by itself. */
function oneFileEach(sources: readonly Source[]): BuildPlugin {
  const texts = new Map(sources.map(({ path, contents }) => [path, contents]));
  return {
    name: 'one-file-each',
    setup({ onResolve, onLoad }) {
      onResolve({ filter: /./ }, ({ kind, path }) =>
        kind === 'entry-point' ? undefined : { path: compiledName(path), external: true },
      );
      onLoad({ filter: /./ }, ({ path }) => ({ contents: texts.get(path) ?? readFileSync(path), loader: 'ts' }));
    },
  };
}

/** Compiles the files of src/ that have changed, and removes those that are gone. Returns the number of compiled files. */
export async function compileSources(root: string): Promise<number> {
  const [outbase, outdir] = [sourcesOf(root), compiledOf(root)];
  const compiler = `${version} ${JSON.stringify(OPTIONS)} ${readFileSync(join(root, 'tsconfig.json'))}`;
  const gone = new Set(filesBelow(outdir, '.mjs'));
  const changed = new Map<string, Source>();
  for (const name of filesBelow(outbase, '.ts')) {
    const [path, compiled] = [join(outbase, name), join(outdir, compiledName(name))];
    const contents = readFileSync(path);
    const stamp = `// ${createHash('sha256').update(`${compiler} ${path}`).update(contents).digest('hex')}\n`;
    const isCurrent = gone.delete(compiledName(name)) && readFileSync(compiled, 'utf8').endsWith(stamp);
    if (!isCurrent) changed.set(compiled, { path, contents, stamp });
  }
  for (const name of gone) rmSync(join(outdir, name), { force: true });
  if (changed.size === 0) return 0;
  const sources = [...changed.values()];
  const entryPoints = sources.map(({ path }) => path);
  const plugins = [oneFileEach(sources)];
  const { outputFiles } = await build({ ...OPTIONS, absWorkingDir: root, entryPoints, outbase, outdir, plugins }).catch(
    (error) => {
      // No test may pass with the earlier code.
      for (const compiled of changed.keys()) rmSync(compiled, { force: true });
      throw error;
    },
  );
  for (const { path, text } of outputFiles) {
    const source = changed.get(path);
    if (source === undefined) throw new Error(`${path} has no source`);
    mkdirSync(dirname(path), { recursive: true });
    // Another run may read the file at any time, so it gets its name only when it is complete.
    const unfinished = `${path}-${randomUUID()}`;
    writeFileSync(
      unfinished,
      text.replaceAll('SOURCE_URL', JSON.stringify(pathToFileURL(source.path).href)) + source.stamp,
    );
    renameSync(unfinished, path);
  }
  return changed.size;
}

/** Leads each import of a file in src/ to its compiled file. */
export function compiledSources(root: string): Plugin {
  return {
    name: 'compiled-sources',
    enforce: 'pre',
    resolveId(path, importer) {
      if (importer === undefined || !path.startsWith('.') || !path.endsWith('.ts')) return undefined;
      const source = resolve(dirname(importer), path);
      if (!source.startsWith(sourcesOf(root) + sep)) return undefined;
      return join(compiledOf(root), compiledName(relative(sourcesOf(root), source))).replaceAll(sep, '/');
    },
    transform(code, path) {
      if (path.endsWith('.test.ts') && /^\s*vi\.(?:mock|doMock|resetModules)\(/m.test(code))
        this.error('the compiled sources ignore replaced modules; name this file *.isolated.test.ts');
    },
  };
}
