/** `create` and `check`. Both read a file with its imports. */
import { resolve } from 'node:path';
import { messageOf } from '../../../common/base/errors.ts';
import { TextError } from '../../../common/base/text/decode.ts';
import { safeLine } from '../../../common/base/text/escape.ts';
import { RegistryError } from '../../../schema-registry/errors.ts';
import {
  isFile,
  MAX_FILE_BYTES,
  readSchemaText,
  type SchemaText,
  schemaTextOf,
} from '../../../schema-registry/sources/schema-files.ts';
import { type CheckedSchema, checkSchema } from '../../../schema-registry/subjects/check.ts';
import { type PlannedSchema, planRegistration, referencesOf } from '../../../schema-registry/subjects/plan.ts';
import type { SubjectsClient } from '../../../schema-registry/subjects/subjects-client.ts';
import { readSchemaUnit, registrationOrder } from '../../../schema-registry/subjects/units.ts';
import { classifyError } from '../../framework/classify-error.ts';
import type { CommandContext } from '../../framework/context.ts';
import { defineCommand } from '../../framework/declaration.ts';
import { CommandError, usageError } from '../../framework/error.ts';
import type { CommandResult } from '../../framework/render.ts';
import { warn } from '../../framework/warnings.ts';
import { printNote } from '../../records/messages.ts';
import { checkImportPaths } from '../../serde/schema-sources.ts';
import type { OutcomeFields } from '../admin/changes.ts';
import { similarSubject } from './missing.ts';
import { FILE_ARGUMENTS, fileOptions, requireSubject, type SchemaFileCliOptions } from './options.ts';
import { changeFailure, INVALID_SCHEMA, registryFailure, suggestOnRegistry, withRegistry } from './session.ts';

const CONFLICT = 409;

interface Registration extends OutcomeFields {
  readonly subject: string;
  readonly file: string;
  /** Null when it is not known. */
  readonly version: number | null;
  readonly id: number | null;
  /** False when the subject had this schema already; null when that is unknown. */
  readonly created: boolean | null;
}

interface CompatibilityResult {
  readonly subject: string;
  readonly file: string;
  readonly compatible: boolean;
  /** The incompatibilities that the registry reports. */
  readonly reasons: readonly string[];
  /** The version that has this schema already, or null. */
  readonly version: number | null;
}

async function readStdin({ stdin, cwd }: CommandContext): Promise<SchemaText> {
  const chunks: Buffer[] = [];
  let sizeBytes = 0;
  for await (const chunk of stdin) {
    chunks.push(Buffer.from(chunk));
    sizeBytes += chunk.length;
    if (sizeBytes > MAX_FILE_BYTES)
      throw new TextError('stdin', 'too large', `is larger than the limit of ${MAX_FILE_BYTES} bytes`);
  }
  return schemaTextOf(Buffer.concat(chunks), resolve(cwd, '-'), 'stdin');
}

/** Reads the file and its imports before anything connects. */
async function readSchemaFiles(
  [subjectArg, fileArg]: readonly string[],
  options: SchemaFileCliOptions,
  io: CommandContext,
) {
  const { cwd } = io;
  const { type, schema, importPath: importDirectories = [] } = options;
  const [subject, path] = [requireSubject(subjectArg), fileArg ?? schema];
  const isSwapped =
    isFile(resolve(cwd, subject)) && (path === undefined || (path !== '-' && !isFile(resolve(cwd, path))));
  if (isSwapped && !path?.startsWith('/dev/'))
    throw usageError('the subject must come before the file', 'Its name is usually TOPIC-value.');
  if (path === undefined) throw usageError('the schema file is missing', 'Name it after the subject; - is stdin.');
  if (fileArg !== undefined && schema !== undefined) throw usageError('the schema file is named twice');
  checkImportPaths(importDirectories, cwd);
  try {
    const source = path === '-' ? await readStdin(io) : readSchemaText(path, cwd);
    const onWarning = (text: string): void => printNote(io, safeLine(text));
    const readOptions = { path, message: undefined, messageOption: '', importDirectories, cwd, onWarning };
    return registrationOrder(subject, readSchemaUnit(source, type, readOptions));
  } catch (error) {
    const { code } = await classifyError(error);
    throw new CommandError(code === 'FAILED' ? 'INVALID_INPUT' : code, safeLine(messageOf(error)), {
      outcome: 'refused',
    });
  }
}

/**
 * Formats `{errorType:'TYPE', description:'...'}` as a message. The input is not JSON: its quotes are mixed and
 * unescaped.
 */
function reasonText(text: string): string {
  const [, type, description, detail] =
    /^\{errorType:["'](\w+)["'], description:["'](.*?)(?:', additionalInfo:'(.*))?["']\}$/s.exec(text) ?? [];
  if (description === undefined) return text.replace(/^\{(.*)\}$/s, '$1');
  return `${description} (${type}${detail && !description.includes(`'${detail}'`) ? `: ${detail}` : ''})`;
}

/** Confluent's registry quotes the whole old schema among its reasons; `--json` of `check` keeps it. */
function incompatibilityError({
  subject,
  unit,
  problems,
}: Pick<CheckedSchema, 'subject' | 'unit' | 'problems'>): CommandError {
  const reasons = problems
    .filter((text) => !text.startsWith('{oldSchema:'))
    .map((text) => `\n  ${safeLine(reasonText(text))}`);
  const message = safeLine(`${unit.file} is incompatible with subject ${subject}:`) + reasons.join('');
  return new CommandError('INCOMPATIBLE_SCHEMA', message, { outcome: 'refused' });
}

/** Throws when a check finds an incompatibility. A check that cannot be made leaves the decision to the registration. */
async function rejectIncompatible(client: SubjectsClient, planned: PlannedSchema): Promise<void> {
  const checked = await checkSchema(client, planned).catch(() => undefined);
  if (checked === undefined || checked.problems.length === 0) return;
  const hint = 'ottla has compared it itself. To let the registry decide, register its imports first.';
  throw incompatibilityError(checked).with(checked.isComparedLocally ? { hint } : {});
}

function isCreated({ existing, latest, lookupError }: PlannedSchema, version: number | undefined): boolean | null {
  if (latest !== undefined && version !== undefined) return version > latest.version;
  return lookupError === undefined ? existing === undefined : null;
}

/** Stops at the first failure, because the later schemas need the earlier ones. */
async function registerAll(
  client: SubjectsClient,
  planned: readonly PlannedSchema[],
  listCommand: string,
): Promise<CommandResult<Registration[]>> {
  const [first, ...later] = planned.filter(({ existing }) => existing === undefined);
  // A later rejection would leave the earlier registrations behind.
  for (const schema of later) await rejectIncompatible(client, schema);
  const versions = new Map<string, number>();
  const json: Registration[] = [];
  const text: string[] = [];
  const errors: CommandError[] = [];
  for (const schema of planned) {
    const { name, subject, unit, existing } = schema;
    const { file } = unit;
    try {
      const references = errors.length === 0 ? referencesOf(unit, versions) : undefined;
      if (references === undefined && existing === undefined)
        throw new CommandError('REGISTRY_ERROR', 'not all of the imports are registered with a known version');
      const { id, version } = existing ?? (await client.register(subject, { ...unit, references: references ?? [] }));
      if (version !== undefined) versions.set(name, version);
      const created = isCreated(schema, version);
      json.push({ subject, file, version: version ?? null, id, created, outcome: 'done' });
      const versionText = `${version === undefined ? 'a version' : `version ${version}`} of ${subject} (id ${id})`;
      text.push(created !== false ? `Registered ${file} as ${versionText}.` : `${file} is already ${versionText}.`);
    } catch (thrown) {
      if (schema === first && thrown instanceof RegistryError && thrown.status < 500) {
        // The compatibility endpoint lists the incompatibilities individually.
        if (schema.latest !== undefined && [CONFLICT, INVALID_SCHEMA].includes(thrown.code))
          await rejectIncompatible(client, schema);
        if (thrown.status === CONFLICT) throw incompatibilityError({ ...schema, problems: [thrown.message] });
      }
      const { error, fields } = await changeFailure(thrown, `${file} (subject ${subject})`, 'registered', listCommand);
      if (schema === first && schema.lookupError !== undefined && fields.outcome === 'refused') throw thrown;
      json.push({
        subject,
        file,
        version: null,
        id: null,
        created: fields.outcome === 'unknown' ? null : false,
        ...fields,
      });
      errors.push(error);
    }
  }
  return { json, text, errors };
}

export const create = defineCommand({
  name: 'create',
  aliases: ['register', 'add'],
  summary: 'Register a schema file with its imports',
  description:
    'Each imported file gets its own subject first: the import path of a .proto file, the full name of an Avro type, or the $ref of a JSON Schema. The named subject is the last one in the output.',
  arguments: FILE_ARGUMENTS,
  options: fileOptions,
  examples: {
    'ottla schemas create orders-value order.avsc': 'Register a schema for the values of the topic orders',
    'ottla schemas create orders-value proto/shop/order.proto --import-path proto':
      'Register a file and those that it imports',
  },
  writes: true,
  json: 'document',
  async run(args, options: SchemaFileCliOptions, io) {
    const ordered = await readSchemaFiles(args, options, io);
    return withRegistry(options, io, 'change', async (client) =>
      registerAll(client, await planRegistration(client, ordered), suggestOnRegistry(options, io)),
    );
  },
});

export const check = defineCommand({
  name: 'check',
  aliases: ['check-compatibility', 'test', 'validate'],
  summary: 'Check that a schema file is compatible with its subject',
  description: 'It changes nothing. Imported files are checked against their own subjects, too.',
  arguments: FILE_ARGUMENTS,
  options: fileOptions,
  examples: { 'ottla schemas check orders-value order.avsc': 'Fail if the registry would reject the schema' },
  json: 'document',
  exitCodes: { 1: 'The schema is incompatible or invalid, or the check has failed.' },
  async run(args, options: SchemaFileCliOptions, io): Promise<CommandResult<CompatibilityResult[]>> {
    const ordered = await readSchemaFiles(args, options, io);
    const planned = await withRegistry(options, io, 'check', async (client) => {
      const all: CheckedSchema[] = [];
      for (const schema of await planRegistration(client, ordered)) {
        const checked = await checkSchema(client, schema).catch(async (error: unknown) => {
          const { code, message, details } = await registryFailure(error);
          throw new CommandError(code, `${safeLine(schema.unit.file)} could not be checked: ${message}`, details);
        });
        all.push(checked);
      }
      const main = all.at(-1);
      // A misspelt subject would pass every check.
      const similar = main && !(main.existing ?? main.latest) ? await similarSubject(client, main.subject) : undefined;
      if (similar !== undefined) warn(io, safeLine(`there is no subject ${main?.subject}. Did you mean ${similar}?`));
      return all;
    });
    for (const { unit } of planned.filter(({ isComparedLocally }) => isComparedLocally))
      printNote(io, safeLine(`${unit.file} has imports that are not registered yet, so ottla has compared it itself`));
    const lineOf = ({ subject, unit: { file }, existing, latest }: PlannedSchema): string => {
      if (existing !== undefined) return `${file} is already version ${existing.version} of ${subject}.`;
      return latest === undefined
        ? `${file} would be the first version of ${subject}.`
        : `${file} is compatible with ${subject}.`;
    };
    return {
      json: planned.map(({ subject, unit, problems, existing }) => ({
        subject,
        file: unit.file,
        compatible: problems.length === 0,
        reasons: problems,
        version: existing?.version ?? null,
      })),
      text: planned.filter(({ problems }) => problems.length === 0).map(lineOf),
      errors: planned.filter(({ problems }) => problems.length > 0).map(incompatibilityError),
    };
  },
});
