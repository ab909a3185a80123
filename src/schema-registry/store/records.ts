import type { JsonObject } from '../../common/base/json-object.ts';
import { omitUndefined } from '../json.ts';
import type { StoredSchema } from './state.ts';

/** A record of the topic `_schemas`, as JSON text. A value of null removes the key. */
export interface SchemasRecord {
  readonly key: string;
  readonly value: string | null;
  /** The version that the record hard-deletes. */
  readonly removes?: Pick<StoredSchema, 'subject' | 'version'>;
}

/**
 * The fields of a config, in the order of Confluent's records. Requests call the level `compatibility`, records and
 * responses call it `compatibilityLevel`.
 */
export const CONFIG_FIELDS = [
  'alias',
  'aliasForDeks',
  'normalize',
  'validateFields',
  'validateNewSchemas',
  'validateRules',
  'compatibilityLevel',
  'compatibilityPolicy',
  'compatibilityGroup',
  'defaultMetadata',
  'overrideMetadata',
  'defaultRuleSet',
  'overrideRuleSet',
] as const;

// Compaction compares the bytes of keys, so the order of their fields is part of the format. A key without a subject is
// the one for all subjects.
function record(
  keytype: string,
  subject: string | undefined,
  value: JsonObject | null,
  version?: number,
): SchemasRecord {
  const magic = keytype === 'SCHEMA' ? 1 : 0;
  return {
    key: JSON.stringify({ keytype, subject, version, magic }),
    value: value === null ? null : JSON.stringify({ subject, ...value }),
  };
}

export function schemaRecord(schema: Omit<StoredSchema, 'guid'>): SchemasRecord {
  const { subject, version, id, type, references, metadata, ruleSet, text, isDeleted } = schema;
  const value = omitUndefined({
    version,
    id,
    schemaType: type === 'AVRO' ? undefined : type,
    references: references.length === 0 ? undefined : references,
    metadata,
    ruleSet,
    schema: text,
    deleted: isDeleted,
  });
  return record('SCHEMA', subject, value, version);
}

/** Hard-deletes a version. */
export const schemaTombstone = (schema: Pick<StoredSchema, 'subject' | 'version'>): SchemasRecord => ({
  ...record('SCHEMA', schema.subject, null, schema.version),
  removes: schema,
});

/**
 * Keeps the highest id of each context when its schema is gone. Other registries skip the key type NOOP. The fields of the key have
 * another order than in their own NOOP records, so that compaction does not replace this one by those.
 */
export const highestIdsRecord = (highestIds: Readonly<Record<string, number>>): SchemasRecord => ({
  key: JSON.stringify({ magic: 0, keytype: 'NOOP' }),
  value: JSON.stringify({ highestIds }),
});

export const configRecord = (subject: string | undefined, config: JsonObject | null): SchemasRecord =>
  record('CONFIG', subject, config);

export const modeRecord = (subject: string | undefined, mode: string | null): SchemasRecord =>
  record('MODE', subject, mode === null ? null : { mode });

/** Marks all versions of a subject up to `version` as deleted. */
export const deleteSubjectRecord = (subject: string, version: number): SchemasRecord =>
  record('DELETE_SUBJECT', subject, { version });

/** Removes the versions that are marked as deleted. */
export const clearSubjectRecord = (subject: string | undefined): SchemasRecord => record('CLEAR_SUBJECT', subject, {});

/** Registers a context, for subjects such as `:.staging:orders-value`. */
export function contextRecord(context: string): SchemasRecord {
  const value = { tenant: 'default', context };
  return { key: JSON.stringify({ keytype: 'CONTEXT', ...value, magic: 0 }), value: JSON.stringify(value) };
}

export const contextTombstone = (context: string): SchemasRecord => ({ ...contextRecord(context), value: null });
