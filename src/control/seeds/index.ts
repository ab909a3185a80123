/** The entry of the bundle for seeds and states; `front.ts` loads it. */
import { localSteering } from '../remote.ts';
import { Session } from '../session.ts';

export { remember } from '../states/remember.ts';
export { restore } from '../states/restore.ts';
export { loadSeed } from './reading/load.ts';
export { reseed } from './reseed.ts';
export { seed, seedAtStart } from './seed.ts';

/** Runs work with clients of this bundle, whose errors are of its classes. The work ends with the caller's session. */
export function inOwnSession<T>(outer: Session, work: (session: Session) => Promise<T>): Promise<T> {
  const brokers = () => outer.target.brokers().map((it) => ({ ...it, steering: localSteering(it.steering) }));
  const session = new Session({ ...outer.target, brokers });
  return outer.using({ close: session.end }, () => work(session));
}
