import { decodeText, readUserFile } from '../../base/text/decode.ts';
import { decodeProperties, MAX_PROPERTIES_BYTES, type Properties } from '../../configs/properties.ts';
import { isJavaStoreName, isLibrdkafkaName } from './aliases.ts';

/** A file with such a property uses Java's syntax. kcat accepts a JAAS line only in order to read such files. */
const isJavaOnlyProperty = (name: string): boolean => name === 'sasl.jaas.config' || isJavaStoreName(name);

/**
 * Parses lines as kcat does: whitespace around a value is trimmed, and a backslash escapes only `:` and `=`. Undefined
 * for any other syntax.
 */
function parseKcatConfig(text: string): Properties | undefined {
  const properties: Properties = new Map();
  for (const line of text.split(/\r\n|\n|\r/).map((it) => it.trim())) {
    if (line === '' || line.startsWith('#')) continue;
    const [, name, value] = /^([\w.-]+)=[ \t]*(.*)$/s.exec(line.replaceAll(/(?<!\\)\\+(?=[:=])/g, '')) ?? [];
    if (name === undefined || value === undefined) return undefined;
    properties.set(name, value);
  }
  return properties;
}

/**
 * Reads a client config file. A file that kcat can parse and that has a librdkafka-only property is parsed by kcat's
 * rules, any other by Java's. Throws TextError.
 * @param warn called when Apache Kafka would read a Java file differently
 */
export function readClientConfigFile(path: string, cwd: string, warn?: (message: string) => void): Properties {
  const bytes = readUserFile(path, { cwd, maxBytes: MAX_PROPERTIES_BYTES });
  const lines = parseKcatConfig(decodeText(bytes, { name: path, invalidUtf8: 'latin1' }));
  const names = [...(lines?.keys() ?? [])];
  const isForKcat = names.some(isLibrdkafkaName) && !names.some(isJavaOnlyProperty);
  return lines !== undefined && isForKcat ? lines : decodeProperties(bytes, path, { warn });
}
