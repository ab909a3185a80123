/** Goal: `ottla acls` and `ottla users` change only what the line says, never show a password, and say why they cannot work. */
import { describe, expect, test } from 'vitest';
import { withPermissionHint } from '../../../../src/admin/operations/outcome.ts';
import { KafkaError } from '../../../../src/common/base/kafka-error.ts';
import { type OttlaOptions, ottlaWith } from '../../../support/ottla.ts';
import { answerPrompts } from '../../../support/prompts.ts';
import { SecuredBroker, saslPlainSettings } from '../../../support/secured-broker.ts';
import { sharedSetup } from '../../../support/shared-setup.ts';
import { ToolFixture } from '../../../support/tool-fixture.ts';

const SCRAM_MODULE = 'org.apache.kafka.common.security.scram.ScramLoginModule';

let broker: SecuredBroker;
/** It has no authorizer and no SASL listener. */
let open: ToolFixture;
sharedSetup(async () => {
  broker = await SecuredBroker.start({
    'sasl.enabled.mechanisms': 'PLAIN,SCRAM-SHA-256',
    'listener.name.login.scram-sha-256.sasl.jaas.config': `${SCRAM_MODULE} required;`,
  });
  open = await ToolFixture.start([]);
  return () => Promise.all([broker.close(), open.close()]);
});

let answers: unknown[] = [];
answerPrompts(() => answers.shift());

/** Runs as a super user, unless `env` names another target. */
const ottla = ottlaWith(() => ({ defaultAddress: broker.address('PLAINTEXT') }));

const json = async (line: string, call?: OttlaOptions) => JSON.parse((await ottla(`${line} --json`, call)).stdout);
const through = (settings: Record<string, string>): string =>
  `-b ${broker.address()} --command-config ${broker.settingsFile(settings)}`;
const atOpen = (): OttlaOptions => ({
  env: { OTTLA_BOOTSTRAP_SERVERS: open.broker.bootstrapServers, OTTLA_PASSWORD: 'pw' },
});
const failure = (text: string) => ({ code: 1, stderr: expect.stringContaining(text) });

describe('acls', () => {
  const listed = async (filter = ''): Promise<string[]> =>
    (await json(`acls list ${filter}`.trim())).map(
      (acl: Record<string, string>) => `${acl['principal']} ${acl['operation']} ${acl['resourceName']}`,
    );

  test('each resource gets the operations that it has, and kafka-acls sees them', async () => {
    const line = 'acl create --allow-principal anna --operation read,Write -t a --group g';
    expect(await json(line)).toMatchObject(
      ['READ', 'WRITE', 'READ'].map((operation) => ({
        principal: 'User:anna',
        operation,
        created: true,
        outcome: 'done',
      })),
    );
    expect(await json(line)).toMatchObject(Array(3).fill({ created: false, outcome: 'done' }));
    expect((await ottla('acls --list --group g')).stdout).toContain('(principal=User:anna, host=*, operation=READ,');
  });

  test('a filter selects by resource, pattern, side, host and operation', async () => {
    await ottla('acls create --allow-principal User:ben --operation all -t shop. --resource-pattern-type prefixed');
    await ottla('acls create --deny-principal user:ben --deny-host 10.0.0.1 --operation delete -t shop.a');
    const [all, denied] = ['User:ben ALL shop.', 'User:ben DELETE shop.a'];
    expect(await listed('--principal ben')).toEqual([all, denied]);
    expect(await listed('--allow-principal ben')).toEqual([all]);
    expect(await listed('--deny-host 10.0.0.1')).toEqual([denied]);
    expect(await listed('-t shop.a')).toEqual([denied]);
    expect(await listed('-t shop.a --resource-pattern-type match')).toEqual([all, denied]);
    expect(await listed('--principal ben --operation delete')).toEqual([denied]);
    expect(await listed('-g shop.a')).toEqual([]);
  });

  test('a trailing * means a prefix, unless a pattern type is given', async () => {
    const line = 'acls create --allow-principal pia --operation read -t app.*';
    const prefix = { resourceName: 'app.', patternType: 'PREFIXED' };
    expect(await json(line)).toMatchObject([prefix]);
    expect(await json(`${line} --pattern-type literal`)).toMatchObject([
      { resourceName: 'app.*', patternType: 'LITERAL' },
    ]);
    await ottla('acls create --allow-principal pia --operation read -t app.');
    expect(await json('acls list -t app.*')).toMatchObject([prefix]);
    expect(await json('acls delete -t app.* -y')).toMatchObject([prefix]);
    expect(await listed('--principal pia')).toHaveLength(2);
  });

  test('a deletion shows its matches, and needs a confirmation', async () => {
    await ottla('acls create --allow-principal cleo --consumer -t c -g c');
    const before = await listed();
    const shown = expect.stringMatching(/User:cleo.*User:cleo/s);
    expect(await ottla('acls delete --principal cleo')).toMatchObject({ ...failure('--yes'), stdout: shown });
    expect(await ottla('acls delete --principal cleo --dry-run')).toMatchObject({ code: 0, stdout: shown });
    answers = [false];
    expect(await ottla('acls delete --principal cleo', { terminal: true })).toMatchObject({ code: 1, stdout: shown });
    for (const filter of ['', ' --operation any', ' --allow-host *', ' --resource-pattern-type any', ' --topic='])
      expect(await json(`acls delete --yes${filter}`)).toMatchObject({ code: 'USAGE_ERROR', outcome: 'refused' });
    expect(await listed()).toEqual(before);
    answers = [true];
    expect((await ottla('acls delete -g c', { terminal: true })).stdout).toContain('Deleted 1 ACL.');
    expect(await json('acls delete --principal cleo -y')).toMatchObject(
      Array(2).fill({ deleted: true, outcome: 'done' }),
    );
    expect(await listed()).toEqual(before.filter((acl) => !acl.includes('cleo')));
    expect(await ottla('acls delete --principal cleo -y')).toMatchObject(failure('no ACL matches'));
    expect(await json('acls delete --principal cleo -y --if-exists')).toEqual([]);
  });

  test.each([
    ['--operation read -t a', '--allow-principal'],
    ['--allow-principal x -t a', 'the operation is missing'],
    ['--allow-principal x --operation read', 'the resource is missing'],
    ['--allow-principal x --operation raed -t a', 'It must be one of'],
    ['--allow-principal x --operation write -g a', 'none of the operations applies to a group'],
    ['--allow-principal x --operation read,cluster_action -t a', 'ClusterAction applies to none'],
    ['--allow-principal User: --operation read -t a', 'is empty'],
  ])('create %s is rejected', async (line, cause) => {
    expect(await ottla(`acls create ${line}`)).toMatchObject(failure(cause));
  });

  test('a cluster without an authorizer gets the fix', async () => {
    for (const line of ['acls', 'acls create --allow-principal x --producer -t a', 'acls delete --all -y'])
      expect(await json(line, atOpen())).toMatchObject({
        code: 'SECURITY_DISABLED',
        hint: expect.stringContaining('--acls'),
      });
  });
});

describe('users', () => {
  const canAuthenticate = async (user: string, password: string): Promise<boolean> => {
    const jaas = `${SCRAM_MODULE} required username="${user}" password="${password}";`;
    const settings = { ...saslPlainSettings(user), 'sasl.mechanism': 'SCRAM-SHA-256', 'sasl.jaas.config': jaas };
    return (await ottla(`topics ${through(settings)}`)).code === 0;
  };

  test('a user gets the offered mechanism, changes its password only with update, and is deleted', async () => {
    expect(await json('user create dora --password-stdin', { stdin: ' one \r\n' })).toEqual([
      { user: 'dora', mechanisms: ['SCRAM-SHA-256'], created: true, outcome: 'done' },
    ]);
    const env = { OTTLA_PASSWORD: 'two' };
    expect(await ottla('users create dora', { env })).toMatchObject(failure('ottla users update dora'));
    expect(await json('users create dora --if-not-exists', { env })).toMatchObject([
      { created: false, outcome: 'done' },
    ]);
    expect(await canAuthenticate('dora', ' one ')).toBe(true);
    expect(await ottla('users create dora --mechanism scram-sha-512', { env })).toMatchObject({
      code: 0,
      stderr: expect.stringContaining('sasl.enabled.mechanisms has only PLAIN and SCRAM-SHA-256'),
    });
    answers = ['three', 'three'];
    expect((await ottla('users update dora', { terminal: true })).code).toBe(0);
    expect([await canAuthenticate('dora', ' one '), await canAuthenticate('dora', 'three')]).toEqual([false, true]);
    expect(await ottla('users delete dora dorra')).toMatchObject(failure('no SCRAM user dorra'));
    expect((await ottla('users')).stdout).toMatch(/^dora +SCRAM-SHA-256,SCRAM-SHA-512$/m);
    expect(await json('users delete dora nobody --if-exists')).toMatchObject([{ deleted: true }, { deleted: false }]);
    expect(await json('users')).toEqual([]);
  });

  test.each(['eve -p hunter2', 'eve -phunter2', 'eve --password=hunter2', 'eve hunter2', 'eve:hunter2', 'eve'])(
    'create %s names the ways to give a password, and does not repeat it',
    async (line) => {
      const result = await ottla(`users create ${line} --json`);
      expect(result).toMatchObject(failure('--password-stdin, or set OTTLA_PASSWORD'));
      expect(result.stdout + result.stderr).not.toContain('hunter2');
    },
  );

  test('an empty, a mistyped or a second password creates nobody', async () => {
    for (const stdin of ['', '\n', 'a\nb\n'])
      expect(await json('users create eve --password-stdin', { stdin })).toMatchObject({ code: 'INVALID_INPUT' });
    answers = ['a', 'b'];
    expect(await ottla('users create eve', { terminal: true })).toMatchObject(failure('differ'));
    expect(await json('users')).toEqual([]);
  });

  test('a deletion names the ACLs that stay', async () => {
    await ottla('users create hana', { env: { OTTLA_PASSWORD: 'pw' } });
    await ottla('acls create --allow-principal hana --operation read -t h');
    expect(await ottla('users delete hana')).toMatchObject({
      code: 0,
      stderr: expect.stringMatching(/still has 1 ACL.*ottla acls delete --principal User:hana/),
    });
  });

  test('a cluster without a SASL listener gets a warning', async () => {
    expect(await ottla('users create finn', atOpen())).toMatchObject({
      code: 0,
      stderr: expect.stringContaining('no SASL listener'),
    });
  });

  test('after a lost response the change is looked for, and a new password stays unknown', async () => {
    const api = 'AlterUserScramCredentials';
    await ottla('users create gus --mechanism SCRAM-SHA-256', atOpen());
    await open.broker.fault({ api, when: 'after', error: 'UNKNOWN_SERVER_ERROR', times: 2 });
    expect(await json('users update gus', atOpen())).toMatchObject([{ updated: null, outcome: 'unknown' }]);
    expect(await json('users delete gus', atOpen())).toMatchObject([{ deleted: true, outcome: 'done' }]);
  });
});

test.each([
  ['acls', 'Describe on the cluster'],
  ['acls create --allow-principal bob --producer -t a', 'Alter on the cluster'],
  ['users', 'Describe on the cluster'],
  ['users delete x', 'Alter on the cluster'],
  ['configs get -t a', 'DescribeConfigs on topic a'],
  ['configs set log.retention.ms=1d --broker default', 'AlterConfigs on the cluster'],
])("%s names the missing permission, with the broker's message", async (line, permission) => {
  const { code, stderr } = await ottla(`${line} ${through(saslPlainSettings('bob'))}`);
  expect([code, stderr]).toEqual([
    1,
    expect.stringMatching(new RegExp(`permission ${permission} \\(.*(?:authorization failed|needs DESCRIBE)`)),
  ]);
});

test('a denied change of a topic names the missing permission', async () => {
  await ottla('topics create seen');
  await ottla('produce seen', { stdin: 'a\n' });
  await broker.allow('carol', '--operation Describe --topic seen');
  for (const [line, permission] of [
    ['create new', 'Create on topic new'],
    ['create new newer', 'Create on topic newer'],
    ['alter seen -p 2', 'Alter on topic seen'],
    ['alter seen -c flush.ms=5', 'AlterConfigs on topic seen'],
    ['alter seen -p 2 -c flush.ms=5', 'AlterConfigs on topic seen'],
    ['delete seen', 'Delete on topic seen'],
    ['empty seen', 'Delete on topic seen'],
  ])
    expect(await ottla(`topics ${line} ${through(saslPlainSettings('carol'))}`)).toMatchObject(
      failure(`lack the permission ${permission} (`),
    );
});

test("Kafka's dump of a denied request is left out", () => {
  const message =
    'Request Request(processor=0, session=Session(User:bob,/127.0.0.1), envelope=None) is not authorized.';
  expect(
    withPermissionHint(new KafkaError('CLUSTER_AUTHORIZATION_FAILED', message), 'Alter on the cluster').message,
  ).toBe('you lack the permission Alter on the cluster (the request is not authorized)');
});

test('schemas gives one grant, which is enough', async () => {
  const asAlice = (line: string, call?: OttlaOptions) =>
    ottla(`schemas ${line} ${through(saslPlainSettings('alice'))}`, call);
  const grants = async (line: string) => (await asAlice(line, { terminal: true })).stderr.match(/--operation .*/g);
  expect((await ottla('topics create _schemas')).code).toBe(0);
  expect(await grants('list')).toEqual(['--operation Read --topic _schemas']);
  await broker.allow('alice', '--operation Describe --topic _schemas');
  expect(await grants('list')).toEqual(['--operation Read --topic _schemas']);
  await broker.allow('alice', '--operation Read --topic _schemas');
  expect(await asAlice('list')).toMatchObject({ code: 0, stderr: expect.stringContaining('no subjects') });
});

test('brokers shows as unknown what the user may not read', async () => {
  const { code, stdout, stderr } = await ottla(`brokers --json ${through(saslPlainSettings('bob'))}`);
  expect([code, JSON.parse(stdout)]).toMatchObject([0, [{ isController: null, leads: null, isPartial: true }]]);
  expect(stderr).toContain('Describe on the cluster');
});

test.each([
  'acls create --allow-principal x --producer -t a',
  'acls delete --all',
  'users create x',
  'users update x',
  'users delete x',
  'configs set log.retention.ms=1 --broker default',
  'configs unset log.retention.ms --broker default',
])('a read-only client rejects %s', async (line) => {
  expect(await json(`${line} -X ottla.read.only=prod`)).toMatchObject({ code: 'READ_ONLY', outcome: 'refused' });
});
