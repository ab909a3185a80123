/** The client ids of ottla's own clients, and the classification of all client ids. */

/** The client id of the test API. */
export const TEST_API_CLIENT_ID = 'ottla-test-suite';

/** The client id with which the web UI consumes. */
export const WEB_UI_CLIENT_ID = 'ottla-page';

/** These two are also sent as software names, by which the clients are recognized when the user has set `client.id`. */
export const DOCTOR_CLIENT_ID = 'ottla-doctor';
export const REGISTRY_CLIENT_ID = 'ottla-schema-registry';

/**
 * Marks a connection that only finds out the protocol of a port: as its client id, or as its ALPN protocol in TLS. A broker responds as to
 * any client, but does not report the wrong protocol.
 */
export const PROBE_ID = 'ottla-probe';

/** The User-Agent of ottla's HTTP requests to a broker. They cannot know beforehand whether the broker serves HTTP. */
export const USER_AGENT = 'ottla';

/**
 * A config that DescribeConfigs returns only when it is requested by name. It tells a tool that it is safe to send HTTP
 * to this broker's port.
 */
export const SERVES_HTTP_CONFIG = 'ottla.serves.http';

/**
 * - `internal`: a node, or a part of ottla that monitors or controls a broker.
 * - `ottla-command`: any other command of ottla, such as `ottla consume`.
 * - `admin-tool`: Kafka's admin client with its default id, or another vendor's command line.
 */
export type ClientCategory = 'internal' | 'ottla-command' | 'admin-tool' | 'application';

const INTERNAL =
  /^(?:broker-\d+-|ottla-(?:test-suite|page|ui|schema-registry|doctor|cluster|ready|probe|topics|groups)$)/;
/** The default ids of the other commands that read schemas. */
const SCHEMA_COMMAND = /^ottla-(?:consume|produce|schemas)$/;
const ADMIN_TOOL = /^(?:adminclient-|rpk|kaf$|kafkactl|kcl$)/;

export function classifyClient(clientId: string): ClientCategory {
  if (INTERNAL.test(clientId)) return 'internal';
  if (clientId === 'ottla' || clientId.startsWith('ottla-')) return 'ottla-command';
  return ADMIN_TOOL.test(clientId) ? 'admin-tool' : 'application';
}

/** True for any client that is part of ottla. */
export function isOttlaClient(clientId: string): boolean {
  const kind = classifyClient(clientId);
  return kind === 'internal' || kind === 'ottla-command';
}

/** Gives a part of ottla its own client id, unless the user has set one. Quotas and the routing of some services depend on that. */
export function withClientId(settings: Map<string, string>, clientId: string): Map<string, string> {
  const configured = settings.get('client.id') ?? clientId;
  return INTERNAL.test(configured) || SCHEMA_COMMAND.test(configured) ? settings.set('client.id', clientId) : settings;
}

/** True for a client that sets the offsets of groups and never consumes for them. */
export function isOffsetTool(clientId: string): boolean {
  const kind = classifyClient(clientId);
  return kind === 'internal' || kind === 'admin-tool';
}
