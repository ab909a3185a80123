/** Loads a seed from a file or an object, and caches the most recently parsed ones for reseeds. */
import { dirname, resolve } from 'node:path';
import { fileURLToPath } from 'node:url';
import { KafkaError } from '../../../base/kafka-error.ts';
import { nodeFileSystem } from '../../../base/system/files/file-system.ts';
import { isPlainFile, readTextFile, TextError } from '../../../base/text/decode.ts';
import { safeLine } from '../../../base/text/escape.ts';
import { seedJson } from '../plain.ts';
import { contentDigest, type DiskFile, type SeedSource } from '../source.ts';
import { type FileContent, MAX_RECORD_FILES_BYTES, TOO_MANY_BYTES } from './chunks.ts';
import { TO_A_FILE } from './document.ts';
import { type NamedFiles, type ParsedSeed, parseSeed, withFiles } from './parse.ts';
import { recordsOf } from './records-file.ts';

export const MAX_CHARACTERS = 64 * 1024 * 1024;
const MAX_KEPT = 8;
/** This many records per file are validated before a broker starts. The rest are validated during planning. */
const FIRST_RECORDS = 1000;

/** Parsed seeds by content digest and name. Records files are resolved again on each use. */
const kept = new Map<string, ParsedSeed>();

const keyOf = (source: SeedSource): string => `${contentDigest(source)} ${source.name}`;

function keep(key: string, seed: ParsedSeed): ParsedSeed {
  kept.set(key, seed);
  for (const other of [...kept.keys()].slice(0, -MAX_KEPT)) kept.delete(other);
  return seed;
}

/** Enforces the size limits. Every reference to a file counts, because a YAML alias can repeat it. */
function limited(files: NamedFiles): NamedFiles {
  let [characters, bytes] = [0, 0];
  const count = (text: string): string => {
    characters += text.length;
    if (characters > MAX_CHARACTERS)
      throw new Error('the schemas and pipes of a seed can have at most 64 MiB together');
    return text;
  };
  return {
    text: (name, shownName) => count(files.text(name, shownName)),
    records(name, shownName) {
      const content = files.records(name, shownName);
      if ('text' in content) count(content.text);
      else bytes += nodeFileSystem.fileSizeBytes(content.path);
      if (bytes > MAX_RECORD_FILES_BYTES) throw new Error(TOO_MANY_BYTES);
      return content;
    },
  };
}

/** Parses the text of a seed. It opens none of the paths in it. Throws KafkaError INVALID_REQUEST. */
export async function parseSource(source: SeedSource): Promise<ParsedSeed> {
  const { files = {}, recordFiles = {} } = source;
  const text = (name: string): string => {
    if (Object.hasOwn(files, name)) return files[name] ?? '';
    throw new Error(`the broker reads no files; send ${name} in source.files, or use ottla seed FILE`);
  };
  const records = (name: string): FileContent =>
    (Object.hasOwn(recordFiles, name) && recordFiles[name]) || { text: text(name) };
  const key = keyOf(source);
  const named = limited({ text, records });
  const known = kept.get(key);
  return known === undefined ? keep(key, await parseSeed(source, named)) : withFiles(known, named);
}

export const withLineFeeds = (text: string): string => text.replaceAll(/\r\n?/g, '\n');

function readSeedFile(name: string, cwd: string): SeedSource {
  try {
    if (name === '') throw new KafkaError('INVALID_REQUEST', 'the path of the seed is empty');
    return { name, path: resolve(cwd, name), text: withLineFeeds(readTextFile(name, { cwd })) };
  } catch (error) {
    if (!(error instanceof TextError)) throw error;
    throw new KafkaError(
      'INVALID_REQUEST',
      safeLine(error.message + (error.problem === 'too large' ? `; ${TO_A_FILE}` : '')),
      { cause: error },
    );
  }
}

async function checkFirstRecords({ topics }: ParsedSeed): Promise<void> {
  for (const topic of topics) {
    let count = 0;
    for await (const { length } of recordsOf({ ...topic, records: [] })) {
      count += length;
      if (count >= FIRST_RECORDS) break;
    }
  }
}

/**
 * Relative paths resolve against the seed file's directory, or `cwd` for an object. Throws KafkaError INVALID_REQUEST.
 * @param checkSize may reject the seed before its text is parsed
 */
export async function loadSeed(
  given: unknown,
  cwd: string,
  checkSize?: (source: SeedSource) => void,
): Promise<SeedSource> {
  const isUrl = Object.prototype.toString.call(given) === '[object URL]';
  const name = isUrl ? fileURLToPath(String(given)) : given;
  const main = typeof name === 'string' ? readSeedFile(name, cwd) : { text: seedJson(given) };
  checkSize?.(main);
  const directory = main.path === undefined || name === '/dev/stdin' ? cwd : dirname(main.path);
  const files = new Map<string, string>();
  const recordFiles = new Map<string, DiskFile>();
  const text = (written: string, shownName: string): string => {
    const options = { cwd: directory, name: shownName, maxBytes: MAX_CHARACTERS };
    const content = files.get(written) ?? withLineFeeds(readTextFile(written, options));
    files.set(written, content);
    return content;
  };
  const records = (written: string, shownName: string): FileContent => {
    // A pipe gives its content only once.
    if (!isPlainFile(written, { cwd: directory, name: shownName })) return { text: text(written, shownName) };
    const file = { path: resolve(directory, written) };
    recordFiles.set(written, file);
    return file;
  };
  const seed = await parseSeed(main, limited({ text, records }));
  await checkFirstRecords(seed);
  const source = { ...main, files: Object.fromEntries(files), recordFiles: Object.fromEntries(recordFiles) };
  keep(keyOf(source), seed);
  return source;
}
