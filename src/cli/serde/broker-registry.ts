/** Opens the brokers' own schema registry, and checks that a command may use a registry. */

import { formatList } from '../../admin/inspect/format.ts';
import { describeTopics } from '../../client/admin/topics/describe-topics.ts';
import { ALL_ALLOWED, getAuthorizedOperations } from '../../client/diagnostics/authorized-operations.ts';
import type { KafkaClient } from '../../client/index.ts';
import { readOnlyError, throwIfReadOnly } from '../../client/read-only.ts';
import { ignoreKafkaError } from '../../client/results.ts';
import { withClientDefaults } from '../../client/timeout-defaults.ts';
import { attempt } from '../../common/base/errors.ts';
import { SCHEMAS_TOPIC } from '../../common/base/internal-topics.ts';
import { silentLogger } from '../../common/base/logger.ts';
import { hintText, type Message } from '../../common/base/text/hint.ts';
import type { SchemaRegistry } from '../../schema-registry/index.ts';
import {
  adminTimeoutProperties,
  checkReachable,
  type TargetWithSettings,
  withOttlaAdmin,
} from '../connection/ottla-session.ts';
import { grantCommand } from '../connection/security/missing-permissions.ts';
import type { CommandContext } from '../framework/context.ts';
import { CommandError } from '../framework/error.ts';
import { areOttlaBrokers } from '../instances/local-http-endpoints.ts';
import { canonicalAddresses } from '../targeting/local-default.ts';
import { namedCluster } from '../targeting/named-cluster.ts';
import { parseRegistryUrls } from './registry-access.ts';

export type RegistryUsage = 'read' | 'check' | 'change';

/** Runs the registry in this process on the topic `_schemas`, so it has the command's credentials, TLS and cluster check. */
export async function openTopicRegistry(
  { target, settings }: TargetWithSettings,
  io: CommandContext,
): Promise<SchemaRegistry> {
  const [{ SchemaRegistry: Registry }, { defaultEnvironment }] = await Promise.all([
    import('../../schema-registry/index.ts'),
    import('../../client/environment.ts'),
  ]);
  const { clock, random, env } = io;
  const overrides = { clock, random, logger: silentLogger, guard: target.guard, javaOptions: env['KAFKA_OPTS'] };
  return new Registry({
    clientProperties: settings,
    clientEnvironment: { ...defaultEnvironment, ...overrides },
    nodeId: undefined,
    logger: silentLogger,
  });
}

/** The error for a user without access to `_schemas`. Its hint has a single command that grants all the needed ACLs. */
function topicAuthorizationError(
  admin: KafkaClient,
  operations: readonly string[],
  io: CommandContext,
  urlHint: Message,
): CommandError {
  const aclArgs = [...operations.flatMap((operation) => ['--operation', operation]), '--topic', SCHEMAS_TOPIC];
  const message = `no schema registry is named, and you lack the permission ${formatList(operations)} on topic ${SCHEMAS_TOPIC}`;
  const hint = hintText`${urlHint}\nOr an administrator grants the permission with:\n  [[${grantCommand(admin, io, aclArgs)}]]`;
  return new CommandError('TOPIC_AUTHORIZATION_FAILED', message, { hint });
}

/** Any cluster's `_schemas` may be read. Another registry owns that topic and its rules, unless the brokers are ottla's. */
async function checkTopic(
  admin: KafkaClient,
  usage: RegistryUsage,
  io: CommandContext,
  urlHint: Message,
): Promise<void> {
  const topic = (await describeTopics(admin, [SCHEMAS_TOPIC])).get(SCHEMAS_TOPIC);
  const isHidden = topic instanceof Error && topic.errorName === 'TOPIC_AUTHORIZATION_FAILED';
  const isMissing = topic instanceof Error && topic.errorName === 'UNKNOWN_TOPIC_OR_PARTITION';
  if (topic instanceof Error && !isHidden && !isMissing) throw topic;
  // Drop the generic hint for the denied request: it suggests Describe, which is not enough.
  if (isHidden) io.warnings.hints.clear();
  if ((usage !== 'read' || isMissing) && !(await areOttlaBrokers(admin, io)))
    throw new CommandError('INVALID_TARGET', 'the schema registry of this cluster is not known', { hint: urlHint });
  // A hidden topic may not exist yet, and the first change creates it.
  if (isHidden)
    throw topicAuthorizationError(admin, usage === 'change' ? ['Read', 'Write', 'Create'] : ['Read'], io, urlHint);
  if (isMissing) return;
  const allowed = (await ignoreKafkaError(getAuthorizedOperations(admin))) ?? ALL_ALLOWED;
  const missingOperations = [
    ...(allowed.onTopic('READ', SCHEMAS_TOPIC) ? [] : ['Read']),
    ...(usage !== 'change' || allowed.onTopic('WRITE', SCHEMAS_TOPIC) ? [] : ['Write']),
  ];
  if (missingOperations.length > 0) throw topicAuthorizationError(admin, missingOperations, io, urlHint);
}

/** @param urlHint tells how to name another registry */
export async function openBrokerRegistry(
  connection: TargetWithSettings,
  usage: RegistryUsage,
  io: CommandContext,
  urlHint: Message,
): Promise<SchemaRegistry> {
  await checkReachable(connection.target.bootstrapServers, io);
  const settings = new Map([['client.id', 'ottla-schemas'], ...connection.settings]);
  await withOttlaAdmin({ ...connection, settings }, io, (admin) => checkTopic(admin, usage, io, urlHint));
  return openTopicRegistry(
    { ...connection, settings: withClientDefaults(adminTimeoutProperties(10_000), settings) },
    io,
  );
}

/** The registry of the selected read-only profile stays read-only, even when another broker address is given. */
export function checkWritable(
  { target, settings }: TargetWithSettings,
  url: string | undefined,
  io: CommandContext,
): void {
  throwIfReadOnly(settings, 'change schemas');
  const name = target.selectedReadOnly?.name;
  if (name === undefined || url === undefined) return;
  const endpointsIn = (text = ''): string[] =>
    parseRegistryUrls(text, '').flatMap(({ origin }) => canonicalAddresses(new URL(origin).host));
  const profileEndpoints = attempt(() => endpointsIn(namedCluster(name, '--profile', io).registryUrl?.())) ?? [];
  if (endpointsIn(url).some((endpoint) => profileEndpoints.includes(endpoint)))
    throw readOnlyError(name, 'change schemas');
}
