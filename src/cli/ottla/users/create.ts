/** `ottla users create` and `ottla users update`, which both set a password. */
import type { Command } from 'commander';
import { formatList, nameText } from '../../../admin/inspect/format.ts';
import {
  type Credential,
  MECHANISMS,
  readUsers,
  type ScramMechanismName,
  setPassword,
} from '../../../admin/operations/change-users.ts';
import { ignoreKafkaError } from '../../../client/results.ts';
import { hintText } from '../../../common/base/text/hint.ts';
import { scramNameWarning } from '../../../common/security/sasl/scram-names.ts';
import type { CommandContext } from '../../framework/context.ts';
import { defineCommand } from '../../framework/declaration.ts';
import { CommandError, usageError } from '../../framework/error.ts';
import { option } from '../../framework/options/option.ts';
import { warn } from '../../framework/warnings.ts';
import { suggestOnTarget } from '../../targeting/suggested-command.ts';
import { adminContextOf, applyChange, changeResult, nullIfOutcomeUnknown } from '../admin/changes.ts';
import { type AdminOptions, formatOption } from '../admin/options.ts';
import { createItemReport } from '../admin/resources.ts';
import { type AdminSession, requireWritable, withSession } from '../admin/session.ts';
import {
  enabledMechanisms,
  existingUsers,
  mechanismOption,
  mechanismsOf,
  missingUsersError,
  userChangeLabels,
} from './existing.ts';
import { passwordArgumentError, passwordOptions, readPassword } from './password.ts';

interface Options extends AdminOptions {
  readonly mechanism?: ScramMechanismName;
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
function userOf([arg = '', ...rest]: readonly string[], { unsupported }: Options): string {
  const user = arg.replace(/^User:/, '');
  if (unsupported !== undefined) throw unsupported;
  if (rest.length > 0 || user.includes(':')) throw passwordArgumentError();
  if (user === '') throw usageError('the name of the user is empty');
  return user;
}

function warnIfMechanismsDisabled(
  enabled: readonly string[],
  mechanisms: readonly ScramMechanismName[],
  io: CommandContext,
): void {
  if (mechanisms.some((mechanism) => enabled.includes(mechanism))) return;
  warn(
    io,
    enabled.length === 0
      ? 'this cluster has no SASL listener, so the user cannot authenticate yet. An ottla broker gets one with --user.'
      : `the user cannot authenticate yet, because sasl.enabled.mechanisms has only ${formatList([...new Set(enabled)], nameText)}.`,
  );
}

/** The mechanisms among those just set that the user has now. Redpanda keeps one credential for each user, and drops the other. */
async function storedMechanisms(
  { admin, io }: AdminSession,
  user: string,
  mechanisms: ScramMechanismName[],
  previous: readonly Credential[],
): Promise<ScramMechanismName[]> {
  const users = await ignoreKafkaError(readUsers(admin, [user]));
  if (users === undefined) {
    warn(io, `the credentials of user ${nameText(user)} could not be read after the change.`);
    return mechanisms;
  }
  const stored = mechanismsOf(user, users);
  for (const lost of [...mechanisms, ...previous.map(({ mechanism }) => mechanism)])
    if (!stored.includes(lost)) warn(io, `the cluster has not kept the ${lost} credential of user ${nameText(user)}.`);
  return mechanisms.filter((mechanism) => stored.includes(mechanism));
}

async function applyPassword(
  session: AdminSession<Options>,
  user: string,
  mechanisms: ScramMechanismName[],
  previous: readonly Credential[] = [],
) {
  const { io, options } = session;
  const password = await readPassword(user, options.passwordStdin === true, io);
  const isNew = !previous.some(({ mechanism }) => mechanisms.includes(mechanism));
  const item = `${isNew ? '' : 'the password of '}user ${nameText(user)}`;
  return applyChange(session, async () => {
    const result = await setPassword(adminContextOf(session), user, mechanisms, password, previous);
    const isVisible = result.outcome === 'done' && result.propagationError === undefined;
    const stored = isVisible ? await storedMechanisms(session, user, mechanisms, previous) : mechanisms;
    return [
      {
        ...createItemReport(userChangeLabels(isNew ? 'created' : 'changed', io), user, item, result),
        mechanisms: stored,
      },
    ];
  });
}

async function createUser(session: AdminSession<Options>, user: string) {
  const { admin, io, options } = session;
  requireWritable(session, 'change users');
  const [users, enabled] = await Promise.all([existingUsers(admin, [user], io), enabledMechanisms(session)]);
  const existing = mechanismsOf(user, users).filter((it) => it === (options.mechanism ?? it));
  if (existing.length > 0) {
    const message = `user ${nameText(user)} already exists`;
    const hint = hintText`To change the password: [[${suggestOnTarget(io, 'ottla users update', user.startsWith('-') ? ['--', user] : [user])}]]`;
    if (!options.ifNotExists) throw new CommandError('DUPLICATE_RESOURCE', message, { hint });
    const reports = [{ name: user, outcome: 'done' } as const];
    return changeResult(io, { reports, failureCode: 1 }, (report) => ({
      json: { user, mechanisms: existing, created: nullIfOutcomeUnknown<boolean>(report, false) },
      text: `User ${nameText(user)} already exists.`,
    }));
  }
  const warning = scramNameWarning(user);
  if (warning !== undefined) warn(io, warning);
  const usable = MECHANISMS.filter((mechanism) => enabled?.includes(mechanism));
  const targetMechanisms = options.mechanism ? [options.mechanism] : usable.length > 0 ? usable : [...MECHANISMS];
  return changeResult(
    io,
    await applyPassword(session, user, targetMechanisms, users.get(user)),
    ({ mechanisms, ...report }) => {
      const isDone = report.outcome === 'done';
      if (isDone && enabled !== undefined) warnIfMechanismsDisabled(enabled, mechanisms, io);
      const text = isDone ? `Created user ${nameText(user)} with ${formatList(mechanisms)}.` : undefined;
      return { json: { user, mechanisms, created: nullIfOutcomeUnknown(report, isDone) }, text };
    },
  );
}

async function updateUser(session: AdminSession<Options>, user: string) {
  const { admin, io, options } = session;
  requireWritable(session, 'change users');
  const users = await existingUsers(admin, [user], io);
  const existing = mechanismsOf(user, users);
  const targetMechanisms = existing.filter((it) => it === (options.mechanism ?? it));
  if (targetMechanisms.length === 0) throw await missingUsersError(admin, [user], options.mechanism);
  return changeResult(
    io,
    await applyPassword(session, user, targetMechanisms, users.get(user)),
    ({ mechanisms, ...report }) => {
      const isDone = report.outcome === 'done';
      const other = existing.find((it) => !targetMechanisms.includes(it));
      if (isDone && other !== undefined) warn(io, `the old password still works with ${other}.`);
      const text = isDone ? `Changed the password of user ${nameText(user)} for ${formatList(mechanisms)}.` : undefined;
      return { json: { user, mechanisms, updated: nullIfOutcomeUnknown(report, isDone) }, text };
    },
  );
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
  keywords: 'password',
  options: () => [mechanismOption("Change only this mechanism (default: all of the user's)"), sharedOptions()],
  examples: { 'ottla users update bob': 'Change a password; it is asked for' },
  async run(args, options: Options, io) {
    const user = userOf(args, options);
    return withSession([], options, io, (session) => updateUser(session, user));
  },
});
