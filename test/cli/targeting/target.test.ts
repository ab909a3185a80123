/**
 * Goal: a command says which Kafka it works on when that tells something, uses no default when the user may have named another, and
 * keeps a login with its address.
 */
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { type Broker, startBroker } from '../../../src/testing/start-broker.ts';
import { repository } from '../../support/processes.ts';
import { sharedSetup } from '../../support/shared-setup.ts';
import { twoBrokers } from '../../support/two-brokers.ts';

const { addressOf, envWithBrokers, file, run } = twoBrokers();
const words = (line: string): string[] =>
  line.replaceAll(/LEFT|RIGHT/g, (side) => addressOf(side === 'LEFT' ? 'left' : 'right')).split(' ');
let topics = 0;
const create = (): string => `topics create made-${++topics}`;

describe('naming the target', () => {
  test.each(['topics', 'groups', 'produce orders', 'consume orders -e', 'get-offsets --topic orders', 'requests'])(
    'ottla %s says nothing about the only local broker, however it is named',
    async (line) => {
      for (const more of [{}, { OTTLA_BOOTSTRAP_SERVERS: addressOf('left').replace('localhost', '127.0.0.1') }]) {
        const { reached, stderr } = await run(words(line), {
          env: { ...envWithBrokers('left'), ...more },
          isStderrTerminal: true,
        });
        expect(reached).toEqual(['left']);
        expect(stderr).not.toContain('Using');
      }
    },
  );

  test('an exported file of the user is named even for the only local broker', async () => {
    const env = { ...envWithBrokers('left'), OTTLA_COMMAND_CONFIG: file(`brokers=${addressOf('left')}`) };
    expect((await run(['topics'], { env, isStderrTerminal: true })).stderr).toContain(
      `Using ${addressOf('left')} (from`,
    );
  });

  test('a script is told when a change has chosen among several brokers, or has taken the chosen profile', async () => {
    const chosen = envWithBrokers('left');
    await run(words('profile add staging -b RIGHT'), { env: chosen });
    await run(words('profile use staging'), { env: chosen });
    for (const env of [envWithBrokers('left', 'right'), chosen]) {
      const changes = [
        create(),
        'produce orders',
        'consume orders -e -g g',
        'topics empty orders',
        'fault remove --all',
      ];
      for (const line of [
        ...changes,
        'topics --create --topic by-kafka --if-not-exists',
        'configs --alter --topic orders --add-config retention.ms=9999999',
      ])
        expect((await run(words(line), { env })).stderr, line).toMatch(
          new RegExp(`^Using "[^"]+" \\(${addressOf('right')}\\)\\n(?!Using)`),
        );
      for (const line of ['topics', 'topics describe orders', 'consume orders -e', 'topics --list', 'fault list'])
        expect((await run(words(line), { env })).stderr, line).not.toContain('Using');
    }
  });

  test('a profile named "cluster" is not taken for the default cluster', async () => {
    const env = envWithBrokers('left');
    expect(await run(words('profile add cluster -b RIGHT'), { env })).toMatchObject({ code: 0 });
    await run(words('profile use cluster'), { env });
    expect((await run(words(create()), { env })).stderr).toBe(`Using "cluster" (${addressOf('right')})\n`);
  });

  test('a script that has named its broker, or has only one, is not told', async () => {
    expect((await run(words(create()), { env: envWithBrokers('left') })).stderr).toBe('');
    expect((await run(words(`${create()} -b LEFT`), { env: envWithBrokers('left', 'right') })).stderr).toBe('');
  });

  test('the line about the target is not taken for the error in JSON', async () => {
    const { stdout, stderr } = await run(words('topics delete missing --output json'), {
      env: envWithBrokers('left', 'right'),
    });
    expect(stderr).toContain('Using');
    expect(stdout).toContain('missing');
    expect(stdout).not.toContain('Using');
  });

  test('an address in -X that loses against -b gets a warning in every script', async () => {
    expect((await run(words('topics -b LEFT -X brokers=RIGHT'))).stderr).toContain('the address in -X has no effect');
  });

  test('a secret among the addresses is not repeated', async () => {
    expect((await run(words('topics -X brokers=LEFT,pass=hush'))).stderr).toContain('pass=[hidden]');
  });

  test('a variable that loses against another one gets a warning', async () => {
    const env = { ...envWithBrokers(), OTTLA_COMMAND_CONFIG: file(`bootstrap.servers=${addressOf('left')}`) };
    const more = { OTTLA_BOOTSTRAP_SERVERS: addressOf('right'), OTTLA_PROFILE: 'staging' };
    const { stderr } = await run(words(create()), { env: { ...env, ...more } });
    expect(stderr).toContain('OTTLA_BOOTSTRAP_SERVERS has no effect, because OTTLA_COMMAND_CONFIG names');
    expect(stderr).toContain('OTTLA_PROFILE has no effect');
  });
});

describe('a setting that may be meant as an address', () => {
  const LINES = ['topics delete orders', 'produce orders', 'clear', 'doctor', 'configs --describe --topic orders'];
  test.each([
    'bootstrap.server=RIGHT',
    'broker=RIGHT',
    'BOOTSTRAP_SERVERS=RIGHT',
    'where=RIGHT',
    'export=KAFKA=RIGHT',
    'brokers=',
  ])('%s stops the use of every default', async (setting) => {
    const [text = ''] = words(setting);
    const envs = [envWithBrokers('left'), { ...envWithBrokers(), OTTLA_BOOTSTRAP_SERVERS: addressOf('left') }];
    for (const line of LINES)
      for (const env of envs)
        for (const more of [
          ['-X', text],
          ['--command-config', file(text)],
        ]) {
          const mayBeOfApplication = more[0] === '--command-config' && /^(?:where|export)=/.test(setting);
          if (mayBeOfApplication && env === envs[1]) continue;
          const outcome = await run([...words(line), ...more], { env });
          expect(outcome, line).toMatchObject({
            code: 1,
            reached: [],
            stderr: expect.stringContaining('Nothing was done'),
          });
        }
  });

  test("is accepted in an application's file when the address is given elsewhere", async () => {
    const text = `server.port=8080\napplication.server=${addressOf('right')}\nspring.kafka.bootstrap-servers=${addressOf('right')}\n`;
    const [withProfile, chosen] = [envWithBrokers(), envWithBrokers()];
    for (const env of [withProfile, chosen]) await run(words('profile add dev -b LEFT'), { env });
    await run(words('profile use dev'), { env: chosen });
    const ways = [
      { env: { ...envWithBrokers(), OTTLA_BOOTSTRAP_SERVERS: addressOf('left') } },
      { env: { ...withProfile, OTTLA_PROFILE: 'dev' } },
      { env: chosen },
      { env: withProfile, option: ' --profile dev' },
      { option: ' -b LEFT' },
      { inFile: `bootstrap.servers=${addressOf('left')}` },
    ];
    for (const { env = envWithBrokers(), option = '', inFile = '' } of ways)
      for (const line of ['topics', 'topics --list']) {
        const outcome = await run([...words(line + option), '--command-config', file(text + inFile)], { env });
        expect(outcome).toMatchObject({ code: 0, reached: ['left'] });
      }
  });

  test('gets only a warning beside an address', async () => {
    const outcome = await run(words('topics -b LEFT -X bootstrap.server=RIGHT'));
    expect(outcome).toMatchObject({ code: 0, reached: ['left'], stderr: expect.stringContaining('bootstrap.servers') });
  });
});

describe('the options', () => {
  test('before the command, before the subcommand and after it all count', async () => {
    const { stderr } = await run(words('-X frist=1 topics -X secnod=2 list -X thrid=3 -b LEFT'));
    for (const name of ['frist', 'secnod', 'thrid']) expect(stderr).toContain(name);
  });

  test.each(['serve', 'exec -- node -v', 'cluster status', 'profile list', 'dump-log --files x', 'server-stop'])(
    'are rejected before %s, which connects to nothing',
    async (line) => {
      const outcome = await run(words(`-b LEFT ${line}`));
      expect(outcome).toMatchObject({ code: 1, reached: [], stderr: expect.stringContaining('connects to no Kafka') });
    },
  );

  test.each([
    '-b',
    '-b --profile x topics',
    '--profile= topics',
    '-X brokers topics',
    '-X --bootstrap-server=host:9092 topics',
    'configs --describe --topic orders -b',
  ])('%s is rejected', async (line) => {
    const outcome = await run(words(line), { env: envWithBrokers('left') });
    expect(outcome).toMatchObject({
      code: 1,
      reached: [],
      stderr: expect.stringMatching(/lacks its value|argument missing|must not be empty|KEY=VALUE/),
    });
  });

  test.each(['topics -X pass:hunter2', '-X pass:hunter2 topics', 'configs -X pass:hunter2'])(
    '%s does not repeat the value',
    async (line) => {
      const { code, stderr } = await run(words(line));
      expect([code, stderr]).toEqual([1, expect.stringContaining('KEY=VALUE')]);
      expect(stderr).not.toContain('hunter2');
    },
  );

  test.each([
    '--profile local-left topics --profile local-right',
    'topics --profile local-left list --profile=local-right',
    '-b LEFT topics -b RIGHT',
    '-b LEFT configs --describe --topic orders --bootstrap-server RIGHT',
    'configs --describe --topic orders -b LEFT -b RIGHT',
    '--command-config one configs --describe --topic orders --command-config two',
  ])('%s is rejected, because it names two', async (line) => {
    const outcome = await run(words(line), { env: envWithBrokers('left', 'right') });
    expect(outcome).toMatchObject({ code: 1, reached: [], stderr: expect.stringMatching(/twice|two/) });
  });

  test('that earlier releases took twice get a warning', async () => {
    const files = ['--command-config', file(`brokers=${addressOf('right')}`), '--command-config', file('acks=1')];
    for (const line of [words('topics -b RIGHT -b LEFT'), ['topics', ...files]])
      expect(await run(line, { env: envWithBrokers('left') })).toMatchObject({
        reached: ['left'],
        stderr: expect.stringContaining('only the last one counts'),
      });
  });

  test('with an empty file of settings get a warning that names the broker', async () => {
    const { stderr } = await run(['topics', '--command-config', file('')], { env: envWithBrokers('left') });
    expect(stderr).toContain(`has no settings, so the command uses ${addressOf('left')}`);
  });

  test('do not repeat a password in an address', async () => {
    expect((await run(words('topics -b alice:hunter2@LEFT'))).stderr).toContain('"[hidden]@');
  });

  test('are not taken from the values of a Kafka tool', async () => {
    const { stdout } = await run(words('consumer-groups --describe --group -b --bootstrap-server LEFT'));
    expect(stdout).toContain('-b');
  });

  test("a Kafka tool in a script keeps Kafka's error, also when a profile is chosen", async () => {
    const env = envWithBrokers('left');
    await run(words('profile use local-left'), { env });
    const outcome = await run(['--list'], { env, program: 'kafka-topics' });
    expect(outcome).toMatchObject({
      code: 1,
      reached: [],
      stderr: expect.stringContaining('--bootstrap-server must be'),
    });
    expect((await run(words('--list -b LEFT -X client.id=me'), { env, program: 'kafka-topics' })).stdout).toContain(
      'left',
    );
  });
});

test.each(['request.timeout.ms=30000', 'request.timeout.ms=120000', 'default.api.timeout.ms=4000'])(
  "%s in a file suits ottla's own time limits",
  async (setting) => {
    for (const line of [
      'topics',
      create(),
      'groups',
      'doctor --topic left',
      'ready',
      'wait --topic orders --count 0',
    ]) {
      const { code, stderr } = await run([...words(`${line} -b LEFT`), '--command-config', file(setting)]);
      expect({ code, stderr }, line).toEqual({ code: 0, stderr: expect.not.stringMatching(/timeout/) });
    }
  },
);

describe('the credential in OTTLA_COMMAND_CONFIG', () => {
  let guarded: Broker;
  sharedSetup(async () => {
    guarded = await startBroker({ users: { alice: 'secret' }, topics: ['guarded'] });
    return () => guarded.close();
  });
  const exported = (address: string) => ({
    ...envWithBrokers(),
    OTTLA_COMMAND_CONFIG: file(
      `bootstrap.servers=${address}\nsecurity.protocol=SASL_PLAINTEXT\nsasl.mechanism=PLAIN\nsasl.username=alice\nsasl.password=secret`,
    ),
  });

  test.each(['topics', 'topics --list'])(
    'does not keep "ottla %s" from an open broker at another address',
    async (line) => {
      const outcome = await run(words(`${line} -b LEFT`), { env: exported(guarded.bootstrapServers) });
      expect(outcome).toMatchObject({ code: 0, stdout: expect.stringContaining('left') });
    },
  );

  test('still serves another address that needs it, with a warning', async () => {
    const { stdout, stderr } = await run(['topics', '-b', guarded.bootstrapServers], {
      env: exported(addressOf('left')),
      isStderrTerminal: true,
    });
    expect(stdout).toContain('guarded');
    expect(stderr).toContain(`the credentials in OTTLA_COMMAND_CONFIG are for ${addressOf('left')}`);
  });

  test('never goes to the address of a profile', async () => {
    const env = exported(guarded.bootstrapServers);
    expect(
      await run(words('topics --profile local-left'), { env: { ...env, ...envWithBrokers('left') } }),
    ).toMatchObject({
      code: 0,
      reached: ['left'],
    });
  });
});

test('a Kafka tool takes the codec of -X, and warns of a setting that it replaces', async () => {
  const produce = (more: string) =>
    run(words(`console-producer --topic orders -b LEFT -X compression.codec=gzip${more}`));
  expect(await produce('')).toMatchObject({ code: 0, stderr: '' });
  expect((await produce(' --compression-codec lz4')).stderr).toContain('-X compression.codec has no effect, because');
});

test.each([
  ['topics truncate orders -b RIGHT', 'topics empty -b RIGHT orders'],
  ['-X brokers=RIGHT topics truncate orders', 'topics empty -b RIGHT orders'],
  ['groups offset-delete g --profile local-right', 'groups --profile local-right --delete-offsets'],
  ['produce missing --profile local-right', 'topics create --profile local-right missing'],
  ['topics --alter --topic orders --config a=b --profile local-right', 'configs --profile local-right --alter'],
])('the command that "%s" suggests reaches the same broker', async (line, offered) => {
  const { stderr } = await run(words(line), { env: envWithBrokers('right', 'left'), isStderrTerminal: true });
  expect(stderr).toContain(words(offered).join(' '));
});

describe('kafka-topics with a subcommand', () => {
  const topicsTool = (line: string, isStderrTerminal = false) =>
    run(words(line), { env: envWithBrokers('left'), program: 'kafka-topics', isStderrTerminal });

  test('creates and lists, also in a script without an address', async () => {
    expect(await topicsTool('create payments --partitions 2 --replication-factor 1')).toMatchObject({
      code: 0,
      stdout: 'Created topic payments.\n',
    });
    expect((await topicsTool('--bootstrap-server LEFT create --topic refunds -p 3')).code).toBe(0);
    expect((await topicsTool('--describe --topic payments -b LEFT')).stdout).toContain('PartitionCount: 2');
    expect((await topicsTool('list')).stdout).toBe((await topicsTool('--list --bootstrap-server LEFT')).stdout);
    expect((await topicsTool('list')).stdout).toContain('refunds\n');
  });

  test("leaves a line with one of Kafka's actions as it is", async () => {
    expect((await topicsTool('create ignored --list --bootstrap-server LEFT')).stdout).not.toContain('ignored');
  });

  test.each([
    ['create one two', 'one name'],
    ['create one RIGHT', 'belongs to no option'],
    ['create RIGHT', 'belongs to no option'],
    ['list orders', 'no name'],
    ['delete orders', '--delete --topic NAME'],
  ])('rejects "%s"', async (line, text) => {
    expect(await topicsTool(line, true)).toMatchObject({ code: 1, reached: [], stderr: expect.stringContaining(text) });
  });
});

test('no command but the target reads the variables that name a Kafka', () => {
  const directory = join(repository, 'src/cli');
  const readers = readdirSync(directory, { recursive: true, encoding: 'utf8' })
    .filter((path) => path.endsWith('.ts'))
    .filter((path) => /env\['OTTLA_(?:BOOTSTRAP_SERVERS|PROFILE)'\]/.test(readFileSync(join(directory, path), 'utf8')));
  expect(readers.map((path) => path.replaceAll('\\', '/')).sort()).toEqual([
    'kafka/runner/tool-target.ts',
    'targeting/target.ts',
  ]);
});

test('a profile takes several URLs of a schema registry', async () => {
  const line = 'profile add dev -b LEFT --schema-registry http://LEFT,';
  expect((await run(words(`${line}http://RIGHT`))).code).toBe(0);
  expect(await run(words(`${line}RIGHT`))).toMatchObject({
    code: 1,
    stderr: expect.stringContaining('--schema-registry'),
  });
});

describe('an option that Kafka 4 has replaced', () => {
  const script = (line: string, env = envWithBrokers('left')) => {
    const [program = '', ...argv] = words(line);
    return run(argv, { program, env, stdin: 'a\n', mayBeEndless: /verifiable-consumer/.test(program) });
  };

  test.each([
    'kafka-console-producer --broker-list RIGHT --topic right',
    'kafka-console-producer --broker-list LEFT --bootstrap-server RIGHT --topic right',
    'kafka-get-offsets --broker-list=RIGHT --topic right',
    'kafka-get-offsets -broker-list RIGHT --topic right',
    'kafka-consumer-perf-test --broker-list RIGHT --topic right --messages 1',
    'kafka-verifiable-producer --broker-list=RIGHT --topic right --max-messages 1',
    'kafka-verifiable-consumer --broker-list RIGHT --topic right --group-id old',
    'kafka-streams-application-reset --bootstrap-servers RIGHT --application-id app --dry-run',
    'kafka-replica-verification --broker-list RIGHT --topic-white-list none',
    'ottla topics --list --broker-list RIGHT',
  ])('works in a script, with one warning: %s', async (line) => {
    const { reached, stdout, stderr } = await script(line);
    expect(reached).toEqual(['right']);
    expect(stderr.match(/^WARNING: Kafka 4 has removed --/gm)).toHaveLength(1);
    expect(stdout).not.toContain('has removed');
  });

  test.each(['--whitelist le.t', '--whitelist=le.t', '--whitelist none --include le.t'])(
    '%s selects topics',
    async (option) => {
      await script('ottla produce left');
      const outcome = await script(
        `kafka-console-consumer --bootstrap-server LEFT ${option} --from-beginning --max-messages 1`,
      );
      expect(outcome).toMatchObject({ code: 0, stdout: 'a\n', stderr: expect.stringContaining('removed --whitelist') });
    },
  );

  test.each([
    'kafka-log-dirs --bootstrap-server LEFT --describe --broker-list 1',
    'kafka-topics --bootstrap-server LEFT --list --topic --broker-list',
  ])('is not seen in %s', async (line) => {
    expect(await script(line)).toMatchObject({ code: 0, stderr: '' });
  });

  test('does not get past a read-only profile', async () => {
    const env = envWithBrokers();
    await script('ottla profile add prod -b RIGHT --read-only', env);
    const outcome = await script('kafka-console-producer --broker-list=RIGHT --topic right', {
      ...env,
      OTTLA_PROFILE: 'prod',
    });
    expect(outcome).toMatchObject({ code: 1, stderr: expect.stringContaining('read-only') });
  });
});
