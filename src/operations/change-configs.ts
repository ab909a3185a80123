/** Sets and deletes the configs of one topic, broker or group. */
import {
  type AlterConfigOp,
  type ConfigResource,
  ConfigResourceType,
  ConfigSource,
  describeConfigs,
  incrementalAlterConfigs,
} from '../client/admin/configs.ts';
import type { KafkaClient } from '../client/index.ts';
import { ifAnswered } from '../client/results.ts';
import { setConfigs } from './alter-steps.ts';
import type { Ending, Report, Site } from './outcome.ts';
import { carryOut, joinEndings, type Question, type Step, unlessShown } from './step.ts';

export type AdjustedConfigs = readonly (readonly [name: string, value: string | null])[];

/** The source of the values that are set on the resource itself. */
export function ownSourceOf({ type, name }: ConfigResource): number {
  if (type === ConfigResourceType.TOPIC) return ConfigSource.DYNAMIC_TOPIC_CONFIG;
  if (type === ConfigResourceType.GROUP) return ConfigSource.DYNAMIC_GROUP_CONFIG;
  return name === '' ? ConfigSource.DYNAMIC_DEFAULT_BROKER_CONFIG : ConfigSource.DYNAMIC_BROKER_CONFIG;
}

/** Normalizes what a broker may format differently: case, whitespace, duplicates and number formats. */
function normalised(value: string | null): string {
  const items = (value ?? '').split(',').map((item) => item.trim().toLowerCase());
  return String([...new Set(items.map((item) => (item === '' || Number.isNaN(Number(item)) ? item : Number(item))))]);
}

/** The overrides that differ from the requested values; null for one that is not set. Throws KafkaError. */
async function differingConfigs(
  client: KafkaClient,
  resource: ConfigResource,
  ops: readonly AlterConfigOp[],
  question?: Question,
): Promise<Map<string, string | null>> {
  const [described] = await describeConfigs(client, [resource], question);
  if (described?.error !== undefined) throw described.error;
  const differing = new Map<string, string | null>();
  for (const { name, value } of ops) {
    const own = described?.entries.find((entry) => entry.name === name && entry.source === ownSourceOf(resource));
    if (own === undefined) {
      if (value !== null) differing.set(name, null);
    } else if (value === null || !(own.isSensitive || normalised(value) === normalised(own.value)))
      differing.set(name, own.value ?? '(hidden)');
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
  { delay }: Report,
): Promise<AdjustedConfigs> {
  if (delay === undefined || ops.length === 0) return [];
  return [...((await ifAnswered(differingConfigs(client, resource, ops))) ?? [])];
}

function stepFor({ client }: Site, resource: ConfigResource, ops: readonly AlterConfigOp[]): Step {
  const ownNode =
    resource.type === ConfigResourceType.BROKER && resource.name !== '' ? Number(resource.name) : undefined;
  const findChanged: Step['findChanged'] = async (keys, question) => {
    // Per-broker configs can be verified only on that broker.
    if (ownNode !== undefined && (question.node ?? ownNode) !== ownNode) return keys;
    return (await differingConfigs(client, resource, ops, question)).size === 0 ? keys : [];
  };
  const send: Step['send'] = async (options) => {
    const [error] = await incrementalAlterConfigs(client, [{ resource, ops }], options);
    return new Map([[resource.name, error]]);
  };
  return { keys: [resource.name], send, findChanged, findDelay: unlessShown(findChanged) };
}

/** Applies the operations atomically. Only SET and DELETE are supported. */
export async function changeConfigs(
  site: Site,
  resource: ConfigResource,
  ops: readonly AlterConfigOp[],
): Promise<Ending> {
  const endings =
    resource.type === ConfigResourceType.TOPIC
      ? await setConfigs(site, new Map([[resource.name, ops]]))
      : await carryOut(site, stepFor(site, resource, ops));
  return joinEndings([...endings.values()]);
}
