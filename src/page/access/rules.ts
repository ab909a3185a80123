/** The one place that says who may use which address of the broker's HTTP side when the broker has an authorizer. */
import { commandLine, type Terminal } from '../../doctor/words.ts';
import { CLUSTER_NAME } from '../../protocol/acls.ts';
import { type Authorizer, operationBit } from '../../security/acls/authorizer.ts';
import { type KafkaPrincipal, principalText } from '../../security/principal.ts';
import type { RequestHead } from '../http/security.ts';

/** The parts of the HTTP side. Every address that is not named here belongs to the page, which has the strictest rule. */
export type Area = 'health' | 'metrics' | 'registry' | 'page';

const SCHEMAS_TOPIC = '_schemas';
/** The first parts of the registry's addresses. */
const REGISTRY_PATH =
  /^\/(?:subjects|schemas|config|mode|compatibility|contexts|associations|exporters|v1\/metadata)(?:\/|$)/;
/** These POST requests only find and compare schemas. */
const READING_POST = /^\/(?:subjects\/[^/]+\/?$|compatibility\/)/;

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

/** Returns the reason why a user may not send a request, with the remedy; undefined when it is allowed. */
export function denialOf(
  request: RequestHead,
  { principal, address }: Caller,
  authorizer: Authorizer,
  terminal: Terminal,
): string | undefined {
  if (authorizer.isSuperUser(principal)) return undefined;
  const user = principalText(principal);
  const permissions = authorizer.permissionsOf(principal, address);
  const remedy = (...words: string[]): string =>
    `An administrator allows it with: ${commandLine(terminal, 'acls', '--add', '--allow-principal', user, ...words)}`;
  switch (areaOf(request)) {
    case 'health':
      return undefined;
    case 'metrics':
      if (permissions.on('CLUSTER', CLUSTER_NAME) & operationBit('DESCRIBE')) return undefined;
      return `${user} may not read the metrics: that needs DESCRIBE on the cluster. ${remedy('--operation', 'Describe', '--cluster')}`;
    case 'registry': {
      // The answer to a change can quote stored schemas, so a change needs READ, too.
      const isChange = isSchemaChange(request);
      const needed = operationBit('READ') | (isChange ? operationBit('WRITE') : 0);
      if ((permissions.on('TOPIC', SCHEMAS_TOPIC) & needed) === needed) return undefined;
      const what = isChange ? 'change schemas: that needs READ and WRITE' : 'read schemas: that needs READ';
      const operations = ['--operation', 'Read', ...(isChange ? ['--operation', 'Write'] : [])];
      return `${user} may not ${what} on the topic ${SCHEMAS_TOPIC}. ${remedy(...operations, '--topic', SCHEMAS_TOPIC)}`;
    }
    case 'page':
      return `${user} may not use the page. It shows all topics, records and clients, so it is only for the users in super.users. Open it as one of them (a private window of the browser asks again), or see your own part of the cluster with: ${commandLine(terminal, 'ui')}`;
  }
}
