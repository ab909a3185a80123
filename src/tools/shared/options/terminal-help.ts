import { Help } from 'commander';
import { wrapped } from '../terminal/table-width.ts';
import type { ToolIo } from '../tool.ts';
import type { CommandLineSpec } from './command-line.ts';
import type { OptionDeclarations } from './option-types.ts';
import { commanderOf } from './options.ts';

/** The part of the window's width for the option names. A longer option has its description on the next line. */
const TERM_PART = 0.35;

/** Formats one option and its description. */
function formatItem(term: string, termWidth: number, description: string, helper: Help): string {
  const fitted = (text: string, indent: number) =>
    wrapped(text, (helper.helpWidth ?? 80) - indent).replaceAll('\n', `\n${' '.repeat(indent)}`);
  const text = fitted(description, termWidth + 4);
  if (term.length <= termWidth) return `  ${term.padEnd(termWidth)}  ${text}`;
  return `  ${fitted(term, 4)}\n${' '.repeat(termWidth + 4)}${text}`;
}

/** The purpose of the tool with examples; this is the answer to a command without arguments. */
export function shortHelp<D extends OptionDeclarations>(spec: CommandLineSpec<D>, calledAs: string): string {
  const examples = spec.examples.map(({ does, line }) => `  # ${does}\n  ${calledAs} ${line}\n`).join('\n');
  return `${spec.helpSentence}\n\n${examples === '' ? '' : `Examples:\n${examples}\n`}`;
}

/** The help for people: the purpose of the tool, examples, then every option with its default. */
export function terminalHelp<D extends OptionDeclarations>(
  spec: CommandLineSpec<D>,
  { calledAs, columns }: Pick<ToolIo, 'calledAs' | 'columns'>,
): string {
  const command = commanderOf(calledAs, spec.options);
  for (const option of command.options) {
    const declaration = spec.options[option.long?.slice(2) ?? ''];
    if (declaration === undefined) continue;
    const argument = declaration.argument || 'value';
    option.flags = option.flags.replace(/(?<=[<[])value(?=[>\]])/, () => argument);
    // The parser's own options have no defaults, because it must know which options were given. They are added here.
    const defaults = declaration.defaults?.join(', ');
    if (defaults !== undefined) option.default(defaults, defaults);
    // Kafka's long lists of valid names are left out.
    option.description = declaration.description.replace(/[\n\t]+/g, ' ').replace(/ The following is a list.*$/s, '');
  }
  command.usage(spec.usage ?? '[options]');
  command.option('--output <text|json>', 'Print text or JSON.', 'text');
  const widest = new Help();
  command.configureHelp({
    helpWidth: columns,
    sortOptions: true,
    formatItem,
    padWidth: (shown, helper) => Math.min(widest.padWidth(shown, helper), Math.floor(columns * TERM_PART)),
  });
  return `${shortHelp(spec, calledAs)}${command.helpInformation()}`;
}
