import { existsSync, statSync } from 'node:fs';
import { join } from 'node:path';
import type { Properties } from '../../../common/configs/properties.ts';
import type { CommandContext } from '../../framework/context.ts';
import { javaMessageOf } from '../../java/errors.ts';
import { printJson } from '../output/json-output.ts';
import type { ParsedArguments } from '../parsers/argparse/parser.ts';
import { readMetaPropertiesFile, validateMetaProperties } from './meta-properties.ts';
import { directoriesOf, readNodeConfig } from './node-config.ts';

interface StorageInfo {
  readonly directories: string[];
  readonly problems: string[];
  metadata: Properties | undefined;
}

function inspect(directory: string, info: StorageInfo): void {
  if (!existsSync(directory)) {
    info.problems.push(`${directory} does not exist`);
    return;
  }
  if (!statSync(directory).isDirectory()) {
    info.problems.push(`${directory} is not a directory`);
    return;
  }
  info.directories.push(directory);
  const properties = readMetaPropertiesFile(directory);
  if (properties === undefined) {
    info.problems.push(`${directory} is not formatted.`);
    return;
  }
  const problem = validateMetaProperties(properties);
  if (problem !== undefined) {
    info.problems.push(`Error loading ${join(directory, 'meta.properties')}: ${problem}`);
    return;
  }
  const first = info.metadata;
  if (first === undefined) info.metadata = properties;
  else if (first.get('cluster.id') !== properties.get('cluster.id')) {
    info.problems.push('Mismatched cluster IDs between storage directories.');
  } else if (first.get('node.id') !== properties.get('node.id')) {
    info.problems.push('Mismatched node IDs between storage directories.');
  }
}

function print({ directories, metadata, problems }: StorageInfo, io: CommandContext): void {
  const block = (singular: string, plural: string, lines: readonly string[]) => {
    if (lines.length === 0) return;
    const entries = lines.map((line) => `  ${line}\n`).join('');
    io.stdout.write(`${lines.length === 1 ? singular : plural}\n${entries}\n`);
  };
  block('Found log directory:', 'Found log directories:', directories);
  if (metadata !== undefined) {
    const entries = [...metadata].sort(([a], [b]) => (a < b ? -1 : 1)).map(([name, value]) => `${name}=${value}`);
    io.stdout.write(`Found metadata: {${entries.join(', ')}}\n\n`);
  }
  block('Found problem:', 'Found problems:', problems);
}

/** `info`: prints the directories and their metadata. Returns exit code 1 when it finds a problem. */
export function printInfo(parsed: ParsedArguments, io: CommandContext): number {
  const config = readNodeConfig(parsed.valueOf('config') ?? '', io);
  const info: StorageInfo = { directories: [], problems: [], metadata: undefined };
  for (const directory of directoriesOf(config)) {
    try {
      inspect(directory, info);
    } catch (error) {
      info.problems.push(`Error loading ${join(directory, 'meta.properties')}: ${javaMessageOf(error)}`);
    }
  }
  if (info.metadata !== undefined && info.metadata.get('version') !== '1') {
    info.problems.push(
      'The kafka configuration file appears to be for a cluster in KRaft mode, but the directories are formatted ' +
        'for legacy mode.',
    );
  }
  if (parsed.output === 'json') {
    const metadata = info.metadata === undefined ? null : Object.fromEntries(info.metadata);
    printJson(io, { directories: info.directories, metadata, problems: info.problems });
  } else print(info, io);
  return info.problems.length > 0 ? 1 : 0;
}
