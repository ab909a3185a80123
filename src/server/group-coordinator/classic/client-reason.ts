/** The longest reason that KIP-800 allows; the rest is cut off. */
const MAX_REASON_LENGTH = 255;

/** The reason that a client gave for joining or leaving, escaped so that it fits on one log line. */
export function clientReason(reason: string | null | undefined): string {
  return reason
    ? `client reason: ${JSON.stringify(reason.slice(0, MAX_REASON_LENGTH))}`
    : 'client reason: not provided';
}
