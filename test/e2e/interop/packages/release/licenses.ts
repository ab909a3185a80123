/** Finds out from the content of an artifact whose work it ships, and looks for the license of each. */
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { repository } from '../../../../support/processes.ts';
import { needsOf } from './native-files.ts';

export type Files = ReadonlyMap<string, Buffer>;

const read = (path: string): string => readFileSync(join(repository, path), 'utf8');
/** Words that only the whole text of a license has. The Apache License may also be the one in LICENSE. */
const GRANT =
  /Permission is hereby granted|Permission to use, copy, modify|Redistribution and use in source|Grant of Copyright License|TERMS AND CONDITIONS FOR COPYING|The file LICENSE has its whole text/i;

/** The packages that src imports, for the commands and for the page, and that the build therefore bundles. */
function bundledPackages(): string[] {
  const source = readdirSync(join(repository, 'src'), { recursive: true, encoding: 'utf8' })
    .filter((path) => /\.tsx?$/.test(path))
    .map((path) => read(`src/${path}`))
    .join('\n');
  const imported = new Set(source.match(/(?<=(?:^import (?!type)[^;']*|\bimport\()')(?:@[^/']+\/)?\w[^/']*/gm));
  // The setups for test runners use the user's own runner.
  return Object.keys(JSON.parse(read('package.json')).devDependencies)
    .filter((name) => name !== 'vitest' && imported.has(name))
    .map((name) => `${name} ${JSON.parse(read(`node_modules/${name}/package.json`)).version}`);
}
const BUNDLED = bundledPackages();

/** Returns the start of a name in LICENSES.txt for each work of others in these files. */
export function shippedWorks(files: Files): string[] {
  const works = [...files].flatMap(([path, content]): string[] => {
    if (/node_modules\/(?:@[^/]+\/)?[^/]+\/package\.json$/.test(path)) {
      const { name, version, os } = JSON.parse(String(content));
      // A build for one platform has the license of its main package, which is beside it.
      return os === undefined ? [`${name} ${version}`] : [];
    }
    if (path.endsWith('commands-bundle.js')) return [...BUNDLED, 'The definitions google/protobuf/'];
    // just-bash has compiled this table of media types into its own file.
    if (path.endsWith('just-bash.js') && content.includes('application/x-xpinstall')) return ['file-type'];
    if (path.endsWith('zstd.wasm')) return ['Zstandard', 'Emscripten'];
    if (path.endsWith('script.js')) return ["The scripts and styles of OpenJDK's javadoc"];
    if (/\.woff2?$/.test(path)) return [`The font ${path}`];
    if (needsOf(content) === undefined) return [];
    // Rust puts the paths of sources into the messages of panics.
    const text = content.toString('latin1');
    const crates = text.matchAll(/(?:crates\.io-[\da-f]+|rust\/deps)[/\\]([\w-]+)-(\d+\.\d+\.\d+)/g);
    const libraries = { '/rustc/': "Rust's standard library", 'mimalloc: ': 'libmimalloc', uv_queue_work: 'libuv' };
    return [
      ...Array.from(crates, ([, name, version]) => `${name} ${version}`),
      ...Object.entries(libraries).flatMap(([sign, name]) => (text.includes(sign) ? name : [])),
    ];
  });
  return [...new Set(works)];
}

/**
 * Returns what an artifact lacks.
 * @param directory the start of the paths of LICENSE and NOTICE
 * @param list the path of LICENSES.txt
 */
export function missingLicenses(files: Files, directory: string, list = `${directory}LICENSES.txt`): string[] {
  const sections = String(files.get(list)).split(/^[-#]{100}$/m);
  const licensed = sections.flatMap((section) => {
    const [names = '', text = ''] = section.split(/^License: .*$/m);
    return GRANT.test(text.replaceAll(/\s+/g, ' ')) ? names.trim().split('\n') : [];
  });
  return [
    ...['LICENSE', 'NOTICE'].filter((name) => String(files.get(directory + name)) !== read(name)),
    ...(files.has(list) ? [] : [list]),
    ...shippedWorks(files).filter((work) => !licensed.some((name) => name.startsWith(work))),
  ];
}
