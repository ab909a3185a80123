/** Splits a command line that no command accepts into the tokens that are compared with a template. */
import type { Command } from 'commander';
import { TOPIC_CONFIGS } from '../../common/configs/topic-configs.ts';
import { withoutSecrets } from '../runner/typed-args.ts';
import type { Template } from './templates.ts';
import { corrected, FILLERS, stem, stemsOf } from './vocabulary.ts';

export interface Token {
  /** For an option, only its flag. */
  readonly text: string;
  readonly isOption: boolean;
  /** The value after the `=` of an option. */
  readonly value?: string | undefined;
  /** Empty for a value that cannot be a word. */
  readonly stems: readonly string[];
  /** True for the word or option that was rejected. */
  readonly isUnknown: boolean;
  /** True when the word names the kind of resource, as `cluster` does in `create cluster lab`. It is then not the name of a topic. */
  readonly isNoun: boolean;
  /** The command or subcommand that this word is, if it precedes the unknown one. */
  readonly command: Command | undefined;
}

export interface TypedLine {
  readonly tokens: readonly Token[];
  /** The command that the first words name. */
  readonly command: Command | undefined;
  /** `--` and all that follows it. */
  readonly rest: readonly string[];
}

/** As in kubectl's `topic/orders`, and in `partitions=6` and `broker-2`. */
const LABELLED_VALUE = /^(topics?|groups?|partitions|replicas|brokers?|node)(?:[/=]|(?<=broker|node)-(?=\d+$))(.+)/;

/** Rewrites `retention.ms 5` and `--retention-ms=5` as `retention.ms=5`. */
function withConfigsAsPairs(args: readonly string[]): string[] {
  const rest = [...args];
  const result: string[] = [];
  for (let arg = rest.shift(); arg !== undefined; arg = rest.shift()) {
    const [word = '', ...value] = arg.split('=');
    const name = word.replace(/^--/, '').replaceAll(/[-_]/g, '.');
    const hasValue = value.length > 0 || /^[^-]|^-1$/.test(rest[0] ?? '');
    const isConfig = hasValue && name.includes('.') && TOPIC_CONFIGS.some((config) => config.name === name);
    result.push(isConfig ? `${name}=${value.length > 0 ? value.join('=') : rest.shift()}` : arg);
  }
  return result;
}

/** The words to which a typo in `unknown` is corrected, those of the typed command first. A word that a description has is no typo. */
function vocabularyFor(unknown: string, typed: Command | undefined, templates: readonly Template[]): string[] {
  const related = templates.filter(({ command }) => command === typed || command.parent === typed);
  return [...related, ...templates].flatMap(({ command, names, keywords, summary, purpose }) => [
    ...(unknown.startsWith('-')
      ? command.options.flatMap(({ long = '' }) => stemsOf(long))
      : [...names.flat(2), ...keywords]),
    ...stemsOf(unknown).filter((word) => summary.includes(word) || purpose.includes(word)),
  ]);
}

/** @param unknown the word or option that was rejected */
export function readTypedLine(args: readonly string[], unknown: string, templates: readonly Template[]): TypedLine {
  const end = args.includes('--') ? args.indexOf('--') : args.length;
  const split = (arg: string): string[] => LABELLED_VALUE.exec(arg)?.slice(1) ?? [arg];
  const words = withConfigsAsPairs(withoutSecrets(args.slice(0, end))).flatMap(split);
  const nameOf = (word = ''): string => word.replaceAll(/[-_.]|=.*/gs, '');
  // A leading word such as `kafka` means nothing, so the word after it counts as the unknown one.
  const rejectedIndex = words.findIndex((word) => nameOf(word) === nameOf(split(unknown)[0]));
  const unknownIndex = words.findIndex((word, i) => i >= rejectedIndex && !FILLERS.has(word));
  let command: Command | undefined;
  const commands = templates.flatMap((each) => (each.names.length === 1 ? each.command : []));
  let candidates: readonly Command[] = commands;
  const tokens = words.map((word, i): Token => {
    const isUnknown = i === unknownIndex;
    const [, flag, value] = /^(--[a-z][\w.-]*|-[a-z])(?:=?(.+))?$/is.exec(word) ?? [];
    const text = flag ?? word;
    const stems = /^(?:--)?[a-z][\w:-]*$/i.test(text) ? stemsOf(text) : [];
    const named =
      i < unknownIndex ? candidates.find((each) => [each.name(), ...each.aliases()].includes(word)) : undefined;
    if (named !== undefined) [command, candidates] = [named, named.commands];
    const vocabulary = isUnknown && vocabularyFor(unknown, command, templates);
    const meantStems = vocabulary ? stems.flatMap((each) => corrected(each, vocabulary)) : stems;
    const isNoun =
      i === 1 &&
      words.length > 2 &&
      commands.some((each) => each.commands.length > 0 && stem(each.name()) === stem(word));
    return { text, isOption: flag !== undefined, value, isUnknown, isNoun, command: named, stems: meantStems };
  });
  return { tokens, command, rest: withoutSecrets(args.slice(end)) };
}
