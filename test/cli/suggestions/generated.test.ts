/** Goal: whatever is typed, the suggestion is a valid command line, stays on the named cluster, and deletes only when asked to. */
import { expect, test } from 'vitest';
import { COMMAND_LIST, loadCommand, resolveCommandName } from '../../../src/cli/commands.ts';
import { createContext } from '../../../src/cli/framework/context.ts';
import type { CommandDeclaration } from '../../../src/cli/framework/declaration.ts';
import type { Tool } from '../../../src/cli/framework/tool.ts';
import { describeTool } from '../../../src/cli/runner/describe-tool.ts';
import { CommandParser } from '../../../src/cli/runner/parser.ts';
import { loadTemplates } from '../../../src/cli/suggestions/templates.ts';
import { SYNONYMS, stem, stemsOf } from '../../../src/cli/suggestions/vocabulary.ts';
import { seededRandom } from '../../../src/common/base/random.ts';
import { splitWords } from '../../../src/local/compose/document/command-words.ts';
import { IS_FULL_RUN } from '../../support/full-run.ts';
import { seedOf } from '../../support/seeds.ts';
import { TestIo } from '../../support/tool-io.ts';

const context = () => createContext(new TestIo(), COMMAND_LIST);
const templates = await loadTemplates(context());
const declaredOptions = templates.flatMap(({ command }) =>
  command.options.flatMap(({ long, short }) => [long ?? [], short ?? []].flat()),
);
const declaredWords = templates.flatMap(({ names, keywords, summary, purpose }) => [
  ...names.flat(2),
  ...keywords,
  ...summary,
  ...purpose,
]);

const ROUNDS = Number(process.env['OTTLA_SUGGESTION_ROUNDS'] ?? (IS_FULL_RUN ? 1000 : 80));
const DELETION_WORD =
  /\b(?:del|delete|remove|rm|rmdir|drop|destroy|erase|nuke|forget|purge|prune|wipe|empty|truncate|trim|clear|clean|flush|revoke|unset|decommission|drain|teardown|down|recreate|compact)\b/;
const DELETING_LINE =
  /ottla (?:purge|clear|delete-records|streams-application-reset|force (?:compact|retention|expire-transaction)|(?:topics|groups|acls|users|schemas|configs|cluster|compose|profile|fault) (?:delete|empty|unset|purge|down|rm|remove-broker))\b|ottla (?:kafka-|consumer-groups|share-groups|streams-groups).* --(?:delete|remove)\b/;
const VERBS = [...new Set([...Object.entries(SYNONYMS).flat().join(' ').split(' '), ...declaredWords])].filter((word) =>
  /^[a-z]{2,}$/.test(word),
);
const NOUNS = 'topic topics group groups broker cluster user acl schema records config compose partitions'.split(' ');
const VALUES = ['orders', 'billing', 'a.b', '3', '7d', 'x=1', 'two teas', 'data.json'];

/** Throws for an option that the command lacks, and for an excess argument. */
async function parse([, name = '', ...args]: readonly string[]): Promise<void> {
  const declaration = await loadCommand((await resolveCommandName(name)) ?? '');
  if (declaration !== undefined && /^(?:kafka|zookeeper)-/.test(declaration.name)) {
    const tool = describeTool(declaration as Tool);
    const flags = [tool, ...tool.commands].flatMap(({ options }) =>
      options.flatMap(({ long, short }) => [long, short]),
    );
    expect(
      args.filter((arg) => /^--?[a-z]/i.test(arg) && arg !== '-daemon' && !flags.includes(arg.replace(/=.*/, ''))),
    ).toEqual([]);
    return;
  }
  const parser = await new CommandParser('ottla').addSubcommand(declaration as CommandDeclaration, context());
  for (const command of [parser, ...parser.commands]) command.action(() => {});
  await parser.parseAsync(args, { from: 'user' }).catch((error: Error) => {
    // A placeholder is no valid value, and some options are required.
    if (/^unknown|^too many/.test(error.message)) throw error;
  });
}

test('each word with synonyms occurs in a declaration', () => {
  const known = new Set([
    ...declaredWords,
    ...declaredOptions.flatMap(stemsOf),
    ...templates.flatMap(({ command }) => command.registeredArguments.flatMap((argument) => stemsOf(argument.name()))),
  ]);
  expect(Object.keys(SYNONYMS).filter((word) => !known.has(stem(word)))).toEqual([]);
});

test('generated lines get valid and harmless suggestions', { timeout: ROUNDS * 500 }, async () => {
  const random = seededRandom(seedOf(106));
  const pick = (words: readonly string[]): string => words[random.int(words.length)] ?? '';
  const maybe = (...words: string[]): string[] => (random.int(2) === 0 ? words : []);
  let suggested = 0;
  for (let i = 0; i < ROUNDS; i++) {
    const verb = pick(random.int(4) === 0 ? VERBS.filter((word) => DELETION_WORD.test(word)) : VERBS);
    const profile = random.int(4) === 0 ? ['--profile', 'prod'] : [];
    const words = [...maybe(pick(NOUNS)), verb, ...maybe(pick(NOUNS)), ...maybe(pick(VALUES)), ...maybe(pick(VALUES))];
    const args = [
      ...words,
      ...maybe(
        pick([pick(declaredOptions.filter((flag) => flag !== profile[0])), `--${pick(VERBS)}`]),
        ...maybe(pick(VALUES)),
      ),
      ...profile,
    ];
    const { line = '', droppedFlags = [] } = (await COMMAND_LIST.nearest(args, verb, context())) ?? {};
    if (line === '') continue;
    suggested++;
    const typed = `${args.join(' ')} => ${line}`;
    if (DELETING_LINE.test(line)) expect(args.join(' '), typed).toMatch(DELETION_WORD);
    if (line.endsWith(' --help')) continue;
    if (DELETING_LINE.test(line)) {
      expect(droppedFlags, typed).toEqual([]);
      for (const [, word = ''] of line.matchAll(/ --(volume|permanent|missing|all)/g))
        expect(args.join(' '), typed).toMatch(new RegExp(`${word}| -${word[0]}\\b`));
      expect(line, typed).not.toMatch(/ (?:orders|billing|a\.b) (?:orders|billing|a\.b)\b/);
    }
    if (/ (?:--yes|-y|--execute)\b/.test(line))
      expect(args.join(' '), typed).toMatch(/\b(?:yes|force|exec\w*)\b| -y\b/);
    for (const stage of line.split(/ [|<>] /).filter((each) => each.startsWith('ottla '))) {
      await expect(parse(splitWords(stage)), typed).resolves.toBeUndefined();
      if (profile.length > 0) expect(stage, typed).toMatch(/ prod\b/);
    }
  }
  expect(suggested).toBeGreaterThan(ROUNDS / 5);
});
