/** CreateAcls, key 30: each entry is created or rejected separately. */

import { KafkaError } from '../../../common/base/kafka-error.ts';
import { createAclsRequest, createAclsResponse } from '../../../common/protocol/messages/30-create-acls.ts';
import { hasUnknownElements } from '../../metadata/controller/security/acls.ts';
import { defineHandler } from '../requests/handler.ts';
import { onCluster } from '../requests/permissions.ts';

export const createAcls = defineHandler({
  request: createAclsRequest,
  response: createAclsResponse,
  versions: { min: 1, max: 3 },
  listeners: ['broker', 'controller'],
  permissions: [onCluster('ALTER')],
  forwarded: true,
  handle({ security, kraft }, request, _context, reply) {
    if (request.creations.some(hasUnknownElements)) {
      reply.disconnect('CreateAcls contains UNKNOWN elements');
      return;
    }
    if (security.authorizer === undefined) throw new KafkaError('SECURITY_DISABLED', 'No Authorizer is configured.');
    kraft.controller.createAcls(request, reply);
  },
  errorResponse: (error, request) => ({
    results: request.creations.map(() => ({ errorCode: error.code, errorMessage: error.message })),
  }),
});
