/** A suggested command. The browser shares this file, so it imports nothing. */

/** A command that is ready to paste, and its purpose, such as `To see the record`. No command is suggested without a purpose. */
export interface Suggestion {
  readonly command: string;
  readonly commandPurpose: string;
}

export type OptionalSuggestion = Suggestion | { readonly command: null; readonly commandPurpose?: never };

export const NO_SUGGESTION: OptionalSuggestion = { command: null };

export function suggest(commandPurpose: string, command: string | null | undefined): OptionalSuggestion {
  return command === null || command === undefined ? NO_SUGGESTION : { command, commandPurpose };
}

/** The suggestion of a finding or a status, without its other fields. */
export function suggestionOf(it: OptionalSuggestion): OptionalSuggestion {
  return it.command === null ? NO_SUGGESTION : suggest(it.commandPurpose, it.command);
}

/** The purpose and the command, each as a line; empty when there is no command. */
export function suggestionLines(it: OptionalSuggestion): string[] {
  return it.command === null ? [] : [`${it.commandPurpose}:`, it.command];
}
