import { groupBy } from '../../common/base/get-or-insert.ts';
import { KafkaError } from '../../common/base/kafka-error.ts';
import { errorOf, namedError, throwIfError } from '../../common/network/errors.ts';
import { describeConfigsRequest, describeConfigsResponse } from '../../common/protocol/messages/32-describe-configs.ts';
import {
  incrementalAlterConfigsRequest,
  incrementalAlterConfigsResponse,
} from '../../common/protocol/messages/44-incremental-alter-configs.ts';
import {
  listConfigResourcesRequest,
  listConfigResourcesResponse,
} from '../../common/protocol/messages/74-list-config-resources.ts';
import type { KafkaClient, NodeChoice } from '../client.ts';
import { resultOf } from '../results.ts';
import type { CallOptions, ChangeOptions } from '../types.ts';

const FIRST_VERSION_WITH_RESOURCE_TYPES = 1;

/** Config resource types, with their protocol ids. */
export const ConfigResourceType = { TOPIC: 2, BROKER: 4, BROKER_LOGGER: 8, CLIENT_METRICS: 16, GROUP: 32 } as const;

export interface ConfigResource {
  /** One of {@link ConfigResourceType}. */
  readonly type: number;
  /** The broker name '' is the default of the cluster. */
  readonly name: string;
}

/** Config sources, with their ids in DescribeConfigs. */
export const ConfigSource = {
  UNKNOWN: 0,
  DYNAMIC_TOPIC_CONFIG: 1,
  DYNAMIC_BROKER_CONFIG: 2,
  DYNAMIC_DEFAULT_BROKER_CONFIG: 3,
  STATIC_BROKER_CONFIG: 4,
  DEFAULT_CONFIG: 5,
  DYNAMIC_BROKER_LOGGER_CONFIG: 6,
  DYNAMIC_CLIENT_METRICS_CONFIG: 7,
  DYNAMIC_GROUP_CONFIG: 8,
} as const;

interface ConfigSynonym {
  readonly name: string;
  readonly value: string | null;
  readonly source: number;
}

export interface ConfigEntry {
  readonly name: string;
  /** null when the value is sensitive or not set. */
  readonly value: string | null;
  readonly source: number;
  readonly isSensitive: boolean;
  readonly isReadOnly: boolean;
  readonly synonyms: readonly ConfigSynonym[];
  /** The protocol id of the config type; 0 = unknown. */
  readonly type: number;
  readonly documentation: string | null;
}

export interface DescribedConfigs {
  readonly resource: ConfigResource;
  /** Set when the resource could not be described; `entries` is then empty. */
  readonly error: KafkaError | undefined;
  readonly entries: readonly ConfigEntry[];
}

export const AlterConfigOpType = { SET: 0, DELETE: 1, APPEND: 2, SUBTRACT: 3 } as const;

export interface AlterConfigOp {
  readonly name: string;
  readonly op: number;
  readonly value: string | null;
}

// Only a broker itself knows its configs and loggers. Any broker knows the rest.
function nodeFor(resource: ConfigResource): NodeChoice {
  const isBrokerSpecific =
    resource.type === ConfigResourceType.BROKER_LOGGER ||
    (resource.type === ConfigResourceType.BROKER && resource.name !== '');
  return isBrokerSpecific ? Number(resource.name) : 'any';
}

function resourceKey(resource: ConfigResource): string {
  return `${resource.type}:${resource.name}`;
}

const FIRST_VERSION_WITH_DOCUMENTATION = 3;

interface DescribeConfigsOptions extends CallOptions {
  readonly includeSynonyms?: boolean;
  readonly includeDocumentation?: boolean;
  /** The names of the requested configs; default: all. */
  readonly names?: readonly string[];
  /** The broker to ask for the configs of topics; default: any. */
  readonly node?: number;
}

/** Describes configs, in the order of `resources`. Asks each broker for its own configs, and any broker for the rest. */
export async function describeConfigs(
  client: KafkaClient,
  resources: readonly ConfigResource[],
  options: DescribeConfigsOptions = {},
): Promise<DescribedConfigs[]> {
  const pendingResults = [...groupBy(resources, (resource) => options.node ?? nodeFor(resource))].map(
    async ([node, nodeResources]) => {
      const nodeResult = await resultOf(describeOnNode(client, node, nodeResources, options));
      return nodeResult instanceof KafkaError
        ? nodeResources.map((resource) => ({ resource, error: nodeResult, entries: [] }))
        : nodeResult;
    },
  );
  const described = new Map(
    (await Promise.all(pendingResults)).flat().map((config) => [resourceKey(config.resource), config]),
  );
  return resources.map((resource) => described.get(resourceKey(resource)) ?? missingResult(resource));
}

function missingResult(resource: ConfigResource): DescribedConfigs {
  const text = 'The broker response did not contain a result for the config resource.';
  return { resource, error: namedError('UNKNOWN_SERVER_ERROR', text), entries: [] };
}

async function describeOnNode(
  client: KafkaClient,
  node: NodeChoice,
  resources: readonly ConfigResource[],
  options: DescribeConfigsOptions,
): Promise<DescribedConfigs[]> {
  const response = await client.request({
    name: 'describeConfigs',
    node,
    timeoutMs: options.timeoutMs,
    servedByControllers: true,
    request: describeConfigsRequest,
    response: describeConfigsResponse,
    body: (_timeoutMs, version) => ({
      resources: resources.map(({ type, name }) => ({
        resourceType: type,
        resourceName: name,
        configurationKeys: options.names ?? null,
      })),
      includeSynonyms: options.includeSynonyms ?? false,
      includeDocumentation: options.includeDocumentation === true && version >= FIRST_VERSION_WITH_DOCUMENTATION,
    }),
  });
  return response.results.map((result) => ({
    resource: { type: result.resourceType, name: result.resourceName },
    error: errorOf(result.errorCode, result.errorMessage),
    entries: result.configs.map((entry) => ({
      name: entry.name,
      value: entry.value,
      source: entry.configSource === -1 ? ConfigSource.UNKNOWN : entry.configSource,
      isSensitive: entry.isSensitive,
      isReadOnly: entry.readOnly,
      synonyms: entry.synonyms.map(({ name, value, source }) => ({ name, value, source })),
      type: entry.configType,
      documentation: entry.documentation,
    })),
  }));
}

interface ConfigAlteration {
  readonly resource: ConfigResource;
  readonly ops: readonly AlterConfigOp[];
}

/** The keys for `onSend` are the names of the resources. */
interface AlterConfigsOptions extends ChangeOptions {
  readonly validateOnly?: boolean;
}

/** Changes single configs of resources (KIP-339). Returns undefined or the error for each resource, in order. */
export async function incrementalAlterConfigs(
  client: KafkaClient,
  alterations: readonly ConfigAlteration[],
  options: AlterConfigsOptions = {},
): Promise<(KafkaError | undefined)[]> {
  const results = new Map<string, KafkaError | undefined>();
  // Controllers do not forward requests. Only the active one can change configs, also those of another node.
  const nodeOf = ({ resource }: ConfigAlteration): NodeChoice =>
    client.config.usesControllers && resource.type !== ConfigResourceType.BROKER_LOGGER
      ? 'controller'
      : nodeFor(resource);
  const pendingResults = [...groupBy(alterations, nodeOf)].map(async ([node, nodeAlterations]) => {
    const nodeResult = await resultOf(alterOnNode(client, node, nodeAlterations, options));
    if (nodeResult instanceof KafkaError)
      for (const { resource } of nodeAlterations) results.set(resourceKey(resource), nodeResult);
    else {
      for (const { resourceType: type, resourceName: name, errorCode, errorMessage } of nodeResult.responses) {
        results.set(resourceKey({ type, name }), errorOf(errorCode, errorMessage));
      }
    }
  });
  await Promise.all(pendingResults);
  return alterations.map(({ resource }) =>
    results.has(resourceKey(resource)) ? results.get(resourceKey(resource)) : missingResult(resource).error,
  );
}

function alterOnNode(
  client: KafkaClient,
  node: NodeChoice,
  alterations: readonly ConfigAlteration[],
  options: AlterConfigsOptions,
) {
  return client.request({
    name: 'incrementalAlterConfigs',
    node,
    timeoutMs: options.timeoutMs,
    servedByControllers: true,
    request: incrementalAlterConfigsRequest,
    response: incrementalAlterConfigsResponse,
    body: () => {
      options.onSend?.(alterations.map(({ resource }) => resource.name));
      const resources = alterations.map(({ resource, ops }) => ({
        resourceType: resource.type,
        resourceName: resource.name,
        configs: ops.map(({ name, op, value }) => ({ name, configOperation: op, value })),
      }));
      return { resources, validateOnly: options.validateOnly ?? false };
    },
  });
}

/** Resources that have configs (KIP-1142); an empty `types` means all types. */
export async function listConfigResources(
  client: KafkaClient,
  types: readonly number[],
  options: CallOptions = {},
): Promise<ConfigResource[]> {
  // Version 0 lists only client metrics; it was the request ListClientMetricsResources.
  const onlyMetrics = types.length === 1 && types[0] === ConfigResourceType.CLIENT_METRICS;
  const response = await client.request({
    name: 'listConfigResources',
    node: 'any',
    timeoutMs: options.timeoutMs,
    minVersion: onlyMetrics ? 0 : 1,
    request: listConfigResourcesRequest,
    response: listConfigResourcesResponse,
    body: (_timeoutMs, version) => (version < FIRST_VERSION_WITH_RESOURCE_TYPES ? {} : { resourceTypes: types }),
    check: ({ errorCode }) => throwIfError(errorCode),
  });
  return response.configResources.map(({ resourceType, resourceName }) => ({ type: resourceType, name: resourceName }));
}
