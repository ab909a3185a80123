/** Snapshots of the registry as `_schemas` records by key, and the records that restore a snapshot. */
import { contextOf, qualifySubject, referencedSubject } from '../subject-names.ts';
import { configRecord, modeRecord, type SchemasRecord, schemaRecord, schemaTombstone } from './records.ts';
import { SchemaState, type StoredSchema } from './state.ts';

/**
 * Serializers cache ids and keep using them after the test that registered them. So a removed schema moves to this
 * subject of its context, as a soft-deleted version whose number is its id. It stays readable by that id, and the id is
 * not reused.
 */
const RETIRED_SUBJECT = '_ottla-retired';

const retiredSubjectFor = (subject: string): string => qualifySubject(contextOf(subject), RETIRED_SUBJECT);
const isRetired = ({ subject }: StoredSchema): boolean => subject === retiredSubjectFor(subject);

export function snapshotRegistry(state: SchemaState): Map<string, string> {
  const records = [
    ...state.schemas(true).flatMap((schema) => (isRetired(schema) ? [] : schemaRecord(schema))),
    ...state.scopesWithConfig.map((scope) => configRecord(scope || undefined, state.config(scope) ?? null)),
    ...state.scopesWithMode.map((scope) => modeRecord(scope || undefined, state.mode(scope) ?? null)),
  ];
  return new Map(records.map(({ key, value }) => [key, value ?? '']));
}

export function recordsToRestore(state: SchemaState, snapshot: ReadonlyMap<string, string>): SchemasRecord[] {
  const targetState = new SchemaState();
  for (const [key, value] of snapshot) targetState.apply({ key, value });
  const ownerOf = ({ id, subject }: StoredSchema) => targetState.findById(id, contextOf(subject))[0];
  // After `clear({ schemas: true })`, an id in the snapshot may belong to another schema.
  const hasTakenId = (schema: StoredSchema): boolean => (ownerOf(schema)?.text ?? schema.text) !== schema.text;
  const retired = new Map<string, SchemasRecord>();
  const retire = (schema: StoredSchema): { subject: string; version: number } => {
    const subjectVersion = { subject: retiredSubjectFor(schema.subject), version: schema.id };
    const key = JSON.stringify(subjectVersion);
    if (retired.has(key) || hasTakenId(schema) || state.version(subjectVersion.subject, subjectVersion.version))
      return subjectVersion;
    // The versions that it refers to may be removed later, so it gets copies of them.
    const references = schema.references.map((reference) => {
      const referenced = state.version(referencedSubject(schema.subject, reference.subject), reference.version);
      return referenced === undefined ? reference : { ...reference, ...retire(referenced) };
    });
    retired.set(key, schemaRecord({ ...schema, ...subjectVersion, references, isDeleted: true }));
    return subjectVersion;
  };
  const removed = state
    .schemas(true)
    .filter((it) => hasTakenId(it) || (!isRetired(it) && targetState.version(it.subject, it.version)?.id !== it.id));
  for (const schema of removed) if (ownerOf(schema) === undefined) retire(schema);
  const tombstones = new Map(removed.map(schemaTombstone).map((record) => [record.key, record]));
  const current = snapshotRegistry(state);
  for (const key of current.keys())
    if (!snapshot.has(key) && !tombstones.has(key)) tombstones.set(key, { key, value: null });
  const changed = [...snapshot].flatMap(([key, value]) => (current.get(key) === value ? [] : { key, value }));
  return [...retired.values(), ...tombstones.values(), ...changed];
}
