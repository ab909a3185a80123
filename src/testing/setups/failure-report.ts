/** The doctor's words in the report of a failed test of vitest or jest. The bindings for pytest and JUnit choose the same lines. */
import { findings } from '../../control/findings.ts';
import type { Session } from '../../control/session.ts';
import type { Finding } from '../../doctor/types.ts';

const PATIENCE_MS = 3000;
/** Each healthy group has a note, and many of them would hide the rest. */
const SHOWN_GROUP_NOTES = 3;

/** Trouble first, then the notes. Empty without findings. */
export function reportLines(found: readonly Finding[]): string[] {
  if (found.length === 0) return [];
  const trouble = found.filter(({ severity }) => severity !== 'note');
  const notes = found.filter(({ severity }) => severity === 'note');
  const ofGroups = notes
    .filter(({ rule }) => rule.startsWith('group-'))
    .sort((a, b) => Number(a.rule === 'group-at-the-end') - Number(b.rule === 'group-at-the-end'));
  const shown = [...trouble, ...notes.filter((it) => !ofGroups.includes(it)), ...ofGroups.slice(0, SHOWN_GROUP_NOTES)];
  return [
    ...(trouble.length === 0 ? ['The doctor finds nothing wrong.'] : []),
    ...shown.map(({ severity, sentence }) => `${severity}: ${sentence}`),
    ...(ofGroups.length > SHOWN_GROUP_NOTES ? ['note: doctor() has the notes on more groups.'] : []),
  ];
}

/** Undefined when there is nothing to add. It never throws, because that would hide the failure of the test. */
async function wordsFor(session: Session, error: unknown): Promise<string | undefined> {
  // A wait that has failed has the findings in its own message.
  if (Object(error).errorName === 'REQUEST_TIMED_OUT') return undefined;
  try {
    const lines = session.target.use === undefined ? reportLines(await findings(session, PATIENCE_MS)) : [];
    return lines.length === 0 ? undefined : ['ottla doctor:', ...lines].join('\n  ');
  } catch {
    return undefined;
  }
}

/** The part of a test of vitest that has its failure. */
export interface VitestTask {
  readonly result?: { readonly state: string; readonly errors?: { message?: string; stack?: string }[] };
}

/** Adds the words to the last error of a test that has failed. */
export async function explainToVitest(session: Session, { result }: VitestTask): Promise<void> {
  const error = result?.state === 'fail' ? result.errors?.at(-1) : undefined;
  // A test may throw a value that is no object.
  if (typeof error !== 'object' || error === null) return;
  const words = await wordsFor(session, error);
  if (words === undefined) return;
  const { message = '', stack } = error;
  error.message = `${message}\n\n${words}`;
  // Some reporters show the stack, and the default one shows errors with equal stacks only once.
  if (typeof stack === 'string') error.stack = stack.replace(message, (same) => `${same}\n\n${words}`);
}

/** The part of an event of jest-circus that tells of a failure. */
export interface JestEvent {
  readonly name: string;
  readonly error?: unknown;
  readonly test?: { readonly errors: unknown[] };
}

/** Adds the words as a further error. Other events get no promise, because jest awaits only some of them. */
export function explainToJest(session: Session, { name, error, test }: JestEvent): Promise<void> | undefined {
  if (name !== 'test_fn_failure') return undefined;
  return wordsFor(session, error).then((words) => {
    if (words !== undefined) test?.errors.push(Object.assign(new Error(words), { stack: words }));
  });
}
