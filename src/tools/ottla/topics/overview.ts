import { silenceText, unledPartitions } from '../../../inspect/silent-brokers.ts';
import { type TopicOverview, topicOverviews } from '../../../inspect/topic-overview.ts';
import { listed } from '../../../inspect/words.ts';
import { verbSuggestion } from '../../shared/daily/verbs.ts';
import { nextLook, paragraph, printNotes, verdictsNote } from '../../shared/daily/verdicts.ts';
import { printJson } from '../../shared/json-output.ts';
import { noTopicsSentence } from '../../shared/refusals/hidden-topics.ts';
import { draw } from '../../shared/terminal/terminal.ts';
import { requireTopics } from './names.ts';
import { overviewTable, transactionsNote } from './print.ts';
import { COMMAND, type TopicsRun } from './run.ts';

export function readOverviews({ admin, io, look, names, options, target }: TopicsRun): Promise<TopicOverview[]> {
  const { counter, observer } = nextLook(admin, target, io);
  return topicOverviews(admin, names, options.internal === true, counter, observer, look);
}

/** Prints what a person should know about the numbers and the readers of topics. */
export async function printRemarks({ io, look }: TopicsRun, topics: readonly TopicOverview[]): Promise<void> {
  const silent = await look.silent;
  const unled = unledPartitions(
    topics.flatMap(({ topic }) => look.topics.get(topic) ?? []),
    silent,
  );
  const silence = silenceText(silent) ?? (unled.length > 0 ? `No broker leads ${listed(unled)}` : undefined);
  const verdicts = topics.flatMap(({ readBy }) => readBy.flatMap(({ verdict }) => verdict ?? []));
  const gap = silence === undefined ? '' : paragraph(`${silence}, so numbers and readers may be missing.`, io);
  printNotes(io, gap + transactionsNote(topics) + verdictsNote(verdicts, io));
}

/** Shows all topics, or the named ones, in one table. */
export async function showOverview(run: TopicsRun): Promise<void> {
  const { admin, io, look, names, options, program } = run;
  const [first = ''] = names;
  await requireTopics(run, (look.topics.has(first) ? '' : verbSuggestion(program, first)) || undefined);
  const topics = await readOverviews(run);
  if (options.output === 'json') return printJson(io, topics);
  if (topics.length > 0) draw(io, await overviewTable(topics, io.terminal.stdout ? io.columns : undefined));
  else io.stderr.write(`${await noTopicsSentence(admin, COMMAND)}\n`);
  await printRemarks(run, topics);
}
