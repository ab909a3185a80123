import type { KafkaError } from '../../../base/kafka-error.ts';
import { isAuthenticationFailure } from '../../../client/connections/open-connection.ts';

const FILE = 'the file of --command-config or OTTLA_COMMAND_CONFIG';

/** Sentences by a part of the error's text, with the texts of its causes. The first that fits is used. */
const SENTENCES: readonly (readonly [RegExp, string])[] = [
  [
    /PKIX path building failed/,
    `has a certificate that is not trusted: name the certificate of its authority with ssl.truststore.location in ${FILE}`,
  ],
  [
    /ERR_TLS_CERT_ALTNAME_INVALID|altnames|No name matching|No subject alternative/,
    'has a certificate for another host name: use the name that is in the certificate',
  ],
  [
    /alert.(?:certificate.required|bad.certificate|unknown.ca|certificate.unknown)/i,
    `wants a client certificate that it trusts: name one with ssl.keystore.location in ${FILE}`,
  ],
  [
    /not valid given the current SASL state|enabled mechanisms are \[\]/,
    `takes no login: use security.protocol=PLAINTEXT or SSL in ${FILE}`,
  ],
];

function textsOf(error: unknown): string[] {
  return error instanceof Error ? [error.message, ...textsOf(error.cause)] : [];
}

/** Tells a person why a broker has refused a connection, and what to do. Undefined for an error that a retry may mend. */
export function failedLoginText(address: string, error: KafkaError | undefined): string | undefined {
  if (error === undefined) return undefined;
  if (/ requires a login | does not use TLS/.test(error.message)) {
    return `${error.message}: put that into a file and name it with --command-config or OTTLA_COMMAND_CONFIG`;
  }
  if (error.message.includes('may not trust the certificate')) {
    return `${error.message}: check ssl.keystore.location in ${FILE}`;
  }
  if (!isAuthenticationFailure(error)) return undefined;
  const texts = textsOf(error);
  const sentence = SENTENCES.find(([pattern]) => texts.some((text) => pattern.test(text)))?.[1];
  if (sentence !== undefined) return `${address} ${sentence}`;
  if (error.errorName === 'UNSUPPORTED_SASL_MECHANISM') return `${error.message}: set sasl.mechanism in ${FILE}`;
  if (/^SSL handshake failed|post-handshake/.test(error.message)) {
    return `TLS with ${address} failed (${texts.at(-1)}): check the ssl settings in ${FILE}`;
  }
  if (error.message.includes('sasl.oauthbearer.token.endpoint.url gives no')) {
    return `${error.message}: check the provider's address, the client id and the secret in ${FILE}`;
  }
  if (/"status":"(?:invalid_token|insufficient_scope)"/.test(error.message)) {
    return `${address} refused the bearer token (${error.message}): only the broker's log says why`;
  }
  return `${address} refused the login (${error.message}): check the user and the password in ${FILE}`;
}
