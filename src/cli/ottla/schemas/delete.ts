import { formatList } from '../../../admin/inspect/format.ts';
import { pluralize } from '../../../common/base/text/counts.ts';
import { safeLine } from '../../../common/base/text/escape.ts';
import { RegistryError } from '../../../schema-registry/errors.ts';
import { ignoreNotFound, type SubjectsClient } from '../../../schema-registry/subjects/subjects-client.ts';
import { defineCommand } from '../../framework/declaration.ts';
import type { CommandError } from '../../framework/error.ts';
import { option } from '../../framework/options/option.ts';
import type { CommandResult } from '../../framework/render.ts';
import type { OutcomeFields } from '../admin/changes.ts';
import { missingError } from './missing.ts';
import { registryOptions, requireSubject, type SchemaVersionOptions, versionOptions } from './options.ts';
import { changeFailure, suggestOnRegistry, withRegistry } from './session.ts';

const REFERENCE_EXISTS = 42206;

interface DeleteOptions extends SchemaVersionOptions {
  readonly permanent?: true;
  readonly ifExists?: true;
}

interface Deletion extends OutcomeFields {
  readonly subject: string;
  /** The deleted versions; after a failure, those that were to be deleted. */
  readonly versions: readonly number[];
  readonly permanent: boolean;
  /** Null when the outcome is unknown. */
  readonly deleted: boolean | null;
}

/** The versions to delete, and those among them that are not soft-deleted yet. `latest` is pinned, so that both requests mean one version. */
async function versionsOf(client: SubjectsClient, subject: string, options: DeleteOptions, listCommand: string) {
  const requestedVersion = options.version ?? options.schemaVersion;
  const lookUp = (withDeleted: boolean) =>
    ignoreNotFound(
      requestedVersion === undefined
        ? client.versions(subject, withDeleted)
        : client.version(subject, requestedVersion, withDeleted).then(({ version }) => [version]),
    );
  const active = (await lookUp(false)) ?? [];
  const versions = options.permanent && requestedVersion !== 'latest' ? ((await lookUp(true)) ?? active) : active;
  if (versions.length === 0 && !options.ifExists)
    throw await missingError(client, listCommand, subject, requestedVersion);
  const version = requestedVersion === 'latest' ? (active[0] ?? 0) : requestedVersion;
  return { subject, version, versions, hasActive: active.length > 0 };
}

/** Names the subjects whose references have prevented a deletion. The registry's error does not. */
async function referrersHint(client: SubjectsClient, thrown: unknown, subject: string, versions: readonly number[]) {
  if (!(thrown instanceof RegistryError) || thrown.code !== REFERENCE_EXISTS) return undefined;
  const referrers = await client.referrersOf(subject, versions).catch((): string[] => []);
  return referrers.length === 0 ? undefined : safeLine(`It is referenced by ${formatList(referrers)}.`);
}

export const remove = defineCommand({
  name: 'delete',
  aliases: ['rm', 'remove'],
  summary: 'Delete subjects, or one version',
  description: 'After a soft deletion, records with the schema can still be read. After a permanent one they cannot.',
  arguments: { '<subject...>': 'Subjects to delete' },
  options: () => [
    versionOptions('Delete only this version; a number or latest'),
    option('--permanent', 'Delete permanently, also versions that are soft-deleted'),
    option('--if-exists', 'Succeed if a subject or version does not exist'),
    option('-y, --yes'),
    registryOptions(),
  ],
  examples: {
    'ottla schemas delete orders-value': 'Soft-delete all versions of a subject',
    'ottla schemas delete orders-value --version 2 --permanent': 'Delete one version for good',
  },
  writes: true,
  isDestructive: true,
  json: 'document',
  run: (names, options: DeleteOptions, io) =>
    withRegistry(options, io, 'change', async (client): Promise<CommandResult<Deletion[]>> => {
      const permanent = options.permanent === true;
      const listCommand = suggestOnRegistry(options, io);
      const planned = [];
      for (const name of new Map(names.map((one) => [client.fullName(one), one])).values())
        planned.push(await versionsOf(client, requireSubject(name), options, listCommand));
      const json: Deletion[] = [];
      const text: string[] = [];
      const errors: CommandError[] = [];
      for (const { subject, version, versions, hasActive } of planned) {
        const item = `${version ? `version ${version} of ` : ''}subject ${subject}`;
        let isSoftDeleted = false;
        // Another client may have added or deleted versions since the lookup.
        const send = async (isPermanent: boolean): Promise<readonly number[]> => {
          const request = client.delete(subject, version, isPermanent);
          const reported = await (options.ifExists && !isPermanent ? ignoreNotFound(request) : request);
          return reported?.length === 0 ? versions : (reported ?? []);
        };
        try {
          let deleted = hasActive ? await send(false) : [];
          isSoftDeleted = deleted.length > 0;
          if (permanent && versions.length > 0) deleted = await send(true);
          json.push({ subject, versions: deleted, permanent, deleted: deleted.length > 0, outcome: 'done' });
          const count = version === undefined ? ` (${pluralize(deleted.length, 'version', String)})` : '';
          text.push(
            deleted.length === 0
              ? `There is no ${item}.`
              : `Deleted ${item}${count}${permanent ? ' permanently' : ''}.`,
          );
        } catch (thrown) {
          const { error, fields } = await changeFailure(
            thrown,
            item,
            isSoftDeleted ? 'deleted permanently, after its soft deletion' : 'deleted',
            listCommand,
            await referrersHint(client, thrown, subject, versions),
          );
          const outcome = isSoftDeleted ? 'unknown' : fields.outcome;
          json.push({
            subject,
            versions,
            permanent,
            deleted: outcome === 'unknown' ? null : false,
            ...fields,
            outcome,
          });
          errors.push(error);
        }
      }
      return { json, text, errors };
    }),
});
