/** Goal: each command has a directory with its name, a line in the list of commands, and its launchers. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { repository } from '../support/processes.ts';
import { commandOf } from './import-check.ts';
import { SOURCE_FILES } from './source-files.ts';

test("the list names every tool's directory, and each directory is named as the command is typed", () => {
  const list = [
    ...String(SOURCE_FILES.find(({ path }) => path === 'cli/commands.ts')?.text).matchAll(
      /([\w-]+)'?: \(\) => import\('\.\/(.+)\/command\.ts'\)/g,
    ),
  ];
  const directories = list.map(([, , directory]) => directory);
  const typed = list.map(([, name = '']) =>
    name.startsWith('kafka-') ? name.replace('-', '/') : `${name.startsWith('zookeeper-') ? 'kafka' : 'ottla'}/${name}`,
  );
  expect(directories).toEqual(typed);
  // The six schema console tools have one declaration.
  expect(new Set(SOURCE_FILES.flatMap(({ path }) => commandOf(path) ?? []))).toEqual(
    new Set([...directories, 'kafka/schema-console']),
  );
});

test('the package has a command for every tool, with and without .sh', async () => {
  const manifest = JSON.parse(readFileSync(join(repository, 'package.json'), 'utf8')) as {
    bin: Record<string, string>;
  };
  const { toolNames } = await import('../support/commands.ts');
  const kafkaNames = [...toolNames(), 'kafka-topic'].filter((name) => /^(?:kafka|zookeeper)-/.test(name));
  const expected = ['ottla', ...kafkaNames.flatMap((name) => [name, `${name}.sh`])].sort();
  expect(Object.keys(manifest.bin).sort()).toEqual(expected);
  for (const [name, path] of Object.entries(manifest.bin)) expect(path).toBe(`bin/${name}`);
});
