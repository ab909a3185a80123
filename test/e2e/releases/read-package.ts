/** Reads the parts of the public surface that need no broker from an installed package. */
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { join } from 'node:path';
import { inflateSync } from 'node:zlib';
import type TypeScript from '../../../node_modules/dts-bundle-generator/node_modules/typescript/lib/typescript.js';
import { repository, run } from '../../support/processes.ts';
import type { Build } from './builds.ts';
import { type Machine, onMachine } from './harness.ts';
import { Surface } from './surface.ts';

// The project's own TypeScript has no compiler API; the bundler of its declarations brings one.
const ts: typeof TypeScript = createRequire(join(repository, 'node_modules/dts-bundle-generator/'))('typescript');

interface Manifest {
  readonly bin: Record<string, string>;
  readonly exports: Record<string, string | { readonly types: string; readonly default: string }>;
}

export async function readPackage(build: Build): Promise<Surface> {
  const surface = new Surface();
  const manifest: Manifest = JSON.parse(readFileSync(join(build.root, 'package.json'), 'utf8'));
  const commands = Object.entries(manifest.bin).flatMap(([name, path]) =>
    existsSync(join(build.root, path)) ? name : [],
  );
  surface.add('bin', commands);
  surface.add('entry points', Object.keys(manifest.exports));
  surface.add('variables', variablesOf(build));
  for (const [entry, files] of Object.entries(manifest.exports)) {
    if (typeof files === 'string') continue;
    const name = `ottla${entry.slice(1)}`;
    surface.add(`values ${name}`, await exportedValues(join(build.root, files.default)));
    addTypes(surface, name, join(build.root, files.types));
  }
  await onMachine(build, async (machine) => {
    // Up to 0.3.0, --help itself listed all commands.
    const help = (await machine.attempt('ottla help --all')).stdout || (await machine.run('ottla --help'));
    const listed = [...help.slice(help.indexOf('Usage:')).matchAll(/^ {2}([a-z][\w-]+) {2}/gm)].map(([, name]) => name);
    surface.add('commands ottla', listed.map(String));
    const tools = commands.filter((name) => /^(?:kafka|zookeeper)-/.test(name) && !name.endsWith('.sh'));
    // These are commands of their own, although Kafka has tools of these names.
    const withSubcommands = ['cluster', 'topics', ...(machine.isAtLeast('0.6.0') ? ['acls', 'configs'] : [])];
    const own = listed.filter(
      (name) => withSubcommands.includes(`${name}`) || !tools.some((tool) => tool === name || tool === `kafka-${name}`),
    );
    const queue = [...tools, ...own.map((name) => `ottla ${name}`)];
    const work = async (): Promise<void> => {
      for (let next = queue.pop(); next !== undefined; next = queue.pop()) await addFlags(surface, machine, next);
    };
    await Promise.all([work(), work()]);
    // With an action, `ottla topics` is kafka-topics.
    surface.add('flags ottla topics', flagsInHelp((await machine.attempt('ottla topics --list --help')).stderr));
  });
  return surface;
}

async function exportedValues(path: string): Promise<string[]> {
  const script =
    "import(require('node:url').pathToFileURL(process.argv[1])).then((all) => console.log(Object.keys(all).join()))";
  const { stdout, stderr, code } = await run(process.execPath, ['-e', script, path]);
  if (code !== 0) throw new Error(`${path} cannot be imported: ${stderr}`);
  return stdout.trim().split(',');
}

/** The file of bundles has compressed blocks; its first line ends with their sizes. */
function codeIn(path: string): string {
  const bytes = readFileSync(path);
  if (!path.endsWith('.dat')) return bytes.toString('latin1');
  let end = bytes.indexOf('\n') + 1;
  const sizes = bytes.toString('latin1', 0, end).trimEnd().split(' ').at(-1)?.split(',') ?? [];
  const blocks = sizes.map(Number).map((size) => {
    end += size;
    return inflateSync(bytes.subarray(end - size, end));
  });
  return Buffer.concat(blocks).toString('latin1');
}

/** The names of variables that the code mentions. */
function variablesOf({ root }: Build): string[] {
  const files = readdirSync(join(root, 'dist'), { recursive: true, encoding: 'utf8' });
  const names = files
    .filter((path) => /\.(?:[cm]?js|txt|dat)$/.test(path) && !path.startsWith('packages'))
    // The build wraps long lines, also inside a name.
    .flatMap(
      (path) =>
        codeIn(join(root, 'dist', path))
          .replaceAll('\\\n', '')
          .match(VARIABLE) ?? [],
    );
  // OTTLA_SUITE_* and OTTLA_EXEC_* only pass between processes of one package.
  return names.filter((name) => !/^OTTLA_(?:SUITE|EXEC)_/.test(name));
}

const VARIABLE = /\b(?:OTTLA|COMPOSE|XDG)_[A-Z_]+\b|\b(?:NO_COLOR|LOCALAPPDATA|KAFKA_OPTS)\b/g;

function addTypes(surface: Surface, entry: string, path: string): void {
  const program = ts.createProgram([path], {
    strict: true,
    types: [],
    lib: ['lib.es2023.d.ts'],
    module: ts.ModuleKind.NodeNext,
  });
  const checker = program.getTypeChecker();
  const source = program.getSourceFile(path);
  const module = source && checker.getSymbolAtLocation(source);
  if (module === undefined) throw new Error(`${path} declares no module`);
  const resolved = (symbol: TypeScript.Symbol) =>
    symbol.flags & ts.SymbolFlags.Alias ? checker.getAliasedSymbol(symbol) : symbol;
  const exported = checker.getExportsOfModule(module);
  const isOwn = ({ declarations = [] }: TypeScript.Symbol): boolean =>
    declarations.some((node) => !program.isSourceFileDefaultLibrary(node.getSourceFile()));
  /** The members of a type, and those of the types inside it that have no exported name. */
  const membersOf = (type: TypeScript.Type, prefix: string): string[] => {
    if (type.isUnion()) return type.types.flatMap((part) => membersOf(part, prefix));
    if (type.isStringLiteral()) return prefix === '' ? [`'${type.value}'`] : [];
    const isNamed = exported.some((symbol) => resolved(symbol) === type.getSymbol());
    if (prefix !== '' && (isNamed || prefix.split('.').length > 3)) return [];
    return checker
      .getPropertiesOfType(type)
      .filter((member) => isOwn(member) && !member.name.includes('#'))
      .flatMap((member) => {
        const name = prefix + member.name.replace(/^__@(\w+)@\d+$/, '@$1');
        const mark = member.flags & ts.SymbolFlags.Optional ? '?' : '';
        return [name + mark, ...membersOf(checker.getTypeOfSymbol(member), `${name}.`)];
      });
  };
  for (const symbol of exported) {
    const target = resolved(symbol);
    if (target.flags & ts.SymbolFlags.Type)
      surface.add(`type ${entry} ${symbol.name}`, membersOf(checker.getDeclaredTypeOfSymbol(target), ''));
  }
}

/** kafka-e2e-latency takes `--help` alone for a positional argument. */
const HELP_OPTIONS: Readonly<Record<string, string>> = { 'kafka-e2e-latency': '--bootstrap-server --help' };

const LIST_OPTIONS = {
  NODE_OPTIONS: `--require ${JSON.stringify(join(repository, 'test/e2e/releases/list-options.cjs'))}`,
};

/** Adds the flags of a command and of its subcommands. Kafka's tools show all of theirs in their help. */
async function addFlags(surface: Surface, machine: Machine, command: string, isSubcommand = false): Promise<void> {
  const env = command.startsWith('ottla ') ? LIST_OPTIONS : {};
  const { stdout, stderr } = await machine.attempt(`${command} ${HELP_OPTIONS[command] ?? '--help'}`, { env });
  const [help = '', listed = '[]'] = `${stdout}${stderr}`.split('\nOPTIONS ');
  const ofCommander: [string, string[]][] = JSON.parse(listed);
  for (const [verb, flags] of ofCommander) surface.add(`flags ${command}${verb}`, flags);
  if (ofCommander.length > 0) return;
  surface.add(`flags ${command}`, flagsInHelp(help));
  if (isSubcommand) return;
  const [, inBraces] = /^ {2}\{([\w,-]+)\}/m.exec(help) ?? [];
  const below = /^ {2}COMMAND\n([\s\S]*)/m.exec(help)?.[1]?.match(/(?<=^ {4})\w\S*/gm);
  for (const verb of inBraces?.split(',') ?? below ?? []) await addFlags(surface, machine, `${command} ${verb}`, true);
}

/** Reads the first column of the tables of jopt-simple and argparse4j, or the line of a short usage. */
function flagsInHelp(help: string): string[] {
  const columns = help.match(/(?<=^ {0,2}(?:\* )?)--?[a-zA-Z]\S*(?: \S+)*/gm) ?? [];
  const inTable = columns.flatMap((column) => {
    const takesValue = /^(?:--?[\w.-]+,? )+[<A-Z{a-z]/.test(column);
    return (column.match(/(?<=^|, )--?[a-zA-Z][\w.-]*/g) ?? []).map((flag) => flag + (takesValue ? '=' : ''));
  });
  return inTable.length > 0 ? inTable : (help.match(/(?<=\[)--?[a-z][\w-]*=?/g) ?? []);
}
