/** Reads the SCRAM users of a cluster, and its enabled mechanisms. */
import { InvalidArgumentError, type Option } from 'commander';
import { nameText } from '../../../admin/inspect/format.ts';
import {
  type Credential,
  MECHANISMS,
  readAllUsers,
  readUsers,
  type ScramMechanismName,
} from '../../../admin/operations/change-users.ts';
import { withPermissionHint } from '../../../admin/operations/outcome.ts';
import { ConfigResourceType, describeConfigs } from '../../../client/admin/configs.ts';
import { getAuthorizedOperations } from '../../../client/diagnostics/authorized-operations.ts';
import type { KafkaClient } from '../../../client/index.ts';
import { ignoreKafkaError, resultOf } from '../../../client/results.ts';
import { KafkaError } from '../../../common/base/kafka-error.ts';
import { resolveAlias, similarName } from '../../../common/base/text/closest.ts';
import { listOf } from '../../../common/configs/properties.ts';
import type { CommandContext } from '../../framework/context.ts';
import { CommandError } from '../../framework/error.ts';
import { option } from '../../framework/options/option.ts';
import { suggestOnTarget } from '../../targeting/suggested-command.ts';
import type { ChangeLabels } from '../admin/resources.ts';
import type { AdminSession } from '../admin/session.ts';

export type Users = ReadonlyMap<string, readonly Credential[]>;

export function mechanismOption(help: string): Option {
  return option('--mechanism <scram-mechanism>', help, (text) => {
    const mechanism = resolveAlias(text, MECHANISMS);
    if (mechanism === undefined) throw new InvalidArgumentError(`It must be ${MECHANISMS.join(' or ')}.`);
    return mechanism;
  });
}

/**
 * The users named by `args`, or all users if there are none. Alter implies Describe, so a change requires only that
 * permission.
 */
export async function existingUsers(admin: KafkaClient, args: readonly string[], io: CommandContext): Promise<Users> {
  const names = args.flatMap((arg) => [arg, arg.replace(/^User:/, '')]);
  const users = await resultOf(args.length === 0 ? readAllUsers(admin) : readUsers(admin, names));
  if (!(users instanceof KafkaError)) return users;
  if (users.errorName !== 'UNSUPPORTED_VERSION')
    throw withPermissionHint(users, `${io.writes ? 'Alter' : 'Describe'} on the cluster`);
  const hint = 'Managing SCRAM users needs Kafka 2.7 or newer, and with KRaft 3.5 or newer.';
  throw new CommandError('UNSUPPORTED_VERSION', users.message, { hint });
}

export const mechanismsOf = (user: string, users: Users): ScramMechanismName[] =>
  (users.get(user) ?? []).map(({ mechanism }) => mechanism);

/** Strips the `User:` prefix of a principal, unless a user has that exact name. */
export const resolveUserName = (arg: string, users: Users): string =>
  users.has(arg) ? arg : arg.replace(/^User:/, '');

export async function missingUsersError(
  admin: KafkaClient,
  names: readonly string[],
  mechanism?: ScramMechanismName,
): Promise<CommandError> {
  const users: Users = (await ignoreKafkaError(readAllUsers(admin))) ?? new Map();
  const similar = names.flatMap((name) => (users.has(name) ? [] : (similarName(name, users.keys()) ?? [])));
  const message = `there is no ${mechanism ?? 'SCRAM'} user ${names.map(nameText).join(', ')}`;
  const hint = similar.length === 0 ? undefined : `Did you mean ${similar.map(nameText).join(', ')}?`;
  return new CommandError('RESOURCE_NOT_FOUND', message, { hint });
}

export function userChangeLabels(pastTense: string, io: CommandContext): ChangeLabels {
  return { pastTense, permission: 'Alter on the cluster', showCommand: suggestOnTarget(io, 'ottla users list', []) };
}

/** The SASL mechanisms of a broker's listeners; empty without a SASL listener, and undefined when its configs cannot be read. */
export async function enabledMechanisms({ admin, initialMetadata }: AdminSession): Promise<string[] | undefined> {
  const [allowed, unresponsive] = await Promise.all([
    ignoreKafkaError(getAuthorizedOperations(admin)),
    initialMetadata.unresponsive,
  ]);
  const id = [...admin.metadata.brokers.keys()].find((it) => !unresponsive.has(it));
  if (id === undefined || allowed?.onCluster('DESCRIBE_CONFIGS') !== true) return undefined;
  const [described] = await describeConfigs(admin, [{ type: ConfigResourceType.BROKER, name: String(id) }], {
    timeoutMs: initialMetadata.timeoutMs,
  });
  const itemsOf = (name: string): string[] =>
    listOf(described?.entries.find((entry) => entry.name === name)?.value?.toUpperCase());
  const listeners = itemsOf('listeners').map((listener) => listener.replace(/:.*/s, ''));
  const protocols = new Map(
    itemsOf('listener.security.protocol.map').map((pair) => pair.split(':') as [string, string]),
  );
  const protocolOf = (name: string): string => (protocols.get(name) ?? name).trim();
  // Redpanda describes its listeners without their protocols.
  if (!listeners.some((name) => /^(?:SASL_)?(?:PLAINTEXT|SSL)$/.test(protocolOf(name)))) return undefined;
  return listeners.flatMap((name) => {
    const isSasl = protocolOf(name).startsWith('SASL_');
    if (!isSasl || itemsOf('controller.listener.names').includes(name)) return [];
    const listenerMechanisms = itemsOf(`listener.name.${name.toLowerCase()}.sasl.enabled.mechanisms`);
    return listenerMechanisms.length > 0 ? listenerMechanisms : itemsOf('sasl.enabled.mechanisms');
  });
}
