import type { PeerCertificate } from 'node:tls';
import { isAuthenticationFailure } from '../../client/connections/open-connection.ts';
import { causesOf } from '../../common/base/errors.ts';
import type { KafkaError } from '../../common/base/kafka-error.ts';
import { safeLine } from '../../common/base/text/escape.ts';
import { ClientError, TlsError } from '../../common/network/errors.ts';

const CONFIG_LOCATION = '-X, the profile, or the file of --command-config or OTTLA_COMMAND_CONFIG';

export const NAME_MISMATCH_HINT =
  'Connect to a name in the certificate; for a tunnel, keep that name and add --connect-to NAME:PORT=LOCAL_HOST:PORT';
const MAX_SHOWN_NAMES = 8;

/** Formats a TLS hostname mismatch: the expected host and the certificate's names. Node's error carries both. */
export function nameMismatchText(error: unknown): string {
  const { host, cert } = causesOf(error).at(-1) as { readonly host?: string; readonly cert?: PeerCertificate };
  const names = cert?.subjectaltname?.split(', ').map((name) => name.replace(/^(?:DNS|IP Address):/, '')) ?? [];
  const shown = names.length > MAX_SHOWN_NAMES ? [...names.slice(0, MAX_SHOWN_NAMES), '…'] : names;
  return safeLine(`the certificate is for ${shown.join(', ') || cert?.subject?.CN || 'no host'}, not for ${host}`);
}

/** Explains why a broker rejected a connection, and how to fix it. Undefined for a retriable error. */
export function authenticationErrorText(address: string, error: KafkaError | undefined): string | undefined {
  if (error === undefined) return undefined;
  const { message } = error;
  switch (error instanceof ClientError ? error.reason : undefined) {
    case 'needs-login':
    case 'speaks-plaintext':
      return `${message}: put that into a file and name it with --command-config or OTTLA_COMMAND_CONFIG`;
    case 'takes-no-login':
      return `${address} does not use authentication: use security.protocol=PLAINTEXT or SSL in ${CONFIG_LOCATION}`;
    case 'server-certificate-untrusted':
      return `${address} has a certificate that is not trusted: name the certificate of its authority with ssl.truststore.location in ${CONFIG_LOCATION}`;
    case 'server-certificate-of-other-host':
      return `TLS with ${address} failed: ${nameMismatchText(error)}. ${NAME_MISMATCH_HINT}`;
    case 'client-certificate-refused':
      return `${address} wants a client certificate that it trusts: name one with ssl.keystore.location in ${CONFIG_LOCATION}`;
    case 'client-certificate-suspected':
      return `${message}: check ssl.keystore.location in ${CONFIG_LOCATION}`;
    case 'no-token':
      return `${message}: check the provider's address, the client id and the secret in ${CONFIG_LOCATION}`;
    case 'token-refused':
      return `${address} rejected the bearer token (${message}): only the broker's log says why`;
  }
  if (error instanceof TlsError) {
    return `TLS with ${address} failed (${causesOf(error).at(-1)?.message}): check the ssl settings in ${CONFIG_LOCATION}`;
  }
  if (error.errorName === 'UNSUPPORTED_SASL_MECHANISM') return `${message}: set sasl.mechanism in ${CONFIG_LOCATION}`;
  if (!isAuthenticationFailure(error)) return undefined;
  return `${address} rejected the credentials (${message}): check the user and the password in ${CONFIG_LOCATION}`;
}
