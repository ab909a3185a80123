/** The layout of help. */
import { Help, type HelpConfiguration } from 'commander';
import { wrapUsage } from '../framework/examples.ts';
import { wrapText } from '../framework/message-layout.ts';

/** The fraction of the terminal width for option names. A longer option has its description on the next line. */
const TERM_WIDTH_RATIO = 0.35;

/** Formats one option and its description. */
function formatItem(term: string, termWidth: number, description: string, helper: Help): string {
  const wrap = (text: string, indent: number) =>
    wrapText(text, (helper.helpWidth ?? 80) - indent).replaceAll('\n', `\n${' '.repeat(indent)}`);
  const longestWord = Math.max(...description.split(' ').map(({ length }) => length));
  const indent = Math.max(Math.min(termWidth + 4, (helper.helpWidth ?? 80) - longestWord), 4);
  const text = wrap(description, indent);
  if (term.length <= termWidth && indent === termWidth + 4) return `  ${term.padEnd(termWidth)}  ${text}`;
  return `  ${wrap(term, 4)}\n${' '.repeat(indent)}${text}`;
}

const defaultHelp = new Help();

/** Wraps help to the terminal width. Commander's default stops wrapping when one option is long. */
export const WRAPPED_HELP_CONFIG: HelpConfiguration = {
  formatItem,
  commandUsage(command) {
    return wrapUsage(defaultHelp.commandUsage(command), (this.helpWidth ?? 80) - 'Usage'.length);
  },
  subcommandTerm: (command) => command.name(),
  // A repeatable option is empty by default; the help need not say so.
  optionDescription: (option) =>
    Array.isArray(option.defaultValue)
      ? option.description
      : defaultHelp.optionDescription(option).replace('preset: ', 'default: '),
  padWidth: (command, helper) =>
    Math.min(defaultHelp.padWidth(command, helper), Math.floor((helper.helpWidth ?? 80) * TERM_WIDTH_RATIO)),
};
