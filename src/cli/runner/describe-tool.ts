/** Describes a Kafka tool in commander's terms, for help, completion and the reference. Nothing is parsed with the result. */
import { Command, Option } from 'commander';
import type { Tool } from '../framework/tool.ts';
import type { ArgumentDeclaration } from '../framework/tool-options/argparse.ts';
import type { OptionDeclaration } from '../framework/tool-options/jopt.ts';

/**
 * @param value the placeholder, such as ` <topic>`. Kafka's may contain spaces, which commander would parse as more
 *   flags.
 */
function optionOf(flags: string, value: string, help: string): Option {
  // Kafka's long lists of valid names are left out.
  const text = help.replace(/[\n\t]+/g, ' ').replace(/ The following is a list.*$/s, '');
  const option = new Option(flags + value.replace(/(?<=^ .).*(?=.$)/s, 'value'), text);
  return Object.assign(option, { flags: flags + value });
}

function joptOption(name: string, { takes, argument, description, defaults }: OptionDeclaration): Option {
  const valueName = argument || 'value';
  const value = { nothing: '', argument: ` <${valueName}>`, 'optional argument': ` [${valueName}]` }[takes];
  const option = optionOf(`--${name}`, value, description);
  return defaults === undefined ? option : option.default(defaults.join(', '), defaults.join(', '));
}

function addArguments(command: Command, declared: readonly ArgumentDeclaration[]): void {
  for (const { flags, metavar, help, choices, defaultValue } of declared) {
    const value = metavar === undefined ? '' : ` <${metavar.toLowerCase().replaceAll('_', '-') || 'value'}>`;
    const option = optionOf(flags.toSorted((a, b) => a.length - b.length).join(', '), value, help);
    if (choices !== undefined) option.choices(choices);
    command.addOption(option.default(defaultValue, defaultValue));
  }
}

/** Adds ottla's options where the tool has no option of that name. */
function addOttlaOptions(command: Command): void {
  const has = (flag: string): boolean => command.options.some(({ long, short }) => long === flag || short === flag);
  command.addOption(new Option('--output <format>', 'Output format').choices(['text', 'json']));
  command.option('--json', 'Same as --output json');
  if (!has('--bootstrap-server') && !has('--broker-list')) return;
  if (!has('-b')) command.option('-b <host:port>', 'Brokers to connect to');
  command.option('--profile <profile>', 'Profile, or instance from ottla ps');
  command.option('-X <key=value>', 'Client property; repeatable');
}

export function describeTool({
  name,
  summary,
  options,
  parser,
}: Pick<Tool, 'name' | 'summary' | 'options' | 'parser'>): Command {
  const command = new Command(name).description(summary).helpOption(false).helpCommand(false);
  for (const [flag, declaration] of Object.entries(options ?? {})) command.addOption(joptOption(flag, declaration));
  addArguments(command, parser?.arguments ?? []);
  for (const subcommand of parser?.subcommands ?? []) {
    const inner = command.command(subcommand.name).description(subcommand.help);
    addArguments(inner, subcommand.arguments);
    addOttlaOptions(inner);
  }
  if ((parser ?? options?.['help']) !== undefined) addOttlaOptions(command);
  return command;
}
