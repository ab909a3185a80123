/** The regions about HTTP routes and error codes. */

import { ERROR_CODES } from '../../src/cli/framework/error.ts';
import { TEST_API_PATH } from '../../src/http/route.ts';
import { CONTEXT_ROUTES, ROUTES } from '../../src/schema-registry/rest/routes.ts';
import type { TestApiCall } from '../../src/services/test-api/call.ts';
import { CALLS } from '../../src/services/test-api/calls.ts';
import { HTTP_STATUS_BY_ERROR } from '../../src/services/test-api/http/errors.ts';
import { code, prose, table } from './markdown.ts';

const CAUSES: Readonly<Record<string, string>> = {
  INVALID_REQUEST: 'A field or argument is wrong, missing, unknown or ambiguous.',
  INVALID_RECORD: 'A record is invalid.',
  INVALID_CONFIG: "An option or config is invalid, or the topic's configs forbid the action.",
  INVALID_PARTITIONS: 'The number of partitions is invalid.',
  INVALID_REPLICATION_FACTOR: 'The replication factor is invalid, or there are too few brokers.',
  INVALID_TOPIC_EXCEPTION: 'The topic name is invalid.',
  UNKNOWN_TOPIC_OR_PARTITION: 'The topic or partition does not exist.',
  GROUP_ID_NOT_FOUND: 'The group does not exist, or is of the wrong type.',
  UNKNOWN_MEMBER_ID: 'The group has no such member.',
  TRANSACTIONAL_ID_NOT_FOUND: 'The transactional id does not exist.',
  RESOURCE_NOT_FOUND: 'The fault or snapshot does not exist.',
  REQUEST_TIMED_OUT: 'A wait has reached `timeoutMs`, or the cluster was too slow. The message names the cause.',
  TOPIC_ALREADY_EXISTS: 'The topic exists with other settings.',
  NON_EMPTY_GROUP: 'A seed sets the offsets of a group that has active members.',
  BROKER_NOT_AVAILABLE: 'The broker does not respond, or was closed.',
};

function causeOf(errorName: string): string {
  const cause = CAUSES[errorName];
  if (cause === undefined) throw new Error(`scripts/reference/http.ts has no cause for ${errorName}`);
  return cause;
}

export const HTTP_REGIONS = {
  'test-calls': () =>
    table(
      ['method', 'path', 'description', 'restricted'],
      Object.values<TestApiCall>(CALLS).map(({ method, path, summary, isDisruptive }) => [
        method,
        code(TEST_API_PATH + path.replace(/:(\w+)/g, '{$1}')),
        prose(summary),
        isDisruptive ? 'yes' : '',
      ]),
    ),
  'registry-routes': () =>
    table(
      ['method', 'path'],
      Object.entries({ ...ROUTES, '/contexts/{context}': CONTEXT_ROUTES }).map(([path, methods]) => [
        Object.keys(methods).join(', '),
        code(path),
      ]),
    ),
  'command-errors': () =>
    table(
      ['code', 'meaning'],
      Object.entries(ERROR_CODES).map(([name, meaning]) => [code(name), meaning]),
    ),
  'test-call-errors': () =>
    table(
      ['`errorName`', 'HTTP status', 'cause'],
      Object.entries(HTTP_STATUS_BY_ERROR).map(([name, status]) => [code(name), String(status), causeOf(name)]),
    ),
};
