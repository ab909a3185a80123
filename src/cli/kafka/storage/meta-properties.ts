import { join } from 'node:path';
import { TextError } from '../../../common/base/text/decode.ts';
import { type Properties, readPropertiesFile } from '../../../common/configs/properties.ts';

/** Reads a directory's meta.properties; undefined when the directory is not formatted. */
export function readMetaPropertiesFile(directory: string): Properties | undefined {
  try {
    return readPropertiesFile(join(directory, 'meta.properties'), '.');
  } catch (error) {
    if (error instanceof TextError && error.problem === 'missing') return undefined;
    throw error;
  }
}

/** Returns Kafka's error text for an invalid meta.properties; undefined when it is valid. */
export function validateMetaProperties(properties: Properties): string | undefined {
  const version = properties.get('version');
  if (version !== undefined && version !== '0' && version !== '1') {
    return `Unable to parse meta.properties version '${version}'`;
  }
  if (version !== '1') return undefined;
  for (const name of ['cluster.id', 'node.id']) {
    if (!properties.has(name)) return `Unable to find ${name} in meta.properties.`;
  }
  return undefined;
}
