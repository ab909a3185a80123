import { CommandError } from '../../framework/error.ts';

export interface PromptableOption {
  readonly name: string;
  readonly description: string;
  readonly takesValue: boolean;
  /** The default answer. */
  readonly defaultValue?: string | undefined;
  readonly isNumber: boolean;
  /** Looks up the possible values, such as the topics of the cluster. */
  readonly choices?: (() => Promise<readonly string[]>) | undefined;
}

export interface PromptOptions {
  /** True when a name that is not in the list is a valid answer too. */
  readonly allowsCustomValue?: boolean;
  /** The kind of thing that the command deletes, such as `group`. The user must then confirm the deletion. */
  readonly deletes?: string | undefined;
  /** Returns an error text for an answer, or undefined when the answer is valid. */
  readonly validate?: (option: string, answer: string) => string | undefined;
}

/** A required option, or one of several alternatives, is missing. At a terminal the user is prompted for it instead. */
export class MissingOptionError extends CommandError {
  readonly options: readonly PromptableOption[];
  readonly promptOptions: PromptOptions;

  constructor({ message, details }: CommandError, options: readonly PromptableOption[], promptOptions: PromptOptions) {
    super('USAGE_ERROR', message, details);
    this.options = options;
    this.promptOptions = promptOptions;
  }
}
