/** A suggested command. The browser shares this file, so it imports nothing. */

/** A command that is ready to paste, and its purpose, such as `To see the record`. No command is offered without a purpose. */
export interface Suggestion {
  readonly command: string;
  readonly commandPurpose: string;
}

export type Offer = Suggestion | { readonly command: null; readonly commandPurpose?: never };

export const NO_OFFER: Offer = { command: null };

export function offer(commandPurpose: string, command: string | null | undefined): Offer {
  return command === null || command === undefined ? NO_OFFER : { command, commandPurpose };
}

/** The offer of a finding or a verdict, without its other fields. */
export function offerOf(it: Offer): Offer {
  return it.command === null ? NO_OFFER : offer(it.commandPurpose, it.command);
}

/** The purpose and the command, each as a line; empty when there is no command. */
export function offerLines(it: Offer): string[] {
  return it.command === null ? [] : [`${it.commandPurpose}:`, it.command];
}
