import * as errors from '../errors.ts';
import {
  configRecord,
  deleteSubjectRecord,
  modeRecord,
  type SchemasRecord,
  schemaRecord,
  schemaTombstone,
} from '../store/records.ts';
import type { StoredSchema } from '../store/state.ts';
import type { RestCall, WriteResult } from './call.ts';

/** The version that the path names. */
export function versionToDelete({ state, subject, version }: RestCall): StoredSchema {
  const schema = version === -1 ? state.versions(subject, false).at(-1) : state.version(subject, version);
  if (schema !== undefined) return schema;
  throw state.versions(subject, true).length === 0 ? errors.subjectNotFound(subject) : errors.versionNotFound(version);
}

/** Deletes one version. It stays readable by its id until it is deleted with `permanent=true`, too. */
export function deleteVersion(call: RestCall): WriteResult {
  const { state, subject } = call;
  const isPermanent = call.queryFlag('permanent');
  const all = state.versions(subject, true);
  const schema = versionToDelete(call);
  const { version, isDeleted } = schema;
  if (isDeleted && !isPermanent) throw errors.versionDeleted(subject, version);
  checkWritable(call, subject);
  if (state.referencedBy(schema, isPermanent).length > 0) throw errors.referenceExists(schema);
  if (!isPermanent) return { records: [schemaRecord({ ...schema, isDeleted: true })], body: version };
  if (!isDeleted) throw errors.versionNotDeleted(subject, version);
  return { records: [schemaTombstone(schema), ...(all.length === 1 ? settingsTombstones(call) : [])], body: version };
}

/** Deletes all versions of a subject. */
export function deleteSubject(call: RestCall): WriteResult {
  const { state, subject } = call;
  const isPermanent = call.queryFlag('permanent');
  const all = state.versions(subject, true);
  const liveVersions = all.filter(({ isDeleted }) => !isDeleted);
  checkWritable(call, subject);
  if (all.length === 0) throw errors.subjectNotFound(subject);
  if (isPermanent && liveVersions.length > 0) throw errors.subjectNotDeleted(subject);
  if (!isPermanent && liveVersions.length === 0) throw errors.subjectDeleted(subject);
  const deleted = isPermanent ? all : liveVersions;
  for (const schema of deleted) {
    // Versions of the subject itself may refer to one another.
    const isUsed = state.referencedBy(schema, isPermanent).some((referrer) => referrer.subject !== subject);
    if (isUsed) throw errors.referenceExists(schema);
  }
  // The record replaces an earlier one at compaction, so it also covers the versions that are deleted already.
  const records = isPermanent
    ? hardDeleteRecords(call, deleted)
    : [deleteSubjectRecord(subject, all.at(-1)?.version ?? 0)];
  return { records, body: deleted.map(({ version }) => version) };
}

function hardDeleteRecords(call: RestCall, versions: readonly StoredSchema[]): SchemasRecord[] {
  return [...versions.toReversed().map(schemaTombstone), ...settingsTombstones(call)];
}

/** The records that remove the mode and the config of a subject. */
function settingsTombstones({ state, subject }: RestCall): SchemasRecord[] {
  return [
    ...(state.mode(subject) === undefined ? [] : [modeRecord(subject, null)]),
    ...(state.config(subject) === undefined ? [] : [configRecord(subject, null)]),
  ];
}

export function checkWritable({ state }: RestCall, scope: string | undefined): void {
  const mode = state.effectiveMode(scope);
  if (mode.startsWith('READONLY')) throw errors.notPermitted(`Subject ${scope ?? null} is in read-only mode`);
}
