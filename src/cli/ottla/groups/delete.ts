import { nameText } from '../../../admin/inspect/format.ts';
import { planGroupDeletion } from '../../../admin/operations/delete-groups.ts';
import { defineCommand } from '../../framework/declaration.ts';
import { option } from '../../framework/options/option.ts';
import { confirmDeletion } from '../../terminal/terminal.ts';
import { applyChange, changeResult, deletionOf } from '../admin/changes.ts';
import { type AdminOptions, groupOptions } from '../admin/options.ts';
import { groupContextOf, requireGroups, selectGroups, withGroups } from './session.ts';

export const remove = defineCommand({
  name: 'delete',
  aliases: ['rm', 'remove'],
  summary: 'Delete inactive groups with their offsets',
  arguments: { '[group...]': 'Groups to delete' },
  options: () => [
    option('--if-exists', 'Succeed if a group does not exist'),
    option('-y, --yes', 'Do not confirm a group selected from a list'),
    groupOptions(),
  ],
  examples: { 'ottla groups delete billing': 'Delete a group' },
  writes: true,
  isDestructive: true,
  json: 'document',
  run: (args, options: AdminOptions, io) =>
    withGroups(args, options, io, async (session) => {
      const names = await selectGroups(session, 'delete');
      if (!options.ifExists || session.incompleteReason !== undefined) await requireGroups(session, names);
      const plan = await planGroupDeletion(groupContextOf(session), names, options.ifExists);
      if (session.names.length === 0 && !options.yes)
        await confirmDeletion(io, `Delete group ${nameText(names[0] ?? '')} with its offsets?`);
      return changeResult(io, await applyChange(session, plan.apply), (report) => {
        const { deleted, text } = deletionOf(io, 'group', report);
        return { json: { group: report.name, deleted }, text };
      });
    }),
});
