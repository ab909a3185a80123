/** Reads and shows the ACLs of a cluster. */

import { type AclScope, readAcls } from '../../../admin/operations/change-acls.ts';
import { withPermissionHint } from '../../../admin/operations/outcome.ts';
import { type Acl, operationOption } from '../../../client/admin/security/acls.ts';
import type { KafkaClient } from '../../../client/index.ts';
import { resultOf } from '../../../client/results.ts';
import { KafkaError } from '../../../common/base/kafka-error.ts';
import { safeLine } from '../../../common/base/text/escape.ts';
import { aclTable } from '../../acls/acl-table.ts';
import { aclJson } from '../../acls/acl-text.ts';
import type { CommandContext } from '../../framework/context.ts';
import { CommandError } from '../../framework/error.ts';
import { plainTable } from '../../terminal/table-width.ts';

const AUTHORIZER_HINT =
  'Start an ottla broker with --acls. On Apache Kafka, set authorizer.class.name to ' +
  'org.apache.kafka.metadata.authorizer.StandardAuthorizer, or with ZooKeeper to kafka.security.authorizer.AclAuthorizer.';

/** The ACLs by their keys. Alter implies Describe, so the authorization error of a write names only Alter. */
export async function existingAcls(admin: KafkaClient, scope: AclScope, io: CommandContext): Promise<Map<string, Acl>> {
  const acls = await resultOf(readAcls(admin, scope));
  if (!(acls instanceof KafkaError)) return acls;
  if (acls.errorName !== 'SECURITY_DISABLED')
    throw withPermissionHint(acls, `${io.writes ? 'Alter' : 'Describe'} on the cluster`);
  const message = `this cluster has no authorizer, so it allows everything (${acls.message.replace(/\.$/, '')})`;
  throw new CommandError('SECURITY_DISABLED', message, { hint: AUTHORIZER_HINT });
}

/** A terminal gets the operations of a principal in one row, and a pipe gets a row for each ACL. */
export async function aclsView(acls: readonly Acl[], io: CommandContext): Promise<string> {
  if (io.terminal.stdout) return acls.length === 0 ? '' : aclTable(acls, io.columns);
  const rows = acls.map(aclJson).map((acl) => {
    const [type, pattern, access] = [acl.resourceType, acl.patternType, acl.permissionType].map((it) =>
      it.toLowerCase(),
    );
    const cells = [type, acl.resourceName, pattern, acl.principal, access, operationOption(acl.operation), acl.host];
    return cells.map((cell = '') => safeLine(cell));
  });
  return plainTable([['Resource', 'Name', 'Pattern', 'Principal', 'Access', 'Operation', 'Host'], ...rows]);
}
