/** Requests to an identity provider, for its keys and for tokens. The address is an http, https or file URL. */

import type { IncomingMessage } from 'node:http';
import { fileURLToPath } from 'node:url';
import type { Clock } from '../../base/clock.ts';
import { messageOf } from '../../base/errors.ts';
import { configError } from '../../base/kafka-error.ts';
import { readTextFile } from '../../base/text/decode.ts';
import { connectError, TRY_ALL_ADDRESSES } from '../addresses.ts';

const MAX_RESPONSE_BYTES = 1024 * 1024;

export interface ProviderRequest {
  readonly url: URL;
  /** The form of a POST request, with its header Authorization. */
  readonly post?: { readonly form: string; readonly authorization: string };
  readonly timeoutMs: number;
  /** The initial backoff. It doubles, and retries end before the total backoff exceeds `maxBackoffMs`. */
  readonly backoffMs: number;
  readonly maxBackoffMs: number;
  readonly clock: Clock;
  readonly signal: AbortSignal;
}

class NonRetriableError extends Error {}

/** Reads the URL in a config. Throws KafkaError INVALID_CONFIG. */
export function providerUrl(name: string, text: string): URL {
  if (/^(?:https?|file):/i.test(text) && URL.canParse(text)) return new URL(text);
  throw configError(`${name} must be a URL that begins with https:, http: or file:`, name);
}

/** Returns the response body. Rejects with an Error that names the URL, without its password and its query. */
export async function fetchFromProvider(request: ProviderRequest): Promise<string> {
  const { url, clock, signal, maxBackoffMs } = request;
  if (url.protocol === 'file:')
    return readTextFile(fileURLToPath(url), { maxBytes: MAX_RESPONSE_BYTES, rejectsPipes: true });
  for (let backoffMs = Math.max(1, request.backoffMs), totalBackoffMs = 0; ; backoffMs *= 2) {
    try {
      return await fetchOnce(request);
    } catch (error) {
      totalBackoffMs += backoffMs;
      if (error instanceof NonRetriableError || signal.aborted || totalBackoffMs > maxBackoffMs) {
        throw new Error(`${url.origin}${url.pathname}: ${messageOf(connectError(error))}`);
      }
    }
    await sleep(backoffMs, clock, signal);
  }
}

function sleep(delayMs: number, clock: Clock, signal: AbortSignal): Promise<void> {
  return new Promise((resolve) => {
    const end = (): void => {
      timer.cancel();
      signal.removeEventListener('abort', end);
      resolve();
    };
    const timer = clock.schedule(delayMs, end);
    signal.addEventListener('abort', end);
  });
}

async function fetchOnce({ url, post, timeoutMs, clock, signal }: ProviderRequest): Promise<string> {
  const { request } = url.protocol === 'https:' ? await import('node:https') : await import('node:http');
  const headers = post && { authorization: post.authorization, 'content-type': 'application/x-www-form-urlencoded' };
  const httpRequest = request(url, {
    method: post === undefined ? 'GET' : 'POST',
    headers: { accept: 'application/json', ...headers },
    ...TRY_ALL_ADDRESSES,
    agent: false,
    signal,
  });
  const timer = clock.schedule(timeoutMs, () => httpRequest.destroy(new Error(`no answer within ${timeoutMs} ms`)));
  try {
    const response = await new Promise<IncomingMessage>((resolve, reject) => {
      httpRequest.on('error', reject).on('response', resolve).end(post?.form);
    });
    const { statusCode = 0 } = response;
    const isRetriable = statusCode >= 500 || statusCode === 408 || statusCode === 429;
    if (statusCode >= 300)
      throw new (isRetriable ? Error : NonRetriableError)(`the answer has the status ${statusCode}`);
    const chunks: Buffer[] = [];
    let sizeBytes = 0;
    for await (const chunk of response) {
      sizeBytes += chunk.length;
      if (sizeBytes > MAX_RESPONSE_BYTES)
        throw new NonRetriableError(`the answer has more than ${MAX_RESPONSE_BYTES} bytes`);
      chunks.push(chunk);
    }
    return Buffer.concat(chunks).toString();
  } finally {
    timer.cancel();
    httpRequest.destroy();
  }
}
