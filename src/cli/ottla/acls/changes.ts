/** `ottla acls create` and `ottla acls delete`. */

import { nameText } from '../../../admin/inspect/format.ts';
import { type AclScope, changeAcls } from '../../../admin/operations/change-acls.ts';
import { type Acl, keyOfAcl, operationOption } from '../../../client/admin/security/acls.ts';
import { pluralize } from '../../../common/base/text/counts.ts';
import { safeLine } from '../../../common/base/text/escape.ts';
import { hintText } from '../../../common/base/text/hint.ts';
import { resourceText } from '../../acls/acl-table.ts';
import { aclJson } from '../../acls/acl-text.ts';
import { aclWarnings } from '../../acls/acl-warnings.ts';
import { defineCommand } from '../../framework/declaration.ts';
import { CommandError, usageError } from '../../framework/error.ts';
import { option, storedAs } from '../../framework/options/option.ts';
import { type CommandResult, printResult } from '../../framework/render.ts';
import { warn } from '../../framework/warnings.ts';
import { suggestOnTarget } from '../../targeting/suggested-command.ts';
import { canPrompt, confirmDeletion } from '../../terminal/terminal.ts';
import {
  adminContextOf,
  applyChange,
  changeResult,
  nullIfOutcomeUnknown,
  type OutcomeFields,
} from '../admin/changes.ts';
import { createItemReport } from '../admin/resources.ts';
import { type AdminSession, requireWritable, withSession } from '../admin/session.ts';
import { aclsView, existingAcls } from './existing.ts';
import { hasPrincipalOrResource, scopeOf, selectAcls } from './filter.ts';
import { type AclOptions, aclOptions } from './options.ts';
import { newAcls } from './selection.ts';

type AclFields = ReturnType<typeof aclJson>;

/** A dry run has no `outcome`. */
interface Deletion extends AclFields, Partial<OutcomeFields> {
  /** Null when the outcome is unknown. */
  readonly deleted: boolean | null;
}

/** Such as `allow User:bob Read on topic orders`. */
function aclText(acl: Acl): string {
  const { permissionType, principal, operation, host } = aclJson(acl);
  const from = host === '*' ? '' : ` from ${nameText(host)}`;
  return `${permissionType.toLowerCase()} ${safeLine(principal)} ${operationOption(operation)} on ${resourceText(acl)}${from}`;
}

/** Changes the ACLs, except those whose keys are in `skipped`. These count as done. */
function apply(
  session: AdminSession,
  change: 'create' | 'delete',
  acls: readonly Acl[],
  scope: AclScope,
  skipped?: ReadonlyMap<string, Acl>,
) {
  const showCommand = suggestOnTarget(session.io, 'ottla acls list', []);
  const labels = { pastTense: `${change}d`, permission: 'Alter on the cluster', showCommand };
  return applyChange(session, async () => {
    const results = await changeAcls(
      adminContextOf(session),
      change,
      acls.filter((acl) => !skipped?.has(keyOfAcl(acl))),
      scope,
    );
    return acls.map((acl) => {
      const key = keyOfAcl(acl);
      return {
        ...createItemReport(labels, key, `the ACL "${aclText(acl)}"`, results.get(key) ?? { outcome: 'done' }),
        acl,
      };
    });
  });
}

export const create = defineCommand({
  name: 'create',
  aliases: ['add'],
  summary: 'Allow or deny operations on resources',
  keywords: 'grant allow deny permit authorize',
  description: 'Each resource gets those of the operations that its type has. The options can be repeated.',
  options: () => aclOptions('create'),
  examples: {
    'ottla acls create --allow-principal bob --producer --topic orders': 'Let a user write to a topic',
    'ottla acls create --allow-principal bob --consumer -t orders -g billing': 'Let a user read it in a group',
    "ottla acls create --allow-principal bob --operation all -t 'shop.*'":
      'Give a user all topics whose names begin with shop.',
  },
  writes: true,
  json: 'document',
  async run(_args, options: AclOptions, io) {
    const acls = newAcls(options);
    return withSession([], options, io, async (session) => {
      requireWritable(session, 'change ACLs');
      const scope = { ...scopeOf(options), principals: acls.map(({ principal }) => principal) };
      const existing = await existingAcls(session.admin, scope, io);
      for (const warning of aclWarnings(acls.map((acl) => ({ resource: acl, entries: [acl] }))))
        warn(io, safeLine(warning));
      return changeResult(io, await apply(session, 'create', acls, scope, existing), (report) => {
        const isDone = report.outcome === 'done';
        const created = isDone && !existing.has(report.name);
        const text = isDone ? `${created ? 'Created ACL' : 'ACL already exists'}: ${aclText(report.acl)}` : undefined;
        return { json: { ...aclJson(report.acl), created: nullIfOutcomeUnknown(report, created) }, text };
      });
    });
  },
});

async function deleteMatches(session: AdminSession<AclOptions>, scope: AclScope): Promise<CommandResult<Deletion[]>> {
  const { admin, io, options } = session;
  if (!options.dryRun) requireWritable(session, 'change ACLs');
  const acls = selectAcls([...(await existingAcls(admin, scope, io)).values()], options, io);
  if (acls.length === 0) {
    if (options.ifExists || options.dryRun) return { json: [], text: 'No ACL matches.' };
    const hint = hintText`To list them: [[${suggestOnTarget(io, 'ottla acls list', [])}]]`;
    throw new CommandError('RESOURCE_NOT_FOUND', 'no ACL matches', { hint });
  }
  const matches = pluralize(acls.length, 'ACL');
  await printResult(io, { view: () => aclsView(acls, io) });
  if (options.dryRun)
    return {
      json: acls.map((acl) => ({ ...aclJson(acl), deleted: false })),
      notes: () => `This would delete ${matches}.\n`,
    };
  if (!options.yes) {
    if (!canPrompt(io))
      throw usageError(
        `this would delete ${matches}`,
        'Add --yes to confirm it, or --dry-run to only list the matches.',
      );
    await confirmDeletion(io, `Delete ${matches}?`);
  }
  // Only the ACLs that were shown are deleted, even if more match by now.
  const result = changeResult(io, await apply(session, 'delete', acls, scope), (report) => ({
    json: { ...aclJson(report.acl), deleted: nullIfOutcomeUnknown(report, report.outcome === 'done') },
  }));
  const deleted = result.json?.filter((acl) => acl.deleted).length ?? 0;
  return { ...result, text: deleted === 0 ? [] : `Deleted ${pluralize(deleted, 'ACL')}.` };
}

export const remove = defineCommand({
  name: 'delete',
  aliases: ['rm', 'remove'],
  summary: 'Show the ACLs that match, and delete them',
  keywords: 'revoke',
  description: 'The filter is that of ottla acls list. It must name a principal or a resource, unless --all is given.',
  options: () => [
    option('-y, --yes', 'Do not ask; a script needs this'),
    option('--dry-run', 'Only show the ACLs that match'),
    aclOptions('filter'),
    option('--all', 'Match every principal and resource'),
    option('--if-exists', 'Succeed if no ACL matches'),
    ['--no-confirm', '--force'].map((flags) => storedAs('yes', Object.assign(option(flags), { negate: false }))),
    option('-d, --dry').implies({ dryRun: true }),
  ],
  examples: {
    'ottla acls delete --principal bob': 'Delete the ACLs of a user, after a confirmation',
    'ottla acls delete --allow-principal bob --operation write -t orders --yes':
      'In a script, delete these ACLs for every host, on orders and on the prefix orders*',
    'ottla acls delete -t orders --resource-pattern-type literal': 'Delete the ACLs of a topic, and keep prefixed ones',
  },
  writes: true,
  isDestructive: true,
  json: 'document',
  async run(_args, options: AclOptions, io) {
    if (!options.all && !hasPrincipalOrResource(options))
      throw usageError(
        'the filter names no principal and no resource',
        'Add --principal, --topic, --group, --transactional-id or --cluster. For every ACL, add --all.',
      );
    const scope = scopeOf(options);
    return withSession([], options, io, (session) => deleteMatches(session, scope));
  },
});
