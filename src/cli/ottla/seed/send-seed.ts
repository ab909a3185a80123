/** Uploads a seed, a file that declares topics, schemas, records and group offsets, to a broker's test API. */
import { statSync } from 'node:fs';
import { messageOf } from '../../../common/base/errors.ts';
import { randomUuid } from '../../../common/base/random.ts';
import { pluralize } from '../../../common/base/text/counts.ts';
import { safeLine } from '../../../common/base/text/escape.ts';
import { type HttpResponse, type HttpTarget, sendRequest } from '../../../http/client.ts';
import { CALLS, type ResultOf } from '../../../services/test-api/calls.ts';
import { chunksOf } from '../../../services/test-api/seeds/parse/chunks.ts';
import { RECORDS_FILE_HINT } from '../../../services/test-api/seeds/parse/document.ts';
import { loadSeed, parseSource } from '../../../services/test-api/seeds/parse/load.ts';
import type { SeedSource } from '../../../services/test-api/seeds/source.ts';
import { UPLOADS_PATH } from '../../../services/test-api/seeds/upload-route.ts';
import type { CommandContext } from '../../framework/context.ts';
import { CommandError, type ErrorCode } from '../../framework/error.ts';
import type { CommandResult } from '../../framework/render.ts';
import { printNote, toCommandError } from '../../records/messages.ts';
import { executeCall, requestOf } from '../test-api/send-call.ts';

/** The limit of a request's body. */
const MAX_BODY_BYTES = 16 * 1024 * 1024;
const CHUNK_BYTES = 1024 * 1024;
const MEASURE_CHUNK_CHARS = 65_536;
const CHUNK_REQUEST = { method: 'PUT', timeoutMs: 60_000 };
/** Added to the call's timeout for each chunk. Sized for records with a schema, which are the slowest. */
const TIMEOUT_PER_CHUNK_MS = 10_000;

const fileError = (code: ErrorCode, message: string, hint?: string): CommandError =>
  new CommandError(code, message, { hint, outcome: 'refused' });

/**
 * The size of a string in JSON, without its quotes. Measured in chunks, because a full copy may not fit into the heap.
 */
function jsonBytesOf(text: string): number {
  let bytes = 0;
  for (let at = 0; at < text.length; at += MEASURE_CHUNK_CHARS)
    bytes += Buffer.byteLength(JSON.stringify(text.slice(at, at + MEASURE_CHUNK_CHARS))) - 2;
  return bytes;
}

function checkSize({ recordFiles: _, text, ...source }: SeedSource): void {
  if (Buffer.byteLength(JSON.stringify({ source: { ...source, text: '' } })) + jsonBytesOf(text) <= MAX_BODY_BYTES)
    return;
  const problem = `${source.name} with its schemas and pipes is larger than the 16 MiB of a call`;
  throw fileError('INVALID_INPUT', `${problem}; ${RECORDS_FILE_HINT}`);
}

/** Returns the number of chunks, or the error response for a rejected one. */
async function upload(target: HttpTarget, id: string, name: string, path: string): Promise<number | HttpResponse> {
  const fingerprint = (): string => {
    const stats = statSync(path, { throwIfNoEntry: false });
    return `${stats?.ino} ${stats?.size} ${stats?.mtimeMs}`;
  };
  const put = (position: number, body: Buffer) =>
    sendRequest(target, { ...CHUNK_REQUEST, path: `${UPLOADS_PATH}/${id}?position=${position}`, body });
  const before = fingerprint();
  const chunks = chunksOf({ path }, CHUNK_BYTES);
  const unreadable = (error: unknown) =>
    Promise.reject(fileError('FILE_ERROR', `${name} cannot be read: ${messageOf(error)}`));
  try {
    for (let chunkCount = 1, position = 0; ; chunkCount++, position += CHUNK_BYTES) {
      const body = (await chunks.next().catch(unreadable)).value ?? Buffer.alloc(0);
      if (fingerprint() !== before)
        throw fileError('FILE_ERROR', `${name} has changed while it was read`, 'Seed again when it is complete.');
      const response = await put(position, body);
      if (response.status !== 200) return response;
      if (body.length < CHUNK_BYTES) return chunkCount;
    }
  } finally {
    await chunks.return();
  }
}

/** Reads a seed with its files and uploads everything, because the broker never reads files on behalf of a caller. */
export async function sendSeed(file: string, io: CommandContext): Promise<CommandResult<ResultOf<'seed'>>> {
  const rejectFile = async (error: unknown) =>
    Promise.reject((await toCommandError(error)).with({ outcome: 'refused' }));
  const loaded = await loadSeed(file, io.cwd, checkSize).catch(rejectFile);
  checkSize(loaded);
  const { recordFiles = {}, ...texts } = loaded;
  const send = async (target: HttpTarget): Promise<HttpResponse> => {
    const ids = new Map<string, string>();
    let extraTimeoutMs = 0;
    for (const [name, { path }] of Object.entries(recordFiles)) {
      const id = randomUuid(io.random);
      const chunkCount = await upload(target, id, name, path);
      if (typeof chunkCount !== 'number') return chunkCount;
      ids.set(name, id);
      extraTimeoutMs += chunkCount * TIMEOUT_PER_CHUNK_MS;
    }
    const request = requestOf(CALLS.seed, {
      source: { ...texts, uploads: ids.size === 0 ? undefined : Object.fromEntries(ids) },
    });
    return sendRequest(target, { ...request, timeoutMs: request.timeoutMs + extraTimeoutMs });
  };
  const topics = (await parseSource(loaded).catch(rejectFile)).topics.map(({ name }) => name);
  const json = await executeCall('seed', io, send, topics);
  if (io.output === 'text') for (const warning of json.warnings ?? []) printNote(io, safeLine(warning));
  const parts = (['topic', 'schema', 'record', 'group'] as const).map((noun) => pluralize(json[`${noun}s`], noun));
  return { json, text: `seeded ${parts.join(', ')}` };
}
