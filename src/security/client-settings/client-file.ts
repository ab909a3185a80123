import { decodeText, readUserFile } from '../../base/text/decode.ts';
import { decodeProperties, MAX_PROPERTIES_BYTES, type Properties } from '../../configs/properties.ts';
import { isLibrdkafkaName } from './spellings.ts';

/** Names that only a Java client has. A file with one of them was written by Java's rules. */
const JAVA_NAME = /^(?:sasl\.jaas\.config|ssl\.truststore\.|ssl\.keystore\.(?:type|key|certificate))/;

/** Reads lines as kcat does: blanks around a value are dropped, and a backslash is no escape. Undefined for another form. */
function kcatLines(text: string): Properties | undefined {
  const properties: Properties = new Map();
  for (const line of text.split(/\r\n|\n|\r/).map((it) => it.trim())) {
    if (line === '' || line.startsWith('#')) continue;
    const [, name, value] = /^([\w.-]+)=[ \t]*(.*)$/s.exec(line) ?? [];
    if (name === undefined || value === undefined) return undefined;
    properties.set(name, value);
  }
  return properties;
}

/**
 * Reads a file of client settings. A file that kcat can read, with a name that only librdkafka has, is read by kcat's rules, and
 * every other file by Java's. Throws TextError.
 * @param warn receives a sentence when Apache Kafka would read a Java file differently
 */
export function readClientFile(path: string, cwd: string, warn?: (message: string) => void): Properties {
  const bytes = readUserFile(path, { cwd, maxBytes: MAX_PROPERTIES_BYTES });
  const lines = kcatLines(decodeText(bytes, { name: path, invalidUtf8: 'latin1' }));
  const names = [...(lines?.keys() ?? [])];
  const isForKcat = names.some(isLibrdkafkaName) && !names.some((name) => JAVA_NAME.test(name));
  return lines !== undefined && isForKcat ? lines : decodeProperties(bytes, path, { warn });
}
