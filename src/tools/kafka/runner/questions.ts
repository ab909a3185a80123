import type { CommandContext } from '../../framework/context.ts';
import {
  askBeforeDeletion,
  askChoice,
  askName,
  askText,
  numberProblem,
  type ProblemOf,
} from '../../terminal/terminal.ts';
import { messageAndTrace } from './failures.ts';
import type { AskableOption, MissingOption } from './missing-option.ts';

async function askValue({ name, description, ...option }: AskableOption, how: MissingOption['how']): Promise<string> {
  const message = `${name}: ${description}`;
  const names = await option.choices?.().catch((error: unknown) => {
    throw messageAndTrace(error);
  });
  if (names !== undefined && names.length > 0) return askName(message, names, how.acceptsOthers);
  const problemOfType: ProblemOf | undefined = option.isNumber ? numberProblem(Number.MIN_SAFE_INTEGER) : undefined;
  return askText(message, option.defaultValue, (answer) => problemOfType?.(answer) ?? how.problemOf?.(name, answer));
}

/** Asks the user to choose an option and its value. Returns the arguments that complete the command line. */
export async function askForOption(
  missing: MissingOption,
  unfit: readonly string[],
  io: CommandContext,
): Promise<string[]> {
  const { how } = missing;
  const options = missing.options.filter(({ name }) => !unfit.includes(name));
  const [first, ...others] = options;
  if (first === undefined) throw missing;
  const texts = options.map(({ name, description }) => `${name}: ${description}`);
  const chosen = others.length === 0 ? first : (options[texts.indexOf(await askChoice('Which one?', texts))] ?? first);
  io.tool?.checkAnswer?.(chosen.name);
  const value = chosen.takesValue ? await askValue(chosen, how) : undefined;
  if (how.deletes !== undefined) {
    await askBeforeDeletion(
      io,
      value === undefined ? `Delete every ${how.deletes}?` : `Delete ${how.deletes} ${value}?`,
    );
  }
  return value === undefined ? [`--${chosen.name}`] : [`--${chosen.name}`, value];
}
