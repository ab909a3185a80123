/** The two files of a release's archive: `files.json.br` has what the release wrote, and `expected.json` what it read back. */
import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { brotliCompressSync, brotliDecompressSync, constants } from 'node:zlib';
import { releaseDirectory } from '../builds.ts';

/** Without `text` and `base64`, it is a directory. */
export interface ArchivedFile {
  readonly path: string;
  readonly mode: number;
  readonly modifiedMs: number;
  readonly text?: string;
  /** A binary file without its trailing zeros. An open index has megabytes of them. */
  readonly base64?: string;
  readonly sizeBytes?: number;
}

/** A machine after a release has written one kind of data. Its paths, texts and expected contents have placeholders. */
export interface ArchivedMachine {
  readonly recordedAtMs: number;
  readonly expected: unknown;
  readonly files: readonly ArchivedFile[];
}

/** The machines, by the name of their kind. */
type Archive = ReadonlyMap<string, ArchivedMachine>;

/** The highest quality takes many times as long. */
const BROTLI = { params: { [constants.BROTLI_PARAM_QUALITY]: 9 } };

const pathOf = (version: string, name = ''): string => join(releaseDirectory(version), 'fixtures', name);

/** A release without an archive has an empty one. */
export function readArchive(version: string): Archive {
  if (!existsSync(pathOf(version, 'expected.json'))) return new Map();
  const expected: Record<string, unknown> = JSON.parse(readFileSync(pathOf(version, 'expected.json'), 'utf8'));
  const machines: [string, Omit<ArchivedMachine, 'expected'>][] = JSON.parse(
    String(brotliDecompressSync(readFileSync(pathOf(version, 'files.json.br')))),
  );
  return new Map(
    machines.flatMap(([name, machine]) => (name in expected ? [[name, { ...machine, expected: expected[name] }]] : [])),
  );
}

export function writeArchive(version: string, archive: Archive): void {
  const entries = [...archive].sort(([one], [other]) => (one < other ? -1 : 1));
  const machines = entries.map(([name, { recordedAtMs, files }]) => [name, { recordedAtMs, files }]);
  const lines = entries.map(([name, { expected }]) => `  ${JSON.stringify(name)}: ${JSON.stringify(expected)}`);
  mkdirSync(pathOf(version), { recursive: true });
  writeFileSync(pathOf(version, 'files.json.br'), brotliCompressSync(JSON.stringify(machines), BROTLI));
  writeFileSync(pathOf(version, 'expected.json'), `{\n${lines.join(',\n')}\n}\n`);
}
