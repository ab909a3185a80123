/** Moves the files of a machine into an archive, and back into another directory. */
import { isUtf8 } from 'node:buffer';
import { mkdirSync, readdirSync, readFileSync, statSync, truncateSync, utimesSync, writeFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import type { ArchivedFile, ArchivedMachine } from './archive.ts';
import { redatedCertificates } from './certificates.ts';
import { METADATA_FILE, replaceMetadataPorts } from './metadata-ports.ts';
import { freePortsFor, placeholderReader, placeholderWriter } from './placeholders.ts';

const ZEROS = Buffer.alloc(1024);

function withoutTrailingZeros(bytes: Buffer): Buffer {
  let rest = bytes;
  while (rest.subarray(-ZEROS.length).equals(ZEROS)) rest = rest.subarray(0, -ZEROS.length);
  return rest;
}

function readFile(root: string, path: string): ArchivedFile {
  const stats = statSync(join(root, path));
  const entry = { path, mode: stats.mode & 0o777, modifiedMs: Math.floor(stats.mtimeMs) };
  if (stats.isDirectory()) return entry;
  const bytes = readFileSync(join(root, path));
  if (isUtf8(bytes) && !bytes.includes(0)) return { ...entry, text: String(bytes) };
  if (bytes.includes(basename(root))) throw new Error(`the binary file ${path} has a path of this machine`);
  return { ...entry, base64: withoutTrailingZeros(bytes).toString('base64'), sizeBytes: bytes.length };
}

const isDirectory = ({ text, base64 }: ArchivedFile): boolean => (text ?? base64) === undefined;

const textOf = (files: readonly ArchivedFile[], expected: unknown): string =>
  [JSON.stringify(expected), ...files.flatMap(({ path, text = '' }) => [path, text])].join('\n');

/** Rewrites the strings in a value. */
const rewritten = (value: unknown, rewrite: (text: string) => string): unknown =>
  JSON.parse(JSON.stringify(value ?? null), (_, inner) => (typeof inner === 'string' ? rewrite(inner) : inner));

/** No node of the machine may run. Its temporary files are left out, as after a reboot. */
export function pack(root: string, expected: unknown): ArchivedMachine {
  const paths = readdirSync(root, { recursive: true, encoding: 'utf8' }).filter((path) => !path.startsWith('tmp/'));
  const files = paths.sort().map((path) => readFile(root, path));
  const directories = files.filter(isDirectory).map(({ path }) => path);
  const rewrite = placeholderWriter(root, directories, textOf(files, expected));
  return {
    recordedAtMs: Date.now(),
    expected: rewritten(expected, rewrite),
    files: files.map((file) => ({ ...file, path: rewrite(file.path), ...(file.text && { text: rewrite(file.text) }) })),
  };
}

/** Returns the expected contents. Files and certificates get the age that they had at the recording. */
export async function unpack({ recordedAtMs, expected, files }: ArchivedMachine, root: string): Promise<unknown> {
  const [allText, shiftMs] = [textOf(files, expected), Date.now() - recordedAtMs];
  const ports = await freePortsFor(allText);
  const fill = placeholderReader(root, ports);
  const certificates = [...redatedCertificates(allText, shiftMs)];
  const redate = (text: string): string => certificates.reduce((result, pair) => result.replaceAll(...pair), text);
  for (const file of files) {
    const { mode, modifiedMs, text, base64 = '', sizeBytes } = file;
    const path = join(root, fill(file.path));
    const bytes = Buffer.from(base64, 'base64');
    if (METADATA_FILE.test(file.path)) replaceMetadataPorts(bytes, ports);
    if (isDirectory(file)) mkdirSync(path, { recursive: true, mode });
    else writeFileSync(path, text === undefined ? bytes : redate(fill(text)), { mode });
    if (sizeBytes !== undefined) truncateSync(path, sizeBytes);
    const modified = new Date(modifiedMs + shiftMs);
    utimesSync(path, modified, modified);
  }
  return rewritten(expected, fill);
}
