import { isRegularFile } from '../../common/base/text/decode.ts';
import { type Properties, readPropertiesFile } from '../../common/configs/properties.ts';
import { readClientConfigFile } from '../../common/security/client-settings/client-file.ts';
import type { SettingsLayer } from '../../common/security/client-settings/layers.ts';
import type { CommandContext } from '../framework/context.ts';
import { printMessage } from '../framework/render.ts';
import { warn } from '../framework/warnings.ts';

/** Without a stderr, no warnings are printed. */
type ReadContext = Pick<CommandContext, 'cwd'> & Partial<Pick<CommandContext, 'stderr' | 'warnings' | 'target'>>;

/** The file of client settings: the one that an option names, else that of OTTLA_COMMAND_CONFIG. */
export function commandConfigPath(
  optionValue: string | undefined,
  io: Pick<CommandContext, 'env'>,
): string | undefined {
  return optionValue ?? (io.env['OTTLA_COMMAND_CONFIG'] || undefined);
}

/** Reads a properties file that the user has named, and warns when Apache Kafka would misread it. Throws TextError. */
export function readSettingsFile(path: string, io: ReadContext): Properties {
  return readPropertiesFile(path, io.cwd, { warn: warningHandlerOf(io) });
}

function warningHandlerOf({ stderr, warnings }: ReadContext): ((message: string) => void) | undefined {
  return stderr && warnings && ((message) => warn({ stderr, warnings }, message));
}

/** Reads a file of client settings. Throws TextError. */
export function fileLayer(path: string, io: ReadContext): SettingsLayer {
  const { target } = io;
  const layer = target?.pipedLayers?.get(path) ?? {
    origin: path,
    properties: readClientConfigFile(path, io.cwd, warningHandlerOf(io)),
    isShared: true,
  };
  if (target !== undefined && !isRegularFile(path, { cwd: io.cwd }))
    target.pipedLayers = new Map(target.pipedLayers).set(path, layer);
  return layer;
}

/** The client settings of a Kafka tool's target. Throws TextError. */
export function clientSettings(io: CommandContext): Properties {
  return io.tool?.settings?.() ?? new Map();
}

/** Prints Kafka's note about the old name of an option, such as one for the file of settings. */
export function printDeprecation(io: CommandContext, oldName: string, newName: string): void {
  printMessage(
    io,
    `Option --${oldName} has been deprecated and will be removed in a future version. Use --${newName} instead.\n`,
  );
}
