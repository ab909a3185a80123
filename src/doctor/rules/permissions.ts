/** Suggests the ACL that lets a rejected client work. It is often not the one for the rejected request. */
import { classifyClient } from '../../base/own-clients.ts';
import type { ClientProblem, Denied } from '../../broker/broker-view.ts';
import { type CommandPrefix, commandLine } from '../../inspect/words.ts';

const RESOURCE_OPTIONS: Readonly<Record<string, string>> = {
  TOPIC: '--topic',
  GROUP: '--group',
  TRANSACTIONAL_ID: '--transactional-id',
  DELEGATION_TOKEN: '--delegation-token',
  USER: '--user-principal',
};
/** The requests with which producers and consumers start. They need only Describe, which Read and Write include. */
const FIRST_REQUESTS = ['Metadata', 'FindCoordinator', 'ListOffsets', 'OffsetFetch'];
const PRODUCER_REQUESTS = ['Produce', 'InitProducerId'];
const CONSUMER_REQUESTS = ['Fetch', 'ListOffsets', 'OffsetFetch'];
/** The name under which a broker records a rejected read from the schema registry. */
export const SCHEMA_LOOKUP = 'a lookup of schemas';
/** The first request of a serializer only reads. */
export const SERIALIZER_ADVICE = 'A serializer that registers its schema also needs WRITE: add --operation Write.';
/** These tools choose another group at each start. */
const RANDOM_GROUP = /^(console-consumer-|perf-consumer-)\d+$/;

/**
 * The ACL operation that the client needs, inferred from its rejected request; undefined when producers and consumers
 * both send it.
 */
function roleOf({ subject: { request = '', denied } }: ClientProblem): 'READ' | 'WRITE' | undefined {
  if (denied?.resourceType === 'TRANSACTIONAL_ID' || PRODUCER_REQUESTS.includes(request)) return 'WRITE';
  return denied?.resourceType === 'GROUP' || CONSUMER_REQUESTS.includes(request) ? 'READ' : undefined;
}

/**
 * The ACL for an authorization failure, with a hint that explains it; undefined when another failure has the same fix.
 */
export function aclFor(problem: ClientProblem, denied: Denied, all: readonly ClientProblem[]) {
  const { clientId, subject } = problem;
  const own = all.filter((it) => it.clientId === clientId && it.subject.denied?.principal === denied.principal);
  if (denied.operation === 'IDEMPOTENT_WRITE') {
    if (own.some((it) => it.subject.denied?.resourceType === 'TOPIC')) return undefined;
    const acl: Denied = { ...denied, operation: 'WRITE', resourceType: 'TOPIC', name: 'NAME' };
    return { acl, advice: 'A producer needs only Write on its topic; replace NAME with the topic.' };
  }
  if (subject.request === SCHEMA_LOOKUP) return { acl: denied, advice: SERIALIZER_ADVICE };
  const isFirst = denied.operation === 'DESCRIBE' && FIRST_REQUESTS.includes(subject.request ?? '');
  if (!isFirst || classifyClient(clientId) === 'admin-tool') return { acl: denied };
  const [only, other] = new Set(own.flatMap((it) => roleOf(it) ?? []));
  const operation = roleOf(problem) ?? (other === undefined ? only : undefined);
  const advice =
    operation === undefined
      ? 'The command is for a producer; a consumer needs Read instead of Write.'
      : `A ${operation === 'READ' ? 'consumer needs Read' : 'producer needs Write'}, which includes Describe.`;
  return { acl: { ...denied, operation: operation ?? 'WRITE' }, advice };
}

export function grantCommand({ principal, operation, resourceType, name }: Denied, prefix: CommandPrefix) {
  // The client chooses the name. With `*` or a list of topics, the command would grant more than one resource.
  if (name === '' || name.includes('*') || (resourceType === 'TOPIC' && /[,\s]/.test(name))) return null;
  const option = RESOURCE_OPTIONS[resourceType];
  const pattern = resourceType === 'GROUP' ? name.replace(RANDOM_GROUP, '$1*') : name;
  const operationName = operation.toLowerCase().replaceAll(/(?:^|_)(.)/g, (_, letter: string) => letter.toUpperCase());
  const resource = option === undefined ? ['--cluster'] : [option, pattern];
  return commandLine(prefix, 'acls create', '--allow-principal', principal, '--operation', operationName, ...resource);
}
