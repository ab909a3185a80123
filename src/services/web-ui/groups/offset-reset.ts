import type { AdminContext } from '../../../admin/operations/outcome.ts';
import { planReset, type ResetPlan, type ResetSpec, readGroup } from '../../../admin/operations/reset-plan.ts';
import type { JsonObject } from '../../../common/base/json-object.ts';
import { nameOfPartition } from '../../../common/base/topic-partition.ts';
import { HttpError } from '../../../http/route.ts';
import type { OffsetChange, OffsetResetRequest } from '../api.ts';
import { firstRecordFrom } from '../records/detail.ts';
import type { ClusterLogs } from '../records/logs.ts';
import type { LazyDecoder } from '../records/schema-decoding.ts';

/** The preview reads one record in each partition. */
const MAX_PREVIEWS = 100;

/** Parses the request body. Throws {@link HttpError} that names the invalid field. */
function parseReset({ topic = null, partition = null, to }: JsonObject): OffsetResetRequest {
  if (topic !== null && typeof topic !== 'string') throw invalidField('topic', 'a name or null', topic);
  if (partition !== null && !isInteger(partition)) throw invalidField('partition', 'a number or null', partition);
  const { kind, ...rest } = (typeof to === 'object' && to !== null ? to : {}) as JsonObject;
  const numberOf = (name: string): number => {
    const value = rest[name];
    if (isInteger(value)) return value;
    throw invalidField(`to.${name}`, 'a whole number', value);
  };
  switch (kind) {
    case 'earliest':
    case 'latest':
      return { topic, partition, to: { kind } };
    case 'offset':
      return { topic, partition, to: { kind, offset: numberOf('offset') } };
    case 'time':
      return { topic, partition, to: { kind, timestampMs: numberOf('timestampMs') } };
    case 'shift':
      return { topic, partition, to: { kind, by: numberOf('by') } };
    default:
      throw invalidField('to.kind', 'earliest, latest, offset, time or shift', kind);
  }
}

function isInteger(value: unknown): value is number {
  return Number.isSafeInteger(value);
}

function invalidField(name: string, expected: string, received: unknown): HttpError {
  return new HttpError(400, `${name} must be ${expected}, received ${JSON.stringify(received)?.slice(0, 100)}`);
}

function resetSpecOf(to: OffsetResetRequest['to']): ResetSpec {
  if (to.kind === 'offset') return { kind: 'to-offset', offset: to.offset };
  if (to.kind === 'time') return { kind: 'to-time', timeMs: to.timestampMs };
  return to.kind === 'shift' ? { kind: 'shift-by', count: to.by } : { kind: `to-${to.kind}` };
}

/** Plans the reset that a body asks for. Throws when it cannot be applied now. */
export async function planResetFromBody(context: AdminContext, groupId: string, body: JsonObject): Promise<ResetPlan> {
  const { topic, partition, to } = parseReset(body);
  const previewed = parsePreviewed(body);
  const plan = await planReset(context, await readGroup(context, groupId, true), {
    spec: resetSpecOf(to),
    topics: topic === null ? undefined : [{ name: topic }],
    partitions: partition === null ? undefined : [partition],
  });
  if (plan.validationError !== undefined) throw plan.validationError;
  if (previewed === undefined) return plan;
  const moves = plan.moves.flatMap((move) => {
    const newOffset = previewed.get(nameOfPartition(move));
    return newOffset === undefined ? [] : { ...move, newOffset };
  });
  return { ...plan, moves };
}

function parsePreviewed({ previewed }: JsonObject): Map<string, number> | undefined {
  if (previewed === undefined) return undefined;
  const entryOf = (entry: unknown): [string, number] => {
    const { topic, partition, to } = (typeof entry === 'object' && entry !== null ? entry : {}) as JsonObject;
    if (typeof topic === 'string' && isInteger(partition) && isInteger(to) && to >= 0)
      return [nameOfPartition({ topic, partition }), to];
    throw invalidField('previewed', 'a list of topic, partition and to', previewed);
  };
  return new Map((Array.isArray(previewed) ? previewed : [previewed]).map(entryOf));
}

export function changesOf({ moves }: ResetPlan): OffsetChange[] {
  return moves.map(({ topic, partition, oldOffset: from, newOffset: to }) => ({
    topic,
    partition,
    from,
    to,
    nextRecord: null,
  }));
}

/** Adds the record that the group will read next in each partition. */
export async function withRecords(
  logs: ClusterLogs,
  decoder: LazyDecoder,
  changes: readonly OffsetChange[],
): Promise<OffsetChange[]> {
  const previews: OffsetChange[] = [];
  for (const [i, change] of changes.entries()) {
    const log = i < MAX_PREVIEWS ? await logs.find(change.topic, change.partition) : undefined;
    const record = log && (await firstRecordFrom(log, change.to))?.record;
    await record?.decode(decoder);
    previews.push({ ...change, nextRecord: record?.summary() ?? null });
  }
  return previews;
}
