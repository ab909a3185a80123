/** The one place that says who may use which address of the broker's HTTP side when the broker has an authorizer. */

import { SCHEMAS_TOPIC } from '../base/internal-topics.ts';
import type { Denied } from '../broker/listeners/client-problems.ts';
import { SCHEMA_LOOKUP, SERIALIZER_ADVICE } from '../doctor/rules/permissions.ts';
import { commandLine, type Terminal } from '../doctor/words.ts';
import type { RequestHead } from '../http/cross-site.ts';
import { CLUSTER_NAME, type Operation, type ResourceType } from '../protocol/acls.ts';
import { type Authorizer, operationBit } from '../security/acls/authorizer.ts';
import { type KafkaPrincipal, principalText } from '../security/principal.ts';

/** The parts of the HTTP side. Every address that is not named here belongs to the page, which has the strictest rule. */
export type Area = 'health' | 'metrics' | 'registry' | 'page';

/** The first parts of the registry's addresses. */
const REGISTRY_PATH =
  /^\/(?:subjects|schemas|config|mode|compatibility|contexts|associations|exporters|dek-registry|v1\/metadata)(?:\/|$)/;
/** These POST requests only find and compare schemas. */
const READING_POST = /^(?:\/contexts\/[^/]+)?\/(?:subjects\/[^/]+\/?$|compatibility\/)/;

export function areaOf({ path, headers }: Pick<RequestHead, 'path' | 'headers'>): Area {
  if (path === '/healthz' || path === '/readyz') return 'health';
  if (path === '/metrics') return 'metrics';
  // Clients of schema registries ask for `/` to see if somebody is there.
  const isRegistryRoot = path === '/' && /schemaregistry|^application\/json/.test(headers.accept ?? '');
  return isRegistryRoot || REGISTRY_PATH.test(path) ? 'registry' : 'page';
}

/** True for a request to the registry that is not known to only read. */
export function isSchemaChange({ method, path }: Pick<RequestHead, 'method' | 'path'>): boolean {
  return method !== 'GET' && method !== 'HEAD' && !(method === 'POST' && READING_POST.test(path));
}

/** A user, and the IP address that the request comes from. */
export interface Caller {
  readonly principal: KafkaPrincipal;
  readonly address: string;
}

/** The refusal of a request. */
export interface Denial {
  /** The reason with its remedy, for the client. */
  readonly text: string;
  /** The name of the request, for the log. */
  readonly request: string;
  /** The permissions that would allow the request. No permission opens the page. */
  readonly missing: readonly Denied[];
}

/** Returns undefined when a user, who is no super user, may send a request. */
export function denialOf(
  request: RequestHead,
  { principal, address }: Caller,
  authorizer: Authorizer,
  terminal: Terminal,
): Denial | undefined {
  const user = principalText(principal);
  const permissions = authorizer.permissionsOf(principal, address);
  const missingOn = (resourceType: ResourceType, name: string, operations: readonly Operation[]): Denied[] =>
    operations
      .filter((operation) => (permissions.on(resourceType, name) & operationBit(operation)) === 0)
      .map((operation) => ({ principal: user, operation, resourceType, name }));
  const remedy = (...words: string[]): string =>
    `An administrator allows it with: ${commandLine(terminal, 'acls', '--add', '--allow-principal', user, ...words)}`;
  switch (areaOf(request)) {
    case 'health':
      return undefined;
    case 'metrics': {
      const missing = missingOn('CLUSTER', CLUSTER_NAME, ['DESCRIBE']);
      const text = `${user} may not read the metrics: that needs DESCRIBE on the cluster. ${remedy('--operation', 'Describe', '--cluster')}`;
      return missing.length === 0 ? undefined : { text, request: '/metrics', missing };
    }
    case 'registry': {
      // The answer to a change can quote stored schemas, so a change needs READ, too.
      const isChange = isSchemaChange(request);
      const missing = missingOn('TOPIC', SCHEMAS_TOPIC, isChange ? ['READ', 'WRITE'] : ['READ']);
      if (missing.length === 0) return undefined;
      const text = isChange
        ? `${user} may not change schemas: that needs READ and WRITE on the topic ${SCHEMAS_TOPIC}. ${remedy('--operation', 'Read', '--operation', 'Write', '--topic', SCHEMAS_TOPIC)}`
        : `${user} may not read schemas: that needs READ on the topic ${SCHEMAS_TOPIC}. ${SERIALIZER_ADVICE} ${remedy('--operation', 'Read', '--topic', SCHEMAS_TOPIC)}`;
      return { text, request: isChange ? 'a change of schemas' : SCHEMA_LOOKUP, missing };
    }
    case 'page': {
      // The file of the terminal is that of a super user.
      const options = terminal.options?.length ? ['--command-config', 'YOUR.properties'] : [];
      const text = `${user} may not use the page. It shows all topics, records and clients, so it is only for the users in super.users. Open it as one of them (a private window of the browser asks again), or see your own part of the cluster, with the settings of your own Kafka clients: ${commandLine({ ...terminal, options }, 'ui')}`;
      return { text, request: 'the page', missing: [] };
    }
  }
}
