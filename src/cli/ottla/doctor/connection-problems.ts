/** Explains why a broker that runs rejects the doctor's connection. */

import { causesOf } from '../../../common/base/errors.ts';
import { KafkaError } from '../../../common/base/kafka-error.ts';
import { TlsError } from '../../../common/network/errors.ts';

const COMMAND_CONFIG_HINT = 'into a file and name it with --command-config';

/**
 * The doctor's rule names for the reasons why no broker responds at an address. `login` means SASL authentication,
 * `silent-port` a port that accepts connections but sends nothing, and `no-answer` any other missing response.
 */
export type ConnectionRule =
  | keyof ReturnType<typeof messagesFor>
  | 'wrong-address'
  | 'unknown-host'
  | 'nothing-listens'
  | 'http-port'
  | 'silent-port'
  | 'no-answer';

/** The result of probing a port. */
interface PortProbe {
  readonly isTls: boolean;
  readonly isPlaintext: boolean;
  /** True when the broker has answered ApiVersions and then closed the connection. */
  readonly requiresSasl: boolean;
}

function messagesFor(address: string, protocol: string, codes: string) {
  const certificate = `The certificate of ${address}`;
  return {
    'certificate-expired': `${certificate} ${codes.includes('EXPIRED') ? 'has expired' : 'is not valid yet'}. The broker needs a new one, unless the clock of this machine is wrong.`,
    'certificate-untrusted': `${certificate} is not signed by a CA that this client trusts. Set ssl.truststore.location to a file with the certificate of the broker's CA.`,
    'certificate-of-other-host': `${certificate} is for other host names. Use one of them in --bootstrap-server, or give the broker a certificate with this name.`,
    'client-certificate': `${address} requires a trusted client certificate, and got none, an expired one, or one from another CA. Set ssl.keystore.location.`,
    'tls-failed': `The TLS handshake with ${address} failed. Compare ssl.enabled.protocols and ssl.cipher.suites of client and broker; the broker may also require a client certificate.`,
    'needless-login': `${address} does not use authentication, but the settings have SASL. Remove SASL from security.protocol.`,
    'wrong-mechanism': `${address} does not accept this SASL mechanism. Set sasl.mechanism to one that the broker has enabled.`,
    'wrong-password': `${address} has rejected the credentials: the user name, the password or the token in sasl.jaas.config is wrong.`,
    'tls-port': `${address} speaks TLS. Put security.protocol=SSL (or SASL_SSL) ${COMMAND_CONFIG_HINT}.`,
    'needless-tls': `${address} does not speak TLS, but the settings ask for it. Set security.protocol=${protocol.replace('SSL', 'PLAINTEXT')}.`,
    'missing-login': `${address} requires authentication. Put security.protocol=SASL_${protocol}, sasl.mechanism and sasl.jaas.config ${COMMAND_CONFIG_HINT}.`,
  };
}

/** The rule and message for a failed TLS handshake or authentication, or for a security protocol mismatch. */
export function connectionProblemOf(address: string, error: unknown, protocol: string, port: PortProbe) {
  const causes = causesOf(error);
  const codes = causes.map((cause) => (cause as NodeJS.ErrnoException).code ?? '').join(' ');
  const hasName = (name: string) => causes.some((cause) => cause instanceof KafkaError && cause.errorName === name);
  const isHandshake = causes.some((cause) => cause instanceof TlsError);
  const messages = messagesFor(address, protocol, codes);
  const problem = (rule: keyof typeof messages) => ({ rule, sentence: messages[rule] });
  if (/CERT_HAS_EXPIRED|CERT_NOT_YET_VALID/.test(codes)) return problem('certificate-expired');
  if (/SELF_SIGNED|UNABLE_TO_(?:GET_ISSUER|VERIFY)|CERT_SIGNATURE_FAILURE/.test(codes))
    return problem('certificate-untrusted');
  if (codes.includes('ALTNAME_INVALID')) return problem('certificate-of-other-host');
  if (/ALERT_\w*(?:CERTIFICATE|UNKNOWN_CA)/.test(codes)) return problem('client-certificate');
  if (isHandshake && !port.isPlaintext) return problem('tls-failed');
  if (hasName('ILLEGAL_SASL_STATE')) return problem('needless-login');
  if (hasName('UNSUPPORTED_SASL_MECHANISM')) return problem('wrong-mechanism');
  if (hasName('SASL_AUTHENTICATION_FAILED') && !isHandshake) return problem('wrong-password');
  if (port.isTls && !protocol.endsWith('SSL')) return problem('tls-port');
  if (port.isPlaintext && protocol.endsWith('SSL')) return problem('needless-tls');
  if (port.requiresSasl && !protocol.startsWith('SASL')) return problem('missing-login');
  // With TLS 1.3 the broker checks the client's certificate after the handshake, and may only close the connection.
  return port.isTls && !port.requiresSasl && protocol === 'SSL' ? problem('client-certificate') : undefined;
}
