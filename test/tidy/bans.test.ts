/** Goal: banned calls occur only in the files that wrap them. Each test lists all violations at once, with file and line. */
import { describe, expect, test } from 'vitest';
import { isBelow, SOURCE_FILES } from './source-files.ts';

const sourceFiles = SOURCE_FILES.map((file) => ({ ...file, code: blankCommentsAndStrings(file.text) }));

describe('bans', () => {
  interface Ban {
    readonly what: string;
    readonly pattern: RegExp;
    /** Files and directories, relative to src. */
    readonly except: readonly string[];
    /** True when the pattern is also looked for in strings. */
    readonly inStrings?: true;
  }
  const READERS_OF_OWN_FILES = [
    'common/base/system',
    'common/base/package-version.ts',
    'server/log',
    'server/raft',
    'common/security/certificates',
    'cli/kafka/dump-log',
    'common/records/zstd.ts',
    'services/web-ui/assets.ts',
    'node/security/security-state.ts',
    'services/test-api/client-options.ts',
    'services/test-api/seeds/store/seed-store.ts',
    'services/test-api/seeds/store/copies.ts',
    'services/test-api/seeds/store/pending.ts',
    'services/test-api/snapshots/snapshot.ts',
    'services/test-api/external-cluster/run-journal.ts',
    'instances/legacy-nodes.ts',
    'instances/seeding.ts',
    'instances/instance-records.ts',
    'instances/record-index.ts',
    'instances/running-nodes.ts',
    'server/broker/partitions/replication/data-loss.ts',
    'server/broker/diagnostics/rejections/rejected-writes-file.ts',
    'local/cluster/test-api-permission.ts',
    'local/cluster/processes/launcher-lock.ts',
    'local/cluster/faults/network-partitions.ts',
    'local/cluster/layout.ts',
    'local/cluster/processes/node-process.ts',
    'cli/load-bundle.ts',
    'cli/ottla/serve/network-partition-file.ts',
    'cli/ottla/compose/project.ts',
  ];
  /** Files that classify a third-party error message, because it has no code. */
  const MESSAGE_PARSERS = [
    // It looks for no fixed wording, but for the hints that this process has built
    'common/base/text/hint.ts',
    // Jackson's location in a message
    'cli/kafka/output/failures.ts',
    // Kafka's dump of a denied request
    'admin/operations/outcome.ts',
    // OpenSSL and lz4
    'common/network/tls/handshake.ts',
    'common/network/tls/sha1-retry.ts',
    'common/network/tls/context.ts',
    'server/broker/listeners/tls-acceptor.ts',
    'common/records/lz4-frame.ts',
    // SASL messages, and incompatibility details in the format of Confluent's registry
    'common/security/sasl/scram.ts',
    'services/web-ui/app/screens/schemas/schema-text.ts',
  ];
  const BANS: Ban[] = [
    {
      what: 'clock outside base/',
      pattern: /\b(?:Date\.now|performance\.now|new Date\(\)|setTimeout|setInterval|setImmediate|process\.hrtime)\b/,
      // The browser code has no Clock.
      except: ['common/base', 'services/web-ui/app'],
    },
    {
      what: 'random numbers outside base/',
      pattern: /\b(?:Math\.random|randomBytes|randomUUID|randomInt)\b/,
      except: ['common/base'],
    },
    {
      what: 'process.exit outside process-io.ts, which ends tools',
      pattern: /\bprocess\.(?:exit|abort)\s*\(/,
      except: ['cli/framework/process-io.ts'],
    },
    { what: 'console outside cli/', pattern: /\bconsole\.\w+/, except: ['cli'] },
    {
      what: "recursive removal of directories; removeOwnFiles removes only ottla's files",
      pattern: /\brm(?:Sync|dirSync)?\([^\n]*\brecursive\b|\brimraf\b/,
      // Scripts choose the names in a container or volume, and all that is in there belongs to it.
      except: ['local/compose/container/stored-files.ts'],
    },
    {
      what: 'difference between systems or runtimes outside base/system/',
      pattern:
        /\bprocess\.(?:platform|kill|ppid|gete?[ug]id|versions\.(?:bun|deno))\b|\b(?:userInfo|homedir)\b|\b(?:detached|shell): true|\.kill\((?:signal|'SIG)|['"`]\/proc\b|'(?:win32|darwin|linux|SIGKILL|SIGSTOP|SIGCONT|HOME|USERPROFILE|LOCALAPPDATA|XDG_\w+|node:process)'/,
      except: ['common/base/system'],
      inStrings: true,
    },
    {
      what: "read of a file past base/text/decode.ts; only the listed files read ottla's own files and Kafka's data",
      pattern:
        /\b(?:readFileSync|createReadStream)\(|(?<![.#\w])readFile\(.+'utf-?8'|[sS]ystem\.readFile\(.*\)\.toString\(/,
      except: READERS_OF_OWN_FILES,
    },
    {
      what: 'name in a command without suggestedCommand',
      pattern: /(?<!of )--(?:group|topic|entity-name|transactional-?[iI]d|[a-z]+-principal)[ =]'?\$\{/,
      except: [],
      inStrings: true,
    },
    {
      what: 'output past CommandContext, which escapes control characters for a terminal',
      pattern: /\bprocess\.std(?:out|err)\.write\b/,
      except: [],
    },
    {
      what: 'branch on the wording of a message; errors have a class, a code or a reason',
      pattern:
        /\b(?:message|errorMessage|why|reason|warning|\w*[pP]roblem|(?:messageOf|MessageOf|Reason)\(\w+\)|String\(error\))\??\.(?:includes|startsWith|endsWith|match|search|indexOf|replace(?:All)?(?=\([/'`][^,]*[a-z]{2} ))\(|\.(?:test|exec)\((?:[\w?]+\.)*(?:message|errorMessage|why|reason|warning|\w*[pP]roblem|\w*(?:[mM]essageOf|Reason)\(\w+\)|String\(error\))\)|(?<!typeof [\w.]*)\bmessage [!=]== ['`][^'`]/,
      except: MESSAGE_PARSERS,
      inStrings: true,
    },
    {
      what: 'reader of YAML beside base/text/yaml-reader.ts; others may only write it',
      pattern: /(?<!import \{ stringify \} from )'yaml'[;)]/,
      except: ['common/base/text/yaml-reader.ts', 'common/base/text/yaml-syntax.ts'],
      inStrings: true,
    },
    {
      what: 'scanner of JSON beside base/text/json-reader.ts',
      // A scanner has a pattern for strings and brackets, or compares characters or bytes with an opening brace.
      pattern: /\[\^"\\\\\].*\[(?:\[\\\]\{\}|\{\}\[\\\])|\b0x7b\b|case '\{':|[!=]== '\{'.*\b(?:depth|scalar)\b/,
      except: [
        'common/base/text/json-reader.ts',
        'common/base/text/yaml-syntax.ts',
        'common/base/text/lines/json-splitter.ts',
        'local/compose/document/interpolation.ts',
      ],
      inStrings: true,
    },
    { what: 'cast that silences the compiler', pattern: /\bas unknown as\b/, except: [] },
  ];

  test.each(BANS)('no $what', ({ pattern, except, inStrings }) => {
    const offenders: string[] = [];
    for (const file of sourceFiles) {
      if (except.some((path) => isBelow(file.path, path))) continue;
      const withoutComments = (): string =>
        file.text.replace(/^\s*?(?:\/\/|\/?\*).*$/gm, (line) => line.replace(/./g, ''));
      (inStrings ? withoutComments() : file.code).split('\n').forEach((line, i) => {
        if (pattern.test(line)) offenders.push(`${file.path}:${i + 1} ${line.trim()}`);
      });
    }
    expect(offenders).toEqual([]);
  });

  test('every exception names an existing path', () => {
    const paths = BANS.flatMap(({ except }) => except);
    expect(paths.filter((path) => !sourceFiles.some((file) => isBelow(file.path, path)))).toEqual([]);
  });

  test('no comment disables a check', () => {
    const pattern = /@ts-(?:ignore|expect-error|nocheck)|biome-ignore|eslint-disable/;
    const offenders = sourceFiles.flatMap((file) =>
      file.text.split('\n').flatMap((line, i) => (pattern.test(line) ? [`${file.path}:${i + 1} ${line.trim()}`] : [])),
    );
    expect(offenders).toEqual([]);
  });
});

/** Replaces comments, strings, regular expressions and whole template strings with spaces. */
function blankCommentsAndStrings(text: string): string {
  const token =
    /\/\*[\s\S]*?\*\/|\/\/[^\n]*|'(?:\\.|[^'\\\n])*'|"(?:\\.|[^"\\\n])*"|`(?:\\.|[^`\\])*`|(?<=[=(,:!&|?{};\n]\s*)\/(?![*/])(?:\\.|\[(?:\\.|[^\]\\\n])*\]|[^/\\\n])+\/[a-z]*/g;
  return text.replace(token, (found) => found.replace(/[^\n]/g, ' '));
}
