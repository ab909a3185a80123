/** The client id of the calls for tests. */
export const CONTROL_CLIENT_ID = 'ottla-test-suite';

/** A config that is only described when it is asked for by name. It tells a tool that HTTP does no harm at this broker's port. */
export const HTTP_SIGN = 'ottla.serves.http';

const OWN_CLIENT_ID =
  /^(?:broker-\d+-|ottla-(?:test-suite|page|ui|schema-registry|doctor|cluster|ready|topics|groups)$)/;

/** True for the client id of a node, or of a part of ottla that watches or controls a broker. */
export function isOwnClientId(clientId: string): boolean {
  return OWN_CLIENT_ID.test(clientId);
}

/** The client id with which the page reads. */
export const PAGE_CLIENT_ID = 'ottla-page';

/** True for a client that sets the offsets of groups and never reads for them: a part of ottla, or Kafka's admin client by its default id. */
export function isOffsetTool(clientId: string): boolean {
  return isOwnClientId(clientId) || clientId.startsWith('adminclient-');
}
