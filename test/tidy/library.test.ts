/** Goal: the reference has every export of the library with its members, parameters and options, and nothing else. */
import { readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { dirname, join } from 'node:path';
import { expect, test } from 'vitest';
import type TypeScript from '../../node_modules/dts-bundle-generator/node_modules/typescript/lib/typescript.js';
import { optionsTakenBy } from '../../src/node/options/table.ts';

const root = join(import.meta.dirname, '../..');
// The project's own TypeScript has no compiler API; the bundler of its declarations brings one.
const ts: typeof TypeScript = createRequire(join(root, 'node_modules/dts-bundle-generator/'))('typescript');

const ENTRIES = {
  ottla: 'src/index.ts',
  'ottla/vitest': 'src/testing/setups/vitest.ts',
  'ottla/jest': 'src/testing/setups/jest.ts',
};

/** A file and the files that it imports, down to a depth. */
function withImports(path: string, depth: number): string[] {
  if (depth === 0) return [path];
  const imports = ts
    .preProcessFile(readFileSync(path, 'utf8'))
    .importedFiles.filter(({ fileName }) => fileName.startsWith('.'));
  return [path, ...imports.flatMap(({ fileName }) => withImports(join(dirname(path), fileName), depth - 1))];
}

// Public types are declared near the entry points. Reading the whole source would take seconds.
const sources = Object.values(ENTRIES).flatMap((path) => withImports(join(root, path), 2));
const program = ts.createProgram(sources, { strict: true, noResolve: true, types: [], module: ts.ModuleKind.NodeNext });
const checker = program.getTypeChecker();

const EXPORTS = Object.entries(ENTRIES).flatMap(([entry, path]) => {
  const source = program.getSourceFile(join(root, path));
  const module = source && checker.getSymbolAtLocation(source);
  if (module === undefined) throw new Error(`${path} is no module`);
  return checker.getExportsOfModule(module).map((symbol) => ({
    entry,
    name: symbol.name,
    symbol: symbol.flags & ts.SymbolFlags.Alias ? checker.getAliasedSymbol(symbol) : symbol,
  }));
});
const typeOf = (symbol: TypeScript.Symbol): TypeScript.Type =>
  checker.getNonNullableType(checker.getTypeOfSymbol(symbol));

/** The name of a symbol; that of a function has its parameters. */
function signatureOf(symbol: TypeScript.Symbol, name = symbol.name.replace(/^__@(\w+)@\d+$/, '[Symbol.$1]')): string {
  const [signature] = typeOf(symbol).getCallSignatures();
  return signature === undefined ? name : `${name}(${signature.parameters.map(({ name }) => name).join(', ')})`;
}

/** The public members of a type, without those of `Error`. */
function membersOf(symbol: TypeScript.Symbol): TypeScript.Symbol[] {
  const isOwn = ({ name, declarations = [] }: TypeScript.Symbol): boolean =>
    !name.includes('#') && declarations.some((node) => !program.isSourceFileDefaultLibrary(node.getSourceFile()));
  return checker.getPropertiesOfType(checker.getDeclaredTypeOfSymbol(symbol)).filter(isOwn);
}

const reference = (name: string): string => readFileSync(join(root, 'docs/reference', name), 'utf8');
/** The pages about seeds and faults describe their own types, in their last section. */
const PAGE = [
  reference('library.md'),
  ...['seeds.md', 'faults.md'].map((name) => reference(name).split(/^## Reference$/m)[1]),
].join('\n');
const SECTIONS = new Map(PAGE.split(/^#+ /m).map((section) => [section.slice(0, section.indexOf('\n')), section]));
const codeIn = (text = ''): string[] => Array.from(text.matchAll(/`([^`]+)`/g), ([, code = '']) => code);

/** The rows of the table whose first column has this head, with one entry for each name in that column. */
function rowsOf(section: string, head: string): { name: string; cells: string[] }[] {
  const table = new RegExp(`^\\| ${head} \\|.*\\n.*\\n((?:\\|.*\\n)+)`, 'm').exec(section)?.[1] ?? '';
  return table.split('\n').flatMap((row) => {
    const [names, ...cells] = row.split('|').slice(1, -1);
    return codeIn(names).map((name) => ({ name, cells: cells.map((cell) => cell.trim()) }));
  });
}

/** The rows of a type's own table, and those that it takes over by the sentence "It has the members of `A`, except `b`." */
function documented(type: string): ReturnType<typeof rowsOf> {
  const section = SECTIONS.get(type) ?? '';
  const [base, ...without] = codeIn(/^It (?:also )?has the members of ([^.]+)\./m.exec(section)?.[1]);
  const inherited = base === undefined ? [] : documented(base).filter(({ name }) => !without.includes(name));
  return [...rowsOf(section, 'member'), ...inherited];
}

test('the table of exports is that of the three entry points', () => {
  const listed = rowsOf(PAGE, 'export').flatMap(({ name, cells }) =>
    codeIn(cells[0]).map((entry) => `${entry}: ${name}`),
  );
  expect(listed.sort()).toEqual(
    EXPORTS.map(({ entry, name, symbol }) => `${entry}: ${signatureOf(symbol, name)}`).sort(),
  );
  const { exports }: { exports: object } = JSON.parse(readFileSync(join(root, 'package.json'), 'utf8'));
  const entries = Object.keys(exports).filter((path) => path !== './package.json');
  expect(entries.map((path) => `ottla${path.slice(1)}`)).toEqual(Object.keys(ENTRIES));
});

const TYPES = [...new Map(EXPORTS.map(({ name, symbol }) => [name, symbol]))].filter(
  ([, { flags }]) => flags & (ts.SymbolFlags.Interface | ts.SymbolFlags.Class),
);

test('each interface and class has a section', () => {
  expect(PAGE.match(/(?<=^### ).+/gm)?.sort()).toEqual(TYPES.map(([name]) => name).sort());
});

test.each(TYPES)('%s has the members of its section', (type, symbol) => {
  const rows = documented(type);
  // A table of options has the columns type, meaning and default. It names no parameters.
  const isOptions = rows.some(({ cells }) => cells.length === 3);
  const plainType = (text = ''): string => (/^(?:string|number|boolean)$/.test(text) ? text : 'other');
  const inPage = rows.map(({ name, cells }) =>
    isOptions ? `${name}${cells[2] === 'required' ? '' : '?'}: ${plainType(cells[0])}` : name,
  );
  const inCode = membersOf(symbol).map((member) => {
    const mark = member.flags & ts.SymbolFlags.Optional ? '?' : '';
    return isOptions
      ? `${member.name}${mark}: ${plainType(checker.typeToString(typeOf(member)))}`
      : signatureOf(member);
  });
  expect(inPage.sort()).toEqual(inCode.sort());
});

test.each([
  ['StartBrokerOptions', 'startBroker'],
  ['StartClusterOptions', 'startCluster'],
] as const)('%s has the options that the table of start options gives to %s', (type, starter) => {
  const members = TYPES.flatMap(([name, symbol]) => (name === type ? membersOf(symbol) : []));
  expect(members.map(({ name }) => name).sort()).toEqual(
    optionsTakenBy(starter)
      .map(([name]) => name)
      .sort(),
  );
});

test.each(['NodeRole', 'NodeState'])('%s has the values of its row', (type) => {
  const symbol = EXPORTS.find(({ name }) => name === type)?.symbol;
  const values = symbol && checker.getDeclaredTypeOfSymbol(symbol);
  const inCode = values?.isUnion() ? values.types.map((value) => checker.typeToString(value).replaceAll('"', "'")) : [];
  const row = rowsOf(PAGE, 'export').find(({ name }) => name === type);
  expect(codeIn(row?.cells[1]).sort()).toEqual(inCode.sort());
});
