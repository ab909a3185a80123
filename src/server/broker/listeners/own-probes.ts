/**
 * Recognizes the connections with which ottla's tools detect the protocol of a port. That changes only what is
 * reported, never what is allowed.
 */
import { PROBE_ID, USER_AGENT } from '../../../common/base/client-ids.ts';

/** Both an ALPN protocol and a client id are length-prefixed. */
const PROBE_SIGNATURES = [`${String.fromCharCode(PROBE_ID.length)}${PROBE_ID}`, `\r\nUser-Agent: ${USER_AGENT}\r\n`];

/** @param firstBytes a TLS ClientHello, a Kafka request or an HTTP request */
export function isProbeStart(firstBytes: Buffer): boolean {
  return PROBE_SIGNATURES.some((signature) => firstBytes.includes(signature));
}
