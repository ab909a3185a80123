/** `ottla users create` and `ottla users update`, which both set a password. */
import type { Command } from 'commander';
import { ifAnswered } from '../../../client/results.ts';
import { listed, nameText } from '../../../inspect/words.ts';
import {
  type Credential,
  MECHANISMS,
  type Mechanism,
  readUsers,
  setPassword,
} from '../../../operations/change-users.ts';
import { scramNameWarning } from '../../../security/sasl/scram-names.ts';
import type { CommandContext } from '../../framework/context.ts';
import { defineCommand } from '../../framework/declaration.ts';
import { CommandError, usageError } from '../../framework/error.ts';
import { option } from '../../framework/options/option.ts';
import { warn } from '../../framework/warnings.ts';
import { suggestOnTarget } from '../../targeting/suggested-command.ts';
import { applyChange, changeResult, siteOf, unlessUnknown } from '../admin/changes.ts';
import { type AdminOptions, formatOption } from '../admin/options.ts';
import { reportWith } from '../admin/resources.ts';
import { type AdminSession, requireWritable, withSession } from '../admin/session.ts';
import { existingUsers, mechanismOption, mechanismsOf, missingUsers, offeredMechanisms, wordsFor } from './existing.ts';
import { passwordOnLine, passwordOptions, readPassword } from './password.ts';

interface Options extends AdminOptions {
  readonly mechanism?: Mechanism;
  readonly passwordStdin?: true;
  readonly ifNotExists?: true;
}

const SHARED = {
  arguments: { '<user>': 'Name of the user' },
  description: 'The password comes from stdin with --password-stdin, else from OTTLA_PASSWORD, else from a prompt.',
  writes: true,
  json: 'document',
  // A second argument may be a password, which commander's error must not repeat.
  configure: (command: Command) => command.allowExcessArguments(),
} as const;

const sharedOptions = () => [
  option('--password-stdin', 'Read the password from stdin'),
  ...passwordOptions(),
  formatOption(),
];

/** Rejects `bob secret`, and `bob:secret` as `ottla serve --user` takes it. */
function userOf([word = '', ...rest]: readonly string[], { unsupported }: Options): string {
  const user = word.replace(/^User:/, '');
  if (unsupported !== undefined) throw unsupported;
  if (rest.length > 0 || user.includes(':')) throw passwordOnLine();
  if (user === '') throw usageError('the name of the user is empty');
  return user;
}

function warnOfListeners(offered: readonly string[], mechanisms: readonly Mechanism[], io: CommandContext): void {
  if (mechanisms.some((mechanism) => offered.includes(mechanism))) return;
  warn(
    io,
    offered.length === 0
      ? 'this cluster has no SASL listener, so the user cannot authenticate yet. An ottla broker gets one with --user.'
      : `the user cannot authenticate yet, because sasl.enabled.mechanisms has only ${listed([...new Set(offered)], nameText)}.`,
  );
}

/** The mechanisms among those just set that the user has now. Redpanda keeps one credential for each user, and drops the other. */
async function storedMechanisms(
  { admin, io }: AdminSession,
  user: string,
  mechanisms: Mechanism[],
  before: readonly Credential[],
): Promise<Mechanism[]> {
  const users = await ifAnswered(readUsers(admin, [user]));
  if (users === undefined) {
    warn(io, `the credentials of user ${nameText(user)} could not be read after the change.`);
    return mechanisms;
  }
  const stored = mechanismsOf(user, users);
  for (const lost of [...mechanisms, ...before.map(({ mechanism }) => mechanism)])
    if (!stored.includes(lost)) warn(io, `the cluster has not kept the ${lost} credential of user ${nameText(user)}.`);
  return mechanisms.filter((mechanism) => stored.includes(mechanism));
}

async function applyPassword(
  session: AdminSession<Options>,
  user: string,
  mechanisms: Mechanism[],
  before: readonly Credential[] = [],
) {
  const { io, options } = session;
  const password = await readPassword(user, options.passwordStdin === true, io);
  const isNew = !before.some(({ mechanism }) => mechanisms.includes(mechanism));
  const item = `${isNew ? '' : 'the password of '}user ${nameText(user)}`;
  return applyChange(session, async () => {
    const ending = await setPassword(siteOf(session), user, mechanisms, password, before);
    const isShown = ending.outcome === 'done' && ending.delay === undefined;
    const stored = isShown ? await storedMechanisms(session, user, mechanisms, before) : mechanisms;
    return [{ ...reportWith(wordsFor(isNew ? 'created' : 'changed', io), user, item, ending), mechanisms: stored }];
  });
}

async function createUser(session: AdminSession<Options>, user: string) {
  const { admin, io, options } = session;
  requireWritable(session, 'change users');
  const [users, offered] = await Promise.all([existingUsers(admin, [user], io), offeredMechanisms(session)]);
  const present = mechanismsOf(user, users).filter((it) => it === (options.mechanism ?? it));
  if (present.length > 0) {
    const message = `user ${nameText(user)} already exists`;
    const hint = `To change the password: ${suggestOnTarget(io, 'ottla users update', user.startsWith('-') ? ['--', user] : [user])}`;
    if (!options.ifNotExists) throw new CommandError('DUPLICATE_RESOURCE', message, { hint });
    const reports = [{ name: user, outcome: 'done' } as const];
    return changeResult(io, { reports, failureCode: 1 }, (report) => ({
      json: { user, mechanisms: present, created: unlessUnknown<boolean>(report, false) },
      text: `User ${nameText(user)} already exists.`,
    }));
  }
  const warning = scramNameWarning(user);
  if (warning !== undefined) warn(io, warning);
  const usable = MECHANISMS.filter((mechanism) => offered?.includes(mechanism));
  const wanted = options.mechanism ? [options.mechanism] : usable.length > 0 ? usable : [...MECHANISMS];
  return changeResult(io, await applyPassword(session, user, wanted, users.get(user)), ({ mechanisms, ...report }) => {
    const isDone = report.outcome === 'done';
    if (isDone && offered !== undefined) warnOfListeners(offered, mechanisms, io);
    const text = isDone ? `Created user ${nameText(user)} with ${listed(mechanisms)}.` : undefined;
    return { json: { user, mechanisms, created: unlessUnknown(report, isDone) }, text };
  });
}

async function updateUser(session: AdminSession<Options>, user: string) {
  const { admin, io, options } = session;
  requireWritable(session, 'change users');
  const users = await existingUsers(admin, [user], io);
  const present = mechanismsOf(user, users);
  const wanted = present.filter((it) => it === (options.mechanism ?? it));
  if (wanted.length === 0) throw await missingUsers(admin, [user], options.mechanism);
  return changeResult(io, await applyPassword(session, user, wanted, users.get(user)), ({ mechanisms, ...report }) => {
    const isDone = report.outcome === 'done';
    const other = present.find((it) => !wanted.includes(it));
    if (isDone && other !== undefined) warn(io, `the old password still works with ${other}.`);
    const text = isDone ? `Changed the password of user ${nameText(user)} for ${listed(mechanisms)}.` : undefined;
    return { json: { user, mechanisms, updated: unlessUnknown(report, isDone) }, text };
  });
}

export const create = defineCommand({
  ...SHARED,
  name: 'create',
  aliases: ['add'],
  summary: 'Create a SCRAM user',
  options: () => [
    mechanismOption('SCRAM-SHA-256 or SCRAM-SHA-512 (default: those that the cluster offers, or both)'),
    sharedOptions(),
    option('--if-not-exists', 'Succeed if the user exists, and keep its password'),
  ],
  examples: {
    'ottla users create bob': 'Create a user; the password is asked for',
    'cat password.txt | ottla users create bob --password-stdin': 'Do the same in a script',
  },
  async run(args, options: Options, io) {
    const user = userOf(args, options);
    return withSession([], options, io, (session) => createUser(session, user));
  },
});

export const update = defineCommand({
  ...SHARED,
  name: 'update',
  aliases: ['alter', 'passwd'],
  summary: 'Change the password of a SCRAM user',
  options: () => [mechanismOption("Change only this mechanism (default: all of the user's)"), sharedOptions()],
  examples: { 'ottla users update bob': 'Change a password; it is asked for' },
  async run(args, options: Options, io) {
    const user = userOf(args, options);
    return withSession([], options, io, (session) => updateUser(session, user));
  },
});
