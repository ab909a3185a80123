import type { TestApiSession } from './session.ts';

/** The tail of the queue of each broker or cluster. */
const queues = new Map<string, Promise<unknown>>();

/**
 * An in-process mutex for the calls that clear or seed a cluster. Concurrent ones would delete or duplicate each
 * other's seeds.
 */
export function withClusterLock<T>({ target }: TestApiSession, action: () => Promise<T>): Promise<T> {
  const key = target.directory?.() ?? target.connectionInfo().bootstrapServers;
  const result = (queues.get(key) ?? Promise.resolve()).then(action);
  const release = (): unknown => queues.get(key) === tail && queues.delete(key);
  const tail: Promise<unknown> = result.then(release, release);
  queues.set(key, tail);
  return result;
}
