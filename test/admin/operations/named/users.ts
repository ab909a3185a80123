/** The model of `ottla users`. The neighbours of a user have its name in another case, with a suffix, and URL-encoded. */
import { pbkdf2Sync } from 'node:crypto';
import { expect, onTestFinished } from 'vitest';
import {
  describeUserScramCredentialsRequest,
  describeUserScramCredentialsResponse,
} from '../../../../src/common/protocol/messages/50-describe-user-scram-credentials.ts';
import {
  alterUserScramCredentialsRequest,
  alterUserScramCredentialsResponse,
} from '../../../../src/common/protocol/messages/51-alter-user-scram-credentials.ts';
import { createKafka } from '../../../support/kafkajs.ts';
import { connectTo, type KafkaConnection } from '../../../support/raw-client.ts';
import { pick } from '../cases.ts';
import { type Model, runJson, SOON, shuffled, type Target } from './target.ts';

const [SHA_256, SHA_512] = ['SCRAM-SHA-256', 'SCRAM-SHA-512'];
const MECHANISMS = [SHA_256, SHA_512];

interface Credential {
  readonly user: string;
  readonly mechanism: string;
  readonly iterations: number;
  readonly password: string;
}

interface Command {
  readonly verb: 'create' | 'update' | 'delete';
  readonly mechanism?: string;
  readonly flag?: '--if-exists' | '--if-not-exists';
}

const ON_EXISTING: readonly Command[] = [
  { verb: 'create' },
  { verb: 'create', flag: '--if-not-exists' },
  { verb: 'update' },
  { verb: 'update', mechanism: SHA_256 },
];
const ON_ANY: readonly Command[] = [
  ...ON_EXISTING,
  { verb: 'delete' },
  { verb: 'delete', flag: '--if-exists' },
  ...MECHANISMS.flatMap((mechanism): Command[] => [
    { verb: 'create', mechanism },
    { verb: 'delete', mechanism },
  ]),
];

const textsOf = (state: readonly Omit<Credential, 'password'>[]): string[] =>
  state.map(({ user, mechanism, iterations }) => `${user} ${mechanism} ${iterations}`).sort();

/** The state after a command, and its JSON. The target offers only SCRAM-SHA-512. */
function predict(
  state: readonly Credential[],
  { verb, mechanism, flag }: Command,
  user: string,
  password: string,
): [readonly Credential[], object] {
  const named = state.filter((it) => it.user === user && it.mechanism === (mechanism ?? it.mechanism));
  const others = state.filter((it) => !named.includes(it));
  const done = (credentials: readonly Credential[], isChanged: boolean) => [
    { user, mechanisms: credentials.map((it) => it.mechanism).sort(), [`${verb}d`]: isChanged, outcome: 'done' },
  ];
  if (verb === 'create') {
    if (named.length > 0) return [state, flag ? done(named, false) : { code: 'DUPLICATE_RESOURCE' }];
    const created = { user, mechanism: mechanism ?? SHA_512, iterations: 4096, password };
    return [[...state, created], done([created], true)];
  }
  if (named.length === 0) return [state, flag ? done([], false) : { code: 'RESOURCE_NOT_FOUND' }];
  return [verb === 'delete' ? others : [...others, ...named.map((it) => ({ ...it, password }))], done(named, true)];
}

async function store(
  connection: KafkaConnection,
  { user: name, mechanism, iterations, password }: Credential,
): Promise<void> {
  const [salt, bits] = [Buffer.from('a salt for tests'), Number(mechanism.slice(-3))];
  const saltedPassword = pbkdf2Sync(password, salt, iterations, bits / 8, `sha${bits}`);
  const upsertions = [{ name, mechanism: MECHANISMS.indexOf(mechanism) + 1, iterations, salt, saltedPassword }];
  await connection.send(alterUserScramCredentialsRequest, alterUserScramCredentialsResponse, 0, { upsertions });
}

async function read(connection: KafkaConnection, names: readonly string[]): Promise<string[]> {
  const users = names.map((name) => ({ name }));
  const { results } = await connection.send(
    describeUserScramCredentialsRequest,
    describeUserScramCredentialsResponse,
    0,
    { users },
  );
  return textsOf(
    results.flatMap(({ user, credentialInfos }) =>
      credentialInfos.map(({ mechanism, iterations }) => ({
        user,
        mechanism: MECHANISMS[mechanism - 1] ?? '',
        iterations,
      })),
    ),
  );
}

async function expectPasswords(
  { scram: { address, ssl = false } }: Target,
  state: readonly Credential[],
  line: string,
): Promise<void> {
  for (const { user: username, password } of state.filter(({ mechanism }) => mechanism === SHA_512)) {
    const authenticate = (): Promise<unknown> => {
      const admin = createKafka(address, { ssl, sasl: { mechanism: 'scram-sha-512', username, password } }).admin();
      return admin
        .connect()
        .catch(String)
        .finally(() => admin.disconnect());
    };
    await expect.poll(authenticate, { ...SOON, message: `${username} after ${line}` }).toBeUndefined();
  }
}

export const userModel: Model = async (target, random) => {
  const connection = await connectTo(target.address);
  onTestFinished(() => connection.close());
  const id = `app${random.int(2 ** 30)}`;
  const user = id + pick(random, ['@example.com', '/host', '+ci', '%41']);
  const names = [user, user.toUpperCase(), `${user}x`, encodeURIComponent(user)];
  let state: readonly Credential[] = names.flatMap((name) =>
    MECHANISMS.map((mechanism) => ({ user: name, mechanism, iterations: 4097 + random.int(999), password: 'first' })),
  );
  for (const credential of state) await store(connection, credential);
  await expect.poll(() => read(connection, names), SOON).toEqual(textsOf(state));

  for (const [i, command] of [...shuffled(random, ON_EXISTING), ...shuffled(random, ON_ANY)].entries()) {
    const { verb, mechanism, flag } = command;
    const options = [
      mechanism ? ['--mechanism', mechanism] : [],
      flag ?? [],
      verb === 'delete' ? [] : '--password-stdin',
    ].flat();
    const [after, report] = predict(state, command, user, `password${i}`);
    const { code, json, line } = await runJson(
      target,
      ['users', verb, pick(random, [user, `User:${user}`]), ...options],
      `password${i}`,
    );
    expect({ code, json }, line).toMatchObject({ code: Array.isArray(report) ? 0 : 1, json: report });
    expect(await read(connection, names), line).toEqual(textsOf(after));
    await expectPasswords(
      target,
      after.filter((it) => it.user === user),
      line,
    );
    state = after;
  }
  await expectPasswords(target, state, 'all commands');

  const all: { user: string; credentials: Credential[] }[] = (await runJson(target, ['users'])).json;
  const listed = all.flatMap((it) => it.credentials.map((credential) => ({ ...credential, user: it.user })));
  expect(textsOf(listed.filter((it) => it.user.toLowerCase().startsWith(id)))).toEqual(textsOf(state));
  await runJson(target, ['users', 'delete', '--if-exists', ...names]);
  expect(await read(connection, names)).toEqual([]);
};
