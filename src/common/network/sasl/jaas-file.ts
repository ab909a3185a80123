import { fileURLToPath } from 'node:url';
import { messageOf } from '../../base/errors.ts';
import { type DecodedText, decodeTextWithEncoding, readUserFile } from '../../base/text/decode.ts';
import { type JaasFile, type LoginModule, parseJaasFile, systemPropertiesIn } from '../../security/sasl/jaas.ts';
import { configError } from '../errors.ts';

const MAX_FILE_BYTES = 4 * 1024 * 1024;

/**
 * Reads the JAAS file that `-Djava.security.auth.login.config=` names in the JVM options (KAFKA_OPTS); undefined when
 * they name none. Throws KafkaError INVALID_CONFIG.
 * @param warn called when Apache Kafka would not read the file in the same way
 */
export function readJaasFile(javaOptions: string | undefined, warn?: (message: string) => void): JaasFile | undefined {
  const systemProperties = systemPropertiesIn(javaOptions);
  // A second `=` tells Java to read no other file.
  const path = systemProperties.get('java.security.auth.login.config')?.replace(/^=/, '');
  if (path === undefined) return undefined;
  let decoded: DecodedText;
  try {
    const bytes = readUserFile(path.startsWith('file:') ? fileURLToPath(path) : path, { maxBytes: MAX_FILE_BYTES });
    decoded = decodeTextWithEncoding(bytes, { name: path, invalidUtf8: 'latin1' });
  } catch (error) {
    throw configError(`the JAAS file in KAFKA_OPTS cannot be read: ${messageOf(error)}`, []);
  }
  const { text, encoding, hadBom } = decoded;
  const file = parseJaasFile(text, path, systemProperties);
  const hasLatin1 = (module: LoginModule): boolean => /\P{ASCII}/u.test([...module.options].join());
  if (
    encoding.startsWith('UTF-16') ||
    hadBom ||
    (encoding === 'Latin-1' && [...file.sections.values()].flat().some(hasLatin1))
  ) {
    const form = encoding === 'UTF-8' ? 'has a byte order mark' : `is in ${encoding}`;
    warn?.(`${path} ${form}, which Apache Kafka cannot read in a JAAS file; save it as UTF-8 without a mark`);
  }
  return file;
}
