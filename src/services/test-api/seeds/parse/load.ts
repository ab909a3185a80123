/** Loads a seed (a test fixture) from a file or an object, and caches the most recently parsed ones. */
import { dirname, resolve } from 'node:path';
import { fileURLToPath } from 'node:url';
import { KafkaError } from '../../../../common/base/kafka-error.ts';
import { nodeFileSystem } from '../../../../common/base/system/files/file-system.ts';
import { isRegularFile, readTextFile, TextError } from '../../../../common/base/text/decode.ts';
import { safeLine } from '../../../../common/base/text/escape.ts';
import { seedJson } from '../serialize.ts';
import { contentDigest, type DiskFile, type SeedSource } from '../source.ts';
import { MAX_RECORD_FILES_BYTES, type RecordsFileContent, SIZE_LIMIT_MESSAGE } from './chunks.ts';
import { RECORDS_FILE_HINT } from './document.ts';
import { type ParsedSeed, parseSeed, type SeedFileResolver, withFiles } from './parse.ts';
import { recordsOf } from './records-file.ts';

export const MAX_CHARACTERS = 64 * 1024 * 1024;
const MAX_CACHED = 8;
/** This many records per file are validated before a broker starts. The rest are validated during planning. */
const PREVALIDATED_RECORD_COUNT = 1000;

/** Parsed seeds by content digest and name. Records files are resolved again on each use. */
const cache = new Map<string, ParsedSeed>();

const keyOf = (source: SeedSource): string => `${contentDigest(source)} ${source.name}`;

function cacheSeed(key: string, seed: ParsedSeed): ParsedSeed {
  cache.set(key, seed);
  for (const other of [...cache.keys()].slice(0, -MAX_CACHED)) cache.delete(other);
  return seed;
}

/** Enforces the size limits. Every reference to a file counts, because a YAML alias can repeat it. */
function withSizeLimits(files: SeedFileResolver): SeedFileResolver {
  let [characters, bytes] = [0, 0];
  const count = (text: string): string => {
    characters += text.length;
    if (characters > MAX_CHARACTERS)
      throw new Error('the schemas and pipes of a seed can have at most 64 MiB together');
    return text;
  };
  return {
    text: (name, displayName) => count(files.text(name, displayName)),
    records(name, displayName) {
      const content = files.records(name, displayName);
      if ('text' in content) count(content.text);
      else bytes += nodeFileSystem.fileSizeBytes(content.path);
      if (bytes > MAX_RECORD_FILES_BYTES) throw new Error(SIZE_LIMIT_MESSAGE);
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
  const records = (name: string): RecordsFileContent =>
    (Object.hasOwn(recordFiles, name) && recordFiles[name]) || { text: text(name) };
  const key = keyOf(source);
  const resolver = withSizeLimits({ text, records });
  const cached = cache.get(key);
  return cached === undefined ? cacheSeed(key, await parseSeed(source, resolver)) : withFiles(cached, resolver);
}

export const normalizeLineEndings = (text: string): string => text.replaceAll(/\r\n?/g, '\n');

function readSeedFile(name: string, cwd: string): SeedSource {
  try {
    if (name === '') throw new KafkaError('INVALID_REQUEST', 'the path of the seed is empty');
    return { name, path: resolve(cwd, name), text: normalizeLineEndings(readTextFile(name, { cwd })) };
  } catch (error) {
    if (!(error instanceof TextError)) throw error;
    throw new KafkaError(
      'INVALID_REQUEST',
      safeLine(error.message + (error.problem === 'too large' ? `; ${RECORDS_FILE_HINT}` : '')),
      { cause: error },
    );
  }
}

async function checkFirstRecords({ topics }: ParsedSeed): Promise<void> {
  for (const topic of topics) {
    let count = 0;
    for await (const { length } of recordsOf({ ...topic, records: [] })) {
      count += length;
      if (count >= PREVALIDATED_RECORD_COUNT) break;
    }
  }
}

/**
 * Relative paths resolve against the seed file's directory, or `cwd` for an object. Throws KafkaError INVALID_REQUEST.
 * @param checkSize may reject the seed before its text is parsed
 */
export async function loadSeed(
  input: unknown,
  cwd: string,
  checkSize?: (source: SeedSource) => void,
): Promise<SeedSource> {
  const isUrl = Object.prototype.toString.call(input) === '[object URL]';
  const name = isUrl ? fileURLToPath(String(input)) : input;
  const main = typeof name === 'string' ? readSeedFile(name, cwd) : { text: seedJson(input) };
  checkSize?.(main);
  const directory = main.path === undefined || name === '/dev/stdin' ? cwd : dirname(main.path);
  const files = new Map<string, string>();
  const recordFiles = new Map<string, DiskFile>();
  const text = (fileName: string, displayName: string): string => {
    const options = { cwd: directory, name: displayName, maxBytes: MAX_CHARACTERS };
    const content = files.get(fileName) ?? normalizeLineEndings(readTextFile(fileName, options));
    files.set(fileName, content);
    return content;
  };
  const records = (fileName: string, displayName: string): RecordsFileContent => {
    // A pipe can be read only once.
    if (!isRegularFile(fileName, { cwd: directory, name: displayName })) return { text: text(fileName, displayName) };
    const file = { path: resolve(directory, fileName) };
    recordFiles.set(fileName, file);
    return file;
  };
  const seed = await parseSeed(main, withSizeLimits({ text, records }));
  await checkFirstRecords(seed);
  const source = { ...main, files: Object.fromEntries(files), recordFiles: Object.fromEntries(recordFiles) };
  cacheSeed(keyOf(source), seed);
  return source;
}
