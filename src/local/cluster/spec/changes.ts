import type { Random } from '../../../common/base/random.ts';
import { pluralize } from '../../../common/base/text/counts.ts';
import { isSecretProperty } from '../../../common/base/text/secret-names.ts';
import { variablesOfProperties } from '../../../common/configs/env-variables.ts';
import { changedOverrides, type FixedProperty, MOVED_PORT } from '../../../common/configs/node-configs.ts';
import { ClusterError, type ClusterSpec, isBroker, type NodeSpec } from '../layout.ts';
import { applySecurityChanges } from '../security/access.ts';
import { containerPortsOf, withContainerPorts } from './container-ports.ts';
import { type ClusterPlan, checkOverrides, choosePorts, withFlags } from './plan.ts';
import { isPortFree } from './ports.ts';

/** A cluster's new spec, with a message for each change. */
export interface ChangedSpec {
  readonly spec: ClusterSpec;
  readonly changes: readonly string[];
}

/**
 * Changes an existing cluster: its ports, the replication factor of new topics, its properties (an empty value removes a
 * property). Throws ClusterError for a different number of nodes, or for values that no new cluster could have.
 */
export async function changeSpec(spec: ClusterSpec, plan: ClusterPlan, random: Random): Promise<ChangedSpec> {
  checkNodeCounts(spec, plan);
  const { security, changes } = applySecurityChanges(spec.security, plan.security ?? {}, random);
  const { replicationFactor = spec.replicationFactor, config: overrides = {} } = plan;
  const brokerCount = spec.nodes.filter(isBroker).length;
  if (replicationFactor > brokerCount) {
    throw new ClusterError(`--rf must be at most ${brokerCount}, the number of brokers, received ${replicationFactor}`);
  }
  if (replicationFactor !== spec.replicationFactor) {
    changes.push(`new topics have ${pluralize(replicationFactor, 'replica')} (before: ${spec.replicationFactor})`);
  }
  checkOverrides(overrides);
  const properties = new Map(Object.entries(spec.overrides));
  for (const [name, value] of Object.entries(overrides)) {
    const before = properties.get(name);
    if (value === before || (value === '' && before === undefined)) continue;
    if (value === '') properties.delete(name);
    else properties.set(name, value);
    if (isSecretProperty(name)) changes.push(`${name} ${value === '' ? 'is not set' : 'has a new value'}`);
    else changes.push(`${name} is ${value === '' ? 'not set' : value} (before: ${before ?? 'not set'})`);
  }
  // An empty value also removes the variable that sets the property.
  const removed = [...variablesOfProperties(spec.variables ?? {})].flatMap(([name, variable]) =>
    overrides[name] === '' ? variable : [],
  );
  changes.push(...removed.map((variable) => `${variable} is not remembered any more`));
  const variables =
    spec.variables && Object.fromEntries(Object.entries(spec.variables).filter(([name]) => !removed.includes(name)));
  const { hasPage: hadWebUi = true } = spec;
  const { page: hasWebUi = hadWebUi } = plan;
  if (hasWebUi !== hadWebUi) changes.push(`the brokers serve ${hasWebUi ? 'the web UI again' : 'no web UI any more'}`);
  for (const [flag, value] of Object.entries(plan.nodeFlags ?? {})) {
    if (value === (spec.nodeFlags?.[flag] ?? false)) continue;
    changes.push(`${flag} is ${value === true ? 'on' : value === false ? 'off' : value}`);
  }
  const moved = await movedNodes(spec, plan.port);
  if (moved !== spec.nodes)
    changes.push(`the brokers are on ${formatPorts(moved)} (before: ${formatPorts(spec.nodes)})`);
  const nodes = await withContainerPorts(moved, plan, movedPort(spec, plan.port));
  const containerPorts = containerPortsOf(nodes).join(', ');
  if (nodes !== moved)
    changes.push(containerPorts ? `the ports for containers are ${containerPorts}` : '--containers is off');
  return {
    spec: {
      ...spec,
      nodes,
      replicationFactor,
      overrides: Object.fromEntries(properties),
      variables,
      hasPage: hasWebUi,
      security,
      nodeFlags: withFlags(spec.nodeFlags, plan.nodeFlags),
    },
    changes,
  };
}

/** The properties for which a plan overrules the variables that a cluster remembers. */
export function changedProperties(before: ClusterSpec, after: ClusterSpec, plan: ClusterPlan): FixedProperty[] {
  const moved = movedPort(before, after.nodes.find(isBroker)?.port) === undefined ? [] : [MOVED_PORT];
  return [...(plan.shorthands ?? []), ...changedOverrides(plan.config, before.overrides), ...moved];
}

function formatPorts(nodes: readonly NodeSpec[]): string {
  return nodes.flatMap(({ port }) => port ?? []).join(', ');
}

function checkNodeCounts({ nodes }: ClusterSpec, { brokers, controllers }: ClusterPlan): void {
  const brokerCount = nodes.filter(isBroker).length;
  if (brokers !== undefined && brokers !== brokerCount)
    throw new ClusterError(`the cluster has --brokers ${brokerCount}; a start does not change that`);
  const controllerCount = nodes.length - brokerCount;
  if (controllers === undefined || controllers === controllerCount) return;
  throw new ClusterError(
    `the cluster has --controllers ${controllerCount}, and that cannot change. For another cluster, use another --name`,
  );
}

/** The new port of the first broker; undefined when it keeps its port. Port 0 asks for no particular one. */
export function movedPort({ nodes }: ClusterSpec, port: number | undefined): number | undefined {
  return port === 0 || port === nodes.find(isBroker)?.port ? undefined : port;
}

async function movedNodes(spec: ClusterSpec, requestedPort: number | undefined): Promise<readonly NodeSpec[]> {
  const { nodes } = spec;
  const brokers = nodes.filter(isBroker);
  // Port 0 keeps the ports as long as they are free.
  const areFree = async (): Promise<boolean> =>
    (await Promise.all(brokers.map(({ port = 0 }) => isPortFree(port)))).every(Boolean);
  const port = requestedPort === 0 && !(await areFree()) ? 0 : movedPort(spec, requestedPort);
  if (port === undefined) return nodes;
  const controllers = nodes.filter((node) => node.controllerPort !== undefined);
  const ports = await choosePorts(port, brokers.length, controllers.length);
  return nodes.map((node) => {
    const brokerPort = ports.brokers[brokers.indexOf(node)];
    const controllerPort = ports.controllers[controllers.indexOf(node)];
    return {
      ...node,
      ...(brokerPort === undefined ? {} : { port: brokerPort }),
      ...(controllerPort === undefined ? {} : { controllerPort }),
    };
  });
}
