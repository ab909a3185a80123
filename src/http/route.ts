import type { IncomingHttpHeaders } from 'node:http';
import { KafkaError } from '../common/base/kafka-error.ts';
import type { Permissions } from '../common/security/acls/authorizer.ts';

export interface RequestHead {
  readonly method: string;
  /** The path without the query, still encoded. */
  readonly path: string;
  readonly headers: IncomingHttpHeaders;
}

/** True for paths below `/_/`. They are not a stable API, and even cross-site GET requests are rejected. */
export function isPrivatePath(path: string): boolean {
  return path.startsWith('/_/');
}

/** The base path of the test API. */
export const TEST_API_PATH = '/ottla/v1';

/** True for test API paths. Even cross-site GET requests are rejected. */
export function isTestApiPath(path: string): boolean {
  return path === TEST_API_PATH || path.startsWith(`${TEST_API_PATH}/`);
}

/** A request that passed the checks. */
export type CheckedRequest = Omit<RouteRequest, 'params'>;

/** A request to a route. */
export interface RouteRequest extends RequestHead {
  /** The path parameters, decoded. */
  readonly params: Readonly<Record<string, string>>;
  readonly query: URLSearchParams;
  /** The permissions of the user; undefined for one who may do everything. */
  readonly permissions: Permissions | undefined;
  /** Reads the whole body. Throws {@link HttpError} when it is too large. */
  body(): Promise<Buffer>;
  /** Reads the body as JSON. Throws {@link HttpError} when it is not a JSON object. */
  json(): Promise<Readonly<Record<string, unknown>>>;
  /** Calls `run` once when the connection is closed or the response is complete. */
  onClose(run: () => void): void;
}

/** Sends server-sent events to one browser tab. */
export interface EventStream {
  /**
   * Sends an event. Drops it and returns false when the browser is too far behind, which bounds memory.
   * @param json the JSON text of `data`, if the caller has it
   */
  send(event: string, data: unknown, json?: string): boolean;
  readonly isClosed: boolean;
  onClose(run: () => void): void;
  /** Ends the stream. Browsers then connect again, unless the last event told them not to. */
  end(): void;
}

/** A streamed file download. */
export interface Download {
  /** Resolves when the socket has drained; false when the browser has disconnected. */
  write(text: string): Promise<boolean>;
}

/** A handler's result. When `jsonChunks` fails, `errorTrailer` is sent and the connection is closed mid-response. */
export type HttpResult =
  | { readonly json: unknown; readonly status?: number }
  | {
      readonly content: string | Buffer;
      readonly contentType: string;
      readonly status?: number;
      readonly headers?: Readonly<Record<string, string>>;
    }
  | { readonly jsonChunks: AsyncIterable<string>; readonly errorTrailer: (error: unknown) => string }
  | { readonly events: (stream: EventStream) => void | Promise<void> }
  | { readonly fileName: string; readonly contentType: string; readonly write: (file: Download) => Promise<void> };

export interface Route {
  readonly method: 'GET' | 'POST' | 'PUT' | 'DELETE';
  /** The path; a segment that begins with a colon is a parameter: `/_/topics/:topic`. */
  readonly path: string;
  readonly handle: (request: RouteRequest) => HttpResult | Promise<HttpResult>;
}

/** The header that tells ottla's tools the kind of a rejection with the status 403. */
export const REJECTION_HEADER = 'x-ottla-refusal';
export type HttpRejectionKind = 'restricted' | 'not-super-user' | 'missing-permission';

/** An error that is sent as the response, with its status and message. */
export class HttpError extends Error {
  readonly status: number;
  readonly headers: Readonly<Record<string, string>>;

  constructor(status: number, message: string, headers: Readonly<Record<string, string>> = {}) {
    super(message);
    this.status = status;
    this.headers = headers;
  }
}

/** The status for an error that a client can understand; undefined for an unexpected one. The registry's errors have one, too. */
export function statusOf(error: unknown): number | undefined {
  if (!(error instanceof Error)) return undefined;
  if ('status' in error && typeof error.status === 'number') return error.status;
  return error instanceof KafkaError ? 422 : undefined;
}
