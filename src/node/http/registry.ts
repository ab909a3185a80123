import { KafkaError } from '../../base/kafka-error.ts';
import { describeCluster } from '../../client/admin/cluster/cluster.ts';
import { type Answer, HttpError } from '../../http/answer.ts';
import { callPage } from '../../http/client.ts';
import type { CheckedRequest } from '../../http/server.ts';
import { isSchemaChange } from '../../page/access.ts';
import type { PageContext } from '../../page/context.ts';
import type { RegistryRequest, RegistryResponse, SchemaRegistry } from '../../registry/index.ts';

const FORWARDED = 'x-ottla-forwarded';
const PASS_ON_TIMEOUT_MS = 10_000;

/** Answers a request to the schema registry. */
export async function registryAnswer(message: CheckedRequest, context: PageContext): Promise<Answer> {
  const { method, path, query, headers } = message;
  if (context.broker === undefined) {
    if (isSchemaChange(message)) {
      throw new HttpError(403, 'Only the schema registry of this Kafka can change its schemas; this page shows them.');
    }
    // The registry waits longer for its cluster than a person does.
    await describeCluster(await context.admin());
  }
  const body = await message.body();
  const registry = await context.registry();
  const response = await registry.handle({ method, path, query, body, isForwarded: headers[FORWARDED] !== undefined });
  return { content: response.body, contentType: response.contentType, status: response.status };
}

/** Loads the schema registry. In a cluster, the node that leads the registry's topic gets the requests that change something. */
export async function openRegistry(context: PageContext): Promise<SchemaRegistry> {
  const { SchemaRegistry: Registry } = await import('../../registry/index.ts');
  const { clientProperties, clientEnvironment, logger, broker } = context;
  return new Registry({
    clientProperties,
    clientEnvironment,
    nodeId: broker?.node.nodeId,
    logger,
    ...(broker === undefined ? {} : { passOn: (nodeId, message) => passOn(context, nodeId, message) }),
  });
}

/** Sends a request to the registry of another broker. The user was let in here, so it goes in the name of this broker. */
async function passOn(
  { broker, httpOf }: PageContext,
  nodeId: number,
  { method, path, query, body }: RegistryRequest,
): Promise<RegistryResponse> {
  const other = httpOf(nodeId);
  if (other === undefined) throw new KafkaError('BROKER_NOT_AVAILABLE', `broker ${nodeId} is gone`);
  return callPage(other, {
    method,
    path: query.size === 0 ? path : `${path}?${query}`,
    headers: { [FORWARDED]: String(broker?.node.nodeId) },
    body,
    timeoutMs: PASS_ON_TIMEOUT_MS,
  });
}
