import { parseHostPort } from '../../../client/connections/bootstrap.ts';
import { type HttpTarget, httpConnectOptionsOf, sendRequest } from '../../../http/client.ts';
import { nodeAdminClient } from '../../../local/cluster/cluster-client.ts';
import { launcherAddress } from '../../../local/cluster/layout.ts';
import { compatibilityLevelOf } from '../../../local/compose/planning/schema-registry.ts';
import type { ComposeFile } from '../../../local/compose/project/file.ts';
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
    const desiredLevel = service && compatibilityLevelOf(service)?.toUpperCase();
    if (desiredLevel === undefined) continue;
    const problem = await setLevel(registry, desiredLevel).catch((error: Error) => error.message);
    if (problem !== undefined) problems.push(`${name}: the compatibility level is not ${desiredLevel}: ${problem}`);
  }
  return problems;
}

/** Returns the reason if the level was not set. */
async function setLevel(registry: ServedRegistry, desiredLevel: string): Promise<string | undefined> {
  const target = await httpTargetOf(registry);
  if ((await requestConfig(target)).compatibilityLevel === desiredLevel) return undefined;
  // GET falls back to the default level. The response to an empty PUT contains only an explicitly set level.
  const { compatibility: explicitLevel } = await requestConfig(target, {});
  if (explicitLevel === undefined) {
    // In a container, the configured level is also the default for other schema contexts.
    await requestConfig(target, { compatibility: desiredLevel }, '/config/:.__GLOBAL:');
    return (await requestConfig(target, { compatibility: desiredLevel })).message;
  }
  return `it was set to ${explicitLevel} before; to change it: curl -X PUT -d '{"compatibility":"${desiredLevel}"}' ${registryUrl(registry)}/config`;
}

interface ConfigResponse {
  readonly compatibilityLevel?: string;
  readonly compatibility?: string;
  /** The message of an error response. */
  readonly message?: string;
}

/** GETs the registry's config, or PUTs `change`. */
async function requestConfig(target: HttpTarget, change?: object, path = '/config'): Promise<ConfigResponse> {
  const put = change === undefined ? {} : { method: 'PUT', body: Buffer.from(JSON.stringify(change)) };
  return JSON.parse((await sendRequest(target, { path, timeoutMs: TIMEOUT_MS, ...put })).body) as ConfigResponse;
}

/**
 * In a secured cluster, this command has credentials only for the launcher listener, which ottla reserves for managing
 * the node.
 */
async function httpTargetOf({ port, broker }: ServedRegistry): Promise<HttpTarget> {
  const { cluster } = broker.projectCluster;
  const node = cluster.node(broker.id);
  const client = await nodeAdminClient(cluster, node);
  const route = await httpConnectOptionsOf(client).finally(() => client.close());
  const launcherListener = cluster.spec.security === undefined ? undefined : parseHostPort(launcherAddress(node));
  return { address: launcherListener ?? { host: 'localhost', port }, route, clock: client.environment.clock };
}
