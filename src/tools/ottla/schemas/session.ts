/** Chooses the schema registry of a command, and gives its failures their codes. */
import { attempt } from '../../../base/errors.ts';
import { SCHEMAS_TOPIC } from '../../../base/internal-topics.ts';
import { silentLogger } from '../../../base/logger.ts';
import { safeLine } from '../../../base/text/escape.ts';
import { within } from '../../../base/waiting/deadline.ts';
import { describeTopics } from '../../../client/admin/topics/describe-topics.ts';
import type { KafkaClient } from '../../../client/index.ts';
import { withOwnDefaults } from '../../../client/own-defaults.ts';
import { readOnlyError, refuseIfReadOnly } from '../../../client/read-only.ts';
import { ALL_ALLOWED, allowedTo } from '../../../client/refusals/allowed.ts';
import { ifAnswered } from '../../../client/results.ts';
import { listed } from '../../../inspect/words.ts';
import { RegistryError } from '../../../registry/errors.ts';
import { ChangeInDoubt, type RegistryAccess, RegistryClient } from '../../../registry/sources/http-client.ts';
import { SourceFailure } from '../../../registry/sources/source.ts';
import { SubjectsClient } from '../../../registry/subjects/subjects-client.ts';
import {
  checkReachable,
  type OpenTarget,
  openTarget,
  timeoutsOf,
  withOttlaAdmin,
} from '../../connection/ottla-session.ts';
import { grantCommand } from '../../connection/security/missing-permissions.ts';
import { classifyError } from '../../framework/classify-error.ts';
import type { CommandContext } from '../../framework/context.ts';
import { CommandError, type ErrorCode } from '../../framework/error.ts';
import { errorSentences } from '../../framework/render.ts';
import { areOttlaBrokers } from '../../instances/local-pages.ts';
import { placesOf } from '../../targeting/local-default.ts';
import { namedCluster } from '../../targeting/named-cluster.ts';
import { findTarget, settingsOf } from '../../targeting/target.ts';
import type { OutcomeFields } from '../admin/changes.ts';
import { parseRegistryUrls, registryOf } from '../serde/registry-access.ts';
import type { RegistryOptions } from './options.ts';

const NAME_IT = 'Name it with --schema-registry URL, or store it with ottla profile add --schema-registry URL';
const CODES: Readonly<Record<number, ErrorCode>> = { 404: 'NOT_FOUND', 409: 'INCOMPATIBLE_SCHEMA' };
export const INVALID_SCHEMA = 42201;

type Use = 'read' | 'check' | 'change';

interface OpenRegistry {
  readonly client: SubjectsClient;
  close(): void;
}

function overHttp(access: RegistryAccess, { clock }: CommandContext): OpenRegistry {
  const http = new RegistryClient(access, clock);
  return { client: new SubjectsClient(access, (call) => http.send(call)), close: () => http.close() };
}

/** Runs the registry in this process on the topic `_schemas`, so it has the command's credentials, TLS and cluster check. */
async function overTopic({ target, settings }: OpenTarget, io: CommandContext): Promise<OpenRegistry> {
  const [{ SchemaRegistry }, { defaultEnvironment }] = await Promise.all([
    import('../../../registry/index.ts'),
    import('../../../client/environment.ts'),
  ]);
  const { clock, random, env } = io;
  const own = { clock, random, logger: silentLogger, guard: target.guard, javaOptions: env['KAFKA_OPTS'] };
  const registry = new SchemaRegistry({
    clientProperties: settings,
    clientEnvironment: { ...defaultEnvironment, ...own },
    nodeId: undefined,
    logger: silentLogger,
  });
  return { client: registry.subjects, close: () => registry.close() };
}

/** The error for a user who may not use `_schemas`. Its one grant is enough for the command. */
function topicDenial(admin: KafkaClient, operations: readonly string[], io: CommandContext): CommandError {
  const words = [...operations.flatMap((operation) => ['--operation', operation]), '--topic', SCHEMAS_TOPIC];
  const message = `no schema registry is named, and you lack the permission ${listed(operations)} on topic ${SCHEMAS_TOPIC}`;
  const hint = `${NAME_IT}\nOr an administrator grants the permission with:\n  ${grantCommand(admin, io, words)}`;
  return new CommandError('TOPIC_AUTHORIZATION_FAILED', message, { hint });
}

/** Any cluster's `_schemas` may be read. Another registry owns that topic and its rules, unless the brokers are ottla's. */
async function checkTopic(admin: KafkaClient, use: Use, io: CommandContext): Promise<void> {
  const topic = (await describeTopics(admin, [SCHEMAS_TOPIC])).get(SCHEMAS_TOPIC);
  const isHidden = topic instanceof Error && topic.errorName === 'TOPIC_AUTHORIZATION_FAILED';
  const isMissing = topic instanceof Error && topic.errorName === 'UNKNOWN_TOPIC_OR_PARTITION';
  if (topic instanceof Error && !isHidden && !isMissing) throw topic;
  // The advice for the denied request names Describe, which is not enough.
  if (isHidden) io.warnings.advice.clear();
  if ((use !== 'read' || isMissing) && !(await areOttlaBrokers(admin, io)))
    throw new CommandError('INVALID_TARGET', 'the schema registry of this cluster is not known', { hint: NAME_IT });
  // A hidden topic may not exist yet, and the first change creates it.
  if (isHidden) throw topicDenial(admin, use === 'change' ? ['Read', 'Write', 'Create'] : ['Read'], io);
  if (isMissing) return;
  const allowed = (await ifAnswered(allowedTo(admin))) ?? ALL_ALLOWED;
  const lacking = [
    ...(allowed.onTopic('READ', SCHEMAS_TOPIC) ? [] : ['Read']),
    ...(use !== 'change' || allowed.onTopic('WRITE', SCHEMAS_TOPIC) ? [] : ['Write']),
  ];
  if (lacking.length > 0) throw topicDenial(admin, lacking, io);
}

/** The registry of the selected read-only profile stays read-only beside another broker address. */
function checkWritable({ target, settings }: OpenTarget, url: string | undefined, io: CommandContext): void {
  refuseIfReadOnly(settings, 'change schemas');
  const name = target.selectedReadOnly?.name;
  if (name === undefined || url === undefined) return;
  const placesIn = (text = ''): string[] =>
    parseRegistryUrls(text, '').flatMap(({ origin }) => placesOf(new URL(origin).host));
  const own = attempt(() => placesIn(namedCluster(name, '--profile', io).registryUrl?.())) ?? [];
  if (placesIn(url).some((place) => own.includes(place))) throw readOnlyError(name, 'change schemas');
}

/** @param isChange true for the failure of a request that changes something */
export async function registryFailure(error: unknown, isChange = false): Promise<CommandError> {
  const isInDoubt =
    error instanceof ChangeInDoubt || (isChange && error instanceof RegistryError && error.status >= 500);
  const outcome = isInDoubt ? 'unknown' : 'refused';
  if (error instanceof SourceFailure) return new CommandError('REGISTRY_ERROR', error.message, { outcome });
  if (!(error instanceof RegistryError)) {
    const classified = await classifyError(error);
    return classified.with({ outcome: classified.details.outcome ?? outcome });
  }
  const code = error.code === INVALID_SCHEMA ? 'INVALID_INPUT' : (CODES[error.status] ?? 'REGISTRY_ERROR');
  return new CommandError(code, safeLine(error.message.replace(/\.$/, '')), { outcome });
}

/** The error and the JSON fields for a change that has failed. */
export async function changeFailure(
  thrown: unknown,
  item: string,
  participle: string,
  remedy?: string,
): Promise<{ error: CommandError; fields: OutcomeFields }> {
  const { code, message, details } = await registryFailure(thrown, true);
  const { outcome = 'refused' } = details;
  const what =
    outcome === 'refused' ? `${item} was not ${participle}` : `it is unknown whether ${item} was ${participle}`;
  const hint = outcome === 'unknown' ? 'Look with ottla schemas list before you repeat it.' : remedy;
  const error = new CommandError(code, safeLine(`${what}: ${message}`), { hint });
  return { error, fields: { outcome, error: remedy === undefined ? error.message : errorSentences(error), code } };
}

/**
 * Runs `work` with the registry that the options, the settings or the profile name, or else with that of the brokers. A named
 * registry needs no broker.
 * @param use `check` needs the registry's own rules, although it changes nothing
 */
export async function withRegistry<T>(
  { schemaRegistry: url }: RegistryOptions,
  io: CommandContext,
  use: Use,
  work: (client: SubjectsClient) => Promise<T>,
): Promise<T> {
  let registry: OpenRegistry | undefined;
  try {
    if (url !== undefined) parseRegistryUrls(url, '--schema-registry');
    const purpose = url === undefined ? {} : { namesItself: true, destroys: false };
    const open = await openTarget(io, { ...purpose, readsSchemas: true });
    if (use === 'change') checkWritable(open, url, io);
    const access = registryOf(url, open.target, io);
    if (access === undefined) {
      await checkReachable(open.target.bootstrapServers, io);
      const settings = new Map([['client.id', 'ottla-schemas'], ...open.settings]);
      await withOttlaAdmin({ ...open, settings }, io, (admin) => checkTopic(admin, use, io));
      registry = await overTopic({ ...open, settings: withOwnDefaults(timeoutsOf(10_000), settings) }, io);
    } else registry = overHttp(access, io);
    return await work(registry.client);
  } catch (error) {
    throw await registryFailure(error);
  } finally {
    registry?.close();
  }
}

/** Prints nothing, and gives no subjects when the time is over. */
export async function subjectsForCompletion(
  url: string | undefined,
  io: CommandContext,
  timeoutMs: number,
): Promise<string[]> {
  const target = await findTarget({}, io);
  const access = registryOf(url, target, io);
  if (access === undefined) await checkReachable(target.bootstrapServers, io);
  const settings = settingsOf(target, io.cwd).set('bootstrap.servers', target.bootstrapServers);
  const registry = access === undefined ? await overTopic({ target, settings }, io) : overHttp(access, io);
  return (await within(io.clock, timeoutMs, registry.client.firstSubjects()).finally(() => registry.close())) ?? [];
}
