import { messageOf } from '../../../common/base/errors.ts';
import { readRequestHeader, readResponseHeader, skipTags } from '../../../common/protocol/header.ts';
import { apis } from '../../../common/protocol/messages/all.ts';
import { Reader } from '../../../common/protocol/reader.ts';
import { errorsIn, type TopicNameResolver } from '../../../common/protocol/response-errors.ts';
import { includesVersion } from '../../../common/protocol/versions.ts';
import type { WireJson, WireRequest } from '../api.ts';
import { bytesText } from './bytes-text.ts';
import { SparseReader } from './sparse-reader.ts';
import { toShortJson } from './wire-text.ts';

const API_VERSIONS = 18;
/** Larger messages would take long to decode. Records do not count. */
const MAX_DECODED_BYTES = 256 * 1024;
const PRODUCE = 0;

/** An intercepted request and, once complete, its response. */
export class TappedExchange {
  readonly name: string;
  /** The group that the request names; null when it names none. */
  readonly groupId: string | null;
  readonly #apiKey: number;
  readonly #version: number;
  readonly #sizeBytes: number;
  readonly #request: WireJson;
  readonly #topicNameOf: TopicNameResolver;

  /** Decodes a request. The frame is not kept. One that cannot be decoded is replaced by an error text. */
  constructor(frame: Buffer, topicNameOf: TopicNameResolver) {
    this.#topicNameOf = topicNameOf;
    this.#sizeBytes = frame.length;
    this.#apiKey = frame.length < 4 ? -1 : frame.readInt16BE(0);
    this.#version = this.#apiKey < 0 ? -1 : frame.readInt16BE(2);
    const api = apis.get(this.#apiKey);
    this.name = api?.request.name ?? 'Unknown';
    this.groupId = null;
    if (api === undefined) {
      this.#request = `unknown API key ${this.#apiKey}`;
    } else if (!includesVersion(api.request.knownVersions, this.#version)) {
      this.#request = `version ${this.#version} is unknown`;
    } else if (frame.length > MAX_DECODED_BYTES && this.#apiKey !== PRODUCE) {
      this.#request = 'too large to show';
    } else {
      try {
        const reader = new Reader(frame);
        readRequestHeader(reader);
        if (api.request.isFlexible(this.#version)) skipTags(reader);
        const request = api.request.decode(reader, this.#version);
        this.groupId = groupIdOf(request);
        this.#request = toShortJson(request, (bytes) => bytesText([bytes]), topicNameOf);
      } catch (error) {
        this.#request = `cannot be decoded: ${messageOf(error)}`;
      }
    }
  }

  /** Decodes the response, and returns both. The chunks are not kept. */
  complete(
    response: readonly Uint8Array[] | undefined,
    closeReason: string | undefined,
  ): Pick<WireRequest, 'name' | 'version' | 'sizeBytes' | 'errors' | 'request' | 'response'> {
    const decoded = this.#decode(response);
    return {
      name: this.name,
      version: this.#version,
      sizeBytes: this.#sizeBytes,
      errors: closeReason === undefined ? decoded.errors : [`Connection closed: ${closeReason.slice(0, 500)}`],
      request: this.#request,
      response: decoded.response,
    };
  }

  #decode(chunks: readonly Uint8Array[] | undefined): { errors: readonly string[]; response: WireJson } {
    const schema = apis.get(this.#apiKey)?.response;
    if (chunks === undefined || schema === undefined) return { errors: [], response: null };
    const reader = new SparseReader(chunks);
    if (reader.buffer.length > MAX_DECODED_BYTES) return { errors: [], response: 'too large to show' };
    // A client that asks for an unknown version of ApiVersions gets version 0.
    const isKnown = includesVersion(schema.knownVersions, this.#version);
    const version = this.#apiKey === API_VERSIONS && !isKnown ? 0 : this.#version;
    try {
      reader.int32();
      readResponseHeader(schema, version, reader);
      const response = schema.decode(reader, version);
      const describe = (bytes: Buffer): string => bytesText(reader.partsOf(bytes));
      return {
        errors: errorsIn(response, this.#topicNameOf),
        response: toShortJson(response, describe, this.#topicNameOf),
      };
    } catch (error) {
      return { errors: [], response: `cannot be decoded: ${messageOf(error)}` };
    }
  }
}

// Some clients send an empty id when they have no group.
function groupIdOf(request: object): string | null {
  return 'groupId' in request && typeof request.groupId === 'string' && request.groupId !== '' ? request.groupId : null;
}
