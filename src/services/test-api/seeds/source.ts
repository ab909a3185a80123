/** The representations of a seed (a test fixture) before parsing. */
import { createHash } from 'node:crypto';

/** A seed's text with the files that it references. */
export interface SeedSource {
  /** The seed in YAML or JSON. */
  readonly text: string;
  /** The name of its file, for errors. */
  readonly name?: string | undefined;
  /** The absolute path of its file. A later seed with the same path replaces this one. */
  readonly path?: string | undefined;
  /** The contents of the files that the seed references, by their names in the seed. */
  readonly files?: Readonly<Record<string, string>> | undefined;
  /** The records files on disk, by their names in the seed. HTTP callers cannot set these paths. */
  readonly recordFiles?: Readonly<Record<string, DiskFile>> | undefined;
}

export interface DiskFile {
  readonly path: string;
  /** True for a file that was sent to the broker's directory. It is moved, and not copied. */
  readonly isUpload?: boolean;
}

/** A seed whose content was copied to the broker's data directory. */
export interface StoredSeedSource extends Pick<SeedSource, 'name' | 'path'> {
  readonly digest: string;
  /** The digests of its records files, by their names in the seed. */
  readonly copies: Readonly<Record<string, string>>;
}

const digests = new WeakMap<SeedSource, string>();

export function contentDigest({ text, files = {} }: SeedSource, copies: StoredSeedSource['copies'] = {}): string {
  const hash = createHash('sha256');
  for (const part of [text, ...Object.entries(files).flat(), ...Object.entries(copies).flat()])
    hash.update(`${part.length}:`).update(part);
  return hash.digest('hex');
}

/** The cached content digest of a seed. */
export function digestOf(source: SeedSource | StoredSeedSource): string {
  if ('digest' in source) return source.digest;
  const digest = digests.get(source) ?? contentDigest(source);
  digests.set(source, digest);
  return digest;
}
