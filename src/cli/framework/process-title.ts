import { maskSecrets } from '../../common/base/text/secret-names.ts';

/** Kafka's parser accepts abbreviated options. */
const HMAC_OPTION = /^--?hm(?:ac?)?$/;

/** Replaces the secrets in a command line by stars. */
export function redactArgs(argv: readonly string[]): string[] {
  return argv.map((arg, i) => {
    const [, flagPrefix = '', value = arg] = /^(--?[\w-]+=)(.*)$/s.exec(arg) ?? [];
    const option = flagPrefix === '' ? (argv[i - 1] ?? '') : flagPrefix.slice(0, -1);
    if (option === '--user') return flagPrefix + value.replace(/:.*/s, ':*');
    // The password of a malformed URL may have any character.
    if (option === '--schema-registry' || value.startsWith('schema.registry.url='))
      return flagPrefix + value.replace(/^((?:schema\.registry\.url=)?(?:\w+:\/\/)?[^:]*:).*@/s, '$1*@');
    if (HMAC_OPTION.test(option)) return `${flagPrefix}*`;
    return maskSecrets(arg, '*');
  });
}

/** Removes secrets from the command line that the process list shows to all users of the machine. */
export function redactProcessTitle(): void {
  const args = process.argv.slice(1);
  const redacted = redactArgs(args).join(' ');
  if (redacted !== args.join(' ')) process.title = `${process.argv0} ${redacted}`;
}
