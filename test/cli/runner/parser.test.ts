/** Goal: a command loads its subcommands only when its arguments can need them. */
import { expect, test } from 'vitest';
import { command as cluster } from '../../../src/cli/ottla/cluster/command.ts';
import { command as topics } from '../../../src/cli/ottla/topics/command.ts';
import { CommandParser } from '../../../src/cli/runner/parser.ts';
import { TestIo } from '../../support/tool-io.ts';

test.each([
  ['topics', false],
  ['topics -b localhost:1 --json', false],
  ['topics --profile create', false],
  ['topics --json create', true],
  ['topics -b localhost:1 create', true],
  ['topics --help', true],
  ['cluster', true],
])('ottla %s loads subcommands: %s', async (line, areLoaded) => {
  const [name, ...argv] = line.split(' ');
  const parser = await new CommandParser('ottla').addSubcommand(
    name === 'topics' ? topics : cluster,
    new TestIo(),
    argv,
  );
  expect(parser.commands.length > 0).toBe(areLoaded);
});
