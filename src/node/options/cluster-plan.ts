/** Translates startup options for the cluster launcher. */

import type { SecurityFlags } from '../../common/security/setup/security-options.ts';
import type { NodeFlags } from '../../local/cluster/layout.ts';
import type { ClusterPlan } from '../../local/cluster/spec/plan.ts';
import { flagOf, START_OPTIONS, type StartOptions, shorthandProperties } from './table.ts';

/** The security options that the user set explicitly. */
export function securityFlagsOf({ users, noUsers, tls, acls }: StartOptions): Partial<SecurityFlags> {
  return {
    ...(noUsers === true && { users: [] }),
    ...(users !== undefined && { users }),
    ...(tls !== undefined && { tls }),
    ...(acls !== undefined && { acls }),
  };
}

/** The given options that the cluster passes on to its nodes. */
export function nodeFlagsOf(options: Readonly<Partial<Record<keyof StartOptions, unknown>>>): NodeFlags {
  const forwarded = START_OPTIONS.filter(
    ([name, { isForwardedToNodes }]) => isForwardedToNodes && options[name] !== undefined,
  );
  return Object.fromEntries(forwarded.map(([name, option]) => [flagOf(option), options[name] as NodeFlags[string]]));
}

export function clusterPlanOf(options: StartOptions): ClusterPlan {
  return {
    ...options,
    security: securityFlagsOf(options),
    nodeFlags: nodeFlagsOf(options),
    shorthands: shorthandProperties(options),
  };
}
