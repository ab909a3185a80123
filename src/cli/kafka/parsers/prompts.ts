import type { CommandContext } from '../../framework/context.ts';
import {
  type AnswerValidator,
  confirmDeletion,
  integerValidator,
  promptChoice,
  promptName,
  promptText,
} from '../../terminal/terminal.ts';
import { errorWithStackTrace } from '../output/failures.ts';
import type { MissingOptionError, PromptableOption } from './missing-option.ts';

async function promptForValue(
  { name, description, ...option }: PromptableOption,
  promptOptions: MissingOptionError['promptOptions'],
): Promise<string> {
  const message = `${name}: ${description}`;
  const names = await option.choices?.().catch((error: unknown) => {
    throw errorWithStackTrace(error);
  });
  if (names !== undefined && names.length > 0) return promptName(message, names, promptOptions.allowsCustomValue);
  const validateType: AnswerValidator | undefined = option.isNumber
    ? integerValidator(Number.MIN_SAFE_INTEGER)
    : undefined;
  return promptText(
    message,
    option.defaultValue,
    (answer) => validateType?.(answer) ?? promptOptions.validate?.(name, answer),
  );
}

/** Asks the user to choose an option and its value. Returns the arguments that complete the command line. */
export async function promptForOption(
  missing: MissingOptionError,
  excludedActions: readonly string[],
  io: CommandContext,
): Promise<string[]> {
  const { promptOptions } = missing;
  const options = missing.options.filter(({ name }) => !excludedActions.includes(name));
  const [first, ...others] = options;
  if (first === undefined) throw missing;
  const texts = options.map(({ name, description }) => `${name}: ${description}`);
  const chosen =
    others.length === 0 ? first : (options[texts.indexOf(await promptChoice('Which one?', texts))] ?? first);
  await io.tool?.checkPromptedOption?.(chosen.name);
  const value = chosen.takesValue ? await promptForValue(chosen, promptOptions) : undefined;
  if (promptOptions.deletes !== undefined) {
    await confirmDeletion(
      io,
      value === undefined ? `Delete every ${promptOptions.deletes}?` : `Delete ${promptOptions.deletes} ${value}?`,
    );
  }
  return value === undefined ? [`--${chosen.name}`] : [`--${chosen.name}`, value];
}
