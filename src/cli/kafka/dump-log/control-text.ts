import {
  kRaftVersionRecord,
  leaderChangeMessage,
  snapshotFooterRecord,
  snapshotHeaderRecord,
  votersRecord,
} from '../../../common/protocol/control-records.ts';
import {
  CONTROL_RECORD_TYPES,
  controlRecordType,
  markerCoordinatorEpoch,
} from '../../../common/records/control-record.ts';
import type { RecordCursor } from '../../../common/records/record-cursor.ts';
import { BigIntReader } from '../formatters/bigint-reader.ts';
import { type ReadableSchema, schemaJson } from '../formatters/schema-json.ts';

const KRAFT_RECORDS: ReadonlyMap<number, readonly [title: string, schema: ReadableSchema]> = new Map<
  number,
  readonly [string, ReadableSchema]
>([
  [CONTROL_RECORD_TYPES.leaderChange, ['LeaderChange:', leaderChangeMessage]],
  [CONTROL_RECORD_TYPES.snapshotHeader, ['SnapshotHeader', snapshotHeaderRecord]],
  [CONTROL_RECORD_TYPES.snapshotFooter, ['SnapshotFooter', snapshotFooterRecord]],
  [CONTROL_RECORD_TYPES.kraftVersion, ['KRaftVersion', kRaftVersionRecord]],
  [CONTROL_RECORD_TYPES.kraftVoters, ['KRaftVoters', votersRecord]],
]);

/** The text after the metadata of a control record. */
export function controlText(cursor: RecordCursor): string {
  const type = controlRecordType(cursor);
  if (type === CONTROL_RECORD_TYPES.abort || type === CONTROL_RECORD_TYPES.commit) {
    const markerType = type === CONTROL_RECORD_TYPES.commit ? 'COMMIT' : 'ABORT';
    return ` endTxnMarker: ${markerType} coordinatorEpoch: ${markerCoordinatorEpoch(cursor)}`;
  }
  const known = KRAFT_RECORDS.get(type);
  const value = cursor.value();
  if (known === undefined || value === null) return ` controlType: UNKNOWN(${type})`;
  const [title, schema] = known;
  // The first field of each of these records is the version of the record's schema.
  const version = Math.min(value.readInt16BE(0), schema.versions.max);
  return ` ${title} ${schemaJson(schema, version, schema.decode(new BigIntReader(value), version))}`;
}
