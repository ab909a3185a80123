/**
 * Immutable, content-addressed copies of seed files in the broker's data directory. Seeds and reseeds are validated and
 * written from these copies, so later changes to the user's files have no effect.
 */
import { createHash } from 'node:crypto';
import { closeSync, openSync } from 'node:fs';
import { messageOf } from '../../../../common/base/errors.ts';
import { parseObject } from '../../../../common/base/json-object.ts';
import { KafkaError } from '../../../../common/base/kafka-error.ts';
import { nodeFileSystem as disk, type FileHandle } from '../../../../common/base/system/files/file-system.ts';
import { OWNER_ONLY, SEED_COPY_PREFIX } from '../../../../common/base/system/files/safe-removal.ts';
import { safeLine } from '../../../../common/base/text/escape.ts';
import type { TestCluster } from '../../test-cluster.ts';
import { chunksOf, MAX_RECORD_FILES_BYTES, SIZE_LIMIT_MESSAGE } from '../parse/chunks.ts';
import { parseSource } from '../parse/load.ts';
import type { ParsedSeed } from '../parse/parse.ts';
import { contentDigest, type DiskFile, type SeedSource, type StoredSeedSource } from '../source.ts';
import { readSeedStore, type StoredSeed, seedFilePath } from './seed-store.ts';

const COPY_CHUNK_BYTES = 256 * 1024;

/**
 * `json` holds a seed's source texts, and `records` a records file. `held` is an empty marker that pins the copy for a
 * snapshot.
 */
export function copyPathOf(target: TestCluster, digest: string, kind: 'json' | 'records' | 'held'): string {
  return seedFilePath(target, `${SEED_COPY_PREFIX}${digest}.${kind}`);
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
    if (position > MAX_RECORD_FILES_BYTES) throw new Error(SIZE_LIMIT_MESSAGE);
  }
  return hash.digest('hex');
}

async function storeFile(target: TestCluster, { path, isUpload = false }: DiskFile): Promise<string> {
  const digest = await digestOfFile(path);
  const copyPath = copyPathOf(target, digest, 'records');
  if (disk.exists(copyPath)) return digest;
  const temporary = isUpload ? path : `${copyPath}.tmp`;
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
    disk.rename(temporary, copyPath);
  } finally {
    disk.remove(temporary);
  }
  return digest;
}

function digestsOf(source: StoredSeed['source']): string[] {
  return 'digest' in source ? [source.digest, ...Object.values(source.copies)] : [];
}

function removeUnused(target: TestCluster, digests: readonly string[]): void {
  const unused = new Set(digests);
  for (const { source } of readSeedStore(target).seeds) {
    if (unused.size === 0) return;
    for (const digest of digestsOf(source)) unused.delete(digest);
  }
  for (const digest of unused) {
    if (disk.exists(copyPathOf(target, digest, 'held'))) continue;
    for (const kind of ['json', 'records'] as const) disk.remove(copyPathOf(target, digest, kind));
  }
}

/** Removes the copies of the given seeds, unless the seed store or a snapshot references them. */
export function removeSeedCopies(target: TestCluster, seeds: readonly StoredSeed[]): void {
  removeUnused(
    target,
    seeds.flatMap(({ source }) => digestsOf(source)),
  );
}

/** Pins the copies of the given seeds permanently, because a snapshot references them. */
export function pinSeedCopies(target: TestCluster, seeds: readonly StoredSeed[]): void {
  const paths = seeds.flatMap(({ source }) => digestsOf(source)).map((digest) => copyPathOf(target, digest, 'held'));
  for (const path of paths) if (!disk.exists(path)) createPrivateFile(path);
}

/**
 * Copies a seed to the data directory and runs an action. The copies are then removed unless the seed store references
 * them. Throws KafkaError.
 */
export async function withSeedCopies<T>(
  target: TestCluster,
  source: SeedSource,
  action: (storedSource: StoredSeedSource) => Promise<T>,
): Promise<T> {
  const { text, files, name, path, recordFiles = {} } = source;
  const digests = new Map<string, string>();
  const createdDigests: string[] = [];
  let subject = '';
  try {
    let storedSource: StoredSeedSource;
    try {
      for (const [fileName, file] of Object.entries(recordFiles)) {
        subject = fileName;
        digests.set(fileName, await storeFile(target, file));
      }
      const copies = Object.fromEntries(digests);
      storedSource = { name, path, copies, digest: contentDigest(source, copies) };
      createdDigests.push(storedSource.digest);
      subject = name ?? 'the seed';
      const copyPath = copyPathOf(target, storedSource.digest, 'json');
      if (!disk.exists(copyPath)) disk.writeFileAtomically(copyPath, JSON.stringify({ text, files }), OWNER_ONLY);
    } catch (error) {
      if (error instanceof KafkaError) throw error;
      const problem = `${subject} cannot be copied to the data directory of the ${target.kind}: ${messageOf(error)}`;
      throw new KafkaError('KAFKA_STORAGE_ERROR', safeLine(problem));
    }
    return await action(storedSource);
  } finally {
    removeUnused(target, [...createdDigests, ...digests.values()]);
  }
}

/** Parses a stored seed. Throws KafkaError. */
export async function openSeed(target: TestCluster, source: StoredSeed['source']): Promise<ParsedSeed> {
  if (!('digest' in source)) return parseSource(source);
  const { name, digest, copies } = source;
  const missingFileError = (path: string): KafkaError => {
    const problem = `${path} had a part of ${name ?? 'a seed'}, and is missing or damaged; remove it and seed again`;
    return new KafkaError('KAFKA_STORAGE_ERROR', safeLine(problem));
  };
  const recordFiles = Object.entries(copies).map(([fileName, copy]) => {
    const path = copyPathOf(target, copy, 'records');
    if (!disk.exists(path)) throw missingFileError(path);
    return [fileName, { path }] as const;
  });
  const copyPath = copyPathOf(target, digest, 'json');
  const stored: Partial<SeedSource> = (disk.exists(copyPath) && parseObject(disk.readFile(copyPath).toString())) || {};
  if (typeof stored.text !== 'string') throw missingFileError(copyPath);
  return parseSource({ name, text: stored.text, files: stored.files, recordFiles: Object.fromEntries(recordFiles) });
}
