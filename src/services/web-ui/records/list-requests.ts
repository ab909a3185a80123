/** Checks the request bodies of a record list. */
import { isObject, type JsonObject } from '../../../common/base/json-object.ts';
import type { PageRequest, RowsRequest } from '../api.ts';

export const MAX_ROWS = 2000;

const isString = (value: unknown): boolean => typeof value === 'string';

function isListRequest(body: JsonObject): boolean {
  const { query, nowMs, topic = '', partition = '', start = '', columns = [], hiddenColumns = [] } = body;
  return (
    Number.isFinite(nowMs) &&
    [query, topic, partition, start].every(isString) &&
    [columns, hiddenColumns].every((names) => Array.isArray(names) && names.every(isString))
  );
}

export function isPageRequest(body: JsonObject): body is JsonObject & PageRequest {
  const { offsets, direction } = body;
  const hasOffsets = isObject(offsets) && Object.values(offsets).every(Number.isSafeInteger);
  return isListRequest(body) && hasOffsets && (direction === 'older' || direction === 'newer');
}

export function isRowsRequest(body: JsonObject): body is JsonObject & RowsRequest {
  const { records } = body;
  const isLocation = (it: unknown): boolean =>
    isObject(it) && isString(it['topic']) && [it['partition'], it['offset']].every(Number.isSafeInteger);
  return isListRequest(body) && Array.isArray(records) && records.length <= MAX_ROWS && records.every(isLocation);
}
