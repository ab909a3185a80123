import { parseHostPort } from '../../../client/connections/bootstrap.ts';
import { clientOf } from '../../../cluster/cluster-client.ts';
import { wantedLevel } from '../../../cluster/compose/planning/schema-registry.ts';
import type { ComposeFile } from '../../../cluster/compose/project/file.ts';
import { launcherAddress } from '../../../cluster/layout.ts';
import { type HttpTarget, routeOf, sendRequest } from '../../../http/client.ts';
import { registryUrl, type ServedRegistry } from './context.ts';

const TIMEOUT_MS = 60_000;

/**
 * Sets the compatibility level configured by each schema registry's environment variables. As in a container, a level
 * that was set explicitly before is kept. Returns a message for each level that differs from the compose file.
 */
export async function setCompatibilityLevels(
  registries: readonly ServedRegistry[],
  file: ComposeFile,
): Promise<string[]> {
  const problems: string[] = [];
  for (const registry of registries) {
    const name = registry.service;
    const service = file.services.find((candidate) => candidate.name === name);
    const wanted = service && wantedLevel(service)?.toUpperCase();
    if (wanted === undefined) continue;
    const problem = await setLevel(registry, wanted).catch((error: Error) => error.message);
    if (problem !== undefined) problems.push(`${name}: the compatibility level is not ${wanted}: ${problem}`);
  }
  return problems;
}

/** Returns the reason if the level was not set. */
async function setLevel(registry: ServedRegistry, wanted: string): Promise<string | undefined> {
  const target = await httpTargetOf(registry);
  if ((await ask(target)).compatibilityLevel === wanted) return undefined;
  // GET falls back to the default level. The response to an empty PUT contains only an explicitly set level.
  const { compatibility: own } = await ask(target, {});
  if (own === undefined) {
    // In a container, the configured level is also the default for other schema contexts.
    await ask(target, { compatibility: wanted }, '/config/:.__GLOBAL:');
    return (await ask(target, { compatibility: wanted })).message;
  }
  return `it was set to ${own} before; to change it: curl -X PUT -d '{"compatibility":"${wanted}"}' ${registryUrl(registry)}/config`;
}

interface RegistryAnswer {
  readonly compatibilityLevel?: string;
  readonly compatibility?: string;
  /** The message of an error response. */
  readonly message?: string;
}

/** GETs the registry's config, or PUTs `change`. */
async function ask(target: HttpTarget, change?: object, path = '/config'): Promise<RegistryAnswer> {
  const put = change === undefined ? {} : { method: 'PUT', body: Buffer.from(JSON.stringify(change)) };
  return JSON.parse((await sendRequest(target, { path, timeoutMs: TIMEOUT_MS, ...put })).body) as RegistryAnswer;
}

/** In a secured cluster the launcher can authenticate only on its own listener. */
async function httpTargetOf({ port, broker }: ServedRegistry): Promise<HttpTarget> {
  const { cluster } = broker.of;
  const node = cluster.node(broker.id);
  const client = await clientOf(cluster, node);
  const route = await routeOf(client).finally(() => client.close());
  const own = cluster.spec.security === undefined ? undefined : parseHostPort(launcherAddress(node));
  return { address: own ?? { host: 'localhost', port }, route, clock: client.environment.clock };
}
