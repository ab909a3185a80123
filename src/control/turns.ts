import type { Session } from './session.ts';

/** The tail of the queue of each broker or cluster. */
const lines = new Map<string, Promise<unknown>>();

/**
 * An in-process mutex for the calls that clear or seed a cluster. Concurrent ones would delete or duplicate each
 * other's seeds.
 */
export function inTurn<T>({ target }: Session, work: () => Promise<T>): Promise<T> {
  const key = target.folder?.() ?? target.forClients().bootstrapServers;
  const result = (lines.get(key) ?? Promise.resolve()).then(work);
  const end = (): unknown => lines.get(key) === last && lines.delete(key);
  const last: Promise<unknown> = result.then(end, end);
  lines.set(key, last);
  return result;
}
