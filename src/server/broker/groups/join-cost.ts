/**
 * The expected duration of a heartbeat in ms. A join can compute an assignment, so a burst of joins must be interleaved
 * with other work.
 */
export function estimateHeartbeatProcessingMs(
  _services: unknown,
  { memberEpoch }: { readonly memberEpoch: number },
): number {
  return memberEpoch === 0 ? 1 : 0;
}
