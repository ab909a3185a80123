/**
 * DescribeConfigs, key 32: the configs of topics, groups, client metrics subscriptions, this broker, and
 * all brokers. Topics and groups inherit values from this broker. The configs of a node's loggers are their levels.
 *
 * v3: documentation, in ottla's own words.
 */

import { SERVES_HTTP_CONFIG } from '../../../common/base/client-ids.ts';
import { invalidRequest, KafkaError } from '../../../common/base/kafka-error.ts';
import { type ConfigKind, documentationOf } from '../../../common/configs/documentation/documentation.ts';
import { applicableTopicConfigs } from '../../../common/configs/removed-topic-configs.ts';
import { errorInfo } from '../../../common/protocol/error-codes.ts';
import {
  type DescribeConfigsRequest,
  describeConfigsRequest,
  describeConfigsResponse,
} from '../../../common/protocol/messages/32-describe-configs.ts';
import { errorFields } from '../../group-coordinator/responses.ts';
import {
  type DescribedConfig,
  describeBrokerConfigs,
  describeClientMetricsConfigs,
  describeDefaultBrokerConfigs,
  describeGroupConfigs,
  describeLoggers,
  describeTopicConfigs,
} from '../../metadata/configs/describe.ts';
import {
  RESOURCE_BROKER,
  RESOURCE_BROKER_LOGGER,
  RESOURCE_CLIENT_METRICS,
  RESOURCE_GROUP,
  RESOURCE_TOPIC,
} from '../../metadata/metadata-image.ts';
import { checkTopicName } from '../../metadata/topic-name.ts';
import { defineHandler, handlerError } from '../requests/handler.ts';
import { checkedByHandler, partitionBy } from '../requests/permissions.ts';
import type { BrokerServices } from '../requests/services.ts';
import { configAuthorizationError, isConfigResourceType } from './alter-configs.ts';

/**
 * The limit per response, enough for 10,000 topics. A request that names one broker many times could otherwise exhaust
 * the memory.
 */
const MAX_CONFIGS = 500_000;

const KIND_BY_TYPE: ReadonlyMap<number, ConfigKind> = new Map([
  [RESOURCE_TOPIC, 'topic'],
  [RESOURCE_BROKER, 'broker'],
  [RESOURCE_GROUP, 'group'],
  [RESOURCE_CLIENT_METRICS, 'clientMetrics'],
]);

/** A synthetic config from which ottla's tools learn that this broker also serves HTTP. */
const HTTP_MARKER_ENTRY: DescribedConfig = {
  ...{ name: SERVES_HTTP_CONFIG, value: 'true', readOnly: true, isSensitive: false },
  ...{ configSource: 0, configType: 0, synonyms: [], documentation: null },
};

type Resource = DescribeConfigsRequest['resources'][number];

export const describeConfigs = defineHandler({
  request: describeConfigsRequest,
  response: describeConfigsResponse,
  versions: { min: 1, max: 4 },
  listeners: ['broker', 'controller'],
  permissions: [
    checkedByHandler('DESCRIBE_CONFIGS', 'TOPIC'),
    checkedByHandler('DESCRIBE_CONFIGS', 'GROUP'),
    checkedByHandler('DESCRIBE_CONFIGS', 'CLUSTER'),
  ],
  handle(services, request, { access }, reply) {
    if (request.resources.some(({ resourceType }) => !isConfigResourceType(resourceType))) {
      throw new KafkaError('INVALID_REQUEST', errorInfo('INVALID_REQUEST').message ?? undefined);
    }
    let configCount = 0;
    const authorizationErrorOf = (resource: Resource) => configAuthorizationError(access, 'DESCRIBE_CONFIGS', resource);
    const [allowed, denied] = partitionBy(
      request.resources,
      (resource) => authorizationErrorOf(resource) === undefined,
    );
    const results = allowed.map((resource) => {
      const { resourceType, resourceName } = resource;
      if (configCount > MAX_CONFIGS)
        throw invalidRequest(`Too many configs for one response: more than ${MAX_CONFIGS}`);
      try {
        const described = describe(services, resource, request.includeSynonyms);
        const kind = request.includeDocumentation ? KIND_BY_TYPE.get(resourceType) : undefined;
        const configs =
          kind === undefined
            ? described
            : described.map((config) => ({ ...config, documentation: documentationOf(kind, config.name) }));
        configCount += configs.length;
        // The message of a success is empty, not null.
        return { resourceType, resourceName, errorMessage: '', configs };
      } catch (error) {
        if (!(error instanceof KafkaError)) throw error;
        const { code, message } = handlerError(error);
        return { resourceType, resourceName, errorCode: code, errorMessage: message ?? '', configs: [] };
      }
    });
    const deniedResults = denied.map((resource) => {
      const { resourceType, resourceName } = resource;
      return {
        resourceType,
        resourceName,
        ...errorFields(handlerError(authorizationErrorOf(resource)).code),
        configs: [],
      };
    });
    reply({ results: [...results, ...deniedResults] });
  },
  errorResponse: (error, request) => ({
    results: request.resources.map(({ resourceType, resourceName }) => ({
      resourceType,
      resourceName,
      errorCode: error.code,
      errorMessage: error.message,
      configs: [],
    })),
  }),
});

function describe(services: BrokerServices, resource: Resource, includeSynonyms: boolean): DescribedConfig[] {
  const { image, config } = services;
  const { resourceType, resourceName, configurationKeys } = resource;
  const names = configurationKeys === null || configurationKeys.length === 0 ? undefined : new Set(configurationKeys);
  const overrides = image.configs(resourceType, resourceName);
  switch (resourceType) {
    case RESOURCE_TOPIC:
      checkTopicName(resourceName);
      if (image.topic(resourceName) === undefined) throw new KafkaError('UNKNOWN_TOPIC_OR_PARTITION');
      return describeTopicConfigs(
        applicableTopicConfigs(overrides, services.leniencies),
        config,
        names,
        includeSynonyms,
      );
    case RESOURCE_GROUP:
      if (resourceName === '') throw invalidRequest('Group name must not be empty');
      return describeGroupConfigs(overrides, config, names, includeSynonyms);
    case RESOURCE_CLIENT_METRICS:
      if (resourceName === '') throw invalidRequest('Client metrics subscription name must not be empty');
      return describeClientMetricsConfigs(overrides, names, includeSynonyms);
    case RESOURCE_BROKER:
      if (names?.has(SERVES_HTTP_CONFIG))
        return services.listeners.httpAcceptor === undefined ? [] : [HTTP_MARKER_ENTRY];
      if (resourceName === '') return describeDefaultBrokerConfigs(config, names, includeSynonyms);
      checkBrokerId(resourceName, services.nodeId, ' or empty string,');
      return describeBrokerConfigs(config, names, includeSynonyms);
    case RESOURCE_BROKER_LOGGER:
      if (resourceName === '') throw invalidRequest('Broker id must not be empty');
      checkBrokerId(resourceName, services.nodeId, '');
      return describeLoggers(services.monitoring.loggers, names);
    default:
      throw invalidRequest(`Unexpected resource type UNKNOWN for resource ${resourceName}`);
  }
}

function checkBrokerId(name: string, nodeId: number, alternative: string): void {
  if (!/^[+-]?\d+$/.test(name)) throw invalidRequest(`Broker id must be an integer, but it is: ${name}`);
  if (Number(name) !== nodeId) {
    throw invalidRequest(`Unexpected broker id, expected ${nodeId}${alternative} but received ${name}`);
  }
}
