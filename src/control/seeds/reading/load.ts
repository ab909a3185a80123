/** Gets a seed from the disk or from a program, and keeps the last parsed ones for reseeds. */
import { createHash } from 'node:crypto';
import { dirname, resolve } from 'node:path';
import { fileURLToPath } from 'node:url';
import { KafkaError } from '../../../base/kafka-error.ts';
import { readTextFile, TextError } from '../../../base/text/decode.ts';
import type { SeedSource } from '../memory.ts';
import { seedJson } from '../plain.ts';
import { type ParsedSeed, parseSeed } from './parse.ts';

const MAX_CHARACTERS = 64 * 1024 * 1024;
const MAX_KEPT = 8;

const kept = new Map<string, ParsedSeed>();

/** Seeds with the same digest have the same content. */
export function digestOf({ text, files = {} }: SeedSource): string {
  const hash = createHash('sha256');
  for (const part of [text, ...Object.entries(files).flat()]) hash.update(`${part.length}:`).update(part);
  return hash.digest('hex');
}

const keyOf = (source: SeedSource): string => `${digestOf(source)} ${source.name}`;

function keep(source: SeedSource, seed: ParsedSeed): ParsedSeed {
  kept.set(keyOf(source), seed);
  for (const key of [...kept.keys()].slice(0, -MAX_KEPT)) kept.delete(key);
  return seed;
}

/** Counts each use of a file, because an alias can name it many times. */
function limited(readFile: (name: string, shownName: string) => string): typeof readFile {
  let characters = 0;
  return (name, shownName) => {
    const text = readFile(name, shownName);
    characters += text.length;
    if (characters > MAX_CHARACTERS) throw new Error('the files of a seed can have at most 64 MiB together');
    return text;
  };
}

/** Parses a seed without a look at the disk. Throws KafkaError INVALID_REQUEST. */
export async function parseSource(source: SeedSource): Promise<ParsedSeed> {
  const { files = {} } = source;
  const readFile = (name: string): string => {
    if (Object.hasOwn(files, name)) return files[name] ?? '';
    throw new Error(`the broker reads no files; send ${name} in source.files, or use ottla seed FILE`);
  };
  return kept.get(keyOf(source)) ?? keep(source, await parseSeed(source, limited(readFile)));
}

const withLineFeeds = (text: string): string => text.replaceAll(/\r\n?/g, '\n');

function readSeedFile(name: string, cwd: string): SeedSource {
  try {
    if (name === '') throw new KafkaError('INVALID_REQUEST', 'the path of the seed is empty');
    return { name, path: resolve(cwd, name), text: withLineFeeds(readTextFile(name, { cwd })) };
  } catch (error) {
    throw error instanceof TextError ? new KafkaError('INVALID_REQUEST', error.message) : error;
  }
}

/** Paths in a file start at its folder, and those in an object at `cwd`. Throws KafkaError INVALID_REQUEST. */
export async function loadSeed(given: unknown, cwd: string): Promise<SeedSource> {
  const isUrl = Object.prototype.toString.call(given) === '[object URL]';
  const name = isUrl ? fileURLToPath(String(given)) : given;
  const main = typeof name === 'string' ? readSeedFile(name, cwd) : { text: seedJson(given) };
  const folder = main.path === undefined || name === '/dev/stdin' ? cwd : dirname(main.path);
  const files = new Map<string, string>();
  const readFile = (written: string, shownName: string): string => {
    const options = { cwd: folder, name: shownName, maxBytes: MAX_CHARACTERS };
    const text = files.get(written) ?? withLineFeeds(readTextFile(written, options));
    files.set(written, text);
    return text;
  };
  const seed = await parseSeed(main, limited(readFile));
  const source = { ...main, files: Object.fromEntries(files) };
  keep(source, seed);
  return source;
}
