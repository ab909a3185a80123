import { type Properties, readPropertiesFile } from '../../../configs/properties.ts';
import type { ToolIo } from '../tool.ts';

type Place = Pick<ToolIo, 'env' | 'cwd'>;

/** The file of client settings: the one that an option names, else that of OTTLA_COMMAND_CONFIG. */
export function commandConfigPath(given: string | undefined, io: Place): string | undefined {
  return given ?? (io.env['OTTLA_COMMAND_CONFIG'] || undefined);
}

/** The settings in the file of {@link commandConfigPath}; none without a file. Throws Node's system errors. */
export function readCommandConfig(given: string | undefined, io: Place): Properties {
  const path = commandConfigPath(given, io);
  return path === undefined ? new Map() : readPropertiesFile(path, io.cwd);
}
