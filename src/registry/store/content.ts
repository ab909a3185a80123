/** Snapshots of the registry as `_schemas` records by key, and the records that restore a snapshot. */
import { contextOf, qualified, referencedSubject } from '../subject-names.ts';
import { configRecord, modeRecord, type SchemasRecord, schemaRecord, schemaTombstone } from './records.ts';
import { SchemaState, type StoredSchema } from './state.ts';

/**
 * Serializers cache ids and keep using them after the test that registered them. So a removed schema moves to this
 * subject of its context, as a soft-deleted version whose number is its id. It stays readable by that id, and the id is
 * not reused.
 */
const RETIRED = '_ottla-retired';

const retiredIn = (subject: string): string => qualified(contextOf(subject), RETIRED);
const isRetired = ({ subject }: StoredSchema): boolean => subject === retiredIn(subject);

export function contentOf(state: SchemaState): Map<string, string> {
  const records = [
    ...state.schemas(true).flatMap((schema) => (isRetired(schema) ? [] : schemaRecord(schema))),
    ...state.scopesWithConfig.map((scope) => configRecord(scope || undefined, state.config(scope) ?? null)),
    ...state.scopesWithMode.map((scope) => modeRecord(scope || undefined, state.mode(scope) ?? null)),
  ];
  return new Map(records.map(({ key, value }) => [key, value ?? '']));
}

export function recordsToReturn(state: SchemaState, content: ReadonlyMap<string, string>): SchemasRecord[] {
  const wanted = new SchemaState();
  for (const [key, value] of content) wanted.apply({ key, value });
  const ownerOf = ({ id, subject }: StoredSchema) => wanted.withId(id, contextOf(subject))[0];
  // After `clear({ schemas: true })`, an id in the snapshot may belong to another schema.
  const hasTakenId = (schema: StoredSchema): boolean => (ownerOf(schema)?.text ?? schema.text) !== schema.text;
  const retired = new Map<string, SchemasRecord>();
  const retire = (schema: StoredSchema): { subject: string; version: number } => {
    const place = { subject: retiredIn(schema.subject), version: schema.id };
    const key = JSON.stringify(place);
    if (retired.has(key) || hasTakenId(schema) || state.version(place.subject, place.version)) return place;
    // The versions that it refers to may be removed later, so it gets copies of them.
    const references = schema.references.map((reference) => {
      const used = state.version(referencedSubject(schema.subject, reference.subject), reference.version);
      return used === undefined ? reference : { ...reference, ...retire(used) };
    });
    retired.set(key, schemaRecord({ ...schema, ...place, references, isDeleted: true }));
    return place;
  };
  const removed = state
    .schemas(true)
    .filter((it) => hasTakenId(it) || (!isRetired(it) && wanted.version(it.subject, it.version)?.id !== it.id));
  for (const schema of removed) if (ownerOf(schema) === undefined) retire(schema);
  const tombstones = new Map(removed.map(schemaTombstone).map((record) => [record.key, record]));
  const present = contentOf(state);
  for (const key of present.keys())
    if (!content.has(key) && !tombstones.has(key)) tombstones.set(key, { key, value: null });
  const changed = [...content].flatMap(([key, value]) => (present.get(key) === value ? [] : { key, value }));
  return [...retired.values(), ...tombstones.values(), ...changed];
}
