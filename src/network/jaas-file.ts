import { readFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { type JaasFile, parseJaasFile } from '../security/sasl/jaas.ts';
import { configError } from './errors.ts';

/**
 * Reads the JAAS file that `-Djava.security.auth.login.config=` names in the options of Java (KAFKA_OPTS); undefined when they
 * name none. Throws KafkaError INVALID_CONFIG.
 */
export function readJaasFile(javaOptions: string | undefined): JaasFile | undefined {
  const definitions = [...(javaOptions ?? '').matchAll(/(?<!\S)-D([^\s=]+)=(\S*)/g)];
  const systemProperties = new Map(definitions.map(([, name = '', value = '']) => [name, value]));
  // A second `=` tells Java to read no other file.
  const path = systemProperties.get('java.security.auth.login.config')?.replace(/^=/, '');
  if (path === undefined) return undefined;
  let text: string;
  try {
    text = readFileSync(path.startsWith('file:') ? fileURLToPath(path) : path, 'utf8');
  } catch (error) {
    throw configError(`the JAAS file in KAFKA_OPTS cannot be read: ${error instanceof Error ? error.message : error}`);
  }
  return parseJaasFile(text, path, systemProperties);
}
