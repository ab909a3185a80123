/**
 * Goal: the code keeps the rules of docs/ARCHITECTURE.md: allowed imports and banned calls.
 * Each test lists all violations at once, with file and line.
 */
import { readdirSync, readFileSync } from 'node:fs';
import { dirname, join, relative, resolve } from 'node:path';
import { fileURLToPath } from 'node:url';
import { describe, expect, test } from 'vitest';
import { tableOf } from './harness.ts';

const root = join(dirname(fileURLToPath(import.meta.url)), '../..');
const source = join(root, 'src');

interface SourceFile {
  /** The path relative to src/, with forward slashes. */
  readonly path: string;
  readonly folder: string;
  readonly text: string;
  /** The text without comments and the contents of strings. The lines stay the same. */
  readonly code: string;
}

const sourceFiles: SourceFile[] = readdirSync(source, { recursive: true, encoding: 'utf8' })
  .filter((path) => /\.tsx?$/.test(path))
  .sort()
  .map((path) => {
    const text = readFileSync(join(source, path), 'utf8');
    const posixPath = path.replaceAll('\\', '/');
    return { path: posixPath, folder: posixPath.split('/')[0] ?? '', text, code: blankCommentsAndStrings(text) };
  });

/** The other folders of src/ that each folder may import. `broker (types)` allows only imports of types. */
const ALLOWED_FOLDERS: Record<string, readonly string[]> = {
  ...Object.fromEntries(
    tableOf('ARCHITECTURE.md', '| directory | content | start with | imports |').map(
      ([folder = '', , , imports = '']) => [folder.replaceAll('`', ''), ['base', ...imports.split(', ')]],
    ),
  ),
  'index.ts': ['testing', 'control', 'doctor', 'cluster', 'base'],
  'library.ts': ['index.ts', 'testing'],
};

/** The folders of src/broker. Each may import itself and those before it. The files directly in src/broker come last. */
const BROKER_LAYERS = [
  ...tableOf('ARCHITECTURE.md', '| directory of `broker` | content |').map(([room = '']) => room.replaceAll('`', '')),
  '',
];

/** Tools that may import the broker's code: they run a broker, read its files, or print the records of its internal topics. */
const TOOLS_WITH_BROKER =
  /^tools\/(?:ottla\/(?:serve|ui)\/|kafka\/(?:storage|dump-log)\/|kafka\/formatters\/(?:coordinator-|schema-json|wide-reader))/;
const BROKER_FOLDERS = [
  'node',
  'broker',
  'log',
  'metadata',
  'raft',
  'records',
  'groups',
  'share',
  'transactions',
  'coordinator',
  'protocol',
  'index.ts',
];

/** The npm packages that each folder may import. */
const ALLOWED_PACKAGES: Record<string, readonly string[]> = {
  base: ['fs-native-extensions', 'cross-spawn', 'yaml', 're2js'],
  records: ['@node-rs/crc32', 'snappy', 'lz4-napi', '@bokuweb/zstd-wasm'],
  groups: ['re2js'],
  registry: ['re2js'],
  inspect: ['re2js'],
  page: ['preact', '@preact/signals', 'uplot', '@dagrejs/dagre'],
  cluster: ['yaml'],
  testing: ['valibot'],
  control: ['valibot', '@valibot/to-json-schema'],
  tools: ['commander', 'inquirer', 'chalk', 'cli-table3', 'cli-progress', 're2js'],
};

const IMPORT = /(import type\b[^;]*?)?(?:\bfrom\s+|\bimport\s*\(\s*|\bimport\s+)(['"])([^'"]+)\2/g;

function importsOf(file: SourceFile): { specifier: string; line: number; isType: boolean }[] {
  return [...file.text.matchAll(IMPORT)].flatMap((match) => {
    const specifier = match[3];
    const isType = match[1] !== undefined;
    return specifier === undefined
      ? []
      : [{ specifier, isType, line: lineAt(file.text, match.index + match[0].length) }];
  });
}

function lineAt(text: string, index: number): number {
  return text.slice(0, index).split('\n').length;
}

function mayImportFolder(file: SourceFile, target: string, isType: boolean): boolean {
  if (isType && (ALLOWED_FOLDERS[file.folder] ?? []).includes(`${target} (types)`)) return true;
  if (target === file.folder || (ALLOWED_FOLDERS[file.folder] ?? []).includes(target)) return true;
  return TOOLS_WITH_BROKER.test(file.path) && BROKER_FOLDERS.includes(target);
}

describe('imports', () => {
  test('every folder of src/ is in the import table', () => {
    expect(
      [...new Set(sourceFiles.map((file) => file.folder))].filter((folder) => !(folder in ALLOWED_FOLDERS)),
    ).toEqual([]);
  });

  test('the table allows only imports of lower folders', () => {
    const order = Object.keys(ALLOWED_FOLDERS);
    const upwards = Object.entries(ALLOWED_FOLDERS).flatMap(([folder, imports], i) =>
      imports.filter((name) => order.indexOf(name.split(' ')[0] ?? '') > i).map((name) => `${folder} imports ${name}`),
    );
    expect(upwards).toEqual([]);
  });

  test('a folder imports only the folders below it', () => {
    const offenders: string[] = [];
    for (const file of sourceFiles) {
      for (const { specifier, line, isType } of importsOf(file)) {
        if (!specifier.startsWith('.')) continue;
        // The table of start options has no code of the broker.
        if (file.folder === 'tools' && specifier.includes('/node/options/')) continue;
        const target = relative(source, resolve(source, dirname(file.path), specifier)).split(/[\\/]/)[0] ?? '';
        if (!mayImportFolder(file, target, isType)) offenders.push(`${file.path}:${line} imports ${specifier}`);
      }
    }
    expect(offenders).toEqual([]);
  });

  test('a folder of the broker imports only the folders below it', () => {
    const layerOf = (path: string): string => (path.split('/').length > 2 ? (path.split('/')[1] ?? '') : '');
    const offenders: string[] = [];
    for (const file of sourceFiles.filter(({ folder }) => folder === 'broker')) {
      const layer = BROKER_LAYERS.indexOf(layerOf(file.path));
      if (layer < 0) offenders.push(`${file.path} is in a folder that is not in the list`);
      for (const { specifier, line } of importsOf(file)) {
        const target = relative(source, resolve(source, dirname(file.path), specifier)).replaceAll('\\', '/');
        if (!specifier.startsWith('.') || !target.startsWith('broker/')) continue;
        if (BROKER_LAYERS.indexOf(layerOf(target)) > layer) offenders.push(`${file.path}:${line} imports ${specifier}`);
      }
    }
    expect(offenders).toEqual([]);
  });

  test('relative imports have the file extension', () => {
    const offenders = sourceFiles.flatMap((file) =>
      importsOf(file)
        .filter(({ specifier }) => specifier.startsWith('.') && !/\.(?:tsx?|json|css)$/.test(specifier))
        .map(({ specifier, line }) => `${file.path}:${line} imports ${specifier}`),
    );
    expect(offenders).toEqual([]);
  });

  test('no handler imports another', () => {
    const offenders = sourceFiles
      .filter((file) => /^broker\/handlers\/\d/.test(file.path))
      .flatMap((file) =>
        importsOf(file)
          .filter(({ specifier }) => /^\.\/\d\d-/.test(specifier))
          .map(({ specifier, line }) => `${file.path}:${line} imports ${specifier}`),
      );
    expect(offenders).toEqual([]);
  });

  test('packages are imported only where the table allows it', () => {
    const offenders: string[] = [];
    for (const file of sourceFiles) {
      for (const { specifier, line } of importsOf(file)) {
        // Texts of Protobuf schemas have imports, too.
        if (/^(?:\.|node:)|\.proto$/.test(specifier)) continue;
        const allowed = ALLOWED_PACKAGES[file.folder] ?? [];
        const name = specifier.split('/', specifier.startsWith('@') ? 2 : 1).join('/');
        if (!allowed.includes(name)) offenders.push(`${file.path}:${line} imports ${specifier}`);
      }
    }
    expect(offenders).toEqual([]);
  });
});

describe('bans', () => {
  interface Ban {
    readonly what: string;
    readonly pattern: RegExp;
    readonly except: RegExp;
    /** True when the pattern is also looked for in strings. */
    readonly inStrings?: true;
  }
  const READERS_OF_OWN_FILES = new RegExp(
    `^(?:${[
      'base/(?:system/|package-version)',
      'log/|raft/|records/zstd|page/assets|node/security/directory-protection|security/certificates/|control/client-options',
      'control/(?:seeds/keeping/(?:memory|copies|pending)|states/state|use/run-notes)|instances/(?:earlier-nodes|seeding|instance-records|running-nodes)',
      'broker/(?:partitions/replication/data-loss|requests/rejections/rejected-writes)',
      'cluster/(?:control-permission|processes/launcher-lock|faults/cuts|layout|processes/node-process)',
      'tools/(?:kafka/dump-log/|load-bundle|ottla/(?:serve/fault-file|compose/project))',
    ].join('|')})`,
  );
  /** Files that turn a foreign text without a code into a kind. */
  const READERS_OF_FOREIGN_MESSAGES = new RegExp(
    `^(?:${[
      // Jackson's location in a message
      'tools/kafka/runner/failures',
      // Kafka's dump of a denied request
      'operations/outcome',
      // OpenSSL and lz4
      'network/tls/(?:handshake|context)|broker/listeners/tls-acceptor|records/lz4-frame',
      // The messages of SASL, and the details of a refusal in the format of Confluent's registry
      'security/sasl/scram|page/app/screens/schemas/schema-text',
    ].join('|')})\\.ts$`,
  );
  const BANS: Ban[] = [
    {
      what: 'clock outside base/',
      pattern: /\b(?:Date\.now|performance\.now|new Date\(\)|setTimeout|setInterval|setImmediate|process\.hrtime)\b/,
      // The page's own part in the browser has no Clock.
      except: /^(?:base|page\/app)\//,
    },
    {
      what: 'random numbers outside base/',
      pattern: /\b(?:Math\.random|randomBytes|randomUUID|randomInt)\b/,
      except: /^base\//,
    },
    {
      what: 'process.exit outside process-io.ts, which ends tools',
      pattern: /\bprocess\.(?:exit|abort)\s*\(/,
      except: /^tools\/framework\/process-io\.ts$/,
    },
    { what: 'console outside tools/', pattern: /\bconsole\.\w+/, except: /^tools\// },
    {
      what: "recursive removal of folders; removeOwnFiles removes only ottla's files",
      pattern: /\brm(?:Sync|dirSync)?\([^\n]*\brecursive\b|\brimraf\b/,
      except: /^$/,
    },
    {
      what: 'difference between systems or runtimes outside base/system/',
      pattern:
        /\bprocess\.(?:platform|kill|ppid|gete?[ug]id|versions\.(?:bun|deno))\b|\b(?:userInfo|homedir)\b|\b(?:detached|shell): true|\.kill\((?:signal|'SIG)|['"`]\/proc\b|'(?:win32|darwin|linux|SIGKILL|SIGSTOP|SIGCONT|HOME|USERPROFILE|LOCALAPPDATA|XDG_\w+|node:process)'/,
      except: /^base\/system\//,
      inStrings: true,
    },
    {
      what: "read of a file past base/text/decode.ts; only the listed files read ottla's own files and Kafka's data",
      pattern:
        /\b(?:readFileSync|createReadStream)\(|(?<![.#\w])readFile\(.+'utf-?8'|[sS]ystem\.readFile\(.*\)\.toString\(/,
      except: READERS_OF_OWN_FILES,
    },
    {
      what: 'name in a command without offeredCommand',
      pattern: /(?<!of )--(?:group|topic|entity-name|transactional-?[iI]d|[a-z]+-principal)[ =]'?\$\{/,
      except: /^$/,
      inStrings: true,
    },
    {
      what: 'output past CommandContext, which escapes control characters for a terminal',
      pattern: /\bprocess\.std(?:out|err)\.write\b/,
      except: /^$/,
    },
    {
      what: 'branch on the wording of a message; errors have a class, a code or a reason',
      pattern:
        /\b(?:message|errorMessage|why|reason|warning|\w*[pP]roblem|(?:messageOf|MessageOf|Reason)\(\w+\)|String\(error\))\??\.(?:includes|startsWith|endsWith|match|search|indexOf|replace(?:All)?(?=\([/'`][^,]*[a-z]{2} ))\(|\.(?:test|exec)\((?:[\w?]+\.)*(?:message|errorMessage|why|reason|warning|\w*[pP]roblem|\w*(?:[mM]essageOf|Reason)\(\w+\)|String\(error\))\)|(?<!typeof [\w.]*)\bmessage [!=]== ['`][^'`]/,
      except: READERS_OF_FOREIGN_MESSAGES,
      inStrings: true,
    },
    {
      what: 'reader of YAML beside base/text/yaml-reader.ts; others may only write it',
      pattern: /(?<!import \{ stringify \} from )'yaml'[;)]/,
      except: /^base\/text\/yaml-(?:reader|syntax)\.ts$/,
      inStrings: true,
    },
    {
      what: 'scanner of JSON beside base/text/json-reader.ts',
      // A scanner has a pattern for strings and brackets, or compares characters or bytes with an opening brace.
      pattern: /\[\^"\\\\\].*\[(?:\[\\\]\{\}|\{\}\[\\\])|\b0x7b\b|case '\{':|[!=]== '\{'.*\b(?:depth|scalar)\b/,
      except:
        /^(?:base\/text\/(?:json-reader|yaml-syntax|lines\/json-splitter)|cluster\/compose\/(?:document\/interpolation|shell\/syntax))\.ts$/,
      inStrings: true,
    },
    { what: 'cast that silences the compiler', pattern: /\bas unknown as\b/, except: /^$/ },
  ];

  test.each(BANS)('no $what', ({ pattern, except, inStrings }) => {
    const offenders: string[] = [];
    for (const file of sourceFiles) {
      if (except.test(file.path)) continue;
      const withoutComments = (): string =>
        file.text.replace(/^\s*?(?:\/\/|\/?\*).*$/gm, (line) => line.replace(/./g, ''));
      (inStrings ? withoutComments() : file.code).split('\n').forEach((line, i) => {
        if (pattern.test(line)) offenders.push(`${file.path}:${i + 1} ${line.trim()}`);
      });
    }
    expect(offenders).toEqual([]);
  });

  test('no comment disables a check', () => {
    const pattern = /@ts-(?:ignore|expect-error|nocheck)|biome-ignore|eslint-disable/;
    const offenders = sourceFiles.flatMap((file) =>
      file.text.split('\n').flatMap((line, i) => (pattern.test(line) ? [`${file.path}:${i + 1} ${line.trim()}`] : [])),
    );
    expect(offenders).toEqual([]);
  });
});

describe('the package', () => {
  test('has a command for every tool, with and without .sh', async () => {
    const manifest = JSON.parse(readFileSync(join(root, 'package.json'), 'utf8')) as { bin: Record<string, string> };
    const { toolNames } = await import('../support/commands.ts');
    const kafkaNames = [...toolNames(), 'kafka-topic'].filter((name) => /^(?:kafka|zookeeper)-/.test(name));
    const expected = ['ottla', ...kafkaNames.flatMap((name) => [name, `${name}.sh`])].sort();
    expect(Object.keys(manifest.bin).sort()).toEqual(expected);
    for (const [name, path] of Object.entries(manifest.bin)) expect(path).toBe(`bin/${name}`);
  });
});

/** Replaces comments, strings, regular expressions and whole template strings with spaces. */
function blankCommentsAndStrings(text: string): string {
  const token =
    /\/\*[\s\S]*?\*\/|\/\/[^\n]*|'(?:\\.|[^'\\\n])*'|"(?:\\.|[^"\\\n])*"|`(?:\\.|[^`\\])*`|(?<=[=(,:!&|?{};\n]\s*)\/(?![*/])(?:\\.|\[(?:\\.|[^\]\\\n])*\]|[^/\\\n])+\/[a-z]*/g;
  return text.replace(token, (found) => found.replace(/[^\n]/g, ' '));
}
