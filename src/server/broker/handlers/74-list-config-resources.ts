/**
 * ListConfigResources, key 74 (KIP-1142): lists the resources that have configs. Version 0 lists only
 * client metrics subscriptions. In version 1 an empty type list means all types.
 */

import { KafkaError } from '../../../common/base/kafka-error.ts';
import {
  listConfigResourcesRequest,
  listConfigResourcesResponse,
} from '../../../common/protocol/messages/74-list-config-resources.ts';
import {
  RESOURCE_BROKER,
  RESOURCE_BROKER_LOGGER,
  RESOURCE_CLIENT_METRICS,
  RESOURCE_GROUP,
  RESOURCE_TOPIC,
} from '../../metadata/metadata-image.ts';
import { defineHandler } from '../requests/handler.ts';
import { onCluster } from '../requests/permissions.ts';
import type { BrokerServices } from '../requests/services.ts';

const FIRST_VERSION_WITH_RESOURCE_TYPES = 1;
const ALL_TYPES = [RESOURCE_GROUP, RESOURCE_CLIENT_METRICS, RESOURCE_BROKER_LOGGER, RESOURCE_BROKER, RESOURCE_TOPIC];

export const listConfigResources = defineHandler({
  request: listConfigResourcesRequest,
  response: listConfigResourcesResponse,
  versions: { min: 0, max: 1 },
  listeners: ['broker'],
  permissions: [onCluster('DESCRIBE_CONFIGS')],
  handle(services, request, { apiVersion }, reply) {
    const types = requestedTypes(request.resourceTypes, apiVersion);
    const configResources = [...types].flatMap((resourceType) =>
      resourceNames(services, resourceType).map((resourceName) => ({ resourceName, resourceType })),
    );
    reply({ configResources });
  },
  errorResponse: (error) => ({ errorCode: error.code, configResources: [] }),
});

function requestedTypes(types: readonly number[], apiVersion: number): ReadonlySet<number> {
  if (apiVersion < FIRST_VERSION_WITH_RESOURCE_TYPES) return new Set([RESOURCE_CLIENT_METRICS]);
  if (types.length === 0) return new Set(ALL_TYPES);
  const unknown = types.find((type) => !ALL_TYPES.includes(type));
  if (unknown !== undefined) throw new KafkaError('UNSUPPORTED_VERSION', `Unknown resource type ${unknown}`);
  return new Set(types);
}

function resourceNames({ image }: BrokerServices, resourceType: number): string[] {
  if (resourceType === RESOURCE_TOPIC) return [...image.topics()].map(({ name }) => name);
  if (resourceType === RESOURCE_BROKER || resourceType === RESOURCE_BROKER_LOGGER) {
    return [...image.brokers.values()].filter(({ fenced }) => !fenced).map(({ id }) => String(id));
  }
  return [...image.configuredResources()].filter(([type]) => type === resourceType).map(([, name]) => name);
}
