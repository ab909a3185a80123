import { nameText } from '../../../admin/inspect/format.ts';
import { readAcls } from '../../../admin/operations/change-acls.ts';
import { deleteCredentials, type ScramMechanismName } from '../../../admin/operations/change-users.ts';
import { ignoreKafkaError } from '../../../client/results.ts';
import { pluralize } from '../../../common/base/text/counts.ts';
import { hintText } from '../../../common/base/text/hint.ts';
import { defineCommand } from '../../framework/declaration.ts';
import { option } from '../../framework/options/option.ts';
import { warn } from '../../framework/warnings.ts';
import { suggestOnTarget } from '../../targeting/suggested-command.ts';
import { adminContextOf, applyChange, changeResult, deletionOf } from '../admin/changes.ts';
import { type AdminOptions, formatOption } from '../admin/options.ts';
import { createItemReport } from '../admin/resources.ts';
import { requireWritable, withSession } from '../admin/session.ts';
import {
  existingUsers,
  mechanismOption,
  mechanismsOf,
  missingUsersError,
  resolveUserName,
  userChangeLabels,
} from './existing.ts';
import { passwordOptions } from './password.ts';

interface Options extends AdminOptions {
  readonly mechanism?: ScramMechanismName;
}

export const remove = defineCommand({
  name: 'delete',
  aliases: ['rm', 'remove'],
  summary: 'Delete SCRAM users',
  description: 'Their ACLs stay, and their open connections stay open.',
  arguments: { '<user...>': 'Users to delete' },
  options: () => [
    option('--if-exists', 'Succeed if a user does not exist'),
    mechanismOption('Delete only the credential of this mechanism'),
    [option('-y, --yes'), ...passwordOptions(), formatOption()],
  ],
  examples: { 'ottla users delete bob': 'Delete a user' },
  writes: true,
  isDestructive: true,
  json: 'document',
  run: (args, options: Options, io) =>
    withSession(args, options, io, async (session) => {
      requireWritable(session, 'change users');
      const users = await existingUsers(session.admin, args, io);
      const mechanismsToDelete = (user: string): ScramMechanismName[] =>
        mechanismsOf(user, users).filter((it) => it === (options.mechanism ?? it));
      const names = args.map((arg) => resolveUserName(arg, users));
      const missing = names.filter((user) => mechanismsToDelete(user).length === 0);
      if (missing.length > 0 && !options.ifExists)
        throw await missingUsersError(session.admin, missing, options.mechanism);
      const noun = options.mechanism === undefined ? 'user' : `${options.mechanism} credential of user`;
      const principals = names.map((user) => `User:${user}`);
      const acls = [...((await ignoreKafkaError(readAcls(session.admin, { principals })))?.values() ?? [])];
      const applied = await applyChange(session, async () => {
        const results = await deleteCredentials(
          adminContextOf(session),
          new Map(names.map((user) => [user, mechanismsToDelete(user)])),
        );
        return Array.from(results, ([user, result]) => ({
          ...createItemReport(userChangeLabels('deleted', io), user, `${noun} ${nameText(user)}`, result),
          wasMissing: missing.includes(user),
        }));
      });
      return changeResult(io, applied, (report) => {
        const { deleted, text } = deletionOf(io, noun, report);
        const principal = `User:${report.name}`;
        const aclCount = acls.filter((acl) => acl.principal === principal).length;
        if (
          deleted &&
          aclCount > 0 &&
          mechanismsToDelete(report.name).length === mechanismsOf(report.name, users).length
        ) {
          const suggestion = suggestOnTarget(io, 'ottla acls delete', ['--principal', principal]);
          warn(
            io,
            hintText`${nameText(principal)} still has ${pluralize(aclCount, 'ACL')}. To review and delete them: [[${suggestion}]]`,
          );
        }
        return { json: { user: report.name, mechanisms: mechanismsToDelete(report.name), deleted }, text };
      });
    }),
});
