/** DeleteAcls, key 31: deletes the ACLs that match filters, and lists them. */

import { KafkaError } from '../../../common/base/kafka-error.ts';
import { deleteAclsRequest, deleteAclsResponse } from '../../../common/protocol/messages/31-delete-acls.ts';
import { hasUnknownElements } from '../../metadata/controller/security/acls.ts';
import { defineHandler } from '../requests/handler.ts';
import { onCluster } from '../requests/permissions.ts';

export const deleteAcls = defineHandler({
  request: deleteAclsRequest,
  response: deleteAclsResponse,
  versions: { min: 1, max: 3 },
  listeners: ['broker', 'controller'],
  permissions: [onCluster('ALTER')],
  forwarded: true,
  handle({ security, kraft }, request, _context, reply) {
    if (request.filters.some(hasUnknownElements)) {
      reply.disconnect('DeleteAcls contains UNKNOWN elements');
      return;
    }
    if (security.authorizer === undefined) throw new KafkaError('SECURITY_DISABLED', 'No Authorizer is configured.');
    kraft.controller.deleteAcls(request, reply);
  },
  errorResponse: (error, request) => ({
    filterResults: request.filters.map(() => ({ errorCode: error.code, errorMessage: error.message })),
  }),
});
