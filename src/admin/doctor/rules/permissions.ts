/** Suggests the ACL that lets a rejected client work. It is often not the one for the rejected request. */
import { classifyClient } from '../../../common/base/client-ids.ts';
import type { ClientProblem, DeniedPermission } from '../../../server/broker/broker-view.ts';
import { type CommandPrefix, commandLine } from '../../inspect/format.ts';

const RESOURCE_OPTIONS: Readonly<Record<string, string>> = {
  TOPIC: '--topic',
  GROUP: '--group',
  TRANSACTIONAL_ID: '--transactional-id',
  DELEGATION_TOKEN: '--delegation-token',
  USER: '--user-principal',
};
/** The requests with which producers and consumers start. They need only Describe, which Read and Write include. */
const INITIAL_REQUESTS = ['Metadata', 'FindCoordinator', 'ListOffsets', 'OffsetFetch'];
const PRODUCER_REQUESTS = ['Produce', 'InitProducerId'];
const CONSUMER_REQUESTS = ['Fetch', 'ListOffsets', 'OffsetFetch'];
/** The name under which a broker records a rejected read from the schema registry. */
export const SCHEMA_LOOKUP = 'a lookup of schemas';
/** The first request of a serializer only reads. */
export const SERIALIZER_HINT = 'A serializer that registers its schema also needs WRITE: add --operation Write.';
/** These tools choose another group at each start. */
const RANDOM_GROUP = /^(console-consumer-|perf-consumer-)\d+$/;

/**
 * The ACL operation that the client needs, inferred from its rejected request; undefined when producers and consumers
 * both send it.
 */
function requiredOperation({ subject: { request = '', denied } }: ClientProblem): 'READ' | 'WRITE' | undefined {
  if (denied?.resourceType === 'TRANSACTIONAL_ID' || PRODUCER_REQUESTS.includes(request)) return 'WRITE';
  return denied?.resourceType === 'GROUP' || CONSUMER_REQUESTS.includes(request) ? 'READ' : undefined;
}

/**
 * The ACL for an authorization failure, with a hint that explains it; undefined when another failure has the same fix.
 */
export function aclFor(problem: ClientProblem, denied: DeniedPermission, all: readonly ClientProblem[]) {
  const { clientId, subject } = problem;
  const clientProblems = all.filter(
    (it) => it.clientId === clientId && it.subject.denied?.principal === denied.principal,
  );
  if (denied.operation === 'IDEMPOTENT_WRITE') {
    if (clientProblems.some((it) => it.subject.denied?.resourceType === 'TOPIC')) return undefined;
    const acl: DeniedPermission = { ...denied, operation: 'WRITE', resourceType: 'TOPIC', name: 'NAME' };
    return { acl, hint: 'A producer needs only Write on its topic; replace NAME with the topic.' };
  }
  if (subject.request === SCHEMA_LOOKUP) return { acl: denied, hint: SERIALIZER_HINT };
  const isInitialRequest = denied.operation === 'DESCRIBE' && INITIAL_REQUESTS.includes(subject.request ?? '');
  if (!isInitialRequest || classifyClient(clientId) === 'admin-tool') return { acl: denied };
  const [only, other] = new Set(clientProblems.flatMap((it) => requiredOperation(it) ?? []));
  const operation = requiredOperation(problem) ?? (other === undefined ? only : undefined);
  const hint =
    operation === undefined
      ? 'The command is for a producer; a consumer needs Read instead of Write.'
      : `A ${operation === 'READ' ? 'consumer needs Read' : 'producer needs Write'}, which includes Describe.`;
  return { acl: { ...denied, operation: operation ?? 'WRITE' }, hint };
}

export function grantCommand({ principal, operation, resourceType, name }: DeniedPermission, prefix: CommandPrefix) {
  // The client chooses the name. With `*` or a list of topics, the command would grant more than one resource.
  if (name === '' || name.includes('*') || (resourceType === 'TOPIC' && /[,\s]/.test(name))) return null;
  const option = RESOURCE_OPTIONS[resourceType];
  const pattern = resourceType === 'GROUP' ? name.replace(RANDOM_GROUP, '$1*') : name;
  const operationName = operation.toLowerCase().replaceAll(/(?:^|_)(.)/g, (_, letter: string) => letter.toUpperCase());
  const resource = option === undefined ? ['--cluster'] : [option, pattern];
  return commandLine(prefix, 'acls create', '--allow-principal', principal, '--operation', operationName, ...resource);
}
