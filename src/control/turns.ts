import type { Session } from './session.ts';

/** The last call in the line of each broker or cluster. */
const lines = new Map<string, Promise<unknown>>();

/** Runs the calls that empty a broker one after another. Side by side, one would remove or double the seeds of the other. */
export function inTurn<T>({ target }: Session, work: () => Promise<T>): Promise<T> {
  const key = target.folder?.() ?? target.forClients().bootstrapServers;
  const result = (lines.get(key) ?? Promise.resolve()).then(work);
  const end = (): unknown => lines.get(key) === last && lines.delete(key);
  const last: Promise<unknown> = result.then(end, end);
  lines.set(key, last);
  return result;
}
