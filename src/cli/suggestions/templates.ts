/** Reads the declarations of all commands into templates: command lines with slots for the names and values of a user. */
import type { Command, Option } from 'commander';
import type { CommandContext } from '../framework/context.ts';
import type { CommandDeclaration } from '../framework/declaration.ts';
import type { Tool } from '../framework/tool.ts';
import { describeTool } from '../runner/describe-tool.ts';
import { CommandParser } from '../runner/parser.ts';
import { findOption, valueNameOf } from './options.ts';
import { kindOf } from './values.ts';
import { READ_VERBS, similarity, stem, stemsOf } from './vocabulary.ts';

/** An argument or an option of a template. */
export interface Slot {
  readonly option?: Option;
  /** The option as the example spells it. */
  readonly flag?: string;
  /** The name of the value in the usage, such as `topic`; undefined for a switch. */
  readonly valueName?: string | undefined;
  /** The value in the example. */
  readonly sample?: string | undefined;
  /** True for a sample that any user could mean, unlike a name or a retention time. */
  readonly keepsSample?: boolean;
  readonly isVariadic?: boolean;
  /** True for an argument that is left out when the user has no value for it. */
  readonly isOptional?: boolean;
}

/** One command of a pipeline, or a redirection. */
export interface Stage {
  /** The fixed words, such as `| ottla produce`. */
  readonly start: string;
  /** Undefined for another program. */
  readonly command?: Command | undefined;
  readonly slots: readonly Slot[];
}

/** A command without options, or one of its examples. All words are stems. */
export interface Template {
  readonly command: Command;
  /** Such as `ottla topics create`. */
  readonly path: string;
  readonly stages: readonly Stage[];
  /** For each level of the command, its name and its aliases, each split into words. */
  readonly names: readonly (readonly (readonly string[])[])[];
  readonly keywords: readonly string[];
  readonly summary: readonly string[];
  /** The words that tell an example from its command. */
  readonly purpose: readonly string[];
  readonly isExample: boolean;
  readonly isTool: boolean;
  /** True for the commands that few users mean with a common word such as `stop`. */
  readonly isRare: boolean;
  /** True when the command changes data, a process or a profile. */
  readonly writes: boolean;
  readonly deletes: boolean;
}

const SHELL_WORD = /'[^']*'|\S+/g;
const RARE_COMMANDS = /^ottla (?:compose|force|fault|requests)\b/;
const READS = /^(?:List|Show|Print|Get|Check|Diagnose|Wait|Serve)\b/;
const DELETES = /\b(?:delete|remove|empty|forget|abort|expire|lost)\b/i;

/** True for a number, a format, or a word that the option's help offers, such as `start`. A config's number may delete data. */
function isGeneral({ description, argChoices = [] }: Option, sample: string): boolean {
  const kind = kindOf(sample);
  if (kind === 'name')
    return sample.length > 2 && [...argChoices, ...description.toLowerCase().split(/\W+/)].includes(sample);
  return kind === 'pair' ? !/=\d/.test(sample) : kind === 'number' || kind === 'duration' || sample.includes('%');
}

function stageOf(operator: string, words: readonly string[], root: readonly Command[]): Stage {
  if (words[0] !== 'ottla') {
    // As in `echo TEXT`, `seq N` and `> FILE`.
    const valueName = words[0] === 'echo' ? 'text' : words[0] === 'seq' ? 'n' : 'file';
    return {
      start: [operator, ...words.slice(0, -1)].join(' ').trim(),
      slots: [{ valueName, sample: words.at(-1), keepsSample: valueName === 'n' }],
    };
  }
  const rest = words.slice(1);
  const path = [operator, 'ottla'];
  let command: Command | undefined;
  for (const word of words.slice(1)) {
    const inner = (command?.commands ?? root).find((each) => each.name() === word);
    if (inner === undefined) break;
    command = inner;
    path.push(...rest.splice(0, 1));
  }
  const slots: Slot[] = [];
  const declared = [...(command?.registeredArguments ?? [])];
  for (let word = rest.shift(); word !== undefined; word = rest.shift()) {
    const option = command && findOption(command, word);
    const hasValue = option?.required || (option?.optional && !rest[0]?.startsWith('-'));
    const sample = option === undefined ? word : hasValue ? rest.shift() : undefined;
    const argument = option === undefined ? declared.shift() : undefined;
    // A suggestion neither skips a confirmation nor names a cluster that the user has not named.
    if (option !== undefined && !/^--(?:yes|execute|bootstrap-server|broker-list)$/.test(option.long ?? ''))
      slots.push({
        option,
        flag: word,
        valueName: sample === undefined ? undefined : valueNameOf(option),
        sample,
        keepsSample: isGeneral(option, sample ?? ''),
      });
    if (argument !== undefined) slots.push({ valueName: argument.name(), sample });
  }
  return { start: path.join(' ').trim(), command, slots };
}

function stagesOf(line: string, root: readonly Command[]): Stage[] {
  const stages: string[][] = [['']];
  for (const word of line.match(SHELL_WORD) ?? [])
    if (/^[|<>]$/.test(word)) stages.push([word]);
    else stages.at(-1)?.push(word.replace(/^'(.*)'$/, '$1'));
  return stages.map(([operator = '', ...words]) => stageOf(operator, words, root));
}

function chainOf(command: Command): Command[] {
  return command.parent === null || command.parent.name() === 'ottla'
    ? [command]
    : [...chainOf(command.parent), command];
}

/** The examples of the command itself that are one pipeline. */
function examplesOf(command: Command, path: string, declaration: CommandDeclaration | Tool, root: readonly Command[]) {
  return Object.entries(declaration.examples).flatMap(([line, purpose]) => {
    if (/&&|\|\||[(]| jq | -- /.test(line)) return [];
    const isTool = !(command instanceof CommandParser);
    const stages = stagesOf(isTool ? `${path} ${line.replace(/--bootstrap-server \S+/, '')}` : line, root);
    // One of Kafka's tools may have subcommands.
    const main = stages.findLast((stage) => stage.command !== undefined)?.command;
    return main === command || (isTool && main) ? { command: main, stages, purpose } : [];
  });
}

function effectsOf(declaration: CommandDeclaration | Tool, path: string, isTool: boolean) {
  const { summary } = declaration;
  const { writes = false, isDestructive } = isTool ? {} : (declaration as CommandDeclaration);
  const mayWrite = !READS.test(summary) || (isTool ? (declaration as Tool).connects?.writes !== undefined : writes);
  // The summary of a tool, or of a command with subcommands, lists all actions. That of `force compact` does not say that it deletes.
  const isOneAction = !isTool && !('subcommands' in declaration);
  const deletes = DELETES.test(summary) || (isDestructive === true && path.startsWith('ottla force'));
  return {
    writes: mayWrite,
    deletes: isTool ? (declaration as Tool).connects?.deletesData === true : mayWrite && isOneAction && deletes,
  };
}

function templatesOf(command: Command, declaration: CommandDeclaration | Tool, root: readonly Command[]): Template[] {
  const isTool = !(command instanceof CommandParser);
  const chain = chainOf(command);
  const path = ['ottla', ...chain.map((each) => each.name())].join(' ');
  const examples = examplesOf(command, path, declaration, root);
  // Many arguments are declared as optional only because a terminal prompts for them.
  const isInEachExample = (name: string): boolean =>
    command.name() !== 'list' &&
    examples.length > 0 &&
    examples.every(({ stages }) => stages.some(({ slots }) => slots.some(({ valueName }) => valueName === name)));
  const slots = command.registeredArguments.map((argument) => ({
    valueName: argument.name(),
    isVariadic: argument.variadic,
    // Without a name, `purge` deletes the default instance.
    isOptional: !argument.required && !isInEachExample(argument.name()) && path !== 'ottla purge',
  }));
  const plain: Template = {
    command,
    path,
    stages: [{ start: path, command, slots }],
    names: chain.map((each) => [each.name(), ...each.aliases()].map(stemsOf)),
    keywords: (declaration.keywords?.split(' ') ?? []).map((word) => (word.startsWith('-') ? word : stem(word))),
    summary: stemsOf(declaration.summary),
    purpose: [],
    isExample: false,
    isTool,
    isRare: isTool || 'hidden' in declaration || RARE_COMMANDS.test(path),
    ...effectsOf(declaration, path, isTool),
  };
  // A word of the summary tells an example from the others only if they lack it.
  const commonWords = plain.summary.filter(
    (word) => examples.filter(({ purpose }) => stemsOf(purpose).includes(word)).length > 1,
  );
  const toTemplate = ({ purpose, ...example }: (typeof examples)[number]): Template => {
    const samples = example.stages.flatMap((stage) => stage.slots.flatMap(({ sample }) => sample ?? []));
    const names = example.stages.flatMap((stage) =>
      stage.slots.flatMap(({ option, sample }) => (option ? [] : (sample ?? []))),
    );
    const known = [...plain.names.flat(2), ...commonWords, ...READ_VERBS, ...names.flatMap(stemsOf)];
    const words = stemsOf([purpose, ...samples.filter((sample) => kindOf(sample) === 'pair')].join(' '));
    const deletes =
      plain.deletes ||
      (plain.writes &&
        DELETES.test([purpose, ...example.stages.flatMap((stage) => stage.slots.map(({ flag }) => flag))].join(' ')));
    // An example takes the optional arguments of its command, whether it shows them or not.
    const optional = slots.filter(({ isOptional }) => isOptional);
    const isShown = ({ option, valueName }: Slot): boolean =>
      !option && optional.some((slot) => slot.valueName === valueName);
    const stages = example.stages.map((stage) =>
      stage.command === command
        ? { ...stage, slots: [...optional, ...stage.slots.filter((slot) => !isShown(slot))] }
        : stage,
    );
    return {
      ...plain,
      ...example,
      stages,
      purpose: words.filter((word) => !known.includes(word) && similarity(word, plain.names.flat(2)) === 0),
      isExample: true,
      deletes,
    };
  };
  const addsSomething = ({ stages }: Template): boolean =>
    isTool || stages.length > 1 || stages.some((stage) => stage.slots.some(({ option }) => option));
  return [plain, ...examples.map(toTemplate).filter(addsSomething)];
}

/** Loads every command. */
export async function loadTemplates(io: CommandContext): Promise<Template[]> {
  const declarations = new Map<Command, CommandDeclaration | Tool>();
  const root: Command[] = [];
  const add = (parser: CommandParser): void => {
    if (parser.declaration !== undefined && Object.keys(parser.declaration.examples).length > 0)
      declarations.set(parser, parser.declaration);
    for (const subcommand of parser.commands) add(subcommand);
  };
  for (const [name, load] of io.commands.loaders) {
    const module = await load();
    const command =
      'tool' in module
        ? describeTool(module.tool).name(io.commands.shortName(name))
        : await new CommandParser('ottla').addSubcommand(module.command, io);
    root.push(command);
    if ('tool' in module) declarations.set(command, module.tool);
    else add(command as CommandParser);
  }
  return [...declarations].flatMap(([command, declaration]) => templatesOf(command, declaration, root));
}
