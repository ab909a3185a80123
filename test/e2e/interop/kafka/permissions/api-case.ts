/** The form of the requests for one API, and the loop that sends them in every version to every listener. */

import type { Body } from '../../../../support/side-by-side.ts';
import { apiOf, type Leeway, LISTENER_TYPES, type ListenerType, type Script, type Side } from './harness.ts';
import { CLUSTER_USERS, POWERLESS } from './resources.ts';

export interface Sender {
  readonly side: Side;
  readonly user: string;
  readonly version: number;
  readonly listener: ListenerType;
  /** True for a user without any ACL. Only this user sends requests that would break the cluster. */
  readonly isPowerless: boolean;
}

export interface ApiCase extends Leeway {
  readonly apiKey: number;
  readonly bodies: (sender: Sender) => readonly Body[];
  /** Runs before the requests of a user who has permissions, e.g. to bring back what the last one deleted. */
  readonly prepare?: (side: Side) => Promise<unknown>;
  /** An old version that the users with a permission on the cluster send, too. Otherwise they send only the newest. */
  readonly oldClusterVersion?: number;
}

export function scriptOf(apiCase: ApiCase, users: readonly string[]): Script {
  const { apiKey, bodies, prepare, oldClusterVersion } = apiCase;
  return async (side, note) => {
    for (const listener of LISTENER_TYPES) {
      const versions = (await side.versions(listener)).get(apiKey) ?? [];
      for (const version of versions) {
        const isForAll = version === versions.at(-1) || version === oldClusterVersion;
        for (const user of users.filter((name) => isForAll || !CLUSTER_USERS.includes(name))) {
          const isPowerless = POWERLESS.includes(user);
          if (!isPowerless) await prepare?.(side);
          for (const [i, body] of bodies({ side, user, version, listener, isPowerless }).entries()) {
            const what = `${apiOf(apiKey).request.name} v${version}, body ${i}, from ${user} to the ${listener}`;
            note(what, await side.ask(user, [apiKey, version, body], listener), apiCase);
          }
        }
      }
    }
    await side.settle();
  };
}
