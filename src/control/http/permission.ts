import { timingSafeEqual } from 'node:crypto';
import type { ControlPermission } from '../../cluster/control-permission.ts';
import { HttpError, type RequestHead } from '../../http/answer.ts';
import { KEY_HEADER } from '../remote.ts';

/** Compares in constant time. */
export function isSameSecret(given: string, secret: string): boolean {
  const [a, b] = [Buffer.from(given), Buffer.from(secret)];
  return a.length === b.length && timingSafeEqual(a, b);
}

export function hasKey({ headers }: RequestHead, key: string): boolean {
  return key !== '' && isSameSecret(String(headers[KEY_HEADER] ?? ''), key);
}

/** Throws HttpError 403 unless the caller may destroy data and disrupt clients. */
export function checkPermission({ isForAll, key }: ControlPermission, request: RequestHead, what: string): void {
  if (isForAll || hasKey(request, key)) return;
  const remedy = 'start it with --allow-control (allowControl: true in the library), or use an ephemeral one';
  throw new HttpError(
    403,
    `"${what}" can destroy data or disturb clients, and this broker has persistent data; ${remedy}`,
  );
}
