/** A `ClientTls` learns from a failed handshake that a server needs SHA-1. This file does not load node:tls. */

/** Node.js has no code for this error of OpenSSL. */
export function isWeakDigestError(error: unknown): boolean {
  const { message, cause } = Object(error) as Partial<Error>;
  return message === 'CA signature digest algorithm too weak' || (cause !== undefined && isWeakDigestError(cause));
}

/** Connects once more after that error. The failed connection has sent no data. */
export function withSha1Retry<T>(connect: () => Promise<T>): Promise<T> {
  return connect().catch((error: unknown) => (isWeakDigestError(error) ? connect() : Promise.reject(error)));
}
