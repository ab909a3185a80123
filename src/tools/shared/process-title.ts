/** A setting whose value is a secret or contains one, and all that follows it. A value may contain any separator. */
const FROM_SECRET_ON =
  /((?:password|passphrase|secret|jaas[._]config|keystore\.key|master\.key|user\.info|auth\.token|SCRAM-SHA-\d)[\w.-]*\s*=).*/is;
/** Kafka's parser accepts the beginning of an option. */
const HMAC_OPTION = /^--?hm(?:ac?)?$/;

/** Replaces the secrets in a command line by stars. */
export function withoutSecrets(argv: readonly string[]): string[] {
  return argv.map((word, i) => {
    const [, joined = '', value = word] = /^(--?[\w-]+=)(.*)$/s.exec(word) ?? [];
    const option = joined === '' ? (argv[i - 1] ?? '') : joined.slice(0, -1);
    if (option === '--user') return joined + value.replace(/:.*/s, ':*');
    if (HMAC_OPTION.test(option)) return `${joined}*`;
    // The pattern takes a millisecond to compile.
    return word.includes('=') ? word.replace(FROM_SECRET_ON, '$1*') : word;
  });
}

/** Removes secrets from the command line that the process list shows to all users of the machine. */
export function hideSecretsOfProcess(): void {
  const words = process.argv.slice(1);
  const shown = withoutSecrets(words).join(' ');
  if (shown !== words.join(' ')) process.title = `${process.argv0} ${shown}`;
}
