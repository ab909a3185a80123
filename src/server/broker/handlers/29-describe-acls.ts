/** DescribeAcls, key 29: the committed ACLs that match a filter, grouped by their resource pattern. */
import { getOrInsert } from '../../../common/base/get-or-insert.ts';
import { KafkaError } from '../../../common/base/kafka-error.ts';
import type { Acl } from '../../../common/protocol/acls.ts';
import { describeAclsRequest, describeAclsResponse } from '../../../common/protocol/messages/29-describe-acls.ts';
import { aclsMatching, hasUnknownElements } from '../../metadata/controller/security/acls.ts';
import { defineHandler } from '../requests/handler.ts';
import { onCluster } from '../requests/permissions.ts';

export const describeAcls = defineHandler({
  request: describeAclsRequest,
  response: describeAclsResponse,
  versions: { min: 1, max: 3 },
  listeners: ['broker', 'controller'],
  permissions: [onCluster('DESCRIBE')],
  handle({ security, image }, request, _context, reply) {
    if (hasUnknownElements(request)) {
      reply.disconnect('DescribeAcls contains UNKNOWN elements');
      return;
    }
    if (security.authorizer === undefined)
      throw new KafkaError('SECURITY_DISABLED', 'No Authorizer is configured on the broker');
    const byPattern = new Map<string, Acl & { acls: Acl[] }>();
    for (const acl of aclsMatching(image.security, request)) {
      const key = `${acl.resourceType} ${acl.patternType} ${acl.resourceName}`;
      getOrInsert(byPattern, key, () => ({ ...acl, acls: [] })).acls.push(acl);
    }
    reply({ errorMessage: '', resources: [...byPattern.values()] });
  },
  errorResponse: (error) => ({ errorCode: error.code, errorMessage: error.message }),
});
