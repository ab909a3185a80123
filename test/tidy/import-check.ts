/** Checks imports against the layers in docs/ARCHITECTURE.md and the rules in import-control.ts. */
import { readFileSync } from 'node:fs';
import { join, posix } from 'node:path';
import { repository } from '../support/processes.ts';
import { tableOf } from './harness.ts';
import { EXCEPTIONS, IMPORTS_BETWEEN_COMMANDS, MODULES } from './import-control.ts';
import { isBelow, SOURCE_FILES, type SourceFile } from './source-files.ts';

export interface Import {
  readonly from: string;
  /** A path relative to src, or `npm:` and a package. */
  readonly to: string;
  readonly isType: boolean;
}

function readTree(): { path: string; firstFile: string | undefined }[] {
  const page = readFileSync(join(repository, 'docs/ARCHITECTURE.md'), 'utf8');
  let group = '';
  return Array.from(page.matchAll(/^( *)([\w-]+)\/ {2}.*?(\S+\.ts)?$/gm), ([, indent, name = '', firstFile]) => {
    if (indent === '') group = name;
    return { path: indent === '' ? name : `${group}/${name}`, firstFile };
  });
}

export const TREE = readTree();

/** The directories in a table of the page, and then the files of their parent. */
function layersOf(parent: string): string[] {
  const rows = tableOf('ARCHITECTURE.md', `| directory of \`${posix.basename(parent)}\` | content |`);
  return [...rows.map(([name = '']) => `${parent}/${name.replaceAll('`', '')}`), parent];
}

const ENTRIES = ['index.ts', 'library.ts'];
const MODULE_PATHS = [...TREE.flatMap(({ path, firstFile }) => (firstFile === undefined ? [] : path)), ...ENTRIES];
const LAYERED_MODULES = ['server/broker', 'cli'];
/** From the lowest to the highest. */
export const LAYERS = MODULE_PATHS.flatMap((path) => (LAYERED_MODULES.includes(path) ? layersOf(path) : path));
const PATHS = new Set(SOURCE_FILES.map(({ path }) => path));

/** The index in {@link LAYERS}; -1 for a file in a directory that the page does not list. */
export const layerOf = (path: string): number =>
  LAYERS.findIndex(
    (layer) => isBelow(path, layer) && !(LAYERED_MODULES.includes(layer) && posix.dirname(path) !== layer),
  );

/** The command that a file belongs to, such as `kafka/topics`; undefined for shared files. */
export function commandOf(path: string): string | undefined {
  const directory = /^cli\/((?:kafka|ottla)\/[^/]+)\//.exec(path)?.[1];
  return PATHS.has(`cli/${directory}/command.ts`) ? directory : undefined;
}

const IMPORT = /((?:import|export) type [^;=]*?)?(?:\bfrom\s+|\bimport\s*\(\s*|\bimport\s+)(['"])([^'"]+)\2/g;

export function importsOf({ path, text }: SourceFile): Import[] {
  return [...text.matchAll(IMPORT)].flatMap(([, type, , specifier = '']) => {
    // Texts of Protobuf schemas have imports, too.
    if (/^node:|\.proto$/.test(specifier)) return [];
    const to = specifier.startsWith('.') ? posix.join(posix.dirname(path), specifier) : `npm:${specifier}`;
    return { from: path, to, isType: type !== undefined };
  });
}

const PATH_BY_NAME = new Map(TREE.map(({ path }) => [posix.basename(path), path]));

function isListed({ from, to, isType }: Import): boolean {
  const module = posix.basename(MODULE_PATHS.find((path) => isBelow(from, path)) ?? '');
  const further = EXCEPTIONS.flatMap(([files, words]) => (files.test(from) ? words : []));
  return [module, 'base', MODULES[module], ...further]
    .join(' ')
    .split(/\s+/)
    .map((word) => (isType ? word.replace('type:', '') : word))
    .some((word) =>
      isBelow(
        to,
        word.replace(/^[^/]+/, (name) => PATH_BY_NAME.get(name) ?? name),
      ),
    );
}

/** Such as `ottla/configs -> ottla/topics`, for an import into a command from outside it. */
export function commandEdgeOf({ from, to }: Import): string | undefined {
  const [importer, imported] = [commandOf(from), commandOf(to)];
  if (imported === undefined || imported === importer || from === 'cli/commands.ts') return undefined;
  return `${importer ?? from} -> ${imported}`;
}

/** The rule that an import breaks, if any. */
export function violationOf(edge: Import): string | undefined {
  const { from, to } = edge;
  if (!/^npm:|\.(?:tsx?|json|css)$/.test(to)) return 'no file extension';
  if (layerOf(to) > layerOf(from)) return 'a higher layer';
  if (!isListed(edge)) return 'not in import-control.ts';
  if ([from, to].every((path) => /^server\/broker\/handlers\/\d/.test(path))) return 'another handler';
  const commands = commandEdgeOf(edge);
  return commands === undefined || commands in IMPORTS_BETWEEN_COMMANDS ? undefined : 'another command';
}

/**
 * The imports between directories that are part of a cycle, as `a -> b`. A directory includes its subdirectories, except
 * toward these: there, `a/*` stands for its own files.
 */
export function directoryCycles(imports: readonly Import[]): string[] {
  const graph = new Map<string, Set<string>>();
  for (const { from, to } of imports) {
    const [a = [], b = []] = [from, to].map((path) => `${posix.dirname(path)}/*`.split('/'));
    const depth = 1 + a.findIndex((name, i) => name !== b[i]);
    const [importer = '', imported = ''] = [a, b].map((names) => names.slice(0, depth).join('/'));
    if (depth > 0) graph.set(importer, (graph.get(importer) ?? new Set<string>()).add(imported));
  }
  const reaches = (start: string, goal: string): boolean => {
    const visited = new Set([start]);
    for (const directory of visited) for (const next of graph.get(directory) ?? []) visited.add(next);
    return visited.has(goal);
  };
  return [...graph].flatMap(([a, targets]) => [...targets].filter((b) => reaches(b, a)).map((b) => `${a} -> ${b}`));
}
