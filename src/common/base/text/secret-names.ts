/**
 * The settings whose values are secrets or contain one, as Kafka, librdkafka, rpk and environment variables name them.
 */

/**
 * The suffix of such a name. It is a string, because the patterns take a millisecond to compile and most commands need
 * none.
 */
const SECRET_NAME = [
  '(?:pas+w(?:or|ro)?d|passphrase|secret|auth[._]token)[\\w.-]*',
  'pass|pwd',
  'jaas[._]?conf(?:ig)?',
  '(?:keystore|master|private|ssl)[._]key|key[._]pem',
  'user[._]info',
  'SCRAM-SHA-\\d+',
].join('|');

/** True when the value of a property must not be shown. */
export function isSecretProperty(name: string): boolean {
  return new RegExp(`(?:${SECRET_NAME})$`, 'i').test(name);
}

/** Replaces the password of a URL, and all that follows the name of a secret in an argument. A value may contain any separator. */
export function maskSecrets(argument: string, mask: string): string {
  const text = argument.includes('@') ? argument.replaceAll(/(:\/\/[^\s:/@]*:)[^\s/]*@/g, `$1${mask}@`) : argument;
  return text.includes('=') ? text.replace(new RegExp(`((?:${SECRET_NAME})\\s*=).*`, 'is'), `$1${mask}`) : text;
}

/** Quotes a malformed address for an error message, and masks credentials before it or a secret setting in it. */
export function quotedAddress(text: string): string {
  return JSON.stringify(maskSecrets(text.replace(/^.*@/s, '[hidden]@'), '[hidden]'));
}
