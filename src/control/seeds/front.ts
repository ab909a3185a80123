/** The calls for seeds and states. Their code is a bundle of its own, which is loaded with the first of them. */
import { KafkaError } from '../../base/kafka-error.ts';
import type { ClearOptions } from '../clear.ts';
import type { Session } from '../session.ts';
import type { RememberOptions, Restored, RestoreOptions } from '../states/types.ts';
import type { SeedSource } from './memory.ts';
import type { SeedResult } from './types.ts';

type Part = typeof import('./index.ts');

/** Errors of the other bundle are of another class, so they are made again. */
async function withPart<T>(work: (part: Part) => T | Promise<T>): Promise<T> {
  try {
    return await work(await import('./index.ts'));
  } catch (error) {
    const { errorName, message } = error as Partial<KafkaError>;
    throw errorName === undefined || error instanceof KafkaError ? error : new KafkaError(errorName, String(message));
  }
}

/** Reads a seed and the files that it names, and checks all that needs no broker. Throws KafkaError INVALID_REQUEST. */
export function loadSeed(seed: unknown, cwd: string): Promise<SeedSource> {
  return withPart((part) => part.loadSeed(seed, cwd));
}

/** Writes a seed, and remembers it. */
export function seed(session: Session, source: SeedSource): Promise<SeedResult> {
  return withPart((part) => part.inOwnSession(session, (own) => part.seed(own, source)));
}

/** Writes the parts of a seed that no earlier start in this folder has written. Returns a remark on changes that it left out. */
export function seedAtStart(session: Session, source: SeedSource): Promise<string | undefined> {
  return withPart((part) => part.inOwnSession(session, (own) => part.seedAtStart(own, source)));
}

/** Clears, and writes the remembered seeds again. */
export function reseed(session: Session, options: ClearOptions): Promise<void> {
  return withPart((part) => part.inOwnSession(session, (own) => part.reseed(own, options)));
}

/** Remembers the present state, and returns its id. */
export function remember(session: Session, options: RememberOptions): Promise<string> {
  return withPart((part) => part.inOwnSession(session, (own) => part.remember(own, options)));
}

/** Returns to a remembered state. */
export function restore(session: Session, state: string, options: RestoreOptions): Promise<Restored> {
  return withPart((part) => part.inOwnSession(session, (own) => part.restore(own, state, options)));
}
