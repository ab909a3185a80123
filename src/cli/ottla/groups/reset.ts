import { InvalidArgumentError, type Option } from 'commander';
import { formatList, nameText } from '../../../admin/inspect/format.ts';
import type { GroupInfo } from '../../../admin/inspect/groups.ts';
import { activeGroupError } from '../../../admin/operations/active-groups.ts';
import type { Outcome } from '../../../admin/operations/outcome.ts';
import { applyReset } from '../../../admin/operations/reset-group.ts';
import {
  committedTopics,
  type OffsetMove,
  planReset,
  type ResetSpec,
  readGroup,
} from '../../../admin/operations/reset-plan.ts';
import { pluralize } from '../../../common/base/text/counts.ts';
import { hintedMessageOf, hintText } from '../../../common/base/text/hint.ts';
import { splitList } from '../../../common/base/text/lists.ts';
import type { DefaultZone } from '../../../common/base/text/timestamps.ts';
import { nameOfPartition } from '../../../common/base/topic-partition.ts';
import type { CommandContext } from '../../framework/context.ts';
import { defineCommand } from '../../framework/declaration.ts';
import { CommandError, type ErrorCode, usageError } from '../../framework/error.ts';
import { option, storedAs, withAliases } from '../../framework/options/option.ts';
import { notEmpty, partitionNumbers } from '../../framework/options/values.ts';
import { type CommandResult, printResult } from '../../framework/render.ts';
import { canPrompt, promptName, promptText, promptYesNo, terminalTable } from '../../terminal/terminal.ts';
import { addHints, applyChange, nullIfOutcomeUnknown, type OutcomeFields } from '../admin/changes.ts';
import { type AdminOptions, groupOptions, unsupportedOption } from '../admin/options.ts';
import { paragraph, widthOf } from '../admin/status.ts';
import { parsePosition, type ResetPosition } from './position.ts';
import { type GroupsSession, groupContextOf, requireGroups, selectGroups, withGroups } from './session.ts';

interface Options extends AdminOptions {
  readonly to?: ResetPosition;
  readonly toEarliest?: true;
  readonly toLatest?: true;
  readonly toGroup?: string;
  readonly shiftBy?: number;
  /** Each is `topic` or `topic:0,1`. */
  readonly topic?: readonly string[];
  readonly partition?: readonly number[];
  readonly create?: true;
}

/** A dry run has no outcomes. */
interface ResetJson extends Partial<OutcomeFields> {
  readonly group: string;
  /** Null when the outcome is unknown. */
  readonly isSet: boolean | null;
  readonly partitions: readonly (OffsetMove & { readonly outcome?: Outcome | undefined })[];
}

type Session = GroupsSession<Options>;

function collectTopicNames(input: string, previous: string[] = []): string[] {
  const text = splitList(input).join();
  if (/^[^:,]+:\d{1,9}(?:,\d{1,9})*$/.test(text)) return [...previous, text];
  if (/^[^:,]+(?:,[^:,]+)*$/.test(text)) return [...previous, ...text.split(',')];
  throw new InvalidArgumentError('It must be like orders, orders,prices or orders:0,2.');
}

function parseShift(text: string): number {
  if (/^[+-]?\d{1,15}$/.test(text)) return Number(text);
  throw new InvalidArgumentError('It must be a whole number; a negative one moves back.');
}

function resetOptions({ clock }: CommandContext): (Option | Option[])[] {
  const position = (zone: DefaultZone) => (text: string, previous?: ResetPosition) => {
    const parsed = previous === undefined ? parsePosition(text, clock.nowMs(), zone) : 'A reset has only one position.';
    if (typeof parsed === 'string') throw new InvalidArgumentError(parsed);
    return parsed;
  };
  const to = option(
    '--to <position>',
    'Start, end, an offset, or a time: 10m, 2d, 2026-12-17T06:00',
    position('local'),
  );
  const topic = option(
    '-t, --topic <topic>',
    'Only this topic; repeatable (default: all with offsets)',
    collectTopicNames,
  );
  return [
    withAliases(to, '-o, --offset', '--to-offset'),
    option('--shift-by <n>', 'Move by n offsets; back if negative', parseShift),
    option('--to-group <group>', 'Copy the offsets of another group', notEmpty),
    withAliases(topic, '--topics'),
    option('-p, --partition <n>', 'Only this partition; repeatable', partitionNumbers),
    option('--create', 'Create the group if it does not exist'),
    option('--dry-run', 'Only show the preview'),
    option('-y, --yes', 'Do not confirm; a script needs this or --dry-run'),
    // This is Kafka's option, so a time without a zone is UTC.
    storedAs('to', option('--to-datetime <time>', undefined, position('utc'))),
    unsupportedOption(
      '--to-file',
      hintText`For a CSV file, use: [[ottla groups --reset-offsets --group GROUP --from-file FILE]]`,
    ),
    [option('--to-earliest'), option('--to-latest'), ...groupOptions()],
    ['--execute', '--noconfirm'].map((flag) => option(flag).implies({ yes: true })),
    // Accepted for compatibility with other tools; they describe the default behaviour.
    [option('--all-topics').conflicts('topic'), option('--all-partitions').conflicts('partition')],
    option('--allow-new-topics'),
  ];
}

export const reset = defineCommand({
  name: 'reset',
  aliases: ['seek', 'commit', 'reset-offsets'],
  summary: 'Reset the offsets of a group, after a preview',
  keywords: 'offset move',
  arguments: { '[group...]': 'Group to reset' },
  options: resetOptions,
  examples: {
    'ottla groups reset billing --to start': 'Rewind, and consume everything again',
    'ottla groups reset billing --to 1h -y': 'Rewind by an hour, without a prompt',
    'ottla groups reset billing --shift-by -10': 'Rewind each partition by ten records',
    'ottla groups reset billing --to end': 'Skip to the end',
    'ottla groups reset billing --shift-by 10': 'Skip ten records in each partition',
    'ottla groups reset billing --shift-by 1 -t orders -p 0': 'Skip one record',
  },
  writes: true,
  isDestructive: true,
  json: 'document',
  configure: (parser) => parser.usage('[options] [group]'),
  run: (args, options: Options, io) => withGroups(args, options, io, resetGroup),
});

async function loadGroup(session: Session, groupId: string, mayBeNew: boolean, hint?: string): Promise<GroupInfo> {
  if (!mayBeNew || session.incompleteReason !== undefined) await requireGroups(session, [groupId], hint);
  return readGroup(groupContextOf(session), groupId, mayBeNew);
}

/** The position on the command line, or else the one that the user types. */
async function positionOf(session: Session): Promise<ResetPosition | Exclude<ResetSpec, { kind: 'to-time' }>> {
  const { io, options } = session;
  const { to, toEarliest, toLatest, shiftBy, toGroup } = options;
  if (to !== undefined) return to;
  if (shiftBy !== undefined) return { kind: 'shift-by', count: shiftBy };
  if (toGroup !== undefined) return { kind: 'to-group', group: await loadGroup(session, toGroup, false) };
  if (toEarliest || toLatest) return { kind: toEarliest ? 'to-earliest' : 'to-latest' };
  if (!canPrompt(io)) throw usageError('the position is missing', 'Add --to with start, end, a time or an offset.');
  const parse = (text: string) => parsePosition(text, io.clock.nowMs());
  const problemOf = (text: string) => [parse(text)].find((parsed) => typeof parsed === 'string');
  return parse(
    await promptText('To (start, end, an offset, or a time such as 10m):', undefined, problemOf),
  ) as ResetPosition;
}

/** Plans the reset. The user is asked for the topic when the offsets of the group do not determine it. */
async function plan(session: Session, group: GroupInfo, resetTarget: ResetSpec) {
  const { io, initialMetadata, options } = session;
  const context = groupContextOf(session);
  let topics = options.topic?.map((text) => {
    const [name = '', numbers] = text.split(':');
    if (numbers !== undefined && options.partition !== undefined)
      throw usageError(`both -p and ${text} name partitions`, 'Use only one.');
    return { name, partitions: numbers?.split(',').map(Number) };
  });
  if (topics === undefined && canPrompt(io)) {
    const consumedTopics = await committedTopics(context, resetTarget.kind === 'to-group' ? resetTarget.group : group);
    const all = [...initialMetadata.topics.values()].flatMap(({ name, isInternal }) => (isInternal ? [] : name)).sort();
    const needsSingleTopic =
      consumedTopics.length > 1 && (options.partition !== undefined || resetTarget.kind === 'to-offset');
    const choices = consumedTopics.length === 0 ? all : needsSingleTopic ? consumedTopics : [];
    if (choices.length > 0) topics = [{ name: await promptName('Topic:', choices), partitions: undefined }];
  }
  const mayBeTime = resetTarget.kind === 'to-offset' && /^\d{10}$/.test(String(resetTarget.offset));
  return planReset(context, group, { spec: resetTarget, topics, partitions: options.partition }).catch(
    addHints({
      'no-topic-named': 'Name a topic with -t.',
      'several-topics': 'Name the topic with -t.',
      'no-offset': 'Set one with --to.',
      'no-leader': 'Try again, or choose the others with -t and -p.',
      'past-the-end': `Write --to end${mayBeTime ? `, or --to @${resetTarget.offset} for seconds since 1970` : ''}.`,
    }),
  );
}

function previewRow({ topic, partition, oldOffset, newOffset }: OffsetMove): string[] {
  const step = newOffset - (oldOffset ?? newOffset);
  const change = oldOffset === null ? 'new' : step === 0 ? 'none' : step < 0 ? `${-step} back` : `${step} ahead`;
  return [topic, String(partition), String(oldOffset ?? '-'), String(newOffset), change];
}

async function resetGroup(session: Session): Promise<CommandResult<ResetJson>> {
  const { io, names, options } = session;
  if (names.length > 1)
    throw usageError(`a reset takes one group, not ${formatList(names, nameText)}`, 'The position follows --to.');
  const positions = [options.to, options.toEarliest, options.toLatest, options.shiftBy, options.toGroup];
  if (positions.filter((position) => position !== undefined).length > 1)
    throw usageError('more than one position is given', 'Use only one of --to, --shift-by and --to-group.');
  const [name = ''] = await selectGroups(session, 'reset');
  const group = await loadGroup(session, name, options.create === true && name !== '', 'Add --create to create it.');
  // Fail before prompting for a position. A dry run is allowed while the group is active.
  const activeError = options.dryRun ? undefined : await activeGroupError(groupContextOf(session), group);
  if (activeError !== undefined) throw activeError;
  const position = await positionOf(session);
  const planned = await plan(session, group, position);
  const { moves, warnings, validationError: rejection } = planned;
  if (rejection !== undefined && !options.dryRun) throw rejection;

  const head = ['Topic', 'Partition', 'Old offset', 'New offset', 'Change'];
  const since = position.kind === 'to-time' ? position : undefined;
  const isDenied = rejection !== undefined && rejection.errorName !== 'NON_EMPTY_GROUP';
  const notes = [
    since && `The group continues with the records since ${since.displayText}.`,
    since?.warning,
    ...warnings,
    isDenied ? `This reset would be refused: ${rejection.message}.` : undefined,
  ]
    .map((note) => (note === undefined ? '' : paragraph(note)))
    .join('');
  await printResult(io, { view: () => terminalTable(head, moves.map(previewRow), widthOf(io)), notes: () => notes });
  if (!options.dryRun && !options.yes && !canPrompt(io))
    throw usageError('nothing was changed', 'Add -y to set the offsets, or --dry-run.');
  if (io.output === 'json') io.stderr.write(notes);
  if (options.dryRun) {
    const json = { group: name, isSet: false, partitions: moves };
    return { json, notes: () => `This is a preview; group ${nameText(name)} was not changed.\n` };
  }
  if (!options.yes && !(await promptYesNo(io, 'Set these offsets?')))
    throw new CommandError('CANCELLED', 'nothing was changed');

  const { reports: report, failureCode } = await applyChange(session, () =>
    applyReset(groupContextOf(session), planned),
  );
  const { outcome, outcomes, failure } = report;
  const partitions = moves.map((move) => ({ ...move, outcome: outcomes.get(nameOfPartition(move)) }));
  const json = { group: name, isSet: nullIfOutcomeUnknown(report, outcome === 'done'), outcome, partitions };
  if (failure === undefined)
    return { json, notes: () => `Set ${pluralize(moves.length, 'offset')} of group ${nameText(name)}.\n` };
  const error = new CommandError(failure.errorName as ErrorCode, hintedMessageOf(failure));
  return { json: { ...json, error: error.message, code: error.code }, errors: [error], exitCode: failureCode };
}
