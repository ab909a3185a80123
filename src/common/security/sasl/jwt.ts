import { type JsonObject, parseObject } from '../../base/json-object.ts';

/** A JSON Web Token (RFC 7519) whose signature is not checked yet. */
export interface Jwt {
  readonly header: JsonObject;
  readonly claims: JsonObject;
  /** The first two parts, as they were sent. */
  readonly signedText: string;
  readonly signature: Buffer;
}

/** A principal must fit into the strings of Kafka's protocol. */
const MAX_NAME_LENGTH = 8192;

/** Splits a token into its parts; undefined when it is no JWT. */
export function parseJwt(token: string): Jwt | undefined {
  const parts = token.split('.', 4);
  if (parts.length !== 3) return undefined;
  const [header, claims] = parts.slice(0, 2).map((part) => parseObject(Buffer.from(part, 'base64url').toString()));
  if (header === undefined || claims === undefined) return undefined;
  return { header, claims, signedText: `${parts[0]}.${parts[1]}`, signature: Buffer.from(parts[2] ?? '', 'base64url') };
}

/** True when a claim can be the name of a user. */
export function isUserName(claim: unknown): claim is string {
  return typeof claim === 'string' && claim.trim() !== '' && claim.length <= MAX_NAME_LENGTH;
}
