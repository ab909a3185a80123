import { hostname, networkInterfaces } from 'node:os';
import { attempt } from '../base/errors.ts';

/** True for a name or an address of this machine. Makes no DNS lookup, which may be slow. */
export function isThisMachine(host: string): boolean {
  if (/^(?:localhost(?:\.localdomain)?|127\.[\d.]+|::1?|0\.0\.0\.0|)$/.test(host)) return true;
  const localName = hostname().toLowerCase();
  if ([localName, localName.split('.')[0], `${localName}.local`].includes(host)) return true;
  return Object.values(attempt(networkInterfaces) ?? {}).some((all = []) =>
    all.some(({ address }) => address === host),
  );
}
