import type { NodeSpec } from '../../cluster/layout.ts';
import type { PublishedPort } from '../document/ports.ts';
import type { ComposeService } from '../project/service.ts';
import type { ExistingCluster, PlannedCluster } from './plan.ts';
import type { PortAllocator } from './port-allocator.ts';

const DEFAULT_REGISTRY_PORT = 8081;

/** The variables that set the compatibility level. Of Confluent's two, the first is the newer name. */
const LEVEL_VARIABLES = [
  'SCHEMA_REGISTRY_SCHEMA_COMPATIBILITY_LEVEL',
  'SCHEMA_REGISTRY_AVRO_COMPATIBILITY_LEVEL',
  'KARAPACE_COMPATIBILITY',
];
const TOPIC_VARIABLES = ['SCHEMA_REGISTRY_KAFKASTORE_TOPIC', 'KARAPACE_TOPIC_NAME'];
const TOPIC = '_schemas';
/** The variables that enable authentication or TLS for a registry's own clients. */
const SECURITY_VARIABLE =
  /^(?:SCHEMA_REGISTRY_(?:AUTHENTICATION_|SSL_|OAUTH|.*EXTENSION_CLASS|REST_SERVLET_INIT)|KARAPACE_(?:REGISTRY_AUTHFILE|SERVER_TLS_|SASL_OAUTHBEARER_))/;

/**
 * True when the compose file leaves a registry unsecured, and anyone can write its topic through a PLAINTEXT listener
 * anyway.
 */
function staysUnsecured({ environment }: ComposeService, { listeners = [], overrides = {} }: NodeSpec): boolean {
  const hasSecurity =
    /https:/i.test(environment['SCHEMA_REGISTRY_LISTENERS'] ?? '') ||
    Object.entries(environment).some(
      ([name, value]) => SECURITY_VARIABLE.test(name) && !/^(?:none|false|)$/i.test(value),
    );
  const hasPlaintextListener = listeners.some(({ securityProtocol }) => securityProtocol === 'PLAINTEXT');
  return !hasSecurity && hasPlaintextListener && !overrides['authorizer.class.name'];
}

export function compatibilityLevelOf({ environment }: ComposeService): string | undefined {
  return LEVEL_VARIABLES.map((name) => environment[name]).find((level) => level !== undefined && level !== '');
}

/** The port on which a registry listens in its container, and the port for it on this machine. */
export function registryPort({ environment, ports }: ComposeService): PublishedPort {
  const listener = /:(\d+)/.exec(environment['SCHEMA_REGISTRY_LISTENERS'] ?? '')?.[1];
  const container = Number(listener ?? environment['KARAPACE_PORT'] ?? DEFAULT_REGISTRY_PORT);
  return ports.find((port) => port.container === container) ?? ports[0] ?? { host: 0, container };
}

/** Finds the cluster whose services the variables of a registry name, or else the first cluster. */
export function clusterOfRegistry<C>(
  { environment }: ComposeService,
  clusters: readonly C[],
  hostNamesOf: (cluster: C) => readonly string[],
): C | undefined {
  const referencedHosts = new Set(
    Object.values(environment).flatMap((value) => value.match(/(?<![\w.-])[\w.-]+(?=:\d)/g) ?? []),
  );
  return clusters.find((cluster) => hostNamesOf(cluster).some((name) => referencedHosts.has(name))) ?? clusters[0];
}

/**
 * Assigns the schema registries of a file to brokers, each on the port that its service publishes. Several registries
 * of one cluster go to different brokers if possible, so that one stays available while a broker is down.
 */
export async function assignRegistries<F extends ExistingCluster>(
  registries: readonly ComposeService[],
  clusters: readonly PlannedCluster<F>[],
  ports: PortAllocator,
): Promise<readonly PlannedCluster<F>[]> {
  const assigned = [...clusters];
  for (const registry of registries) {
    const cluster = clusterOfRegistry(registry, assigned, ({ addresses }) =>
      Object.values(addresses).flatMap(({ hostNames }) => hostNames),
    );
    if (cluster === undefined) continue;
    // Brokers of other files stay unchanged.
    const ids = Object.values(cluster.addresses).map(({ nodeId }) => nodeId);
    const brokers = cluster.spec.nodes.filter(({ id, port }) => port !== undefined && ids.includes(id));
    const [node] = brokers.sort((one, other) => registryCount(one) - registryCount(other));
    if (node === undefined) continue;
    const { host, container } = registryPort(registry);
    const previousPorts = cluster.existing?.spec.nodes.map(({ registryPorts }) => registryPorts?.[registry.name]) ?? [];
    if (host !== 0) await ports.claim(host, registry.name);
    const port = host === 0 ? await ports.allocate([...previousPorts, container]) : host;
    const others = (node.openRegistries ?? []).filter((name) => name !== registry.name);
    const openRegistries = staysUnsecured(registry, node) ? [...others, registry.name] : others;
    const changed = { ...node, registryPorts: { ...node.registryPorts, [registry.name]: port }, openRegistries };
    const nodes = cluster.spec.nodes.map((other) => (other === node ? changed : other));
    assigned[assigned.indexOf(cluster)] = { ...cluster, spec: { ...cluster.spec, nodes } };
  }
  return assigned;
}

function registryCount({ registryPorts = {} }: NodeSpec): number {
  return Object.keys(registryPorts).length;
}

/** Names registries that no broker serves, and those whose schemas are in another topic than the file says. */
export function registryNotices(registries: readonly ComposeService[], clusters: readonly PlannedCluster[]): string[] {
  const served = clusters.flatMap(({ spec }) => spec.nodes.flatMap((node) => Object.keys(node.registryPorts ?? {})));
  return registries.flatMap(({ name, environment }) => {
    if (!served.includes(name)) return [`not run, because the file has no Kafka broker that could serve it: ${name}`];
    const variable = TOPIC_VARIABLES.find((candidate) => (environment[candidate] || TOPIC) !== TOPIC);
    return variable === undefined
      ? []
      : [`${name}: the schemas are in the topic ${TOPIC}; ${variable}=${environment[variable]} has no effect`];
  });
}
