/** The values of the options that choose a cluster, and the error for a wrong choice. */
import { CommandError } from '../framework/error.ts';

export interface TargetOptions {
  readonly bootstrapServer?: string | undefined;
  readonly profile?: string | undefined;
  /** A file of client settings. */
  readonly commandConfig?: string | undefined;
  readonly commandProperty?: Readonly<Record<string, string>> | undefined;
  /** The tunnels of `--connect-to`, with commas between them. */
  readonly connectTo?: string | undefined;
  /** The option of a Kafka tool that has given each of these properties. */
  readonly propertyOptions?: ReadonlyMap<string, string> | undefined;
}

/** The options, variables or files do not identify a usable cluster. The message is user-facing. */
export class TargetError extends CommandError {
  constructor(message: string, hint?: string) {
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
