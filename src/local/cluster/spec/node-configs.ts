/** Collects the config sources of a node of a cluster or compose project. */
import { resolve } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import { isBrokerProperty, withoutListenerPrefix } from '../../../common/configs/config-tables.ts';
import { type Environment, propertiesFromEnvironment } from '../../../common/configs/env-variables.ts';
import { internalTopicProperties } from '../../../common/configs/internal-replication.ts';
import { logDirPath, metaPropertiesIn } from '../../../common/configs/log-dirs.ts';
import type { FixedProperty, NodeConfigs, SourcedProperty } from '../../../common/configs/node-configs.ts';
import {
  ADVERTISED_LISTENERS,
  isReadByBroker,
  resolveNodeConfigs,
  sourcedProperties,
  usedVariablesIn,
  variableProperties,
  variableValues,
} from '../../../common/configs/node-configs.ts';
import { listOf } from '../../../common/configs/properties.ts';
import { isRetention, isSameSetting } from '../../../common/configs/retention.ts';
import type { ClusterSpec, NodeSpec } from '../layout.ts';
import { PER_NODE_PROPERTIES } from './plan.ts';

/** What the launcher decides for a compose project, because addresses inside containers are useless outside. */
export const COMPOSE_LAUNCHER_PROPERTIES: ReadonlySet<string> = new Set([
  ...PER_NODE_PROPERTIES,
  ...['advertised.listeners', 'listener.security.protocol.map', 'controller.listener.names', 'broker.rack'],
  ...['inter.broker.listener.name', 'security.inter.broker.protocol'],
  ...['zookeeper.connect', 'port', 'host.name', 'advertised.host.name', 'advertised.port', 'cluster.id'],
]);

export interface ClusterNodeInputs {
  readonly spec: ClusterSpec;
  readonly node: NodeSpec;
  readonly isCompose: boolean;
  /** The properties of `nodeProperties`. */
  readonly plain: Readonly<Record<string, string>>;
  /** The same with the changes for containers, SASL, TLS and ACLs. */
  readonly complete: Readonly<Record<string, string>>;
  readonly rememberedVariables: Environment;
  readonly shell: Environment;
  readonly changed: readonly FixedProperty[];
}

export interface ClusterNodeConfigs extends NodeConfigs {
  /** The properties of the shell's variables that Kafka does not know. They are left out, because they may be secrets. */
  readonly unknown: readonly SourcedProperty[];
}

function overridesOf({ spec, node, isCompose }: ClusterNodeInputs): FixedProperty[] {
  const all = Object.entries({ ...spec.overrides, ...node.overrides });
  if (!isCompose) {
    const origin = spec.configOrigin ?? (spec.isForTests ? '--override' : '--override, which the cluster remembers');
    return sourcedProperties(all, () => origin);
  }
  // The planner adds the replication of internal topics as a default.
  const inFile = all.filter(([name]) => node.overrides?.[name] !== undefined || !(name in internalTopicProperties(1)));
  // Earlier releases have stored no origins.
  const origins = spec.nodeOrigins?.[node.id];
  if (origins === undefined) return sourcedProperties(inFile, () => 'the compose file');
  // The planner gives some properties of the file a listener's prefix. A variable does not bring them back without it.
  const named = Object.entries(origins).map(([name, origin]) => ({ name, origin }));
  return [
    ...named,
    ...sourcedProperties(inFile, (name) => origins[name] ?? origins[withoutListenerPrefix(name) ?? name]),
  ];
}

/** Up to 0.7.0, a variable could move a node's data out of the cluster's directory. It applies while the data is there. */
function movedDataProperties({ spec, node, shell, rememberedVariables }: ClusterNodeInputs): SourcedProperty[] {
  const isDirectory = ({ name }: SourcedProperty): boolean => name === 'log.dirs' || name === 'metadata.log.dir';
  const hasNodeData = ({ value }: SourcedProperty): boolean =>
    listOf(value)
      .map((entry) => metaPropertiesIn(resolve(logDirPath(entry))))
      .some((meta) => meta?.get('cluster.id') === spec.clusterId && meta.get('node.id') === String(node.id));
  // Only a single node could start with such a variable. Its disk may not be mounted now.
  const remembered = node.id === spec.nodes[0]?.id ? variableProperties(rememberedVariables, true) : [];
  return [
    ...remembered.filter(isDirectory),
    ...variableProperties(shell, false).filter(isDirectory).filter(hasNodeData),
  ];
}

/** The cluster overrules a variable's listeners, and all nodes would advertise one address. A single node may have a proxy. */
function mayAdvertise({ spec, rememberedVariables, shell }: ClusterNodeInputs): boolean {
  return spec.nodes.length === 1 && !propertiesFromEnvironment({ ...rememberedVariables, ...shell }).has('listeners');
}

/** The properties that follow from the ports, the directory and the security options of the cluster. */
function optionsOf(inputs: ClusterNodeInputs, overrides: readonly FixedProperty[]): FixedProperty[] {
  const { plain, complete, isCompose } = inputs;
  const changed = Object.keys(complete).filter((name) => complete[name] !== plain[name]);
  const names = [...(isCompose ? COMPOSE_LAUNCHER_PROPERTIES : PER_NODE_PROPERTIES), ...changed];
  if (!mayAdvertise(inputs)) names.push(ADVERTISED_LISTENERS);
  const originOf = (name: string) => overrides.findLast((each) => each.name === name)?.origin;
  return [
    ...names.map((name) => ({ name, value: complete[name], origin: originOf(name) })),
    ...movedDataProperties(inputs),
  ];
}

/** For a release that remembered no variables, a script sets them at each start. So the last one may have had this retention. */
function presumedVariables({ hasUnknownVariables }: ClusterSpec, shell: Environment): Environment {
  return hasUnknownVariables ? usedVariablesIn(shell, isRetention) : {};
}

export function clusterNodeConfigs(inputs: ClusterNodeInputs): ClusterNodeConfigs {
  const { spec, plain, rememberedVariables, shell, changed } = inputs;
  const overrides = overridesOf(inputs).map((each) => ({ ...each, value: plain[each.name] }));
  const resolved = resolveNodeConfigs({
    defaults: sourcedProperties(Object.entries(plain)),
    rememberedVariables: { ...presumedVariables(spec, shell), ...rememberedVariables },
    rememberedBeatOverrides: true,
    changed,
    shell,
    overrides,
    hasComposeFile: inputs.isCompose,
    options: optionsOf(inputs, overrides),
  });
  const unused = resolved.properties.filter(({ name, variable }) => variable && !isReadByBroker(name));
  const launcher = inputs.isCompose ? 'the compose project' : 'the options of the cluster';
  return {
    ...resolved,
    properties: resolved.properties.filter((each) => !unused.includes(each)),
    overruled: resolved.overruled.map((variable) => ({ ...variable, origin: variable.origin ?? launcher })),
    unknown: unused.filter(({ name }) => !isBrokerProperty(name)),
  };
}

/**
 * The variables that a compose project remembers when `up` replaces its spec. The start of all nodes reads the shell again. Only a
 * retention stays then, because it may have to beat the file, until the shell or the file changes it.
 */
export function variablesAfterUp(before: ClusterSpec, after: ClusterSpec, shell: Environment, isWholeStart: boolean) {
  const isChangedInFile = (setting: string): boolean => {
    const valuesOf = ({ overrides = {} }: NodeSpec) =>
      Object.entries(overrides)
        .filter(([name]) => isSameSetting(name, setting))
        .sort();
    return after.nodes.some((node) => {
      const last = before.nodes.find(({ id }) => id === node.id);
      return last !== undefined && !isDeepStrictEqual(valuesOf(last), valuesOf(node));
    });
  };
  const kept = variableProperties({ ...presumedVariables(before, shell), ...before.variables }, true).filter(
    ({ name, variable }) =>
      isRetention(name)
        ? !isChangedInFile(name) && (!isWholeStart || shell[variable.name] === variable.value)
        : !isWholeStart,
  );
  return kept.length > 0 ? variableValues(kept.map(({ variable }) => variable)) : undefined;
}
