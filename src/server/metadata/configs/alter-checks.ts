/**
 * Checks of AlterConfigs and IncrementalAlterConfigs that a broker makes before the controller gets the request
 * (Kafka's ConfigAdminManager).
 */

import { invalidRequest, KafkaError } from '../../../common/base/kafka-error.ts';
import { BROKER_TABLE } from '../../../common/configs/config-tables.ts';
import { LOG_LEVELS, ROOT_LOGGER } from '../../../common/configs/loggers.ts';
import {
  type AlteredResource,
  checkConfigNames,
  OP_APPEND,
  OP_DELETE,
  OP_SET,
  OP_SUBTRACT,
} from '../controller/config-changes.ts';
import {
  type MetadataImage,
  RESOURCE_BROKER,
  RESOURCE_BROKER_LOGGER,
  RESOURCE_CLIENT_METRICS,
  RESOURCE_GROUP,
  RESOURCE_TOPIC,
} from '../metadata-image.ts';
import type { BrokerConfig } from './broker-config.ts';
import { applyListOperation, checkDynamicBrokerConfigs } from './config-validation.ts';

export interface AlterCheckContext {
  readonly image: MetadataImage;
  readonly config: BrokerConfig;
  /** The id of this node, the only one that the request may name; undefined when another node has to check that. */
  readonly nodeId: number | undefined;
  readonly isLegacy: boolean;
  /** The names of this node's loggers. */
  readonly loggerNames: readonly string[];
  /** Checks the key stores of a change; set when the resource is this node, which alone can read its files. */
  readonly checkKeyStores?: (changed: BrokerConfig, names: readonly string[]) => void;
}

/** Throws KafkaError INVALID_REQUEST or INVALID_CONFIG when the change is not valid. */
export function checkAlteredResource(resource: AlteredResource, context: AlterCheckContext): void {
  checkConfigNames(resource);
  const { resourceType } = resource;
  switch (resourceType) {
    case RESOURCE_TOPIC:
    case RESOURCE_CLIENT_METRICS:
    case RESOURCE_GROUP:
      return;
    case RESOURCE_BROKER:
      checkBrokerResource(resource, context);
      return;
    case RESOURCE_BROKER_LOGGER:
      if (context.isLegacy) break;
      checkLoggers(resource, context);
      return;
    default:
  }
  throw invalidRequest(`Unknown resource type ${resourceType}`);
}

function checkBrokerResource(resource: AlteredResource, context: AlterCheckContext): void {
  const { config, checkKeyStores } = context;
  const isPerBroker = resource.resourceName !== '';
  if (isPerBroker) checkNodeId(resource.resourceName, context.nodeId);
  const configs = configsAfter(resource, context);
  checkDynamicBrokerConfigs(configs, isPerBroker, config);
  const names = resource.configs.map(({ name }) => name);
  checkKeyStores?.(config.withDynamic(config.dynamicDefaultProperties, configs), names);
}

function checkNodeId(name: string, nodeId: number | undefined): void {
  if (!/^[+-]?\d+$/.test(name)) throw invalidRequest(`Node id must be an integer, but it is: ${name}`);
  if (nodeId !== undefined && Number(name) !== nodeId) {
    throw invalidRequest(`Unexpected broker id, expected ${nodeId}, but received ${name}`);
  }
}

/** The configs that the broker, or the default of all brokers, would have after the change. */
function configsAfter(resource: AlteredResource, { image, isLegacy }: AlterCheckContext): Map<string, string> {
  const configs = isLegacy
    ? new Map<string, string>()
    : new Map(image.configs(resource.resourceType, resource.resourceName));
  for (const { name, configOperation = OP_SET, value } of resource.configs) {
    if (configOperation === OP_SET) configs.set(name, value ?? '');
    else if (configOperation === OP_DELETE) configs.delete(name);
    else configs.set(name, changedBrokerList(name, configOperation, configs.get(name), value ?? ''));
  }
  return configs;
}

function changedBrokerList(name: string, operation: number, current: string | undefined, value: string): string {
  if (operation !== OP_APPEND && operation !== OP_SUBTRACT) {
    throw invalidRequest(`Unknown operations type ${operation}`);
  }
  const definition = BROKER_TABLE.get(name);
  if (definition === undefined) throw new KafkaError('INVALID_CONFIG', `Unknown config name: ${name}`);
  const operationName = operation === OP_APPEND ? 'append' : 'subtract';
  if (definition.type !== 'LIST') {
    throw new KafkaError('INVALID_CONFIG', `Config value ${operationName} is not allowed for config key: ${name}`);
  }
  return applyListOperation(current, definition.defaultValue, value, operationName);
}

function checkLoggers({ resourceName, configs }: AlteredResource, { nodeId, loggerNames }: AlterCheckContext): void {
  checkNodeId(resourceName, undefined);
  if (Number(resourceName) !== nodeId) {
    throw invalidRequest(`Unexpected node id. Expected ${nodeId}, but received ${Number(resourceName)}`);
  }
  for (const { name, configOperation, value } of configs) {
    if (configOperation === OP_APPEND || configOperation === OP_SUBTRACT) {
      const operation = configOperation === OP_APPEND ? 'APPEND' : 'SUBTRACT';
      throw invalidRequest(`${operation} operation is not allowed for the BROKER_LOGGER resource`);
    }
    if (configOperation !== OP_SET && configOperation !== OP_DELETE) {
      throw invalidRequest(`Unknown operation type ${configOperation} is not allowed for the BROKER_LOGGER resource`);
    }
    if (!loggerNames.includes(name)) throw new KafkaError('INVALID_CONFIG', `Logger ${name} does not exist!`);
    if (configOperation === OP_DELETE && name === ROOT_LOGGER) {
      throw invalidRequest('Removing the log level of the root logger is not allowed');
    }
    if (configOperation === OP_SET && !LOG_LEVELS.includes(value ?? '')) {
      const problem = `Cannot set the log level of ${name} to ${value} as it is not a supported log level`;
      throw new KafkaError('INVALID_CONFIG', `${problem}. Valid log levels are ${[...LOG_LEVELS].sort().join(', ')}`);
    }
  }
}
