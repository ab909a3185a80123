/** The rules of delegation tokens (KIP-48, KIP-373). */

import { createHmac } from 'node:crypto';

/**
 * The secret of a token. It is never stored: every node computes it from `delegation.token.secret.key`. In Base64 it is the
 * password of the SCRAM login with the token.
 */
export function tokenHmac(secretKey: string, tokenId: string): Buffer {
  return createHmac('sha512', secretKey).update(tokenId).digest();
}
