/** The entry of the bundle for seeds; `front.ts` loads it. */
import { Session } from '../session.ts';

export { loadSeed } from './reading/load.ts';
export { reseed } from './reseed.ts';
export { seed, seedAtStart } from './seed.ts';

/** Runs work with clients of this bundle, whose errors are of its classes. The work ends with the caller's session. */
export function inOwnSession<T>(outer: Session, work: (session: Session) => Promise<T>): Promise<T> {
  const session = new Session(outer.target);
  return outer.using({ close: session.end }, () => work(session));
}
