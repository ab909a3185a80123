import { maskSecrets } from '../../base/text/secret-names.ts';

/** Kafka's parser accepts abbreviated options. */
const HMAC_OPTION = /^--?hm(?:ac?)?$/;

/** Replaces the secrets in a command line by stars. */
export function withoutSecrets(argv: readonly string[]): string[] {
  return argv.map((word, i) => {
    const [, joined = '', value = word] = /^(--?[\w-]+=)(.*)$/s.exec(word) ?? [];
    const option = joined === '' ? (argv[i - 1] ?? '') : joined.slice(0, -1);
    if (option === '--user') return joined + value.replace(/:.*/s, ':*');
    // The password of a malformed URL may have any character.
    if (option === '--schema-registry' || value.startsWith('schema.registry.url='))
      return joined + value.replace(/^((?:schema\.registry\.url=)?(?:\w+:\/\/)?[^:]*:).*@/s, '$1*@');
    if (HMAC_OPTION.test(option)) return `${joined}*`;
    return maskSecrets(word, '*');
  });
}

/** Removes secrets from the command line that the process list shows to all users of the machine. */
export function hideSecretsOfProcess(): void {
  const words = process.argv.slice(1);
  const shown = withoutSecrets(words).join(' ');
  if (shown !== words.join(' ')) process.title = `${process.argv0} ${shown}`;
}
