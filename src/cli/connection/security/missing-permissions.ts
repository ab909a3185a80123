/** Derives the missing ACLs from the authorization errors in a response, and the command that grants each. */

import type { ClientExchange } from '../../../client/environment.ts';
import { REGISTRY_CLIENT_ID } from '../../../common/base/client-ids.ts';
import { safeLine } from '../../../common/base/text/escape.ts';
import { hintText, type Message } from '../../../common/base/text/hint.ts';
import { suggestedCommand } from '../../../common/base/text/suggested-command.ts';
import { errorOf } from '../../../common/network/errors.ts';
import { subjectName } from '../../../common/security/certificate-users/x500-name.ts';
import type { CommandContext } from '../../framework/context.ts';
import { findLocalClientConfig } from './local-settings.ts';

type Fields = Readonly<Record<string, unknown>>;

/** A kind of resource, as an option of `ottla acls create` and kafka-acls. */
type Resource = 'topic' | 'group' | 'transactional-id' | 'cluster' | 'user-principal';

interface Permission {
  readonly operation: string;
  readonly resource: Resource;
  readonly name: string;
}

const RESOURCE_BY_ERROR: Readonly<Record<string, Resource>> = {
  TOPIC_AUTHORIZATION_FAILED: 'topic',
  GROUP_AUTHORIZATION_FAILED: 'group',
  TRANSACTIONAL_ID_AUTHORIZATION_FAILED: 'transactional-id',
  CLUSTER_AUTHORIZATION_FAILED: 'cluster',
  DELEGATION_TOKEN_AUTHORIZATION_FAILED: 'user-principal',
};

/** The fields of requests and responses that name a resource. */
const NAME_FIELDS: Readonly<Record<Resource, readonly string[]>> = {
  topic: ['name', 'topic', 'topicName', 'resourceName', 'topicId'],
  group: ['groupId', 'key', 'resourceName'],
  'transactional-id': ['transactionalId', 'v3AndBelowTransactionalId', 'key'],
  cluster: [],
  'user-principal': ['principalName'],
};

/** The operation that each request of an admin client needs. Other requests need Describe. */
const ADMIN_OPERATIONS: readonly (readonly [RegExp, string])[] = [
  [/^(?:Fetch|OffsetCommit|LeaveGroup|DescribeProducers|AlterShareGroupOffsets)$/, 'Read'],
  [/^InitProducerId$/, 'Write'],
  [/^CreateTopics$/, 'Create'],
  [/^CreateDelegationToken$/, 'CreateTokens'],
  [/^(?:Delete(?:Topics|Records|Groups|ShareGroupOffsets)|OffsetDelete)$/, 'Delete'],
  [/^(?:Describe(?:Configs|ClientQuotas)|ListConfigResources)$/, 'DescribeConfigs'],
  [/Alter(?:Configs|ClientQuotas)$/, 'AlterConfigs'],
  [/^(?:Alter|Create|Delete|Elect|Update|Unregister|Add|Remove|WriteTxnMarkers)/, 'Alter'],
];

/** The random group ids that tools generate without --group. */
const RANDOM_GROUP = /^(console-consumer-|perf-consumer-)\d+$/;

function operationOf({ apiName, client }: ClientExchange, resource: Resource): string {
  // A producer or consumer is first denied Describe. The hint names the operation that it really needs, which implies
  // Describe.
  if (client.config.kind === 'producer') return 'Write';
  if (client.config.kind === 'consumer') return 'Read';
  // The schema registry client looks up `_schemas` with an admin client, but needs to consume it.
  if (client.environment.softwareName === REGISTRY_CLIENT_ID && /^(?:Metadata|ListOffsets)$/.test(apiName))
    return 'Read';
  // A controller describes its cluster only to those who may alter it (KIP-919).
  if (apiName === 'DescribeCluster' && client.config.usesControllers) return 'Alter';
  if (resource === 'topic' && /^(?:OffsetDelete|DeleteShareGroupOffsets)$/.test(apiName)) return 'Read';
  return ADMIN_OPERATIONS.find(([apis]) => apis.test(apiName))?.[1] ?? 'Describe';
}

/** Calls `onDenial` for each authorization failure in a response, with the structs around it from the inside out. */
function findDenials(
  value: unknown,
  ancestors: Fields[],
  onDenial: (resource: Resource, ancestors: Fields[]) => void,
): void {
  if (typeof value !== 'object' || value === null || ArrayBuffer.isView(value)) return;
  const fields = value as Fields;
  const code = fields['errorCode'] ?? fields['partitionErrorCode'];
  const resource = typeof code === 'number' ? RESOURCE_BY_ERROR[errorOf(code)?.errorName ?? ''] : undefined;
  ancestors.unshift(fields);
  if (resource !== undefined) onDenial(resource, ancestors);
  for (const inner of Object.values(fields)) findDenials(inner, ancestors, onDenial);
  ancestors.shift();
}

/** The name of the denied resource; undefined when neither the response nor the request has it. */
function nameOf(resource: Resource, structs: readonly Fields[], { client }: ClientExchange): string | undefined {
  for (const struct of structs) {
    for (const field of NAME_FIELDS[resource]) {
      const text = struct[field];
      const name = field === 'topicId' ? client.metadata.topicName(String(text)) : text;
      if (typeof name !== 'string' || name === '') continue;
      return resource === 'user-principal' ? `${struct['principalType']}:${name}` : name;
    }
  }
  return undefined;
}

function missingPermissions(exchange: ClientExchange): Permission[] {
  const { client, request, response } = exchange;
  const permissions: Permission[] = [];
  findDenials(response, [], (resource, ancestors) => {
    const operation = operationOf(exchange, resource);
    if (resource === 'cluster' && client.config.kind === 'producer') {
      // The broker denies a producer id to a user without Write on any topic.
      for (const name of client.metadata.topics.keys()) permissions.push({ operation, resource: 'topic', name });
      return;
    }
    const name = resource === 'cluster' ? '' : nameOf(resource, [...ancestors, request as Fields], exchange);
    if (name !== undefined) permissions.push({ operation, resource, name });
  });
  return permissions;
}

/** The client's principal, if its configuration determines it. For a token, only the broker knows it. */
export function principalOf({ config }: ClientExchange['client']): string | undefined {
  if (config.securityProtocol === 'PLAINTEXT') return 'User:ANONYMOUS';
  if (config.securityProtocol === 'SSL') {
    if (!config.usesClientCertificate) return 'User:ANONYMOUS';
    return config.clientCertificate && `User:${subjectName(config.clientCertificate)}`;
  }
  const jaasConfig = config.values.string('sasl.jaas.config');
  const user = /\s(?:username|unsecuredLoginStringClaim_sub)\s*=\s*"([^"\\]+)"/.exec(jaasConfig)?.[1];
  return user === undefined || /\stokenauth\s*=\s*"?true/i.test(jaasConfig) ? undefined : `User:${user}`;
}

/**
 * The command that grants the client's principal the operations and resources in `args`. Only kafka-acls can connect to
 * a controller.
 */
export function grantCommand(client: ClientExchange['client'], io: CommandContext, args: readonly string[]): string {
  const { config } = client;
  const local = findLocalClientConfig(config.bootstrapServers, io);
  return suggestedCommand(config.usesControllers ? 'kafka-acls --add' : 'ottla acls create', [
    `--bootstrap-${config.usesControllers ? 'controller' : 'server'}`,
    local?.address ?? config.bootstrapServers.join(','),
    ...['--command-config', local?.file ?? 'ADMIN.properties'],
    ...['--allow-principal', principalOf(client) ?? 'User:NAME'],
    ...args,
  ]);
}

/** A two-line hint for each authorization failure in a response: the missing ACL, and the command that grants it. */
export function permissionHints(exchange: ClientExchange, io: CommandContext): Message[] {
  return missingPermissions(exchange).map(({ operation, resource, name }) => {
    const { config } = exchange.client;
    const principal = principalOf(exchange.client);
    const prefix = resource === 'group' ? RANDOM_GROUP.exec(name)?.[1] : undefined;
    const resourceText = resource === 'cluster' ? 'the cluster' : `${resource.replace('-', ' ')} ${name}`;
    const isProducer = config.kind === 'producer' && resource === 'topic';
    // Without a type, a name that ends with * would be a prefix.
    const patternType = prefix !== undefined ? 'prefixed' : name.endsWith('*') ? 'literal' : undefined;
    const command = grantCommand(exchange.client, io, [
      ...(isProducer ? ['--producer'] : ['--operation', operation]),
      ...(resource === 'cluster' ? ['--cluster'] : [`--${resource}`, prefix ?? name]),
      ...(patternType === undefined ? [] : ['--resource-pattern-type', patternType]),
    ]);
    const message = safeLine(`${principal ?? 'This user'} needs the permission ${operation} on ${resourceText}.`);
    // The command would grant every resource, or several topics.
    if (name === '*' || (resource === 'topic' && name.includes(','))) return message;
    const grant =
      prefix === undefined
        ? 'An administrator grants it with:'
        : 'That name is random: choose a group with --group NAME, or an administrator allows all such groups with:';
    const isCertificatePrincipal = config.securityProtocol === 'SSL' && config.clientCertificate !== undefined;
    const mapping = isCertificatePrincipal
      ? " (The broker's ssl.principal.mapping.rules may give this user another name.)"
      : '';
    return hintText`${message}${mapping} ${grant}\n  [[${command}]]`;
  });
}
