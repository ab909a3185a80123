/** Sets and deletes the configs of one topic, broker or group. */
import {
  type AlterConfigOp,
  type ConfigResource,
  ConfigResourceType,
  ConfigSource,
  describeConfigs,
  incrementalAlterConfigs,
} from '../../client/admin/configs.ts';
import type { KafkaClient } from '../../client/index.ts';
import { ignoreKafkaError } from '../../client/results.ts';
import { setConfigs } from './alter-steps.ts';
import type { AdminContext, ItemReport, ItemResult } from './outcome.ts';
import { type ChangeStep, executeStep, mergeResults, type ProbeOptions, propagationCheck } from './step.ts';

export type AdjustedConfigs = readonly (readonly [name: string, value: string | null])[];

/** The source of the values that are set on the resource itself. */
export function overrideSourceOf({ type, name }: ConfigResource): number {
  if (type === ConfigResourceType.TOPIC) return ConfigSource.DYNAMIC_TOPIC_CONFIG;
  if (type === ConfigResourceType.GROUP) return ConfigSource.DYNAMIC_GROUP_CONFIG;
  return name === '' ? ConfigSource.DYNAMIC_DEFAULT_BROKER_CONFIG : ConfigSource.DYNAMIC_BROKER_CONFIG;
}

/** Normalizes what a broker may format differently: case, whitespace, duplicates and number formats. */
function normalize(value: string | null): string {
  const items = (value ?? '').split(',').map((item) => item.trim().toLowerCase());
  return String([...new Set(items.map((item) => (item === '' || Number.isNaN(Number(item)) ? item : Number(item))))]);
}

/** The overrides that differ from the requested values; null for one that is not set. Throws KafkaError. */
async function differingConfigs(
  client: KafkaClient,
  resource: ConfigResource,
  ops: readonly AlterConfigOp[],
  requestOptions?: ProbeOptions,
): Promise<Map<string, string | null>> {
  const [described] = await describeConfigs(client, [resource], requestOptions);
  if (described?.error !== undefined) throw described.error;
  const differing = new Map<string, string | null>();
  for (const { name, value } of ops) {
    const override = described?.entries.find(
      (entry) => entry.name === name && entry.source === overrideSourceOf(resource),
    );
    if (override === undefined) {
      if (value !== null) differing.set(name, null);
    } else if (value === null || !(override.isSensitive || normalize(value) === normalize(override.value)))
      differing.set(name, override.value ?? '(hidden)');
  }
  return differing;
}

/**
 * The configs that a server accepted, but then adjusted or ignored. Only checked when the new values failed to
 * propagate.
 */
export async function adjustedConfigs(
  client: KafkaClient,
  resource: ConfigResource,
  ops: readonly AlterConfigOp[],
  { propagationError }: ItemReport,
): Promise<AdjustedConfigs> {
  if (propagationError === undefined || ops.length === 0) return [];
  return [...((await ignoreKafkaError(differingConfigs(client, resource, ops))) ?? [])];
}

function stepFor({ client }: AdminContext, resource: ConfigResource, ops: readonly AlterConfigOp[]): ChangeStep {
  const brokerId =
    resource.type === ConfigResourceType.BROKER && resource.name !== '' ? Number(resource.name) : undefined;
  const findApplied: ChangeStep['findApplied'] = async (keys, requestOptions) => {
    // Per-broker configs can be verified only on that broker.
    if (brokerId !== undefined && (requestOptions.node ?? brokerId) !== brokerId) return keys;
    return (await differingConfigs(client, resource, ops, requestOptions)).size === 0 ? keys : [];
  };
  const send: ChangeStep['send'] = async (options) => {
    const [error] = await incrementalAlterConfigs(client, [{ resource, ops }], options);
    return new Map([[resource.name, error]]);
  };
  return { keys: [resource.name], send, findApplied, checkPropagation: propagationCheck(findApplied) };
}

/** Applies the operations atomically. Only SET and DELETE are supported. */
export async function changeConfigs(
  context: AdminContext,
  resource: ConfigResource,
  ops: readonly AlterConfigOp[],
): Promise<ItemResult> {
  const results =
    resource.type === ConfigResourceType.TOPIC
      ? await setConfigs(context, new Map([[resource.name, ops]]))
      : await executeStep(context, stepFor(context, resource, ops));
  return mergeResults([...results.values()]);
}
