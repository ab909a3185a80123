import { illegalArgument } from './errors.ts';

/** Checks a principal on a command line like Kafka's SecurityUtils.parseKafkaPrincipal. Throws JavaException. */
export function parsePrincipal(text: string): string {
  const trimmed = text.trim();
  if (trimmed.includes(':')) return trimmed;
  throw illegalArgument(`expected a string in format principalType:principalName but got ${trimmed}`);
}
