/** Opens the brokers' own schema registry, and checks that a command may use a registry. */
import { attempt } from '../../../base/errors.ts';
import { SCHEMAS_TOPIC } from '../../../base/internal-topics.ts';
import { silentLogger } from '../../../base/logger.ts';
import { describeTopics } from '../../../client/admin/topics/describe-topics.ts';
import type { KafkaClient } from '../../../client/index.ts';
import { withOwnDefaults } from '../../../client/own-defaults.ts';
import { readOnlyError, refuseIfReadOnly } from '../../../client/read-only.ts';
import { ALL_ALLOWED, allowedTo } from '../../../client/refusals/allowed.ts';
import { ifAnswered } from '../../../client/results.ts';
import { listed } from '../../../inspect/words.ts';
import type { SchemaRegistry } from '../../../registry/index.ts';
import { checkReachable, type OpenTarget, timeoutsOf, withOttlaAdmin } from '../../connection/ottla-session.ts';
import { grantCommand } from '../../connection/security/missing-permissions.ts';
import type { CommandContext } from '../../framework/context.ts';
import { CommandError } from '../../framework/error.ts';
import { areOttlaBrokers } from '../../instances/local-pages.ts';
import { placesOf } from '../../targeting/local-default.ts';
import { namedCluster } from '../../targeting/named-cluster.ts';
import { parseRegistryUrls } from './registry-access.ts';

export type Use = 'read' | 'check' | 'change';

/** Runs the registry in this process on the topic `_schemas`, so it has the command's credentials, TLS and cluster check. */
export async function overTopic({ target, settings }: OpenTarget, io: CommandContext): Promise<SchemaRegistry> {
  const [{ SchemaRegistry: Registry }, { defaultEnvironment }] = await Promise.all([
    import('../../../registry/index.ts'),
    import('../../../client/environment.ts'),
  ]);
  const { clock, random, env } = io;
  const own = { clock, random, logger: silentLogger, guard: target.guard, javaOptions: env['KAFKA_OPTS'] };
  return new Registry({
    clientProperties: settings,
    clientEnvironment: { ...defaultEnvironment, ...own },
    nodeId: undefined,
    logger: silentLogger,
  });
}

/** The error for a user without access to `_schemas`. Its hint has a single command that grants all the needed ACLs. */
function topicDenial(
  admin: KafkaClient,
  operations: readonly string[],
  io: CommandContext,
  urlHint: string,
): CommandError {
  const words = [...operations.flatMap((operation) => ['--operation', operation]), '--topic', SCHEMAS_TOPIC];
  const message = `no schema registry is named, and you lack the permission ${listed(operations)} on topic ${SCHEMAS_TOPIC}`;
  const hint = `${urlHint}\nOr an administrator grants the permission with:\n  ${grantCommand(admin, io, words)}`;
  return new CommandError('TOPIC_AUTHORIZATION_FAILED', message, { hint });
}

/** Any cluster's `_schemas` may be read. Another registry owns that topic and its rules, unless the brokers are ottla's. */
async function checkTopic(admin: KafkaClient, use: Use, io: CommandContext, urlHint: string): Promise<void> {
  const topic = (await describeTopics(admin, [SCHEMAS_TOPIC])).get(SCHEMAS_TOPIC);
  const isHidden = topic instanceof Error && topic.errorName === 'TOPIC_AUTHORIZATION_FAILED';
  const isMissing = topic instanceof Error && topic.errorName === 'UNKNOWN_TOPIC_OR_PARTITION';
  if (topic instanceof Error && !isHidden && !isMissing) throw topic;
  // Drop the generic hint for the denied request: it suggests Describe, which is not enough.
  if (isHidden) io.warnings.advice.clear();
  if ((use !== 'read' || isMissing) && !(await areOttlaBrokers(admin, io)))
    throw new CommandError('INVALID_TARGET', 'the schema registry of this cluster is not known', { hint: urlHint });
  // A hidden topic may not exist yet, and the first change creates it.
  if (isHidden) throw topicDenial(admin, use === 'change' ? ['Read', 'Write', 'Create'] : ['Read'], io, urlHint);
  if (isMissing) return;
  const allowed = (await ifAnswered(allowedTo(admin))) ?? ALL_ALLOWED;
  const lacking = [
    ...(allowed.onTopic('READ', SCHEMAS_TOPIC) ? [] : ['Read']),
    ...(use !== 'change' || allowed.onTopic('WRITE', SCHEMAS_TOPIC) ? [] : ['Write']),
  ];
  if (lacking.length > 0) throw topicDenial(admin, lacking, io, urlHint);
}

/** @param urlHint tells how to name another registry */
export async function openBrokerRegistry(
  open: OpenTarget,
  use: Use,
  io: CommandContext,
  urlHint: string,
): Promise<SchemaRegistry> {
  await checkReachable(open.target.bootstrapServers, io);
  const settings = new Map([['client.id', 'ottla-schemas'], ...open.settings]);
  await withOttlaAdmin({ ...open, settings }, io, (admin) => checkTopic(admin, use, io, urlHint));
  return overTopic({ ...open, settings: withOwnDefaults(timeoutsOf(10_000), settings) }, io);
}

/** The registry of the selected read-only profile stays read-only, even when another broker address is given. */
export function checkWritable({ target, settings }: OpenTarget, url: string | undefined, io: CommandContext): void {
  refuseIfReadOnly(settings, 'change schemas');
  const name = target.selectedReadOnly?.name;
  if (name === undefined || url === undefined) return;
  const placesIn = (text = ''): string[] =>
    parseRegistryUrls(text, '').flatMap(({ origin }) => placesOf(new URL(origin).host));
  const own = attempt(() => placesIn(namedCluster(name, '--profile', io).registryUrl?.())) ?? [];
  if (placesIn(url).some((place) => own.includes(place))) throw readOnlyError(name, 'change schemas');
}
