const OTHERS = /^(?:ApiVersions|Sasl\w+|Metadata|Fetch|OffsetFetch|OffsetForLeaderEpoch|FindCoordinator)$/;

/** True for an API that only reads. It goes by Kafka's names, and so does not depend on the list in the client. */
export function isReadOnlyApi(name: string): boolean {
  return /^List|Describe(?![a-z])/.test(name) || OTHERS.test(name);
}
