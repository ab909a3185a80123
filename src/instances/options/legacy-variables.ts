/** Recovers the variables with which an earlier release has started a cluster, as far as that did not store them. */
import { environmentOf } from '../../common/base/system/processes/proc-files.ts';
import { sourcedProperties, usedVariablesIn, variableProperties } from '../../common/configs/node-configs.ts';
import { isRetention, keepsLonger } from '../../common/configs/retention.ts';
import type { ClusterSpec } from '../../local/cluster/layout.ts';
import { type InstanceNode, isAlive } from '../instance.ts';

/**
 * The fields to add to a cluster's spec. Only Linux shows the variables of a running node.
 * @param isKnown true when its record has a copy of its options, which releases write since 0.7.0
 */
export function legacyVariables(spec: ClusterSpec, nodes: readonly InstanceNode[], isKnown: boolean) {
  let { variables } = spec;
  for (const { id, pid, entry } of nodes) {
    const version = entry && (entry.version ?? '0.6.0');
    const env = (pid && (version === '0.6.0' || version === '0.7.0') && environmentOf(pid)) || {};
    if (version === '0.6.0' && Object.keys(usedVariablesIn(env)).length > 0) variables ??= usedVariablesIn(env);
    // 0.7.0 has not stored those of a single node's start.
    const overrides = { ...spec.overrides, ...spec.nodes.find((node) => node.id === id)?.overrides };
    const stored = [...sourcedProperties(Object.entries(overrides)), ...variableProperties(variables ?? {}, true)];
    const actual = variableProperties(env, true);
    for (const { name, variable } of actual)
      if (keepsLonger(name, [...stored, ...actual], stored))
        variables = { ...variables, [variable.name]: variable.value };
  }
  if (variables !== spec.variables) return { variables };
  const hasRetention = [spec, ...spec.nodes].some(({ overrides = {} }) => Object.keys(overrides).some(isRetention));
  const isUnknown = !isKnown && !variables && !spec.hasUnknownVariables && hasRetention && !nodes.some(isAlive);
  return isUnknown ? { hasUnknownVariables: true as const } : {};
}
