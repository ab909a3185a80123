import type { Callback } from '../../../common/base/callback.ts';
import { KafkaError } from '../../../common/base/kafka-error.ts';
import { CLUSTER_NAME, type Operation } from '../../../common/protocol/acls.ts';
import { errorInfo } from '../../../common/protocol/error-codes.ts';
import { checkAlteredResource } from '../../metadata/configs/alter-checks.ts';
import {
  type AlteredResource,
  type AlterResult,
  checkConfigNames,
  OP_DELETE,
} from '../../metadata/controller/config-changes.ts';
import type { RequestOrigin } from '../../metadata/controller/controller-api.ts';
import {
  RESOURCE_BROKER,
  RESOURCE_BROKER_LOGGER,
  RESOURCE_CLIENT_METRICS,
  RESOURCE_GROUP,
  RESOURCE_TOPIC,
} from '../../metadata/metadata-image.ts';
import { type HandlerError, handlerError } from '../requests/handler.ts';
import type { Access } from '../requests/permissions.ts';
import type { RequestContext } from '../requests/request-context.ts';
import type { BrokerServices } from '../requests/services.ts';

interface AlterServices extends Pick<BrokerServices, 'image' | 'config' | 'nodeId'> {
  readonly security: Pick<BrokerServices['security'], 'checkKeyStores'>;
  readonly monitoring: Pick<BrokerServices['monitoring'], 'loggers'>;
}

/**
 * The common part of AlterConfigs and IncrementalAlterConfigs: checks every resource on this broker, sends those that
 * pass to the controller, and responds with all results in the order of the request. Loggers are changed here.
 * @param alter sends the resources that passed to the controller
 */
export function alterConfigs<R extends AlteredResource>(
  services: AlterServices,
  { resources, validateOnly }: { readonly resources: readonly R[]; readonly validateOnly: boolean },
  context: Pick<RequestContext, 'listener' | 'isForwarded' | 'access'>,
  isLegacy: boolean,
  alter: (validResources: R[], reply: Callback<readonly AlterResult[]>) => void,
  reply: Callback<{ responses: readonly AlterResult[] }>,
): void {
  const { image, config } = services;
  const { checkKeyStores } = services.security;
  const loggerNames = services.monitoring.loggers.names;
  // The broker that forwarded the request has already checked the broker id.
  const isForThisNode = context.listener.type === 'broker' && !context.isForwarded;
  const counts = new Map<string, number>();
  for (const resource of resources) counts.set(keyOf(resource), (counts.get(keyOf(resource)) ?? 0) + 1);
  const localResults = new Map<R, AlterResult>();
  for (const resource of resources) {
    const { resourceType, resourceName, configs } = resource;
    const isLogger = resourceType === RESOURCE_BROKER_LOGGER;
    const nodeId = isForThisNode || isLogger ? services.nodeId : undefined;
    const namesThisNode = resourceName === String(services.nodeId);
    try {
      if (counts.get(keyOf(resource)) !== 1) {
        throw new KafkaError('INVALID_REQUEST', 'Each resource must appear at most once.');
      }
      if (isForThisNode) authorizeOnBroker(context.access, resource, isLegacy);
      else authorizeOnController(context.access, resource, isLegacy);
      checkAlteredResource(resource, {
        image,
        config,
        nodeId,
        isLegacy,
        loggerNames,
        ...(namesThisNode ? { checkKeyStores } : {}),
      });
      if (!isLogger) continue;
      for (const { name, configOperation, value } of validateOnly ? [] : configs) {
        services.monitoring.loggers.setLevel(name, configOperation === OP_DELETE ? null : value);
      }
      localResults.set(resource, { resourceType, resourceName, errorMessage: null });
    } catch (error) {
      if (!(error instanceof KafkaError)) throw error;
      const { code, message } = handlerError(error);
      localResults.set(resource, { resourceType, resourceName, errorCode: code, errorMessage: message });
    }
  }
  const validResources = resources.filter((resource) => !localResults.has(resource));
  const finish = (results: readonly AlterResult[]): void => {
    const controllerResults = new Map(validResources.map((resource, i) => [resource, results[i]]));
    const responses = resources.flatMap(
      (resource) => localResults.get(resource) ?? controllerResults.get(resource) ?? [],
    );
    reply({ responses });
  };
  if (validResources.length === 0) {
    finish([]);
    return;
  }
  alter(validResources, (result) => (result instanceof KafkaError ? reply(result) : finish(result)));
}

// A broker validates the config names before it authorizes. Its errors for broker and logger resources have no message.
function authorizeOnBroker(access: Access, resource: AlteredResource, isLegacy: boolean): void {
  const { resourceType } = resource;
  checkConfigNames(resource);
  if (resourceType === RESOURCE_BROKER_LOGGER && isLegacy) return;
  const denial = configAuthorizationError(access, 'ALTER_CONFIGS', resource);
  if (denial === undefined) return;
  const isLocal = resourceType === RESOURCE_BROKER || resourceType === RESOURCE_BROKER_LOGGER;
  throw isLocal ? new KafkaError(denial.errorName) : denial;
}

function authorizeOnController(access: Access, resource: AlteredResource, isLegacy: boolean): void {
  const { resourceType } = resource;
  if (!isConfigResourceType(resourceType)) {
    throw new KafkaError('UNSUPPORTED_VERSION', `Unknown resource type ${resourceType}.`);
  }
  const isLogger = resourceType === RESOURCE_BROKER_LOGGER;
  if (isLogger && isLegacy) throw new KafkaError('INVALID_REQUEST', 'Unexpected resource type BROKER_LOGGER.');
  // The loggers of a controller need the permission of a node (ControllerApis.handleIncrementalAlterConfigs).
  const denial = configAuthorizationError(access, isLogger ? 'CLUSTER_ACTION' : 'ALTER_CONFIGS', resource);
  if (denial !== undefined) throw denial;
}

/** The kinds of ACL that protect the configs of each type of resource. */
const ACL_RESOURCE_TYPES: ReadonlyMap<number, 'TOPIC' | 'GROUP' | 'CLUSTER'> = new Map([
  [RESOURCE_TOPIC, 'TOPIC'],
  [RESOURCE_GROUP, 'GROUP'],
  [RESOURCE_BROKER, 'CLUSTER'],
  [RESOURCE_BROKER_LOGGER, 'CLUSTER'],
  [RESOURCE_CLIENT_METRICS, 'CLUSTER'],
]);

export function isConfigResourceType(resourceType: number): boolean {
  return ACL_RESOURCE_TYPES.has(resourceType);
}

/** The error when the client may not read or change the configs of a resource. An unknown type is rejected later. */
export function configAuthorizationError(
  access: Access,
  operation: Operation,
  { resourceType, resourceName }: Pick<AlteredResource, 'resourceType' | 'resourceName'>,
): KafkaError | undefined {
  const type = ACL_RESOURCE_TYPES.get(resourceType);
  if (type === undefined || access.authorize(operation, type, type === 'CLUSTER' ? CLUSTER_NAME : resourceName))
    return undefined;
  const errorName = `${type}_AUTHORIZATION_FAILED` as const;
  return new KafkaError(errorName, errorInfo(errorName).message ?? undefined);
}

/** A request counts as forwarded also when this broker passes it to the controller in its own process. */
export function originOf({ listener, isForwarded }: RequestContext): RequestOrigin {
  return { isForwarded: isForwarded || listener.type === 'broker' };
}

/** The response when the whole request failed: every resource gets the error. */
export function alterConfigsErrorResponse(
  { code, message }: HandlerError,
  { resources }: { readonly resources: readonly AlteredResource[] },
): { responses: AlterResult[] } {
  const responses = resources.map(({ resourceType, resourceName }) => {
    return { resourceType, resourceName, errorCode: code, errorMessage: message };
  });
  return { responses };
}

function keyOf({ resourceType, resourceName }: AlteredResource): string {
  return `${resourceType}:${resourceName}`;
}
