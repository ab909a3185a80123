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
import type { Call, Decision } from './call.ts';

/** The version that the path names. */
export function versionToDelete({ state, subject, version }: Call): StoredSchema {
  const schema = version === -1 ? state.versions(subject, false).at(-1) : state.version(subject, version);
  if (schema !== undefined) return schema;
  throw state.versions(subject, true).length === 0 ? errors.subjectNotFound(subject) : errors.versionNotFound(version);
}

/** Deletes one version. It stays readable by its id until it is deleted with `permanent=true`, too. */
export function deleteVersion(call: Call): Decision {
  const { state, subject } = call;
  const isPermanent = call.isSet('permanent');
  const all = state.versions(subject, true);
  const schema = versionToDelete(call);
  const { version, isDeleted } = schema;
  if (isDeleted && !isPermanent) throw errors.versionDeleted(subject, version);
  checkWritable(call, subject);
  if (state.usersOf(schema, isPermanent).length > 0) throw errors.isReferenced(schema);
  if (!isPermanent) return { records: [schemaRecord({ ...schema, isDeleted: true })], body: version };
  if (!isDeleted) throw errors.versionNotDeleted(subject, version);
  return { records: [schemaTombstone(schema), ...(all.length === 1 ? settingsOf(call) : [])], body: version };
}

/** Deletes all versions of a subject. */
export function deleteSubject(call: Call): Decision {
  const { state, subject } = call;
  const isPermanent = call.isSet('permanent');
  const all = state.versions(subject, true);
  const present = all.filter(({ isDeleted }) => !isDeleted);
  checkWritable(call, subject);
  if (all.length === 0) throw errors.subjectNotFound(subject);
  if (isPermanent && present.length > 0) throw errors.subjectNotDeleted(subject);
  if (!isPermanent && present.length === 0) throw errors.subjectDeleted(subject);
  const deleted = isPermanent ? all : present;
  for (const schema of deleted) {
    // Versions of the subject itself may refer to one another.
    const isUsed = state.usersOf(schema, isPermanent).some((user) => user.subject !== subject);
    if (isUsed) throw errors.isReferenced(schema);
  }
  // The record replaces an earlier one at compaction, so it also covers the versions that are deleted already.
  const records = isPermanent ? removalOf(call, deleted) : [deleteSubjectRecord(subject, all.at(-1)?.version ?? 0)];
  return { records, body: deleted.map(({ version }) => version) };
}

function removalOf(call: Call, versions: readonly StoredSchema[]): SchemasRecord[] {
  return [...versions.toReversed().map(schemaTombstone), ...settingsOf(call)];
}

/** The records that remove the mode and the config of a subject. */
function settingsOf({ state, subject }: Call): SchemasRecord[] {
  return [
    ...(state.mode(subject) === undefined ? [] : [modeRecord(subject, null)]),
    ...(state.config(subject) === undefined ? [] : [configRecord(subject, null)]),
  ];
}

export function checkWritable({ state }: Call, scope: string | undefined): void {
  const mode = state.effectiveMode(scope);
  if (mode.startsWith('READONLY')) throw errors.notPermitted(`Subject ${scope ?? null} is in read-only mode`);
}
