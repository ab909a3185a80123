import { aclJson } from '../../acls/acl-text.ts';
import { withTargetAdmin } from '../../connection/ottla-session.ts';
import { defineCommand } from '../../framework/declaration.ts';
import { aclsView, existingAcls } from './existing.ts';
import { hasPrincipalOrResource, scopeOf, selectAcls } from './filter.ts';
import { type AclOptions, aclOptions } from './options.ts';

export const list = defineCommand({
  name: 'list',
  aliases: ['ls', 'describe', 'get'],
  summary: 'List ACLs',
  keywords: 'can whoami',
  description:
    'An ACL must match one value of each kind of option: principal, host, resource and operation. ' +
    '--allow-host matches only ACLs that allow, and --deny-host only those that deny.',
  options: () => aclOptions('filter'),
  examples: {
    'ottla acls list --principal bob': 'List the ACLs of a user',
    'ottla acls list --topic orders --resource-pattern-type match': 'List all ACLs that apply to a topic',
  },
  watch: true,
  json: 'document',
  async run(_args, options: AclOptions, io) {
    const scope = scopeOf(options);
    const all = await withTargetAdmin(io, (admin) => existingAcls(admin, scope, io));
    const acls = selectAcls([...all.values()], options, io);
    const empty = all.size === 0 && !hasPrincipalOrResource(options) ? 'There are no ACLs.\n' : 'No ACL matches.\n';
    return { json: acls.map(aclJson), view: () => aclsView(acls, io), notes: () => (acls.length === 0 ? empty : '') };
  },
});
