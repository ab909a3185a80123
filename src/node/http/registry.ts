import { SCHEMA_LOOKUP, SERIALIZER_HINT } from '../../admin/doctor/rules/permissions.ts';
import { describeCluster } from '../../client/admin/cluster/cluster.ts';
import { SCHEMAS_TOPIC } from '../../common/base/internal-topics.ts';
import { KafkaError } from '../../common/base/kafka-error.ts';
import { sendRequest } from '../../http/client.ts';
import { type AccessRule, acceptsJson, type Mount } from '../../http/mount.ts';
import { type CheckedRequest, HttpError, type HttpResult, type RequestHead } from '../../http/route.ts';
import type { HttpSource, RegistryRequest, RegistryResponse, SchemaRegistry } from '../../schema-registry/index.ts';
import type { WebUiContext } from '../../services/web-ui/context.ts';

const FORWARDED_HEADER = 'x-ottla-forwarded';
const FORWARD_TIMEOUT_MS = 10_000;
/** The registry's path prefixes. */
const REGISTRY_PATH =
  /^\/(?:subjects|schemas|config|mode|compatibility|contexts|associations|exporters|dek-registry|v1\/metadata)(?:\/|$)/;
/** These POST requests only find and compare schemas. */
const READ_ONLY_POST = /^(?:\/contexts\/[^/]+)?\/(?:subjects\/[^/]+\/?$|compatibility\/)/;

/** True for a request that is not known to only read. */
export function isSchemaChange({ method, path }: RequestHead): boolean {
  return method !== 'GET' && method !== 'HEAD' && !(method === 'POST' && READ_ONLY_POST.test(path));
}

const ACCESS: AccessRule = {
  name: 'registry',
  denialOf(request, { name, missingPermissions, aclHint }) {
    // The response to a change can quote stored schemas, so a change needs READ too.
    const isChange = isSchemaChange(request);
    const missing = isChange
      ? missingPermissions('TOPIC', SCHEMAS_TOPIC, 'READ', 'WRITE')
      : missingPermissions('TOPIC', SCHEMAS_TOPIC, 'READ');
    if (missing.length === 0) return undefined;
    const text = isChange
      ? `${name} may not change schemas: that needs READ and WRITE on the topic ${SCHEMAS_TOPIC}. ${aclHint('--operation', 'Read', '--operation', 'Write', '--topic', SCHEMAS_TOPIC)}`
      : `${name} may not read schemas: that needs READ on the topic ${SCHEMAS_TOPIC}. ${SERIALIZER_HINT} ${aclHint('--operation', 'Read', '--topic', SCHEMAS_TOPIC)}`;
    return { text, request: isChange ? 'a change of schemas' : SCHEMA_LOOKUP, missing };
  },
};

/** The schema registry as a mount. It has its own router. */
export function schemaRegistryMount(context: WebUiContext): Mount {
  return {
    // Schema Registry clients request `/` as a liveness check.
    matches: (request) => REGISTRY_PATH.test(request.path) || (request.path === '/' && acceptsJson(request)),
    access: ACCESS,
    handler: { handle: (request) => handleRegistryRequest(request, context) },
  };
}

async function handleRegistryRequest(message: CheckedRequest, context: WebUiContext): Promise<HttpResult> {
  const { method, path, query, headers } = message;
  if (context.broker === undefined) {
    if (isSchemaChange(message)) {
      throw new HttpError(
        403,
        'Only the schema registry of this Kafka can change its schemas; this web UI only shows them.',
      );
    }
    if (context.externalRegistry !== undefined)
      return proxyToExternalRegistry(message, await context.externalRegistry());
    // Fail fast when the cluster is down; the registry's own timeout is too long for a UI.
    await describeCluster(await context.admin());
  }
  const body = await message.body();
  const isForwarded = headers[FORWARDED_HEADER] !== undefined;
  const response = await (await context.registry()).handle({ method, path, query, body, isForwarded });
  return { content: response.body, contentType: response.contentType, status: response.status };
}

/** Proxies the requests of the Schemas screen. No other request may use the user's credentials for that registry. */
async function proxyToExternalRegistry(
  { method, path, query }: CheckedRequest,
  { client, displayName }: HttpSource,
): Promise<HttpResult> {
  const isAllowedPath = /^\/(?:subjects|schemas)(?:\/(?!(?:\.|%2e){1,2}(?:\/|$))[^/\\]+)*$/i.test(path);
  if (method !== 'GET' || !isAllowedPath)
    throw new HttpError(403, `This web UI only shows the subjects and schemas of ${displayName}.`);
  const { status, body } = await client.get(query.size === 0 ? path : `${path}?${query}`);
  return { content: body, contentType: 'application/vnd.schemaregistry.v1+json', status };
}

/** Loads the schema registry. In a cluster, the node that leads the registry's topic gets the requests that change something. */
export async function openRegistry(context: WebUiContext): Promise<SchemaRegistry> {
  const { SchemaRegistry: Registry } = await import('../../schema-registry/index.ts');
  const { clientProperties, clientEnvironment, logger, broker } = context;
  return new Registry({
    clientProperties,
    clientEnvironment,
    nodeId: broker?.node.nodeId,
    logger,
    ...(broker === undefined ? {} : { forwardRequest: (nodeId, message) => forward(context, nodeId, message) }),
  });
}

/**
 * Forwards a request to another broker's registry with this broker's credentials; the user was already authorized here.
 */
async function forward(
  { broker, httpTargetOf }: WebUiContext,
  nodeId: number,
  { method, path, query, body }: RegistryRequest,
): Promise<RegistryResponse> {
  const other = httpTargetOf(nodeId);
  if (other === undefined) throw new KafkaError('BROKER_NOT_AVAILABLE', `broker ${nodeId} is gone`);
  return sendRequest(other, {
    method,
    path: query.size === 0 ? path : `${path}?${query}`,
    headers: { [FORWARDED_HEADER]: String(broker?.node.nodeId) },
    body,
    timeoutMs: FORWARD_TIMEOUT_MS,
  });
}
