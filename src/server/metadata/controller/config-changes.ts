import { configError, KafkaError } from '../../../common/base/kafka-error.ts';
import type { ConfigTable } from '../../../common/configs/config-definition.ts';
import { BROKER_TABLE, CLIENT_METRICS_TABLE, GROUP_TABLE } from '../../../common/configs/config-tables.ts';
import { METADATA_VERSION, metadataVersionName } from '../../../common/configs/features.ts';
import { applicableTopicConfigs } from '../../../common/configs/removed-topic-configs.ts';
import { TOPIC_TABLE } from '../../../common/configs/topic-configs.ts';
import {
  applyListOperation,
  checkClientMetricsConfigs,
  checkGroupConfigs,
  checkTopicConfigs,
} from '../configs/config-validation.ts';
import { RESOURCE_BROKER, RESOURCE_CLIENT_METRICS, RESOURCE_GROUP, RESOURCE_TOPIC } from '../metadata-image.ts';
import { type MetadataRecord, type MetadataRecordOf, metadataRecord } from '../metadata-record.ts';
import { supportsCordonedLogDirs } from '../record-versions.ts';
import { checkTopicName } from '../topic-name.ts';
import { addRecords, apiError, type ControllerResult, type ControllerState, isElrEnabled } from './controller-state.ts';
import { checkSchemasCleanupPolicy } from './topics/schemas-topic.ts';

/** Operations of IncrementalAlterConfigs (KIP-339). */
export const OP_SET = 0;
export const OP_DELETE = 1;
export const OP_APPEND = 2;
export const OP_SUBTRACT = 3;

const TABLES: ReadonlyMap<number, ConfigTable> = new Map([
  [RESOURCE_TOPIC, TOPIC_TABLE],
  [RESOURCE_BROKER, BROKER_TABLE],
  [RESOURCE_CLIENT_METRICS, CLIENT_METRICS_TABLE],
  [RESOURCE_GROUP, GROUP_TABLE],
]);

/** Maximum length of a value, in characters. */
const MAX_VALUE_LENGTH = 0x7fff;
const MIN_ISR = 'min.insync.replicas';
const CORDONED = 'cordoned.log.dirs';

interface ConfigChange {
  readonly name: string;
  /** The new value; null deletes the config. */
  readonly value: string | null;
}

export interface ConfigChangeRequest {
  readonly changes: readonly ConfigChange[];
  /** Configs that are deleted because the legacy request does not name them. */
  readonly implicitlyDeleted?: readonly string[];
  /** True when the same request creates the resource. */
  readonly isNew?: boolean;
  /** True when a broker has already checked the request. */
  readonly isForwarded: boolean;
}

/**
 * The records that change the configs of one resource. With a change of min.insync.replicas they include a
 * ClearElrRecord (KIP-966). Throws KafkaError when the resource or its new configs are not valid.
 */
export function configChangeRecords(
  state: ControllerState,
  resourceType: number,
  resourceName: string,
  request: ConfigChangeRequest,
): MetadataRecord[] {
  const stored = state.image.configs(resourceType, resourceName);
  const existing = resourceType === RESOURCE_TOPIC ? applicableTopicConfigs(stored, state.leniencies) : stored;
  const deleted = (request.implicitlyDeleted ?? []).map((name) => ({ name, value: null }));
  // A broker config is written even if its value is the same: the broker then reloads the file it names (KAFKA-14136).
  const isWritten = ({ name, value }: ConfigChange): boolean =>
    resourceType === RESOURCE_BROKER || (value === null ? stored.has(name) : existing.get(name) !== value);
  const effectiveChanges = [...request.changes.filter(isWritten), ...deleted];
  const newConfigs = new Map(existing);
  for (const change of effectiveChanges) {
    checkSpecialConfig(state, resourceType, resourceName, change, existing.get(CORDONED), request.isForwarded);
    if (change.value === null) newConfigs.delete(change.name);
    else if (change.value.length > MAX_VALUE_LENGTH) throw valueTooLongError();
    else newConfigs.set(change.name, change.value);
  }
  checkResource(state, resourceType, resourceName, newConfigs, existing);
  if (!request.isNew) checkExists(state, resourceType, resourceName);
  if (resourceType === RESOURCE_TOPIC) checkSchemasCleanupPolicy(resourceName, newConfigs);
  const records: MetadataRecord[] = effectiveChanges.map(({ name, value }) =>
    metadataRecord('ConfigRecord', { resourceType, resourceName, name, value }),
  );
  return [...records, ...clearElrRecords(state, records)];
}

function valueTooLongError(): KafkaError {
  return new KafkaError(
    'INVALID_CONFIG',
    `The configuration value cannot be added because it exceeds the maximum value size of ${MAX_VALUE_LENGTH} bytes.`,
  );
}

function checkSpecialConfig(
  state: ControllerState,
  resourceType: number,
  resourceName: string,
  { name, value }: ConfigChange,
  currentCordoned: string | undefined,
  isForwarded: boolean,
): void {
  if (resourceType !== RESOURCE_BROKER) return;

  if (name === MIN_ISR && isElrEnabled(state.image)) {
    if (resourceName !== '') throw configError(`Broker-level ${MIN_ISR} cannot be altered while ELR is enabled.`);
    if (value === null) throw configError(`Cluster-level ${MIN_ISR} cannot be removed while ELR is enabled.`);
  }
  if (name !== CORDONED) return;
  if (!supportsCordonedLogDirs(state.image.metadataVersion)) {
    throw configError(
      `The ${CORDONED} configuration value cannot be set because it requires ${METADATA_VERSION} >= ${metadataVersionName(30)}`,
    );
  }
  // Only the broker knows the paths of its directories. A request that no broker has checked may only remove entries.
  if (isForwarded || value === null || value.trim() === '') return;
  const current = (currentCordoned ?? '').split(',').map((directory) => directory.trim());
  if (value.split(',').every((directory) => current.includes(directory.trim()))) return;
  throw configError(
    `When updating ${CORDONED} via controllers,  the new value must be a subset of the current configuration value.`,
  );
}

function checkResource(
  state: ControllerState,
  type: number,
  name: string,
  configs: ReadonlyMap<string, string>,
  existing: ReadonlyMap<string, string>,
): void {
  switch (type) {
    case RESOURCE_TOPIC:
      if (name === '') throw new KafkaError('INVALID_REQUEST', 'Default topic resources are not allowed.');
      checkTopicName(name);
      checkTopicConfigs(configs, existing, state.config, state.leniencies);
      return;
    case RESOURCE_BROKER:
      checkBrokerName(name);
      return;
    case RESOURCE_CLIENT_METRICS:
      if (name === '') throw new KafkaError('INVALID_REQUEST', "Subscription name can't be empty");
      checkClientMetricsConfigs(configs);
      return;
    case RESOURCE_GROUP:
      if (name === '') throw new KafkaError('INVALID_REQUEST', 'Default group resources are not allowed.');
      checkGroupConfigs(configs, state.config);
      return;
    default:
      throw new KafkaError('INVALID_REQUEST', `Unknown resource type ${type}`);
  }
}

function checkBrokerName(name: string): void {
  if (name === '') return;
  if (!/^[+-]?\d+$/.test(name)) {
    throw new KafkaError('INVALID_REQUEST', 'Unable to parse broker name as a base 10 number.');
  }
  if (Number(name) < 0) throw new KafkaError('INVALID_REQUEST', 'Invalid negative broker ID.');
}

function checkExists(state: ControllerState, type: number, name: string): void {
  if (type === RESOURCE_TOPIC && state.image.topic(name) === undefined) {
    throw new KafkaError('UNKNOWN_TOPIC_OR_PARTITION', `The topic '${name}' does not exist.`);
  }
  if (type === RESOURCE_BROKER && name !== '' && !isKnownNode(state, Number(name))) {
    throw new KafkaError('BROKER_ID_NOT_REGISTERED', `No node with id ${Number(name)} found.`);
  }
}

function isKnownNode(state: ControllerState, nodeId: number): boolean {
  const { brokers, controllers } = state.image;
  return brokers.has(nodeId) || controllers.has(nodeId) || state.quorumNodeIds().includes(nodeId);
}

function clearElrRecords(state: ControllerState, records: readonly MetadataRecord[]): MetadataRecord[] {
  if (!isElrEnabled(state.image)) return [];
  const cleared: MetadataRecordOf<'ClearElrRecord'>[] = [];
  for (const record of records) {
    if (record.type !== 'ConfigRecord' || record.body.name !== MIN_ISR) continue;
    const topicName = record.body.resourceType === RESOURCE_TOPIC ? record.body.resourceName : '';
    cleared.push(metadataRecord('ClearElrRecord', { topicName }));
  }
  return cleared;
}

/** One resource of AlterConfigs or IncrementalAlterConfigs. The legacy AlterConfigs has no operations. */
export interface AlteredResource {
  readonly resourceType: number;
  readonly resourceName: string;
  readonly configs: readonly {
    readonly name: string;
    readonly configOperation?: number;
    readonly value: string | null;
  }[];
}
interface AlterRequest {
  readonly resources: readonly AlteredResource[];
  readonly validateOnly: boolean;
}
/** The result for one resource. Results are in the order of the request. */
export interface AlterResult {
  readonly resourceType: number;
  readonly resourceName: string;
  readonly errorCode?: number;
  readonly errorMessage: string | null;
}

/** IncrementalAlterConfigs: a resource gets all of its changes or none. */
export function processIncrementalAlterConfigs(
  state: ControllerState,
  request: AlterRequest,
  isForwarded: boolean,
): ControllerResult<readonly AlterResult[]> {
  return alterEachResource(state, request, (resource) => ({
    changes: incrementalChanges(state, resource),
    isForwarded,
  }));
}

/** AlterConfigs: the configs of a resource that the request does not name are deleted. */
export function processLegacyAlterConfigs(
  state: ControllerState,
  request: AlterRequest,
  isForwarded: boolean,
): ControllerResult<readonly AlterResult[]> {
  return alterEachResource(state, request, (resource) => {
    const { resourceType, resourceName, configs } = resource;
    const requestedNames = new Set(configs.map(({ name }) => name));
    const existingNames = [...state.image.configs(resourceType, resourceName).keys()];
    const changes = configs.map(({ name, value }) => ({ name, value }));
    return { changes, implicitlyDeleted: existingNames.filter((name) => !requestedNames.has(name)), isForwarded };
  });
}

function alterEachResource(
  state: ControllerState,
  request: AlterRequest,
  changesOf: (resource: AlteredResource) => ConfigChangeRequest,
): ControllerResult<readonly AlterResult[]> {
  const records: MetadataRecord[] = [];
  const keyOf = ({ resourceType, resourceName }: AlteredResource): string => `${resourceType}:${resourceName}`;
  const counts = new Map<string, number>();
  for (const resource of request.resources) counts.set(keyOf(resource), (counts.get(keyOf(resource)) ?? 0) + 1);
  const response = request.resources.map((resource) => {
    const { resourceType, resourceName } = resource;
    try {
      if (counts.get(keyOf(resource)) !== 1) {
        throw new KafkaError('INVALID_REQUEST', 'Each resource must appear at most once.');
      }
      checkConfigNames(resource);
      addRecords(records, configChangeRecords(state, resourceType, resourceName, changesOf(resource)));
      return { resourceType, resourceName, errorMessage: null };
    } catch (error) {
      return { resourceType, resourceName, ...apiError(error) };
    }
  });
  return { records: request.validateOnly ? [] : records, response, isAtomic: true };
}

/** Throws KafkaError INVALID_REQUEST when a config appears twice, or has no value but needs one. */
export function checkConfigNames({ configs }: Pick<AlteredResource, 'configs'>): void {
  if (new Set(configs.map(({ name }) => name)).size !== configs.length) {
    throw new KafkaError('INVALID_REQUEST', 'Error due to duplicate config keys');
  }
  const nulls = configs.filter(({ configOperation, value }) => configOperation !== OP_DELETE && value === null);
  if (nulls.length > 0) {
    const names = nulls.map(({ name }) => name).join(', ');
    throw new KafkaError('INVALID_REQUEST', `Null value not supported for : ${names}`);
  }
}

function incrementalChanges(state: ControllerState, resource: AlteredResource): ConfigChange[] {
  const { resourceType, resourceName, configs } = resource;
  const existing = state.image.configs(resourceType, resourceName);
  return configs.map(({ name, configOperation, value }) => {
    switch (configOperation) {
      case OP_SET:
        return { name, value };
      case OP_DELETE:
        return { name, value: null };
      case OP_APPEND:
      case OP_SUBTRACT: {
        const isAppend = configOperation === OP_APPEND;
        const definition = TABLES.get(resourceType)?.get(name);
        if (definition?.type !== 'LIST') {
          const operation = isAppend ? 'APPEND' : 'SUBTRACT';
          throw new KafkaError('INVALID_CONFIG', `Can't ${operation} to key ${name} because its type is not LIST.`);
        }
        const operation = isAppend ? 'append' : 'subtract';
        return { name, value: applyListOperation(existing.get(name), definition.defaultValue, value ?? '', operation) };
      }
      default:
        // Kafka sends this error only for the configs of brokers. For other resources it sends UNKNOWN_SERVER_ERROR.
        throw new KafkaError('INVALID_REQUEST', `Unknown operations type ${configOperation}`);
    }
  });
}
