/** Merges the options that choose a cluster, and defines the errors for a wrong choice. */

import type { Message } from '../../common/base/text/hint.ts';
import { CommandError } from '../framework/error.ts';
import type { TargetOptions } from '../framework/target-state.ts';

/** The options, variables or files do not identify a usable cluster. The message is user-facing. */
export class TargetError extends CommandError {
  constructor(message: Message, hint?: Message) {
    super('INVALID_TARGET', message, { hint, outcome: 'refused' });
  }
}

/** The named instance does not exist or is not running. It may start later. */
export class ClusterNotRunningError extends TargetError {}

export const NEEDS_NO_TARGET = 'this command connects to no Kafka, so it takes no option before its name';

/** Later options win; the client properties are merged. */
export function mergedOptions<Options extends TargetOptions>(first: Options | undefined, second: Options): Options {
  const defined = Object.entries(second).filter(([, value]) => value !== undefined);
  const commandProperty = { ...first?.commandProperty, ...second.commandProperty };
  return { ...first, ...(Object.fromEntries(defined) as Options), commandProperty };
}

/** True when a config's name, or a list of `NAME=VALUE`, has one that can make the broker delete records. */
export const isRetentionConfig = (text: string): boolean => /(?:retention\.\w+|cleanup\.policy)\s*(?:=|,|$)/.test(text);
