import { withTargetAdmin } from '../../connection/ottla-session.ts';
import { defineCommand } from '../../framework/declaration.ts';
import { terminalTable } from '../../terminal/terminal.ts';
import { type AdminOptions, formatOption } from '../admin/options.ts';
import { widthOf } from '../admin/status.ts';
import { existingUsers, mechanismsOf, missingUsersError, resolveUserName } from './existing.ts';
import { passwordOptions } from './password.ts';

export const list = defineCommand({
  name: 'list',
  aliases: ['ls', 'describe', 'get'],
  summary: 'List SCRAM users with their mechanisms',
  arguments: { '[user...]': 'List only these users' },
  options: () => [passwordOptions(), formatOption()],
  examples: {
    'ottla users list': 'List all users',
    "ottla users list --json | jq -r '.[].user'": 'Print only the names',
  },
  watch: true,
  json: 'document',
  async run(args, options: AdminOptions, io) {
    if (options.unsupported !== undefined) throw options.unsupported;
    const users = await withTargetAdmin(io, async (admin) => {
      const found = await existingUsers(admin, args, io);
      const missing = args.map((arg) => resolveUserName(arg, found)).filter((name) => !found.has(name));
      if (missing.length > 0) throw await missingUsersError(admin, missing);
      return found;
    });
    const names = args.length > 0 ? args.map((arg) => resolveUserName(arg, users)) : [...users.keys()].sort();
    const json = names.map((user) => ({ user, credentials: users.get(user) ?? [] }));
    if (names.length === 0) return { json, notes: () => 'There are no SCRAM users.\n' };
    const rows = names.map((user) => [user, mechanismsOf(user, users).join(',')]);
    return { json, view: () => terminalTable(['User', 'Mechanisms'], rows, widthOf(io)) };
  },
});
