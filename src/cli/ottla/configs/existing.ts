/** Describes the configs of a resource, and validates config names. */

import { formatList, nameText } from '../../../admin/inspect/format.ts';
import { withPermissionHint } from '../../../admin/operations/outcome.ts';
import {
  type ConfigEntry,
  type ConfigResource,
  ConfigResourceType,
  describeConfigs,
} from '../../../client/admin/configs.ts';
import { closestNames } from '../../../common/base/text/closest.ts';
import { BROKER_TABLE, GROUP_TABLE, isBrokerProperty } from '../../../common/configs/config-tables.ts';
import { TOPIC_TABLE } from '../../../common/configs/topic-configs.ts';
import { CommandError } from '../../framework/error.ts';
import type { AdminSession } from '../admin/session.ts';
import { requireTopics } from '../topics/names.ts';
import { type ConfigEntity, isClusterDefault, resourceText } from './resource.ts';

const TYPES = { topic: ConfigResourceType.TOPIC, broker: ConfigResourceType.BROKER, group: ConfigResourceType.GROUP };
const TABLES = { topic: TOPIC_TABLE, broker: BROKER_TABLE, group: GROUP_TABLE };
/** The errors that older brokers return for an unknown resource type. */
const UNKNOWN_TYPE: readonly string[] = ['INVALID_REQUEST', 'UNSUPPORTED_VERSION', 'UNKNOWN_SERVER_ERROR'];

export function configResourceOf(resource: ConfigEntity): ConfigResource {
  return { type: TYPES[resource.kind], name: isClusterDefault(resource) ? '' : resource.name };
}

/** AlterConfigs implies DescribeConfigs, so a change requires only that permission. */
export function permissionFor(resource: ConfigEntity, writes: boolean): string {
  return `${writes ? 'Alter' : 'Describe'}Configs on ${resource.kind === 'broker' ? 'the cluster' : resourceText(resource)}`;
}

/** For the cluster-wide default, Kafka gives only the configs that are set. */
export async function existingConfigs(session: AdminSession, resource: ConfigEntity): Promise<readonly ConfigEntry[]> {
  const { admin, io } = session;
  const { kind, name } = resource;
  const { brokers } = admin.metadata;
  if (kind === 'broker' && !isClusterDefault(resource) && !brokers.has(Number(name))) {
    const hint = `Online brokers: ${formatList([...brokers.keys()].sort((a, b) => a - b))}.`;
    throw new CommandError('BROKER_NOT_AVAILABLE', `broker ${name} is offline or does not exist`, { hint });
  }
  const [described] = await describeConfigs(admin, [configResourceOf(resource)]);
  const error = described?.error;
  if (error === undefined) return described?.entries ?? [];
  if (error.errorName === 'UNKNOWN_TOPIC_OR_PARTITION') await requireTopics(session, [name]);
  if (kind === 'group' && UNKNOWN_TYPE.includes(error.errorName))
    throw new CommandError(
      'UNSUPPORTED_VERSION',
      `group configs need Kafka 4.0 or newer (${error.message.replace(/\.$/, '')})`,
    );
  throw withPermissionHint(error, permissionFor(resource, io.writes));
}

/** True when the broker has listed the name, or Kafka 4.4 has it. */
export function isKnownConfig(name: string, { kind }: ConfigEntity, entries: readonly ConfigEntry[]): boolean {
  return (
    entries.some((entry) => entry.name === name) ||
    (kind === 'broker' ? isBrokerProperty(name) : TABLES[kind].has(name))
  );
}

/** The hint for an unknown name: a similar one, or the kind of resource that has it. */
export function nameHint(name: string, { kind }: ConfigEntity, entries: readonly ConfigEntry[]): string | undefined {
  const known = [...new Set([...entries.map((entry) => entry.name), ...TABLES[kind].keys()])];
  // Many configs of topics and groups have a default on the brokers, with a prefix.
  const synonym = [`log.${name}`, `group.${name}`, name.replace(/^(?:log|group)\./, '')].find((it) =>
    known.includes(it),
  );
  if (synonym !== undefined) return `Did you mean ${synonym}?`;
  const [owner] = Object.entries(TABLES).find(([, table]) => table.has(name)) ?? [];
  if (owner !== undefined) return `It is a config of a ${owner}, so use --${owner}.`;
  const [similar] = closestNames(name, known);
  return similar && `Did you mean ${nameText(similar)}?`;
}

export function unknownConfigError(
  name: string,
  resource: ConfigEntity,
  entries: readonly ConfigEntry[],
): CommandError {
  const hint = isKnownConfig(name, resource, entries) ? undefined : nameHint(name, resource, entries);
  return new CommandError('INVALID_CONFIG', `${resourceText(resource)} has no config ${nameText(name)}`, { hint });
}
