import {
  type ArgumentDeclaration,
  type ArgumentGroup,
  type ArgumentParser,
  membersOf,
  type ParserScope,
  type Subcommand,
} from '../../../framework/tool-options/argparse.ts';
import { splitAtLineBreaks } from '../../../java/line-breaks.ts';

const WIDTH = 75;
const HELP_COLUMN = 25;
/** The help of a longer title starts on the next line. */
const LONGEST_TITLE_BESIDE_HELP = 21;
/** The arguments of a longer program name start on the next line. */
const LONGEST_PROGRAM_BESIDE_ARGUMENTS = 30;

/**
 * Widens the gaps between the words of a full line until it fills `width`. The remainder goes to the gaps in the
 * middle.
 */
function justify(line: string, width: number, usedWidth: number): string {
  const text = line.replace(/^ +|(?<! ) +$/g, '');
  const gaps = text.match(/ +/g)?.length ?? 0;
  if (gaps === 0) return text;
  const missing = width - (usedWidth - (line.length - text.length));
  const perGap = Math.trunc(missing / gaps);
  const remainder = missing % gaps;
  const firstWideGap = Math.trunc((gaps - remainder + 1) / 2);
  let gap = 0;
  return text.replace(/ +/g, (spaces) => {
    const more = perGap + (gap >= firstWideGap && gap < firstWideGap + remainder ? 1 : 0);
    gap++;
    return spaces + ' '.repeat(Math.max(0, more));
  });
}

/** Wraps text at 75 columns like argparse4j does, with every full line justified. */
export function wrapJustified(text: string, startColumn = 0, indent = ''): string {
  let result = '';
  let line = '';
  let column = startColumn;
  for (const segment of splitAtLineBreaks(text)) {
    column += segment.length;
    if (column > WIDTH) {
      result += `${justify(line, WIDTH, column - segment.length)}\n${indent}`;
      line = '';
      column = indent.length + segment.length;
    }
    line += segment;
    if (segment.endsWith('\n')) {
      result += line + indent;
      line = '';
      column = indent.length;
    }
  }
  return result + line;
}

function metavarOf({ metavar, many, choices }: ArgumentDeclaration): string {
  if (metavar === undefined) return '';
  const value = choices !== undefined && metavar === '' ? `{${choices.join(',')}}` : metavar;
  return many === true ? `${value} [${value} ...]` : value;
}

function helpEntry(title: string, help: string): string {
  if (help === '') return `  ${title}\n`;
  const isInline = title.length <= LONGEST_TITLE_BESIDE_HELP;
  const prefix = isInline ? `  ${title}`.padEnd(HELP_COLUMN) : `  ${title}\n${' '.repeat(HELP_COLUMN)}`;
  return `${prefix}${wrapJustified(help, HELP_COLUMN, ' '.repeat(HELP_COLUMN))}\n`;
}

function argumentHelp(argument: ArgumentDeclaration, showsDefaults: boolean): string {
  const metavar = metavarOf(argument);
  const title = argument.flags.map((flag) => (metavar === '' ? flag : `${flag} ${metavar}`)).join(', ');
  const isHelp = argument.flags.includes('--help');
  const defaultText = argument.defaultValue ?? (argument.metavar === undefined && !isHelp ? 'false' : undefined);
  const help =
    showsDefaults && defaultText !== undefined ? `${argument.help} (default: ${defaultText})` : argument.help;
  return helpEntry(title, help.trimStart());
}

function syntaxWithoutBrackets(argument: ArgumentDeclaration): string {
  const metavar = metavarOf(argument);
  return metavar === '' ? (argument.flags[0] ?? '') : `${argument.flags[0]} ${metavar}`;
}

function syntax(argument: ArgumentDeclaration): string {
  const bare = syntaxWithoutBrackets(argument);
  return argument.required === true ? bare : `[${bare}]`;
}

function visible(scope: ParserScope): ArgumentDeclaration[] {
  return scope.arguments.filter((argument) => argument.hidden !== true);
}

function isInExclusiveGroup(scope: ParserScope, argument: ArgumentDeclaration): boolean {
  return (scope.groups ?? []).some(
    (group) => group.exclusive === true && group.members.includes(argument.flags[0] ?? ''),
  );
}

function groupSyntax(scope: ParserScope, group: ArgumentGroup): string[] {
  const words = membersOf(scope, group).map(syntaxWithoutBrackets);
  const [open, close] = group.required === true ? ['(', ')'] : ['[', ']'];
  return words.flatMap((word, i) => [
    ...(i > 0 ? ['|'] : []),
    `${i === 0 ? open : ''}${word}${i === words.length - 1 ? close : ''}`,
  ]);
}

function scopeSyntax(scope: ParserScope, onlyRequired: boolean): string[] {
  const flags = visible(scope).filter(
    (argument) => !isInExclusiveGroup(scope, argument) && (!onlyRequired || argument.required === true),
  );
  const groups = (scope.groups ?? []).filter(
    (group) => group.exclusive === true && (!onlyRequired || group.required === true),
  );
  return [...flags.map(syntax), ...groups.flatMap((group) => groupSyntax(scope, group))];
}

function subcommandChoice(parser: ArgumentParser): string {
  return parser.subcommandsMetavar ?? `{${(parser.subcommands ?? []).map(({ name }) => name).join(',')}}`;
}

/** The usage lines of a parser or of one of its subcommands, with a line end. */
export function argparseUsage(parser: ArgumentParser, subcommand?: Subcommand): string {
  const words =
    subcommand === undefined
      ? [...scopeSyntax(parser, false), ...(parser.subcommands === undefined ? [] : [subcommandChoice(parser), '...'])]
      : [...scopeSyntax(parser, true), subcommand.name, ...scopeSyntax(subcommand, false)];
  const program = `usage: ${parser.prog}`;
  const isInline = program.length <= LONGEST_PROGRAM_BESIDE_ARGUMENTS;
  const indent = ' '.repeat(isInline ? program.length : 6);
  let text = isInline ? program : `${program}\n${indent}`;
  // argparse4j counts the indent of the first line twice.
  let column = isInline ? indent.length : 2 * indent.length;
  for (const [i, word] of words.entries()) {
    if (i > 0 && column + word.length + 1 > WIDTH) {
      text += `\n${indent} ${word}`;
      column = indent.length + 1 + word.length;
    } else {
      text += ` ${word}`;
      column += 1 + word.length;
    }
  }
  return `${text}\n`;
}

function hasSeparateHelp(group: ArgumentGroup): boolean {
  return group.exclusive !== true || group.title !== undefined || group.description !== undefined;
}

function groupHelp(scope: ParserScope, group: ArgumentGroup, showsDefaults: boolean): string {
  const title = group.title === undefined ? '' : `${group.title}:\n`;
  const description = group.description === undefined ? '' : `  ${wrapJustified(group.description, 2, '  ')}\n\n`;
  const members = membersOf(scope, group).map((argument) => argumentHelp(argument, showsDefaults));
  return `\n${title}${description}${members.join('')}`;
}

/** The whole help of a parser or of one of its subcommands. */
export function argparseHelp(parser: ArgumentParser, subcommand?: Subcommand): string {
  const scope = subcommand ?? parser;
  const showsDefaults = subcommand === undefined && parser.showsDefaults === true;
  let text = argparseUsage(parser, subcommand);
  if (scope.description !== undefined) text += `\n${wrapJustified(scope.description)}\n`;
  const separate = (scope.groups ?? []).filter(hasSeparateHelp);
  const inDefaultList = visible(scope).filter(
    (argument) => !separate.some((group) => group.members.includes(argument.flags[0] ?? '')),
  );
  const subcommands = subcommand === undefined ? (parser.subcommands ?? []) : [];
  const subcommandList =
    subcommands.length === 0
      ? ''
      : `  ${subcommandChoice(parser)}\n${subcommands.map(({ name, help }) => subcommandHelp(name, help)).join('')}`;
  const subcommandsTitle = subcommands.length === 0 ? undefined : parser.subcommandsTitle;
  if (subcommands.length > 0 && subcommandsTitle === undefined) text += `\npositional arguments:\n${subcommandList}`;
  text += `\noptional arguments:\n${inDefaultList.map((argument) => argumentHelp(argument, showsDefaults)).join('')}`;
  if (subcommandsTitle !== undefined) text += `\n${subcommandsTitle}:\n${subcommandList}`;
  return text + separate.map((group) => groupHelp(scope, group, showsDefaults)).join('');
}

function subcommandHelp(name: string, help: string): string {
  return help === '' ? '' : helpEntry(`  ${name}`, help);
}
