import { type Properties, readPropertiesFile } from '../../../configs/properties.ts';
import type { ToolIo, ToolOutput } from '../tool.ts';

type Place = Pick<ToolIo, 'env' | 'cwd'>;
/** A reader without a stderr prints no warnings. */
type Reader = Pick<ToolIo, 'cwd'> & { readonly stderr?: ToolOutput };

/** The file of client settings: the one that an option names, else that of OTTLA_COMMAND_CONFIG. */
export function commandConfigPath(given: string | undefined, io: Place): string | undefined {
  return given ?? (io.env['OTTLA_COMMAND_CONFIG'] || undefined);
}

/** The warnings that each running tool has printed, by its stderr. A tool may read one file several times. */
const WARNED = new WeakMap<ToolOutput, Set<string>>();

/** Prints a warning about a user's file, once. */
export function warnOfFile({ stderr }: Pick<ToolIo, 'stderr'>, message: string): void {
  const warned = WARNED.get(stderr) ?? new Set();
  if (!warned.has(message)) stderr.write(`WARNING: ${message}\n`);
  WARNED.set(stderr, warned.add(message));
}

/** Reads a properties file that the user has named, and warns when Apache Kafka would misread it. Throws TextError. */
export function readSettingsFile(path: string, { cwd, stderr }: Reader): Properties {
  return readPropertiesFile(path, cwd, { warn: stderr && ((message) => warnOfFile({ stderr }, message)) });
}

/** The settings in the file of {@link commandConfigPath}; none without a file. Throws TextError. */
export function readCommandConfig(given: string | undefined, io: Place & Reader): Properties {
  const path = commandConfigPath(given, io);
  return path === undefined ? new Map() : readSettingsFile(path, io);
}

/** Prints Kafka's note about the old name of an option, such as one for the file of settings. */
export function printDeprecation({ stdout }: ToolIo, old: string, now: string): void {
  stdout.write(`Option --${old} has been deprecated and will be removed in a future version. Use --${now} instead.\n`);
}
