import { findingsForDisplay } from '../../../admin/doctor/display.ts';
import { groupsText } from '../../../admin/doctor/gaps.ts';
import type { Diagnosis, Finding } from '../../../admin/doctor/types.ts';
import { formatCount, plural, pluralize } from '../../../common/base/text/counts.ts';
import { safeLine } from '../../../common/base/text/escape.ts';
import type { CommandContext } from '../../framework/context.ts';
import { layOutMessage, wrappedLines } from '../../framework/message-layout.ts';
import { messageText } from '../../framework/render.ts';
import { suggestionText, suggestOnTarget } from '../../targeting/suggested-command.ts';
import { loadChalk } from '../../terminal/terminal.ts';

const TITLES: Readonly<Record<Finding['severity'], string>> = { problem: 'Problem', warning: 'Warning', note: 'Note' };
/** Longer lines are hard to read, also in a wide window. */
const MAX_WIDTH = 100;
const INDENT = '  ';

/** A finding's message (`sentence`), evidence and suggested command, indented and wrapped to the terminal width. */
export async function findingText(finding: Finding, io: CommandContext): Promise<string> {
  const { sentence, evidence } = finding;
  const chalk = await loadChalk();
  const isTerminal = io.terminal.stdout;
  const width = Math.min(MAX_WIDTH, isTerminal ? io.columns : MAX_WIDTH) - INDENT.length;
  // A pipe keeps its released line breaks.
  const linesOf = (text: string) =>
    isTerminal ? layOutMessage(text, width).split('\n') : wrappedLines(text, width, /[^ ]+/g);
  const indented = (text: string) => linesOf(safeLine(text)).map((line) => INDENT + line);
  const lines = indented(sentence);
  if (evidence.length > 0) {
    const text = `${isTerminal ? 'Details: ' : ''}${evidence.join('; ')}`;
    lines.push(...indented(text).map((line) => (isTerminal ? chalk.dim(line) : line)));
  }
  return `${lines.join('\n')}\n${finding.command === null ? '' : `\n${suggestionText(finding, io)}`}`;
}

const isSkippedCheck = ({ rule, severity }: Finding): boolean => severity === 'note' && rule.endsWith('not-examined');

/**
 * Formats the findings: problems first, each with its evidence and suggested command. A healthy cluster gets one line.
 * @param group the value of `--group`
 */
export async function diagnosisText(diagnosis: Required<Diagnosis>, group: string | undefined, io: CommandContext) {
  const { findings, checked, unchecked, headline, leftOutCount } = diagnosis;
  const chalk = await loadChalk();
  const bold = (text: string) => (io.terminal.stdout ? chalk.bold(text) : text);
  let text = '';
  for (const finding of findingsForDisplay(
    findings.filter((it) => !isSkippedCheck(it)),
    group !== undefined,
    suggestOnTarget(io, 'ottla doctor', ['--json']),
  ))
    text += `${bold(TITLES[finding.severity])}\n${await findingText(finding, io)}\n`;
  const lines: string[] = [];
  const unknown = findings.flatMap(({ rule, about }) =>
    rule === 'group-unclear' && !group ? (about.group ?? []) : [],
  );
  const status = unknown.length === 0 ? '' : `The status of ${groupsText(unknown)} is unknown; --group shows why.`;
  const skipped = unchecked.length === 0 ? '' : `, ${formatCount(unchecked.length)} skipped`;
  const passed = `${pluralize(checked.length, 'check')} passed${skipped}${status ? `. ${status}` : '; --output json lists them.'}`;
  if (headline !== null) lines.push(`${bold(`${headline}.`)} ${passed}`);
  else if (status) lines.push(status);
  lines.push(...findings.filter(isSkippedCheck).map(({ sentence }) => safeLine(sentence)));
  const more = `${formatCount(leftOutCount)} more ${plural(leftOutCount, 'problem or warning', 'problems or warnings')}`;
  if (leftOutCount > 0) lines.push(`Without --group and --topic, the doctor shows ${more}.`);
  return text + messageText(io, lines.map((line) => `${line}\n`).join(''));
}
