/** Finds the declared option that a typed option or word means. */
import type { Command, Option } from 'commander';
import { CommandParser } from '../runner/parser.ts';
import { acceptedKinds, kindOf } from './values.ts';
import { meansDeletion, similarity, stemsOf } from './vocabulary.ts';

export const valueNameOf = ({ flags }: Option): string => /[<[](.*)[>\]]/.exec(flags)?.[1] ?? '';

export const findOption = ({ options }: Command, flag: string): Option | undefined =>
  options.find(({ long, short }) => flag === long || flag === short);

/** True for the options that choose a cluster, also those of Kafka's tools. */
export function isTargetOption({ helpGroupHeading, flags }: Option): boolean {
  return (
    helpGroupHeading === 'Connection options:' || /^(?:-[bX]|--bootstrap-server|--profile|--command-\w+) /.test(flags)
  );
}

/** False when the option would reject the value. */
export function accepts(command: Command, option: Option, value: string | undefined): boolean {
  if (!option.required || value === undefined) return !option.required && !/^(?:false|no)$/.test(value ?? '');
  const [kind, kinds] = [kindOf(value), acceptedKinds(valueNameOf(option))];
  // The parsers of these options would store the value as the target of the running command.
  if (isTargetOption(option)) return kind !== 'number' || option.long === '--profile';
  if (kind === 'file' && !kinds?.includes(kind)) return false;
  return !(command instanceof CommandParser) || command.acceptsValue(option, value);
}

/** The visible option that these words name best, as `earliest` does `--from-beginning`, and that takes the value. */
export function optionNamed(command: Command, words: readonly string[], value: string | undefined): Option | undefined {
  // `message` means a record, and not the option for a Protobuf message.
  if (words.length === 0 || similarity(words.join(), ['record']) > 0) return undefined;
  const fitOf = (option: Option): number => {
    const declared = stemsOf(option.long ?? '');
    const fits = words.map((word) => similarity(word, declared));
    const kinds = option.required ? acceptedKinds(valueNameOf(option)) : undefined;
    if (option.hidden || fits.includes(0) || kinds?.includes(kindOf(value ?? '')) === false) return 0;
    // In one of Kafka's tools, `--delete` is another action.
    if (declared.some(meansDeletion) && !(command instanceof CommandParser && words.some(meansDeletion))) return 0;
    const fit = fits.reduce((sum, each) => sum + each) / Math.max(declared.length, fits.length);
    // A part of a name is enough, but `config` is not `--command-config`, and `file` is not `--schema-file`.
    const needsWholeName = /^--(?:command|connect|schema|key-schema|import)-/.test(option.long ?? '');
    return fit < (needsWholeName ? 0.9 : 0.4) || !accepts(command, option, value) ? 0 : fit;
  };
  const [best] = command.options.filter((option) => fitOf(option) > 0).sort((a, b) => fitOf(b) - fitOf(a));
  return best;
}

/** The only option of the command itself whose name begins with the letter of a flag such as `-b`. */
export function optionWithInitial(command: Command, flag: string, value: string | undefined): Option | undefined {
  const options = command.options.filter(
    (option) =>
      !option.hidden && !isTargetOption(option) && option.long?.slice(1, 3) === flag && accepts(command, option, value),
  );
  return options.length === 1 ? options[0] : undefined;
}
