/** AlterUserScramCredentials, key 51 (KIP-554): sets and deletes credentials. */

import {
  alterUserScramCredentialsRequest,
  alterUserScramCredentialsResponse,
} from '../../../common/protocol/messages/51-alter-user-scram-credentials.ts';
import { defineHandler } from '../requests/handler.ts';
import { onCluster } from '../requests/permissions.ts';

export const alterUserScramCredentials = defineHandler({
  request: alterUserScramCredentialsRequest,
  response: alterUserScramCredentialsResponse,
  versions: { min: 0, max: 0 },
  listeners: ['broker', 'controller'],
  permissions: [onCluster('ALTER')],
  forwarded: true,
  handle(services, request, _context, reply) {
    services.kraft.controller.alterUserScramCredentials(request, reply);
  },
  errorResponse: (error, request) => ({
    results: [...request.deletions, ...request.upsertions].map(({ name }) => ({
      user: name,
      errorCode: error.code,
      errorMessage: error.message,
    })),
  }),
});
