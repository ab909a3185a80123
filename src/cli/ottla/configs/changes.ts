/** `ottla configs set` and `ottla configs unset`. */

import { nameText } from '../../../admin/inspect/format.ts';
import { adjustedConfigs, changeConfigs, overrideSourceOf } from '../../../admin/operations/change-configs.ts';
import { type AlterConfigOp, AlterConfigOpType, type ConfigEntry } from '../../../client/admin/configs.ts';
import { listGroups } from '../../../client/admin/groups/list-groups.ts';
import { ignoreKafkaError } from '../../../client/results.ts';
import { similarName } from '../../../common/base/text/closest.ts';
import { validateConfigValue } from '../../../common/base/text/config-values.ts';
import { hintText } from '../../../common/base/text/hint.ts';
import { splitList } from '../../../common/base/text/lists.ts';
import { isSecretProperty } from '../../../common/base/text/secret-names.ts';
import { BROKER_TABLE, withoutListenerPrefix } from '../../../common/configs/config-tables.ts';
import { hiddenByAclsSuffix } from '../../connection/security/hidden-topics.ts';
import { defineCommand } from '../../framework/declaration.ts';
import { usageError } from '../../framework/error.ts';
import { warn } from '../../framework/warnings.ts';
import { suggestOnTarget } from '../../targeting/suggested-command.ts';
import { isRetentionConfig } from '../../targeting/target-options.ts';
import { adminContextOf, applyChange, changeResult } from '../admin/changes.ts';
import { createItemReport } from '../admin/resources.ts';
import { type AdminSession, requireWritable, withSession } from '../admin/session.ts';
import { adjustedText, configsText, normalizeConfigs, splitConfigs, warnOfConfigs } from '../topics/configs.ts';
import {
  configResourceOf,
  existingConfigs,
  isKnownConfig,
  nameHint,
  permissionFor,
  unknownConfigError,
} from './existing.ts';
import {
  type ConfigEntity,
  type ConfigsCommandOptions,
  namedResource,
  RESOURCE_HINT,
  resourceOptions,
  resourceText,
} from './resource.ts';

type Session = AdminSession<ConfigsCommandOptions>;

interface ConfigChangeJson {
  readonly resourceType: ConfigEntity['kind'];
  /** `default` for the cluster-wide default of the brokers. */
  readonly resourceName: string;
  /** The applied changes. A config that was unset is null, and a sensitive value is `(hidden)`. */
  readonly configs: Record<string, string | null>;
}

function isSecret(name: string, entries: readonly ConfigEntry[] = []): boolean {
  const isPassword = BROKER_TABLE.get(withoutListenerPrefix(name) ?? name)?.type === 'PASSWORD';
  return isPassword || isSecretProperty(name) || entries.some((entry) => entry.name === name && entry.isSensitive);
}

/** A change never infers its resource. If the first argument is a topic, the hint shows the corrected command. */
function resourceToChange(session: Session, subcommand: string): ConfigEntity {
  const {
    io,
    initialMetadata,
    names: [first = '', ...rest],
    options,
  } = session;
  requireWritable(session, 'change configs');
  const resource = namedResource(options);
  if (resource !== undefined) return resource;
  const canEchoArgs =
    rest.length > 0 &&
    rest.every((arg) => arg.includes('=') === (subcommand === 'set') && !isSecret(arg.replace(/=.*/s, '')));
  const configArgs = canEchoArgs ? rest : [subcommand === 'set' ? 'NAME=VALUE' : 'NAME'];
  const suggestion = suggestOnTarget(io, `ottla configs ${subcommand}`, ['--topic', first, ...configArgs]);
  throw usageError(
    'the topic, broker or group is missing',
    initialMetadata.topics.has(first) ? hintText`For that topic: [[${suggestion}]]` : RESOURCE_HINT,
  );
}

/** @param summary the success message, the values that JSON may show, and the hint for a rejected config */
async function apply(
  session: Session,
  resource: ConfigEntity,
  ops: readonly AlterConfigOp[],
  summary: { text: readonly string[]; configs: ConfigChangeJson['configs']; hint?: string | undefined },
) {
  const { io } = session;
  const showCommand = suggestOnTarget(io, 'ottla configs get', [`--${resource.kind}`, resource.name]);
  const labels = { pastTense: 'changed', permission: permissionFor(resource, true), showCommand };
  const applied = await applyChange(session, async () => {
    const result = await changeConfigs(adminContextOf(session), configResourceOf(resource), ops);
    const report = createItemReport(labels, resource.name, resourceText(resource), result);
    return [{ ...report, differing: await adjustedConfigs(session.admin, configResourceOf(resource), ops, report) }];
  });
  return changeResult(io, applied, ({ outcome, failure, differing }) => {
    const isDone = outcome === 'done';
    const json: ConfigChangeJson = {
      resourceType: resource.kind,
      resourceName: resource.name,
      configs: isDone ? { ...summary.configs, ...Object.fromEntries(differing) } : {},
    };
    const isInvalid = failure?.errorName === 'INVALID_CONFIG' || failure?.errorName === 'INVALID_REQUEST';
    const text =
      differing.length === 0
        ? summary.text
        : `The change was accepted, but ${resourceText(resource)} has ${adjustedText(differing)}.`;
    return { json, text: isDone ? text : [], hint: isInvalid ? summary.hint : undefined };
  });
}

/** Kafka stores configs for any group name, because a group may come later. So a typo would go unnoticed. */
async function warnOfMissingGroup({ admin, io, initialMetadata }: Session, name: string): Promise<void> {
  const listing = await ignoreKafkaError(listGroups(admin, { timeoutMs: initialMetadata.timeoutMs }));
  const names = listing?.groups.map(({ groupId }) => groupId) ?? [];
  if (listing === undefined || listing.errors.length > 0 || names.includes(name)) return;
  const similar = similarName(name, names);
  const suffix = similar === undefined ? 'Its configs apply once it exists.' : `Did you mean ${nameText(similar)}?`;
  warn(io, `there is no group ${nameText(name)}${await hiddenByAclsSuffix(admin)}. ${suffix}`);
}

async function setConfigs(session: Session) {
  const { io } = session;
  const resource = resourceToChange(session, 'set');
  const { names: others, rawConfigs } = splitConfigs(session.names);
  // The argument may be a secret value, so it is not echoed.
  if (others.length > 0) throw usageError('each config must be NAME=VALUE, without blanks around the =');
  const entries = await existingConfigs(session, resource);
  const unknown = [...rawConfigs.keys()].filter((name) => !isKnownConfig(name, resource, entries));
  // Kafka stores any name for a broker, because plugins have their own configs. So a typo would go unnoticed.
  for (const name of resource.kind === 'broker' ? unknown : []) {
    if (nameHint(name, resource, entries) !== undefined) throw unknownConfigError(name, resource, entries);
    warn(io, `Kafka has no broker config ${nameText(name)}, so it affects only a plugin that reads it.`);
  }
  const normalized = [...normalizeConfigs(rawConfigs)];
  const isHidden = (name: string): boolean => isSecret(name, entries);
  const [hint] = [
    ...unknown.flatMap((name) => nameHint(name, resource, entries) ?? []),
    ...[...rawConfigs].flatMap(([name, value]) => validateConfigValue(name, value)?.concat('.') ?? []),
  ];
  const displayText = configsText(
    new Map([...rawConfigs].map(([name, value]) => [name, isHidden(name) ? '(hidden)' : value])),
  );
  warnOfConfigs(io, rawConfigs);
  if (resource.kind === 'group') await warnOfMissingGroup(session, resource.name);
  return apply(
    session,
    resource,
    normalized.map(([name, value]) => ({ name, op: AlterConfigOpType.SET, value })),
    {
      text: [`Set ${displayText} for ${resourceText(resource)}.`],
      configs: Object.fromEntries(normalized.map(([name, value]) => [name, isHidden(name) ? '(hidden)' : value])),
      hint,
    },
  );
}

async function unsetConfigs(session: Session) {
  const resource = resourceToChange(session, 'unset');
  if (session.names.some((arg) => arg.includes('=')))
    throw usageError('unset takes the names of configs, without values');
  const names = [...new Set(session.names.flatMap(splitList))];
  const entries = await existingConfigs(session, resource);
  const unknown = names.find((name) => !isKnownConfig(name, resource, entries));
  if (unknown !== undefined) throw unknownConfigError(unknown, resource, entries);
  const isOverride = (name: string): boolean =>
    entries.some((entry) => entry.name === name && entry.source === overrideSourceOf(configResourceOf(resource)));
  const resourceLabel = resourceText(resource);
  return apply(
    session,
    resource,
    names.map((name) => ({ name, op: AlterConfigOpType.DELETE, value: null })),
    {
      text: names.map((name) =>
        isOverride(name) ? `Unset ${name} for ${resourceLabel}.` : `${name} was not set for ${resourceLabel}.`,
      ),
      configs: Object.fromEntries(names.map((name) => [name, null])),
    },
  );
}

export const set = defineCommand({
  name: 'set',
  aliases: ['alter', 'add', 'update'],
  summary: 'Set configs of a topic, broker or group',
  arguments: { '<config...>': 'NAME=VALUE; a duration or a size may have a unit, such as 7d or 1GB' },
  options: () => resourceOptions(),
  examples: {
    'ottla configs set retention.ms=1d retention.bytes=1GB --topic orders': 'Limit the retention of a topic',
    'ottla configs set log.retention.ms=3d --broker default': 'Set a default for the whole cluster',
    'ottla configs set share.auto.offset.reset=earliest --group workers': 'Let a share group read from the start',
  },
  writes: true,
  isDestructive: (args) => args.some(isRetentionConfig),
  json: 'document',
  run: (args, options: ConfigsCommandOptions, io) => withSession(args, options, io, setConfigs),
});

export const unset = defineCommand({
  name: 'unset',
  aliases: ['delete', 'rm', 'remove', 'reset'],
  summary: 'Remove overrides, so that the defaults apply again',
  arguments: { '<config-name...>': 'Configs to unset' },
  options: () => resourceOptions(),
  examples: { 'ottla configs unset retention.ms --topic orders': "Use the broker's default again" },
  writes: true,
  isDestructive: true,
  json: 'document',
  run: (args, options: ConfigsCommandOptions, io) => withSession(args, options, io, unsetConfigs),
});
