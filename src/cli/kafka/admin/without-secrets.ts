import { maskSecrets } from '../../../common/base/text/secret-names.ts';

/** Hides the secrets in an argument that an error message repeats. Kafka's tools print them, and so they get into logs. */
export function withoutSecrets(argument: string): string {
  return maskSecrets(argument, '[hidden]');
}
