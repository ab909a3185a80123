/** Observes the status of consumer groups, and formats the notes below the tables of topics and groups. */

import type { ConsumptionTotals } from '../../../admin/inspect/consumption/totals.ts';
import { formatList, nameText } from '../../../admin/inspect/format.ts';
import { isMetadataOnly, setMetadataOnly } from '../../../admin/inspect/metadata-only.ts';
import { GroupObserver } from '../../../admin/inspect/status/observer.ts';
import type { GroupStatus } from '../../../admin/inspect/status/types.ts';
import type { Unavailable } from '../../../admin/inspect/unavailable.ts';
import { getOrInsert } from '../../../common/base/get-or-insert.ts';
import { plural, pluralize } from '../../../common/base/text/counts.ts';
import { safeLine } from '../../../common/base/text/escape.ts';
import { hintText, joinMessages, type Message } from '../../../common/base/text/hint.ts';
import type { CommandContext } from '../../framework/context.ts';
import { localDiagnostics } from '../../instances/local-diagnostics.ts';
import { isRemote } from '../../instances/local-http-endpoints.ts';
import { commandPrefixFor, suggestOnTarget } from '../../targeting/suggested-command.ts';
import type { AdminSession } from './session.ts';

const MAX_STATUS_NOTES = 5;

/** Under `--watch` the observer continues from the previous run, so that only new records are counted. */
export async function observerFor({ admin, target, io, options }: AdminSession): Promise<GroupObserver> {
  if (options.exact !== true && (await isRemote(target, admin, io))) setMetadataOnly(admin);
  const { clusterId } = admin.metadata;
  const last = io.target.groupHistory;
  const diagnosticsSource = localDiagnostics(admin, io);
  const previous = last?.clusterId === clusterId ? last?.observer : undefined;
  const observer = new GroupObserver(diagnosticsSource, commandPrefixFor(target, io), { previous });
  io.target.groupHistory = { clusterId, observer, missingHistory: diagnosticsSource.unavailableReason };
  return observer;
}

/** The width for a table; a pipe has no limit. */
export const widthOf = (io: CommandContext): number | undefined => (io.terminal.stdout ? io.columns : undefined);

/** A message as one line. */
export const paragraph = (text: string): string => `${safeLine(text)}\n`;

/** Describes the groups that have a problem, the worst first; empty when there is none. */
export function statusNotes(statuses: readonly GroupStatus[], io: CommandContext): Message {
  // On a terminal, the table already shows that a group is stopped.
  const relevant = [...new Set(statuses)].filter(({ kind }) => !(io.terminal.stdout && kind === 'stopped'));
  const problems = ['problem', 'warning'].flatMap((level) => relevant.filter(({ severity }) => severity === level));
  // `sentence` is the status message.
  const lines: Message[] = problems.slice(0, MAX_STATUS_NOTES).map(({ sentence }) => paragraph(sentence));
  const omittedCount = problems.length - lines.length;
  if (omittedCount > 0)
    lines.push(`${pluralize(omittedCount, 'more group')} ${plural(omittedCount, 'has', 'have')} problems.\n`);
  if (lines.length > 0) lines.push(hintText`For details, run: [[${suggestOnTarget(io, 'ottla doctor')}]]\n`);
  return joinMessages([...lines, incompleteStatusNote(io)]);
}

/**
 * A warning when the last observation is incomplete, because the broker-side group history was unavailable or requests
 * timed out; otherwise empty.
 */
export function incompleteStatusNote(io: CommandContext): string {
  const { missingHistory, observer } = io.target.groupHistory ?? {};
  const reason = missingHistory?.();
  const history = `The history of the groups was not seen, so a status may miss a problem: ${reason}.`;
  const timeoutNote =
    'Some responses came too late, so a status may lack the age of its lag or an open transaction. Raise default.api.timeout.ms, or the quota of this client.';
  return (reason === undefined ? '' : paragraph(history)) + (observer?.hasTimedOut ? paragraph(timeoutNote) : '');
}

/** Reports which fields of topics or groups could not be read, one line per reason. */
export function unavailableNotes<Field extends string>(
  items: readonly (readonly [name: string, unavailable: Unavailable<Field> | undefined])[],
  fieldLabels: Partial<Record<Field, string>>,
): string {
  const lines = (Object.keys(fieldLabels) as Field[]).flatMap((field) => {
    const byReason = new Map<string, string[]>();
    for (const [name, unavailable] of items) {
      const reason = unavailable?.[field];
      if (reason !== undefined) getOrInsert(byReason, reason, () => []).push(name);
    }
    return Array.from(
      byReason,
      ([reason, names]) => `Could not read ${fieldLabels[field]} of ${formatList(names, nameText)}: ${reason}.`,
    );
  });
  return lines.map((line) => paragraph(line)).join('');
}

/** A number in a table. An estimate has `~` before it. */
export function countCell(count: number | null, isEstimate: boolean | undefined): string {
  return count === null ? '-' : `${isEstimate ? '~' : ''}${count}`;
}

export function lagText({ lag, isLagPartial, isLagEstimate }: ConsumptionTotals): string {
  return isLagPartial && lag !== null ? `${lag} or more` : countCell(lag, isLagEstimate);
}

/** Explains the `~` on a terminal, for a cluster whose records were not fetched. */
export function estimatesNote({ admin, io }: AdminSession): string {
  const text =
    '~ marks a count of offsets, which may include compacted or aborted records. --exact fetches the records to count them.';
  return isMetadataOnly(admin) && io.terminal.stdout ? paragraph(text) : '';
}
