import { groupBy } from '../../../common/base/get-or-insert.ts';
import { realDirectory } from '../../../common/base/system/files/real-directory.ts';
import { safeLine } from '../../../common/base/text/escape.ts';
import { hintText, type Message, safeMessage } from '../../../common/base/text/hint.ts';
import type { LifecycleContext } from '../../../instances/context.ts';
import type { LocalInstance } from '../../../instances/instance.ts';
import { type InstanceSelection, localInstances } from '../../../instances/instances.ts';
import { instanceIn } from '../../../instances/registry.ts';
import type { ClusterEnvironment } from '../../../local/cluster/cluster.ts';
import { portsOf } from '../../../local/cluster/layout.ts';
import type { ComposeFile } from '../../../local/compose/project/file.ts';
import { serviceKindOf } from '../../../local/compose/project/images.ts';
import type { CommandContext } from '../../framework/context.ts';
import { CommandError } from '../../framework/error.ts';
import { warn } from '../../framework/warnings.ts';
import type { ComposeProject, ProjectCluster } from './project.ts';

export interface ComposeOptions {
  readonly file?: readonly string[];
  readonly projectName?: string;
  readonly projectDirectory?: string;
  readonly profile?: readonly string[];
  readonly envFile?: readonly string[];
  readonly dataDir?: string;
  /** True when -f, --data-dir or --output follows the subcommand. */
  readonly hasLateOptions?: true;
}

export interface ComposeContext {
  readonly io: CommandContext;
  /**
   * True when -f, --data-dir or --output follows the subcommand. `ps` and `down` then print the JSON format of version
   * 0.1.0.
   */
  readonly hasLateOptions: boolean;
  readonly environment: ClusterEnvironment;
  readonly lifecycle: LifecycleContext;
  readonly project: ComposeProject;
  /** Undefined when only the name of the project is known (-p). */
  readonly file: ComposeFile | undefined;
}

/** A node of a project, with the name of its service. */
export interface ServiceNode {
  readonly service: string;
  readonly id: number;
  readonly projectCluster: ProjectCluster;
}

/** A schema registry service of the compose file, and the broker that hosts it. */
export interface ServedRegistry {
  readonly service: string;
  readonly port: number;
  readonly broker: ServiceNode;
}

/**
 * The security protocol of a registry's port: that of the broker's first SASL listener, else of its first TLS listener.
 */
export function registryProtocol({ service, broker }: ServedRegistry): string {
  const { listeners = [], openRegistries = [] } = broker.projectCluster.cluster.node(broker.id);
  const protocols = openRegistries.includes(service) ? [] : listeners.map(({ securityProtocol }) => securityProtocol);
  return protocols.find((name) => name.startsWith('SASL')) ?? protocols.find((name) => name === 'SSL') ?? 'PLAINTEXT';
}

export function registryUrl(registry: ServedRegistry): string {
  return `${registryProtocol(registry).endsWith('SSL') ? 'https' : 'http'}://localhost:${registry.port}`;
}

/** The schema registries that the nodes serve: those with these names, or all. */
export function registriesOf(nodes: readonly ServiceNode[], names: readonly string[] = []): ServedRegistry[] {
  return nodes.flatMap((broker) =>
    Object.entries(broker.projectCluster.cluster.node(broker.id).registryPorts ?? {})
      .filter(([service]) => names.length === 0 || names.includes(service))
      .map(([service, port]) => ({ service, port, broker })),
  );
}

export function allNodes(clusters: readonly ProjectCluster[]): ServiceNode[] {
  return clusters.flatMap((projectCluster) =>
    [...projectCluster.serviceNames].map(([id, service]): ServiceNode => ({ service, id, projectCluster })),
  );
}

/** The nodes of the named services. Without names: the nodes of the services in the file, or all nodes when there is no file. */
export function nodesOf({ project, file }: ComposeContext, names: readonly string[]): ServiceNode[] {
  const all = allNodes(project.clusters());
  const known = new Set([...all, ...registriesOf(all)].map(({ service }) => service));
  for (const { name } of file?.services ?? []) known.add(name);
  const unknown = names.find((name) => !known.has(name));
  const hint = `The project has ${safeLine([...known].join(', ')) || 'none'}.`;
  if (unknown !== undefined)
    throw new CommandError('NOT_FOUND', `unknown service ${JSON.stringify(unknown)}`, { hint });
  if (names.length > 0) return all.filter(({ service }) => names.includes(service));
  return file === undefined ? all : all.filter(({ service }) => file.services.some(({ name }) => name === service));
}

/**
 * Like `nodesOf`, for subcommands that act on processes. A schema registry runs inside its broker, so the broker must
 * be named too.
 */
export function processesOf(context: ComposeContext, names: readonly string[]): ServiceNode[] {
  const nodes = nodesOf(context, names);
  const served = registriesOf(allNodes(context.project.clusters()));
  const registryWithoutBroker = served.find(
    ({ service, broker }) => names.includes(service) && !names.includes(broker.service),
  );
  if (registryWithoutBroker === undefined) return nodes;
  const { service, broker } = registryWithoutBroker;
  const hint = `Name ${safeLine(broker.service)} instead.`;
  throw new CommandError('INSTANCE_ERROR', `${service} runs inside the broker ${broker.service}`, { hint });
}

/** Like `processesOf`, but throws if there is no node. */
export function startedNodes(context: ComposeContext, names: readonly string[]): ServiceNode[] {
  const nodes = processesOf(context, names);
  if (nodes.length > 0) return nodes;
  const services = (context.file?.services ?? []).filter(({ name }) => names.includes(name));
  if (services.length === 0 || services.some((service) => ['broker', 'registry'].includes(serviceKindOf(service))))
    throw new CommandError('INSTANCE_ERROR', 'no service was started', {
      hint: hintText`Run: [[ottla compose up -d]]`,
    });
  throw new CommandError('INSTANCE_ERROR', `${names.join(', ')}: not run by ottla, which runs only the Kafka brokers`);
}

export function requireFile({ file }: ComposeContext): ComposeFile {
  if (file !== undefined) return file;
  throw new CommandError('NOT_FOUND', 'there is no compose file here', { hint: 'Name it with -f.' });
}

/** True for a paused node, too. */
export function isRunning({ id, projectCluster }: ServiceNode): boolean {
  return projectCluster.cluster.process(id).state() !== 'stopped';
}

/** Selects the clusters of a project. */
export function selectionOf(project: ComposeProject): InstanceSelection {
  const base = realDirectory(project.directory);
  return { directories: [base], where: ({ directory }) => directory.startsWith(`${base}.`) };
}

/** The project as `ottla ps` lists it. */
export function instanceOfProject({ project, io }: ComposeContext): LocalInstance | undefined {
  const base = realDirectory(project.directory);
  return localInstances(io.env, selectionOf(project)).find(
    ({ kind, directory }) => kind === 'compose' && (directory === base || directory.startsWith(`${base}.`)),
  );
}

/**
 * Runs a lifecycle action once per cluster of `nodes`. `ids` is undefined when all of a cluster's nodes are included.
 */
export async function forEachCluster(
  nodes: readonly ServiceNode[],
  { lifecycle }: ComposeContext,
  action: (instance: LocalInstance, context: LifecycleContext, ids: number[] | undefined) => Promise<unknown>,
): Promise<void> {
  for (const [{ directory, spec }, clusterNodes] of groupBy(nodes, ({ projectCluster }) => projectCluster))
    await action(
      instanceIn(directory, lifecycle.env),
      lifecycle,
      clusterNodes.length < spec.nodes.length ? clusterNodes.map(({ id }) => id) : undefined,
    );
}

/** The clusters of the project that its file does not contain any more. */
export function orphansOf(context: ComposeContext): ProjectCluster[] {
  const referencedDirs = new Set(nodesOf(context, []).map(({ projectCluster }) => projectCluster.directory));
  return context.project.clusters().filter(({ directory }) => !referencedDirs.has(directory));
}

/** The ports on which a node listens; none when it does not run. */
export function portsInUse(node: ServiceNode): number[] {
  return isRunning(node) ? portsOf(node.projectCluster.cluster.node(node.id)) : [];
}

/** Each warning is escaped to one line, because it may contain names from the compose file. */
export function warnAll(io: CommandContext, warnings: readonly Message[]): void {
  for (const warning of warnings) warn(io, safeMessage(warning));
}
