/** Goal: `ottla --help` fits a screen, `ottla help --all` lists every command, and an unknown command is answered with the right one. */
import { describe, expect, test } from 'vitest';
import { COMMANDS } from '../../src/cli/commands.ts';
import { examplesText } from '../../src/cli/framework/examples.ts';
import { loadTool } from '../support/commands.ts';
import { ottla } from '../support/ottla.ts';

describe('the list of commands', () => {
  test('names only tools that load, each under its name', async () => {
    for (const name of COMMANDS.keys()) expect((await loadTool(name))?.tool.name).toBe(name);
  });

  test('is grouped, with examples first', async () => {
    const { code, stdout, stderr } = await ottla('help --all');
    expect([code, stderr]).toEqual([0, '']);
    expect(stdout).toMatch(/^Examples:\n {2}# .*\n {2}ottla exec .*\n[\s\S]*\nLocal brokers:\n {2}start +Start a /);
    expect(stdout).toMatch(/\n {2}topics +[A-Z].*topics/);
    expect(stdout).toMatch(/\n {2}cluster +Kill, [\s\S]*\n {2}kafka-cluster +Show the /);
  });

  test('fits the window', async () => {
    const { stdout } = await ottla('help --all', { columns: 60 });
    const table = stdout.split('Local brokers:')[1]?.split("Kafka's tools are")[0] ?? '';
    expect(table.split('\n').filter((line) => line.length > 60)).toEqual([]);
  });
});

describe('the first help', () => {
  test.each(['--help', '-h', 'help'])(
    '%s fits a screen with two prompts, and teaches the daily commands',
    async (word) => {
      const { code, stdout } = await ottla(word);
      const lines = stdout.trimEnd().split('\n');
      expect([code, lines[0], lines.filter((line) => line.length >= 80)]).toEqual([
        0,
        expect.stringMatching(/^ottla is Kafka /),
        [],
      ]);
      expect(lines.length).toBeLessThanOrEqual(22);
      for (const command of [
        'start',
        'start --brokers 3',
        'status',
        'stop',
        'compose',
        'topics',
        'produce',
        'tail',
        'consume',
        'groups',
        'help --all',
      ])
        expect(stdout).toContain(`\n  ottla ${command} `);
      for (const text of ['web UI', 'serve', 'ottla cluster kill']) expect(stdout).toContain(text);
    },
  );

  test('goes to stderr, with exit code 1, when no command is given', async () => {
    expect(await ottla([])).toEqual({ code: 1, stdout: '', stderr: (await ottla('--help')).stdout });
  });
});

test('`ottla help serve` and `ottla serve --help` print the same', async () => {
  const own = await ottla('serve --help');
  expect(own.stdout).toMatch(/^Examples:\n[\s\S]*ottla serve --port 0[\s\S]*Usage: ottla serve /);
  expect(own.stdout).toMatch(/\(default:\s+9092\)/);
  expect(own.stdout).not.toMatch(/\(default: (\{\}|\[\])\)/);
  expect(await ottla('help serve')).toEqual(own);
});

test('an unknown command is reported with the nearest name', async () => {
  expect(await ottla('topcs')).toEqual({
    code: 1,
    stdout: '',
    stderr: 'ottla: unknown command "topcs". Did you mean: ottla topics\n',
  });
  // Every JavaScript object has a property of this name.
  expect((await ottla('constructor')).stderr).toContain('unknown command "constructor"');
  expect((await ottla('xyzzyplugh')).stderr).toBe(
    'ottla: unknown command "xyzzyplugh". Nothing similar was found. For a list, run: ottla help --all\n',
  );
});

test.each([
  ['ls', 'topics list'],
  ['daemon', 'start'],
  ['create', 'topics create NAME'],
  ['query', 'consume TOPIC'],
])('%s, a command of other tools, is answered with %s', async (word, command) => {
  expect((await ottla(word)).stderr).toContain(` Did you mean: ottla ${command}\n`);
});

test.each(['--version', '-v', '-V', 'version'])(
  '%s prints the version of the package and of the Kafka release it follows',
  async (word) => {
    expect((await ottla(word)).stdout).toMatch(/^ottla \d+\.\d+\.\d+, as Apache Kafka 4\.4\.0\n$/);
  },
);

test.each([
  ['registry', 'ready'],
  ['consume --from-follower', '--from-beginning'],
  ['produce --rack', '--raw'],
])('ottla %s does not suggest %s', async (line, wrong) => {
  const { code, stderr } = await ottla(line);
  expect([code, stderr]).toEqual([1, expect.stringMatching(/: unknown (?:command|option) /)]);
  expect(stderr).not.toContain(wrong);
});

test.each([
  ['cluster create', 'ottla start --brokers 3'],
  ['up', 'ottla start\n'],
  ['down', 'ottla stop'],
  ['broker stop 2', 'ottla cluster stop 2'],
  ['container start -n 5', 'Did you mean: ottla start -n 5'],
  ['cluster statsu', 'Did you mean: ottla cluster status\n'],
  ['force xyzzyplugh', 'For a list, run: ottla force --help'],
  ['acl lsit', 'Did you mean: ottla acls list\n'],
  ['broker start 2', 'ottla cluster start 2'],
  ['cluster config set log.retention.ms 1000', 'ottla configs set NAME=VALUE --broker default'],
  ['topics create x --partitons 3', 'Did you mean: ottla topics create x --partitions 3'],
])("the guess ottla %s is answered with today's command", async (line, answer) => {
  expect((await ottla(line)).stderr).toContain(answer);
});

test('help runs nothing', async () => {
  for (const line of ['help exec nothing', 'help exec -- nothing'])
    expect(await ottla(line)).toEqual(await ottla('help exec'));
  for (const line of ['help compose exec kafka nothing', 'help cluster purge --yes'])
    expect(await ottla(line)).toMatchObject({ code: 0, stdout: expect.stringMatching(/^Examples:/) });
});

test('a long example continues before an option, and never inside quotes', () => {
  const quoted = `'${'a --b '.repeat(9)}'`;
  expect(examplesText({ [`ottla consume orders --grep ${quoted} --exit`]: 'x' })).toBe(
    `Examples:\n  # x\n  ottla consume orders \\\n    --grep ${quoted} --exit\n`,
  );
});

test('an invalid value is reported as JSON, although the option for JSON comes later', async () => {
  const { code, stdout } = await ottla('topics create x -p many --format json');
  const message = 'invalid value "many" for --partitions';
  expect([code, JSON.parse(stdout)]).toMatchObject([1, { code: 'USAGE_ERROR', message, outcome: 'refused' }]);
});

test.each([
  ['--json topics create x -p 0', 'USAGE_ERROR'],
  ['--output json kafka-topics --no-such-option', 'USAGE_ERROR'],
  ['nope --json', 'USAGE_ERROR'],
  ['seed /no/such.yaml --json', 'FILE_ERROR'],
  ['serve --seed /no/such.yaml --port 0 --ephemeral --json', 'FILE_ERROR'],
  ['compose -f /no/such.yaml config --json', 'FILE_ERROR'],
  ['cluster status --data-dir /no/such --json', 'NOT_FOUND'],
  ['cluster partition 1 --data-dir /no/such --json', 'USAGE_ERROR'],
])('ottla %s fails with the code %s', async (line, code) => {
  const result = await ottla(line);
  expect([result.code, JSON.parse(result.stdout)]).toMatchObject([1, { code }]);
});
