import type { CommandContext } from '../../framework/context.ts';
import { examplesText } from '../../framework/examples.ts';
import { wrapText } from '../../framework/message-layout.ts';
import type { OptionDeclarations } from '../../framework/tool-options/jopt.ts';
import { describeTool } from '../../runner/describe-tool.ts';
import { WRAPPED_HELP_CONFIG } from '../../runner/help.ts';
import type { CommandLineSpec } from './jopt-tool.ts';

/** The examples and the tool's description, printed for a command without arguments. */
export function shortHelp<D extends OptionDeclarations>(
  spec: CommandLineSpec<D>,
  io: Pick<CommandContext, 'calledAs' | 'columns' | 'terminal'>,
): string {
  return `${examplesText(spec.examples, io.calledAs, io)}\n${wrapText(spec.helpMessage, io.columns)}\n\n`;
}

/** The help at a terminal: examples, the tool's description, then every option with its default. */
export function terminalHelp<D extends OptionDeclarations>(
  spec: CommandLineSpec<D>,
  io: Pick<CommandContext, 'calledAs' | 'columns' | 'terminal'>,
): string {
  const command = describeTool(spec)
    .name(io.calledAs)
    .description('')
    .usage(spec.usage ?? '[options]');
  command.configureHelp({ ...WRAPPED_HELP_CONFIG, helpWidth: io.columns, sortOptions: true });
  return `${shortHelp(spec, io)}${command.helpInformation()}`;
}
