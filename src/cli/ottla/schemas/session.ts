/** Chooses the schema registry of a command, and maps its failures to error codes. */

import { withTimeout } from '../../../common/base/async/deadline.ts';
import { safeLine } from '../../../common/base/text/escape.ts';
import { hintText } from '../../../common/base/text/hint.ts';
import { RegistryError } from '../../../schema-registry/errors.ts';
import {
  RegistryClient,
  type RegistryConnection,
  UnknownOutcomeError,
} from '../../../schema-registry/sources/http-client.ts';
import { SchemaSourceError } from '../../../schema-registry/sources/source.ts';
import { SubjectsClient } from '../../../schema-registry/subjects/subjects-client.ts';
import { checkReachable, openTarget } from '../../connection/ottla-session.ts';
import { classifyError } from '../../framework/classify-error.ts';
import type { CommandContext } from '../../framework/context.ts';
import { CommandError, type ErrorCode } from '../../framework/error.ts';
import { messageWithHint } from '../../framework/render.ts';
import {
  checkWritable,
  openBrokerRegistry,
  openTopicRegistry,
  type RegistryUsage,
} from '../../serde/broker-registry.ts';
import { parseRegistryUrls, registryOf } from '../../serde/registry-access.ts';
import { suggestOnTarget } from '../../targeting/suggested-command.ts';
import { findTarget, settingsOf } from '../../targeting/target.ts';
import type { OutcomeFields } from '../admin/changes.ts';
import type { RegistryUrlOptions } from './options.ts';

const REGISTRY_URL_HINT = hintText`Name it with --schema-registry URL, or store it with: [[ottla profile add --schema-registry URL]]`;
const CODES: Readonly<Record<number, ErrorCode>> = { 404: 'NOT_FOUND', 409: 'INCOMPATIBLE_SCHEMA' };
export const INVALID_SCHEMA = 42201;

interface OpenRegistry {
  readonly subjects: SubjectsClient;
  close(): void;
}

function openHttpRegistry(access: RegistryConnection, { clock }: CommandContext): OpenRegistry {
  const http = new RegistryClient(access, clock);
  return { subjects: new SubjectsClient(access, (call) => http.send(call)), close: () => http.close() };
}

/**
 * Maps a registry failure to a CommandError, whose outcome is `refused` (nothing changed) or `unknown`.
 * @param isChange true for the failure of a request that changes something
 */
export async function registryFailure(error: unknown, isChange = false): Promise<CommandError> {
  const isInDoubt =
    error instanceof UnknownOutcomeError || (isChange && error instanceof RegistryError && error.status >= 500);
  const outcome = isInDoubt ? 'unknown' : 'refused';
  if (error instanceof SchemaSourceError) return new CommandError('REGISTRY_ERROR', error.message, { outcome });
  if (!(error instanceof RegistryError)) {
    const classified = await classifyError(error);
    return classified.with({ outcome: classified.details.outcome ?? outcome });
  }
  const code = error.code === INVALID_SCHEMA ? 'INVALID_INPUT' : (CODES[error.status] ?? 'REGISTRY_ERROR');
  return new CommandError(code, safeLine(error.message.replace(/\.$/, '')), { outcome });
}

/** A command for a hint, with the options that reach the same registry. It does not repeat a URL with credentials. */
export function suggestOnRegistry(
  { schemaRegistry: url }: RegistryUrlOptions,
  io: CommandContext,
  command = 'ottla schemas list',
): string {
  return suggestOnTarget(io, command, url === undefined ? [] : ['--schema-registry', url.includes('@') ? 'URL' : url]);
}

/** The error and the JSON fields for a change that has failed. */
export async function changeFailure(
  thrown: unknown,
  item: string,
  pastTense: string,
  listCommand: string,
  fixHint?: string,
): Promise<{ error: CommandError; fields: OutcomeFields }> {
  const { code, message, details } = await registryFailure(thrown, true);
  const { outcome = 'refused' } = details;
  const summary =
    outcome === 'refused' ? `${item} was not ${pastTense}` : `it is unknown whether ${item} was ${pastTense}`;
  const hint = outcome === 'unknown' ? hintText`Before you repeat it, check with: [[${listCommand}]]` : fixHint;
  const error = new CommandError(code, safeLine(`${summary}: ${message}`), { hint });
  return {
    error,
    fields: { outcome, error: fixHint === undefined ? error.message : messageWithHint(error).toString(), code },
  };
}

/**
 * Runs `action` with the registry configured in the options, the client config or the profile, or else with the
 * brokers' built-in one. A configured registry needs no broker.
 * @param usage `check` is read-only, but needs the registry's own compatibility rules
 */
export async function withRegistry<T>(
  { schemaRegistry: url }: RegistryUrlOptions,
  io: CommandContext,
  usage: RegistryUsage,
  action: (client: SubjectsClient) => Promise<T>,
): Promise<T> {
  let registry: OpenRegistry | undefined;
  try {
    if (url !== undefined) parseRegistryUrls(url, '--schema-registry');
    const purpose = url === undefined ? {} : { printsAddress: true, isDestructive: false };
    const connection = await openTarget(io, { ...purpose, readsSchemas: true });
    if (usage === 'change') checkWritable(connection, url, io);
    const access = registryOf(url, connection.target, io);
    registry =
      access === undefined
        ? await openBrokerRegistry(connection, usage, io, REGISTRY_URL_HINT)
        : openHttpRegistry(access, io);
    return await action(registry.subjects);
  } catch (error) {
    throw await registryFailure(error);
  } finally {
    registry?.close();
  }
}

/** Prints nothing, and returns no subjects on timeout. */
export async function subjectsForCompletion(
  url: string | undefined,
  io: CommandContext,
  timeoutMs: number,
): Promise<string[]> {
  const target = await findTarget({}, io);
  const access = registryOf(url, target, io);
  if (access === undefined) await checkReachable(target.bootstrapServers, io);
  const settings = settingsOf(target, io.cwd).set('bootstrap.servers', target.bootstrapServers);
  const registry =
    access === undefined ? await openTopicRegistry({ target, settings }, io) : openHttpRegistry(access, io);
  return (
    (await withTimeout(io.clock, timeoutMs, registry.subjects.firstSubjectsPage()).finally(() => registry.close())) ??
    []
  );
}
