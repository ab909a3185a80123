import { timingSafeEqual } from 'node:crypto';
import { HttpError, type RequestHead } from '../../../http/route.ts';
import type { TestApiPermission } from '../../../local/cluster/test-api-permission.ts';
import { LAUNCHER_KEY_HEADER } from '../remote.ts';

/** Compares in constant time. */
export function isSameSecret(candidate: string, secret: string): boolean {
  const [a, b] = [Buffer.from(candidate), Buffer.from(secret)];
  return a.length === b.length && timingSafeEqual(a, b);
}

export function hasLauncherKey({ headers }: RequestHead, key: string): boolean {
  return key !== '' && isSameSecret(String(headers[LAUNCHER_KEY_HEADER] ?? ''), key);
}

/** Throws HttpError 403 unless the caller may destroy data and disrupt clients. */
export function checkPermission({ isForAll, key }: TestApiPermission, request: RequestHead, callName: string): void {
  if (isForAll || hasLauncherKey(request, key)) return;
  const hint = 'start it with --allow-control (allowControl: true in the library), or use an ephemeral one';
  throw new HttpError(
    403,
    `"${callName}" can destroy data or disturb clients, and this broker has persistent data; ${hint}`,
  );
}
