/** Finds the default target in the list of `ottla ps`. */
import { attempt } from '../../common/base/errors.ts';
import { hasProcessOf, type LocalInstance, withNamedNodes } from '../../instances/instance.ts';
import { selectedProfile } from '../../instances/profile-directory.ts';
import { localClusters, sharesAddress } from './local-default.ts';
import { findDefaultAddress, type TargetContext } from './target.ts';

/**
 * The instances to which a command without options connects; none when its target is elsewhere. KRaft brokers that were
 * started one by one are several. Never throws.
 */
export async function targetInstances(
  all: readonly LocalInstance[],
  { env, cwd, clock }: TargetContext,
): Promise<LocalInstance[]> {
  const address = await findDefaultAddress({ env, cwd, clock }).catch(() => undefined);
  // A selected instance that is stopped has no address, and is the target all the same.
  if (address === undefined || address.profile !== undefined) {
    const selected = attempt(() => selectedProfile(env));
    return all.filter((instance) => withNamedNodes([instance]).some(({ name }) => name === selected));
  }
  const brokers = localClusters(env).find((cluster) =>
    cluster.some(({ bootstrapServers, addresses = [] }) =>
      sharesAddress(address.bootstrapServers, [bootstrapServers, ...addresses].join()),
    ),
  );
  return [...new Set(brokers?.flatMap((node) => all.filter((instance) => hasProcessOf(instance, node))))];
}
