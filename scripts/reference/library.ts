/** The regions with the exports of the Node library, made from their declarations and doc comments. */
import { readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { getOrInsert } from '../../src/common/base/get-or-insert.ts';
import { code, table } from './markdown.ts';
import { loadTypeScript, type TypeScript } from './typescript.ts';

export const ENTRY_POINTS = {
  ottla: 'src/index.ts',
  'ottla/vitest': 'src/testing/setups/vitest.ts',
  'ottla/jest': 'src/testing/setups/jest.ts',
};

/** These come first on the page; the other exports follow by name. */
const MAIN_EXPORTS = [
  'startBroker',
  'StartBrokerOptions',
  'Broker',
  'startCluster',
  'StartClusterOptions',
  'RunningCluster',
  'SuiteHelpers',
  'ForceCalls',
  'ottla',
  'RunOptions',
  'broker',
  'FileBroker',
];

interface Member {
  readonly name: string;
  /** With its type or signature, as in the source. */
  readonly declaration: string;
  readonly description: string;
  /** The exported type that declares it, if there is one. */
  readonly owner: string | undefined;
}

interface LibraryExport {
  readonly name: string;
  readonly entryPoints: string[];
  /** Only for a function, a constant or a type alias. */
  readonly declaration: string | undefined;
  readonly description: string;
  readonly members: readonly Member[];
}

/** Reads only the files near the entry points, where the public types are declared. The whole source would take seconds. */
function programOf(ts: typeof TypeScript, root: string): TypeScript.Program {
  const withImports = (path: string, depth: number): string[] => {
    if (depth === 0) return [path];
    const imports = ts.preProcessFile(readFileSync(path, 'utf8')).importedFiles.map(({ fileName }) => fileName);
    const own = imports.filter((name) => name.startsWith('.'));
    return [path, ...own.flatMap((name) => withImports(join(dirname(path), name), depth - 1))];
  };
  const files = Object.values(ENTRY_POINTS).flatMap((path) => withImports(join(root, path), 2));
  const lib = ['lib.es5.d.ts', 'lib.esnext.disposable.d.ts'];
  return ts.createProgram(files, { strict: true, noResolve: true, lib, types: [], module: ts.ModuleKind.NodeNext });
}

/** A declaration on one line, without its body, comments and modifiers. */
function textOf(ts: typeof TypeScript, node: TypeScript.Declaration): string {
  const hasBody = ts.isFunctionDeclaration(node) || ts.isGetAccessor(node);
  const rest = hasBody ? node.body : ts.isVariableDeclaration(node) ? node.initializer : undefined;
  const text = node
    .getText()
    .slice(0, rest && rest.getStart() - node.getStart())
    .replace(/\/\*\*.*?\*\//gs, '')
    .replace(/\b(?:export|async|function|get|readonly) /g, '')
    .replace(/\s+/g, ' ')
    .replace(/(?<=\() |,? (?=\))|;(?= \})| ?[;=]? ?$/g, '');
  return ts.isGetAccessor(node) ? text.replace('()', '') : text;
}

function readExports(root: string): LibraryExport[] {
  const ts = loadTypeScript(root);
  const program = programOf(ts, root);
  const checker = program.getTypeChecker();
  const exported = new Map<TypeScript.Symbol, { name: string; entryPoints: string[] }>();
  for (const [entryPoint, path] of Object.entries(ENTRY_POINTS)) {
    const source = program.getSourceFile(join(root, path));
    const module = source && checker.getSymbolAtLocation(source);
    if (module === undefined) throw new Error(`${path} is not a module`);
    for (const alias of checker.getExportsOfModule(module)) {
      const symbol = alias.flags & ts.SymbolFlags.Alias ? checker.getAliasedSymbol(alias) : alias;
      exported.set(symbol, {
        name: alias.name,
        entryPoints: [...(exported.get(symbol)?.entryPoints ?? []), entryPoint],
      });
    }
  }
  const owners = new Map<TypeScript.Node | undefined, string>(
    [...exported].map(([symbol, { name }]) => [symbol.declarations?.[0], name]),
  );
  const descriptionOf = (symbol: TypeScript.Symbol): string =>
    ts
      .displayPartsToString(symbol.getDocumentationComment(checker))
      .replace(/\{@link ([\w.]+) ?\}/g, '`$1`')
      .replace(/\s+/g, ' ');
  const membersOf = (symbol: TypeScript.Symbol): Member[] =>
    checker.getPropertiesOfType(checker.getDeclaredTypeOfSymbol(symbol)).flatMap((member) => {
      const [node] = member.declarations ?? [];
      if (node === undefined || member.name.includes('#')) return [];
      if (program.isSourceFileDefaultLibrary(node.getSourceFile())) return [];
      const isGeneric = (checker.getTypeAtLocation(node).flags & ts.TypeFlags.TypeParameter) !== 0;
      const text = isGeneric
        ? `${member.name}: ${checker.typeToString(checker.getTypeOfSymbol(member))}`
        : textOf(ts, node);
      const declaration = member.flags & ts.SymbolFlags.Optional ? text.replaceAll(' | undefined', '') : text;
      return { name: member.name, declaration, description: descriptionOf(member), owner: owners.get(node.parent) };
    });
  return [...exported].map(([symbol, { name, entryPoints }]) => {
    const [node] = symbol.declarations ?? [];
    if (node === undefined) throw new Error(`${name} is declared too far from its entry point`);
    const hasBody = (symbol.flags & (ts.SymbolFlags.Interface | ts.SymbolFlags.Class)) !== 0;
    const isObject = hasBody || (checker.getDeclaredTypeOfSymbol(symbol).flags & ts.TypeFlags.Object) !== 0;
    return {
      name,
      entryPoints,
      declaration: isObject ? undefined : textOf(ts, node),
      description: descriptionOf(symbol),
      members: isObject ? membersOf(symbol) : [],
    };
  });
}

function sectionOf(item: LibraryExport, all: readonly LibraryExport[]): string {
  const { name, entryPoints, declaration, description, members } = item;
  const bases = all.filter((base) => base.name !== name && members.some(({ owner }) => owner === base.name));
  const inherited = bases.map((base) => {
    const own = base.members.filter(({ owner }) => owner === base.name || owner === undefined);
    const omitted = own.filter((member) => !members.some((it) => it.name === member.name)).map((it) => code(it.name));
    const exceptions = omitted.length === 0 ? '' : ` (except ${omitted.join(', ')})`;
    return `[${base.name}](#${base.name.toLowerCase()})${exceptions}`;
  });
  const isInherited = (member: Member): boolean =>
    member.owner !== name && bases.some((base) => base.members.some((it) => it.name === member.name));
  const rows = members.filter((member) => !isInherited(member)).map((it) => [code(it.declaration), it.description]);
  const origin = entryPoints.includes('ottla') ? '' : `From ${entryPoints.map(code).join(' and ')}.`;
  return [
    `### ${name}`,
    declaration && `    ${declaration}`,
    [origin, description, bases.length > 0 && `Includes the members of ${inherited.join(' and ')}.`]
      .filter(Boolean)
      .join(' '),
    table(['member', 'description'], rows),
  ]
    .filter(Boolean)
    .join('\n\n');
}

const exportsByRoot = new Map<string, LibraryExport[]>();

export function libraryExports(root: string): LibraryExport[] {
  return getOrInsert(exportsByRoot, root, () => readExports(root));
}

function sections(root: string, isOfSeeds: boolean): string {
  const all = libraryExports(root);
  const rankOf = ({ name }: LibraryExport): number => [...MAIN_EXPORTS, name].indexOf(name);
  return all
    .filter(({ name }) => name.startsWith('Seed') === isOfSeeds)
    .sort((a, b) => rankOf(a) - rankOf(b) || a.name.localeCompare(b.name, 'en'))
    .map((item) => sectionOf(item, all))
    .join('\n\n');
}

export const LIBRARY_REGIONS = {
  'library-exports': (root: string) => sections(root, false),
  'seed-types': (root: string) => sections(root, true),
};
