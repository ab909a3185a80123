/** A setting whose value is a secret, or contains one, and all that follows it. A value may contain any separator. */
const FROM_SECRET_ON = /((?:password|passphrase|secret[\w.]*|jaas\.config|keystore\.key|SCRAM-SHA-\d+)\s*=).*/is;

/** Hides the secrets in an argument that an error message repeats. Kafka's tools print them, and so they get into logs. */
export function withoutSecrets(argument: string): string {
  return argument.replace(FROM_SECRET_ON, '$1[hidden]');
}
