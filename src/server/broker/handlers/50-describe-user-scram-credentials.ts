/** DescribeUserScramCredentials, key 50 (KIP-554): mechanisms and iterations; no users means all users. */

import { getOrInsert } from '../../../common/base/get-or-insert.ts';
import { KafkaError } from '../../../common/base/kafka-error.ts';
import { ErrorCode } from '../../../common/protocol/error-codes.ts';
import {
  describeUserScramCredentialsRequest,
  describeUserScramCredentialsResponse,
} from '../../../common/protocol/messages/50-describe-user-scram-credentials.ts';
import { defineHandler } from '../requests/handler.ts';
import { checkedByHandler } from '../requests/permissions.ts';

export const describeUserScramCredentials = defineHandler({
  request: describeUserScramCredentialsRequest,
  response: describeUserScramCredentialsResponse,
  versions: { min: 0, max: 0 },
  listeners: ['broker', 'controller'],
  permissions: [checkedByHandler('DESCRIBE', 'CLUSTER')],
  handle(services, request, context, reply) {
    // Kafka's controllers advertise this API, but ControllerApis has no case for it. A leniency (an optional deviation
    // from Kafka) serves it.
    if (context.listener.type === 'controller' && !services.leniencies.has('users-on-controllers')) {
      throw new KafkaError('UNKNOWN_SERVER_ERROR');
    }
    context.access.require('DESCRIBE', 'CLUSTER');
    const credentialsByUser = new Map<string, { mechanism: number; iterations: number }[]>();
    for (const { name, mechanism, iterations } of services.image.security.scramCredentials()) {
      getOrInsert(credentialsByUser, name, () => []).push({ mechanism, iterations });
    }
    const requested =
      request.users === null || request.users.length === 0 ? [...credentialsByUser.keys()] : namesOf(request.users);
    const counts = new Map<string, number>();
    for (const user of requested) counts.set(user, (counts.get(user) ?? 0) + 1);
    reply({
      results: [...counts].map(([user, count]) => describeUser(user, count, credentialsByUser.get(user))),
    });
  },
  errorResponse: ({ code: errorCode }, { users }) => ({
    errorCode,
    errorMessage: null,
    results: (users ?? []).map(() => ({ errorCode, errorMessage: null })),
  }),
});

function namesOf(users: readonly { readonly name: string }[]): string[] {
  return users.map(({ name }) => name);
}

function describeUser(
  user: string,
  count: number,
  credentialInfos: { mechanism: number; iterations: number }[] | undefined,
) {
  if (count > 1) {
    const errorMessage = `Cannot describe SCRAM credentials for the same user twice in a single request: ${user}`;
    return { user, errorCode: ErrorCode.DUPLICATE_RESOURCE, errorMessage };
  }
  if (credentialInfos === undefined) {
    const errorMessage = `Attempt to describe a user credential that does not exist: ${user}`;
    return { user, errorCode: ErrorCode.RESOURCE_NOT_FOUND, errorMessage };
  }
  return { user, credentialInfos };
}
