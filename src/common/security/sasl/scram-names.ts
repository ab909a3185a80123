import { safeLine } from '../../base/text/escape.ts';

/** The warning for a name that Kafka stores, but that cannot authenticate (ScramMessages) or looks like a list. */
export function scramNameWarning(user: string): string | undefined {
  const name = safeLine(JSON.stringify(user));
  if (/\P{ASCII}/u.test(user))
    return `user ${name} can never authenticate, because Kafka accepts only ASCII names with SCRAM.`;
  return /[\s,]/.test(user) ? `${name} is one user, whose name includes the commas and blanks.` : undefined;
}
