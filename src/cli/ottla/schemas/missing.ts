import { formatList } from '../../../admin/inspect/format.ts';
import { similarName } from '../../../common/base/text/closest.ts';
import { safeLine } from '../../../common/base/text/escape.ts';
import { hintText, type Message, safeMessage } from '../../../common/base/text/hint.ts';
import { ignoreNotFound, type SubjectsClient } from '../../../schema-registry/subjects/subjects-client.ts';
import { CommandError } from '../../framework/error.ts';

/** The existing subject that the user probably meant. */
export async function similarSubject(client: SubjectsClient, subject: string): Promise<string | undefined> {
  const all = await client.firstSubjectsPage().catch((): string[] => []);
  if (all.includes(client.fullName(`${subject}-value`))) return `${subject}-value`;
  return all.find((name) => name.startsWith(':.') && name.endsWith(`:${subject}`)) ?? similarName(subject, all);
}

/** The error for a subject or a version that does not exist. It names those that do. */
export async function missingError(
  client: SubjectsClient,
  listCommand: string,
  subject: string,
  version?: number | 'latest',
): Promise<CommandError> {
  const notFound = (message: string, hint: Message) =>
    new CommandError('NOT_FOUND', safeLine(message), { hint: safeMessage(hint) });
  const versions = typeof version === 'number' ? await ignoreNotFound(client.versions(subject)) : undefined;
  if (versions?.length)
    return notFound(
      `subject ${subject} has no version ${version}`,
      `Its versions: ${formatList(versions.toReversed(), String)}.`,
    );
  const similar = await similarSubject(client, subject);
  return notFound(
    `there is no subject ${subject}`,
    similar ? `Did you mean ${similar}?` : hintText`For a list, run: [[${listCommand}]]`,
  );
}
