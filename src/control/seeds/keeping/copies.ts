/**
 * Immutable, content-addressed copies of seed files in the broker's data directory. Seeds and reseeds are validated and
 * written from these copies, so later changes to the user's files have no effect.
 */
import { createHash } from 'node:crypto';
import { closeSync, openSync } from 'node:fs';
import { messageOf } from '../../../base/errors.ts';
import { parseObject } from '../../../base/json-object.ts';
import { KafkaError } from '../../../base/kafka-error.ts';
import { nodeFileSystem as disk, type FileHandle } from '../../../base/system/files/file-system.ts';
import { OWNER_ONLY, SEED_COPY_PREFIX } from '../../../base/system/files/safe-removal.ts';
import { safeLine } from '../../../base/text/escape.ts';
import type { Target } from '../../target.ts';
import { chunksOf, MAX_RECORD_FILES_BYTES, TOO_MANY_BYTES } from '../reading/chunks.ts';
import { parseSource } from '../reading/load.ts';
import type { ParsedSeed } from '../reading/parse.ts';
import { contentDigest, type DiskFile, type KeptSource, type SeedSource } from '../source.ts';
import { pathIn, type RememberedSeed, readMemory } from './memory.ts';

const COPY_CHUNK_BYTES = 256 * 1024;

/**
 * `json` holds a seed's source texts, and `records` a records file. `held` is an empty marker that pins the copy for a
 * snapshot.
 */
export function copyPathOf(target: Target, digest: string, kind: 'json' | 'records' | 'held'): string {
  return pathIn(target, `${SEED_COPY_PREFIX}${digest}.${kind}`);
}

/** Creates an empty file that only its owner can read. */
export function createPrivateFile(path: string): void {
  closeSync(openSync(path, 'w', OWNER_ONLY));
}

async function digestOfFile(path: string, copy?: FileHandle): Promise<string> {
  const hash = createHash('sha256');
  let position = 0;
  for await (const chunk of chunksOf({ path }, COPY_CHUNK_BYTES)) {
    hash.update(chunk);
    copy?.write([chunk], position);
    position += chunk.length;
    if (position > MAX_RECORD_FILES_BYTES) throw new Error(TOO_MANY_BYTES);
  }
  return hash.digest('hex');
}

async function keepFile(target: Target, { path, isUpload = false }: DiskFile): Promise<string> {
  const digest = await digestOfFile(path);
  const place = copyPathOf(target, digest, 'records');
  if (disk.exists(place)) return digest;
  const temporary = isUpload ? path : `${place}.tmp`;
  try {
    if (!isUpload) createPrivateFile(temporary);
    const copy = disk.open(temporary, 'write');
    try {
      if (!isUpload && (await digestOfFile(path, copy)) !== digest)
        throw new Error('it has changed while it was read; seed again when it is complete');
      await new Promise<void>((resolve, reject) =>
        copy.syncInBackground((error) => (error ? reject(error) : resolve())),
      );
    } finally {
      copy.close();
    }
    disk.rename(temporary, place);
  } finally {
    disk.remove(temporary);
  }
  return digest;
}

function digestsOf(source: RememberedSeed['source']): string[] {
  return 'digest' in source ? [source.digest, ...Object.values(source.copies)] : [];
}

function removeUnused(target: Target, digests: readonly string[]): void {
  const unused = new Set(digests);
  for (const { source } of readMemory(target).seeds) {
    if (unused.size === 0) return;
    for (const digest of digestsOf(source)) unused.delete(digest);
  }
  for (const digest of unused) {
    if (disk.exists(copyPathOf(target, digest, 'held'))) continue;
    for (const kind of ['json', 'records'] as const) disk.remove(copyPathOf(target, digest, kind));
  }
}

/** Removes the copies of the given seeds, unless the seed store or a snapshot references them. */
export function dropCopies(target: Target, seeds: readonly RememberedSeed[]): void {
  removeUnused(
    target,
    seeds.flatMap(({ source }) => digestsOf(source)),
  );
}

/** Pins the copies of the given seeds permanently, because a snapshot references them. */
export function holdCopies(target: Target, seeds: readonly RememberedSeed[]): void {
  const paths = seeds.flatMap(({ source }) => digestsOf(source)).map((digest) => copyPathOf(target, digest, 'held'));
  for (const path of paths) if (!disk.exists(path)) createPrivateFile(path);
}

/**
 * Copies a seed to the data directory and runs an action. The copies are then removed unless the seed store references
 * them. Throws KafkaError.
 */
export async function withCopies<T>(
  target: Target,
  source: SeedSource,
  work: (kept: KeptSource) => Promise<T>,
): Promise<T> {
  const { text, files, name, path, recordFiles = {} } = source;
  const digests = new Map<string, string>();
  const made: string[] = [];
  let subject = '';
  try {
    let kept: KeptSource;
    try {
      for (const [written, file] of Object.entries(recordFiles)) {
        subject = written;
        digests.set(written, await keepFile(target, file));
      }
      const copies = Object.fromEntries(digests);
      kept = { name, path, copies, digest: contentDigest(source, copies) };
      made.push(kept.digest);
      subject = name ?? 'the seed';
      const place = copyPathOf(target, kept.digest, 'json');
      if (!disk.exists(place)) disk.writeFileAtomically(place, JSON.stringify({ text, files }), OWNER_ONLY);
    } catch (error) {
      if (error instanceof KafkaError) throw error;
      const problem = `${subject} cannot be copied to the data directory of the ${target.kind}: ${messageOf(error)}`;
      throw new KafkaError('KAFKA_STORAGE_ERROR', safeLine(problem));
    }
    return await work(kept);
  } finally {
    removeUnused(target, [...made, ...digests.values()]);
  }
}

/** Parses a stored seed. Throws KafkaError. */
export async function openSeed(target: Target, source: RememberedSeed['source']): Promise<ParsedSeed> {
  if (!('digest' in source)) return parseSource(source);
  const { name, digest, copies } = source;
  const lost = (path: string): KafkaError => {
    const problem = `${path} had a part of ${name ?? 'a seed'}, and is missing or damaged; remove it and seed again`;
    return new KafkaError('KAFKA_STORAGE_ERROR', safeLine(problem));
  };
  const recordFiles = Object.entries(copies).map(([written, copy]) => {
    const path = copyPathOf(target, copy, 'records');
    if (!disk.exists(path)) throw lost(path);
    return [written, { path }] as const;
  });
  const place = copyPathOf(target, digest, 'json');
  const stored: Partial<SeedSource> = (disk.exists(place) && parseObject(disk.readFile(place).toString())) || {};
  if (typeof stored.text !== 'string') throw lost(place);
  return parseSource({ name, text: stored.text, files: stored.files, recordFiles: Object.fromEntries(recordFiles) });
}
