/** Goal: a tool is a folder with the name that its user types, and it shares code with other tools only through directories that are no tool. */
import { readdirSync, readFileSync } from 'node:fs';
import { join, posix } from 'node:path';
import { expect, test } from 'vitest';

const toolsFolder = join(import.meta.dirname, '../../src/tools');

/** The tools that may import another tool, each with its reason. */
const ALLOWED: Readonly<Record<string, string>> = {
  'kafka/server-start -> ottla/serve': 'it translates its command line and runs ottla serve',
  'kafka/zookeeper-server-start -> kafka/server-start': 'it starts its controller as that script starts a broker',
  'kafka/preferred-replica-election -> kafka/leader-election': 'it is that tool with fixed options',
  'kafka/schema-console -> kafka/console-consumer': 'it is that tool with another default formatter',
  'kafka/schema-console -> kafka/console-producer': 'it is that tool with another default reader',
  'ottla/acls -> kafka/acls': 'both show ACLs, and warn of the same mistakes in new ones',
  'ottla/configs -> ottla/topics': 'it takes units and finds topics as ottla topics alter does',
  'ottla/completion -> ottla/schemas': 'it lists the subjects of the registry that the command would use',
  'ottla/compose -> ottla/cluster': 'it runs clusters, and reports them as ottla cluster does',
  'kafka/consumer-groups -> ottla/doctor': "at a terminal it prints the doctor's finding under the table of a group",
  'kafka/streams-application-reset -> kafka/streams-groups':
    'both find and delete the internal topics of a streams group',
};

const FILES = readdirSync(toolsFolder, { recursive: true, encoding: 'utf8' }).map((path) => path.replaceAll('\\', '/'));

/** The directory of the tool that a file belongs to; undefined for shared files. */
function toolOf(path: string): string | undefined {
  const directory = /^(?:kafka|ottla)\/[^/]+(?=\/)/.exec(path)?.[0];
  return FILES.includes(`${directory}/command.ts`) ? directory : undefined;
}

/** The imports into a tool from outside it, as `importer -> tool`. Paths are relative to src/tools. */
function importsOfTools(files: ReadonlyMap<string, string>): string[] {
  const found = [...files].flatMap(([path, text]) =>
    [...text.matchAll(/(?:\bfrom |\bimport ?\(?\s*)'(\.[^']+)'/g)].flatMap(([, specifier = '']) => {
      const tool = toolOf(posix.join(posix.dirname(path), specifier));
      return tool === undefined || tool === toolOf(path) ? [] : `${toolOf(path) ?? path} -> ${tool}`;
    }),
  );
  return [...new Set(found)].sort();
}

const sources = new Map(
  FILES.filter((path) => path.endsWith('.ts')).map((path) => [path, readFileSync(join(toolsFolder, path), 'utf8')]),
);

test('only the listed tools import another tool, and no shared file does', () => {
  expect(importsOfTools(new Map([...sources].filter(([path]) => path !== 'commands.ts')))).toEqual(
    Object.keys(ALLOWED).sort(),
  );
});

test('the check finds imports of values and of types, and late ones', () => {
  const files = new Map([
    ['kafka/acls/command.ts', "import { a } from '../topics/values.ts';\nimport { b } from './options.ts';"],
    [
      'kafka/cluster/command.ts',
      "await import('../../ottla/cluster/print.ts');\nawait import('../../framework/context.ts');",
    ],
    ['kafka/group-tools/list.ts', "import type { C } from '../groups/options.ts';"],
  ]);
  expect(importsOfTools(files)).toEqual([
    'kafka/acls -> kafka/topics',
    'kafka/cluster -> ottla/cluster',
    'kafka/group-tools/list.ts -> kafka/groups',
  ]);
});

test("the list names every tool's folder, and each folder is named as the command is typed", () => {
  const list = [
    ...String(sources.get('commands.ts')).matchAll(/([\w-]+)'?: \(\) => import\('\.\/(.+)\/command\.ts'\)/g),
  ];
  const folders = list.map(([, , folder]) => folder);
  const typed = list.map(([, name = '']) =>
    name.startsWith('kafka-') ? name.replace('-', '/') : `${name.startsWith('zookeeper-') ? 'kafka' : 'ottla'}/${name}`,
  );
  expect(folders).toEqual(typed);
  // The six schema console tools have one declaration.
  expect(new Set([...sources.keys()].flatMap((path) => toolOf(path) ?? []))).toEqual(
    new Set([...folders, 'kafka/schema-console']),
  );
});
