/** Goal: a harmless command of another tool works, any other gets a hint, and none takes the place of one of ottla's. */
import { expect, test } from 'vitest';
import { loadCommand, resolveCommandName } from '../../../src/cli/commands.ts';
import type { CommandDeclaration } from '../../../src/cli/framework/declaration.ts';
import { findGuess, GUESSES } from '../../../src/cli/runner/guesses.ts';
import { startBroker } from '../../../src/index.ts';
import { ottlaWith } from '../../support/ottla.ts';
import { sharedSetup } from '../../support/shared-setup.ts';

let broker: Awaited<ReturnType<typeof startBroker>>;
const ottla = ottlaWith(() => ({ defaultAddress: broker.bootstrapServers }));
sharedSetup(async () => {
  // The topic `list` changes the meaning of the released `topics list`, but not that of a guess.
  broker = await startBroker({ topics: ['orders', 'list'], page: true });
  await ottla('produce orders', { stdin: 'a\nb\n' });
  return () => broker.close();
});

async function declared(name: string) {
  const command = (await loadCommand((await resolveCommandName(name)) ?? '')) as CommandDeclaration | undefined;
  const modules = await Promise.all(command?.subcommands?.map((load) => load()) ?? []);
  return { command, subcommands: modules.flatMap((module) => Object.values(module)) };
}

test('each guess names a command, and runs only one that changes nothing', async () => {
  for (const [, line] of GUESSES.filter(([, line]) => !line.startsWith('help'))) {
    const [name = '', word] = line.split(' ');
    const { command, subcommands } = await declared(name);
    expect(command, line).toBeDefined();
    if (subcommands.length === 0) continue;
    expect(word, line).toMatch(/^(?:list|ls|ps|describe|get|status)$/);
    expect(
      subcommands.map((it) => it.name),
      line,
    ).toContain(word);
  }
});

test('no guess hides a command, a subcommand or a name', async () => {
  for (const [words] of GUESSES) {
    const [firsts = [], seconds = ['$']] = words.split(' ').map((word) => word.split('|'));
    for (const first of firsts) {
      const { command, subcommands } = await declared(first);
      if (command === undefined || seconds[0] === '--name') continue;
      const taken = ['$', ...subcommands.flatMap(({ name, aliases = [] }) => [name, ...aliases])];
      expect(command.name, words).not.toMatch(/^(?:topics|groups|configs|kafka-.*)$/);
      expect(
        seconds.filter((word) => taken.includes(word)),
        words,
      ).toEqual([]);
    }
  }
});

test.each([
  ['get topics', 'topics'],
  ['kafka topic list', 'topics'],
  ['-L', 'topics'],
  ['topics list -o json', 'topics --json'],
  ['get topics -ojson', 'topics --json'],
  ['get topics -o=json', 'topics --json'],
  ['get topics -o wide', 'topics'],
  ['describe topic orders -J', 'topics describe orders --json'],
  ['nodes', 'brokers'],
  ['partitions orders --json', 'topics describe orders --json'],
  ['consumer-groups list --json', 'groups --json'],
  ['consumer-groups describe --version', 'kafka-consumer-groups --version'],
  ['running -o json', 'ps --json'],
  ['fault ls -o json', 'fault list --json'],
  ['cluster info', 'brokers'],
  ['kafka cluster describe -o json', 'brokers --json'],
  ['cluster health', 'doctor'],
  ['cluster id', 'kafka-cluster cluster-id'],
  ['get consumer-groups -o json', 'groups --json'],
  ['registry subject list -o json', 'schemas --json'],
  ['-C -t orders -c 1', 'consume orders -n 1'],
  ['kafka-topics --list -o json', 'kafka-topics --list --json'],
  ['kafka-features describe -o json', 'kafka-features describe --json'],
])('%s is %s', async (guess, line) => {
  const { stdout } = await ottla(line);
  expect(stdout).not.toBe('');
  expect(await ottla(guess)).toMatchObject({ code: 0, stdout });
});

test.each([
  ['delete topic orders', 'Did you mean: ottla topics delete orders\n'],
  ['kafka topic delete orders', 'Did you mean: ottla topics delete orders\n'],
  ['delete consumer-group orders', 'Did you mean: ottla groups delete orders\n'],
  ['get topics --delete --topic orders', 'unknown option --delete'],
  ['get topics delete orders', 'there is no topic delete'],
  ['cat orders -e -g billing', 'Did you mean: ottla consume orders -e -g billing\n'],
  ['kafka topic consume orders -e --group=billing', 'Did you mean: ottla consume orders -e --group billing\n'],
  ['-C -t orders -e -X group.id=billing', 'Did you mean: ottla consume -t orders -e -X group.id=VALUE\n'],
  ['restart --acls', 'A restart keeps the options'],
])('%s changes nothing', async (line, text) => {
  expect(await ottla(line)).toMatchObject({ code: 1, stderr: expect.stringContaining(text) });
  expect((await ottla('kafka-topics --list')).stdout).toContain('orders\n');
});

test('a guess keeps the arguments after its words', () => {
  expect(findGuess(['get', 'groups', 'billing'])).toEqual({ command: 'groups describe', rest: ['billing'] });
});
