/** The options that say where schemas come from. */
import type { Option } from 'commander';
import { safeLine } from '../../common/base/text/escape.ts';
import type { CommandContext } from '../framework/context.ts';
import { option } from '../framework/options/option.ts';
import { collect, notEmpty } from '../framework/options/values.ts';
import { warn } from '../framework/warnings.ts';

export interface SchemaOptions {
  readonly schemaRegistry?: string;
  readonly schemaFile?: string;
  readonly keySchemaFile?: string;
  readonly message?: string;
  readonly keyMessage?: string;
  readonly importPath?: readonly string[];
}

export const CLIENT_HINTS = {
  '-F': 'For a config file of kcat, use --command-config FILE.',
  '--name --context --cluster': 'To select a cluster, use --profile NAME.',
};
export const SCHEMA_HINTS = {
  '--schema --proto --protobuf --proto-file --proto-type --avro --avsc':
    'For a .proto or .avsc file, use --schema-file FILE.',
};

export const collectNotEmpty = (text: string, previous?: string[]): string[] => collect(notEmpty(text), previous);

/** The URL is checked later, because a usage error would quote it with its password. */
export const registryOption = (): Option =>
  option('--schema-registry <url>', "Schema registry (default: the profile's, or the topic _schemas)", notEmpty);

export function schemaOptions(io: CommandContext): Option[] {
  const schemaFile = (flag: string, help: string): Option =>
    option(`${flag} <file>`, help, (path, earlier: string | undefined) => {
      const reason = `only the last ${flag} counts; for imports, use --import-path`;
      if (earlier !== undefined && earlier !== path)
        warn(io, safeLine(`${flag} ${earlier} is ignored, because ${reason}`));
      return notEmpty(path);
    });
  return [
    registryOption(),
    schemaFile('--schema-file', 'A .proto or .avsc file for values without a schema id'),
    schemaFile('--key-schema-file', 'The same for keys'),
    option('--message <name>', 'Protobuf message of the values, such as Order or shop.Order', notEmpty),
    option('--key-message <name>', 'Protobuf message of the keys', notEmpty),
    option('--import-path <directory>', 'Directory with the imports of a schema file; repeatable', collectNotEmpty),
  ];
}
