import { contextOf } from '../subject-names.ts';
import { highestIdsRecord, type SchemasRecord, schemaRecord, schemaTombstone } from './records.ts';
import type { SchemaIdConflict, SchemaState } from './state.ts';

/** The records of a change, preceded by any repair records, and the warnings to log once they are written. */
export interface SchemasBatch {
  readonly records: readonly SchemasRecord[];
  readonly warnings: readonly string[];
}

/** Adds the records without which an id could mean another schema after compaction. */
export function compactionSafeBatch(state: SchemaState, records: readonly SchemasRecord[]): SchemasBatch {
  const highestIds = state.highestIdsToPersist(new Set(records.map(({ removes }) => removes)));
  const { conflicts } = state;
  return {
    records: [...repairRecords(state, conflicts), ...(highestIds ? [highestIdsRecord(highestIds)] : []), ...records],
    warnings: conflicts.map(({ subject, version, id, text }) => {
      return `the schema registry removed version ${version} of ${subject} from _schemas, because another schema has its id ${id}: ${text}`;
    }),
  };
}

/**
 * Two records with one id come from registries that wrote at once. The first one has the id, but compaction can change which one is the
 * first. So the ignored records are removed, and then the valid ones are written again.
 */
function repairRecords(state: SchemaState, conflicts: readonly SchemaIdConflict[]): SchemasRecord[] {
  const valid = conflicts.flatMap(({ subject, version, id }) => [
    ...state.findById(id, contextOf(subject)),
    ...[state.version(subject, version) ?? []].flat(),
  ]);
  return [...conflicts.map(schemaTombstone), ...[...new Set(valid)].map(schemaRecord)];
}
