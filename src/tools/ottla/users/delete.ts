import { counted } from '../../../base/text/counts.ts';
import { ifAnswered } from '../../../client/results.ts';
import { nameText } from '../../../inspect/words.ts';
import { readAcls } from '../../../operations/change-acls.ts';
import { deleteCredentials, type Mechanism } from '../../../operations/change-users.ts';
import { defineCommand } from '../../framework/declaration.ts';
import { option } from '../../framework/options/option.ts';
import { warn } from '../../framework/warnings.ts';
import { suggestOnTarget } from '../../targeting/suggested-command.ts';
import { applyChange, changeResult, deletionOf, siteOf } from '../admin/changes.ts';
import { type AdminOptions, formatOption } from '../admin/options.ts';
import { reportWith } from '../admin/resources.ts';
import { requireWritable, withSession } from '../admin/session.ts';
import { existingUsers, mechanismOption, mechanismsOf, missingUsers, userNamed, wordsFor } from './existing.ts';
import { passwordOptions } from './password.ts';

interface Options extends AdminOptions {
  readonly mechanism?: Mechanism;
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
  destroys: true,
  json: 'document',
  run: (args, options: Options, io) =>
    withSession(args, options, io, async (session) => {
      requireWritable(session, 'change users');
      const users = await existingUsers(session.admin, args, io);
      const chosen = (user: string): Mechanism[] =>
        mechanismsOf(user, users).filter((it) => it === (options.mechanism ?? it));
      const names = args.map((word) => userNamed(word, users));
      const missing = names.filter((user) => chosen(user).length === 0);
      if (missing.length > 0 && !options.ifExists) throw await missingUsers(session.admin, missing, options.mechanism);
      const noun = options.mechanism === undefined ? 'user' : `${options.mechanism} credential of user`;
      const principals = names.map((user) => `User:${user}`);
      const acls = [...((await ifAnswered(readAcls(session.admin, { principals })))?.values() ?? [])];
      const applied = await applyChange(session, async () => {
        const endings = await deleteCredentials(siteOf(session), new Map(names.map((user) => [user, chosen(user)])));
        return Array.from(endings, ([user, ending]) => ({
          ...reportWith(wordsFor('deleted', io), user, `${noun} ${nameText(user)}`, ending),
          wasMissing: missing.includes(user),
        }));
      });
      return changeResult(io, applied, (report) => {
        const { deleted, text } = deletionOf(io, noun, report);
        const principal = `User:${report.name}`;
        const aclCount = acls.filter((acl) => acl.principal === principal).length;
        if (deleted && aclCount > 0 && chosen(report.name).length === mechanismsOf(report.name, users).length) {
          const line = suggestOnTarget(io, 'ottla acls delete', ['--principal', principal]);
          warn(io, `${nameText(principal)} still has ${counted(aclCount, 'ACL')}. To review and delete them: ${line}`);
        }
        return { json: { user: report.name, mechanisms: chosen(report.name), deleted }, text };
      });
    }),
});
