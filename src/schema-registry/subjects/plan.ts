/** Looks up a schema and its imports in a registry, before they are checked or registered. */
import type { SchemaImport, SchemaUnit } from '../sources/schema-files.ts';
import { contextOf, inContext } from '../subject-names.ts';
import type { SchemaReference } from '../types.ts';
import { ignoreNotFound, isErrorResponse, type StoredVersion, type SubjectsClient } from './subjects-client.ts';

export interface PlannedSchema {
  /** The subject as references name it. */
  readonly name: string;
  /** The subject in the context of the main schema. */
  readonly subject: string;
  readonly unit: SchemaUnit;
  /** Undefined when an import is not registered yet. */
  readonly references: readonly SchemaReference[] | undefined;
  /** The version that has this schema already. */
  readonly existing: StoredVersion | undefined;
  /** The subject's latest version, unless the schema exists. */
  readonly latest: StoredVersion | undefined;
  /** An error response that leaves `existing` or `latest` unknown. It fails a check, but not a registration. */
  readonly lookupError: unknown;
}

/** Undefined when an import has no version yet. */
export function referencesOf(unit: SchemaUnit, versions: ReadonlyMap<string, number>): SchemaReference[] | undefined {
  const references = unit.imports.flatMap(({ name, subject }) => {
    const version = versions.get(subject);
    return version === undefined ? [] : { name, subject, version };
  });
  return references.length === unit.imports.length ? references : undefined;
}

/** @param ordered the result of `registrationOrder`, which ends with the main schema */
export async function planRegistration(
  client: SubjectsClient,
  ordered: readonly Omit<SchemaImport, 'name'>[],
): Promise<PlannedSchema[]> {
  const context = contextOf(ordered.at(-1)?.subject ?? '');
  const versions = new Map<string, number>();
  const planned: PlannedSchema[] = [];
  for (const { subject: name, unit } of ordered) {
    const subject = inContext(context, name);
    const references = referencesOf(unit, versions);
    let lookupError: unknown;
    const keepError = (error: unknown): undefined => {
      if (!isErrorResponse(error)) throw error;
      lookupError ??= error;
    };
    const existing = references && (await client.find(subject, { ...unit, references }).catch(keepError));
    if (existing !== undefined) versions.set(name, existing.version);
    const latest = existing ? undefined : await ignoreNotFound(client.version(subject, 'latest')).catch(keepError);
    planned.push({ name, subject, unit, references, existing, latest, lookupError });
  }
  return planned;
}
