import { listTopics } from '../../../client/admin/topics/list-topics.ts';
import { inHashMapOrder } from '../../../common/base/java/hash.ts';
import { comparePartitions } from '../../../common/base/topic-partition.ts';
import { illegalArgument, JavaException, javaTrace } from '../../java/errors.ts';
import { inPartitionHashOrder } from '../../records/partitions.ts';
import { isTerminalOutput } from '../../terminal/terminal.ts';
import { withExecutionException } from '../admin/admin-session.ts';
import { missingGroup } from '../admin/not-found-messages.ts';
import { futureException, type GroupsContext } from '../group-tools/context.ts';
import type { PlannedOffset } from '../group-tools/csv.ts';
import {
  currentOffsets,
  partitionsOfTopics,
  printPlans,
  type ResetScenario,
  setOffsets,
} from '../group-tools/reset.ts';
import { printProblem } from '../output/failures.ts';
import { printJson } from '../output/json-output.ts';
import { deleteInternalTopics } from '../streams-groups/changes.ts';
import { looksInternal } from '../streams-groups/topology.ts';
import { requireStopped } from './members.ts';
import { planInputOffsets } from './offsets.ts';

export interface ApplicationResetOptions {
  readonly applicationId: string;
  readonly inputTopics: readonly string[];
  /** Topics that the application writes and reads. Their offsets go to the end. */
  readonly intermediateTopics: readonly string[];
  /** The internal topics to delete; none means all. */
  readonly internalTopics: readonly string[];
  readonly scenario: ResetScenario;
  readonly force: boolean;
  readonly isDryRun: boolean;
}

const INVALID_INTERNAL_TOPICS =
  'Invalid topic specified in the --internal-topics option. Ensure that the topics specified are all internal topics. ' +
  'Do a dry run without the --internal-topics option to see the list of all internal topics that can be deleted.';

function printLines({ io, json }: GroupsContext, ...lines: string[]): void {
  if (!json) for (const line of lines) io.stdout.write(`${line}\n`);
}

/** Resets the offsets and deletes the internal topics. Resolves to the exit code, which is 1 when a topic does not exist. */
export async function resetApplication(context: GroupsContext, request: ApplicationResetOptions): Promise<number> {
  const { applicationId, inputTopics, intermediateTopics, isDryRun } = request;
  await requireStopped(context, applicationId, request);
  const listings = await withExecutionException(listTopics(context.client));
  const existing = inHashMapOrder(listings, ({ name }) => name).map(({ name }) => name);
  const userTopics = [...inputTopics, ...intermediateTopics];
  const missingTopics = userTopics.filter((topic) => !existing.includes(topic));
  const { client, io } = context;
  const missing = isTerminalOutput(io) ? await missingGroup(client, applicationId, ['streams', 'consumer']) : undefined;
  printPreamble(context, request, missingTopics);
  const offsets = userTopics.length > missingTopics.length ? await resetOffsets(context, request, existing) : [];
  const inferred = existing.filter((topic) => looksInternal(topic, applicationId) && !userTopics.includes(topic));
  const internalTopics = await deleteTopicsOf(context, request, inferred);
  if (context.json) printJson(context.io, { applicationId, isDryRun, offsets, internalTopics, missingTopics });
  if (missing !== undefined) {
    const name = JSON.stringify(applicationId);
    const isCreated = !isDryRun && offsets.length > 0;
    const text = isCreated ? `there was no group ${name}, so this reset has created it` : `there is no group ${name}`;
    printProblem(io, text + missing.suggestion);
  }
  return missingTopics.length > 0 ? 1 : 0;
}

function printPreamble(
  context: GroupsContext,
  request: ApplicationResetOptions,
  missingTopics: readonly string[],
): void {
  const { inputTopics, intermediateTopics } = request;
  const print = (line: string) => printLines(context, line);
  if (request.isDryRun)
    print('----Dry run displays the actions which will be performed when running Streams Reset Tool----');
  if (intermediateTopics.length > 0)
    print('WARN: `--intermediate-topics` is deprecated and will be removed in a future release');
  else if (inputTopics.length === 0) print('No input or intermediate topics specified. Skipping seek.');
  if (inputTopics.length > 0) print(`Reset-offsets for input topics [${inputTopics.join(', ')}]`);
  if (intermediateTopics.length > 0) print(`Seek-to-end for intermediate topics [${intermediateTopics.join(', ')}]`);
  const printMissing = (kind: string, topics: readonly string[], label: string) => {
    const lines = topics.filter((topic) => missingTopics.includes(topic)).map((topic) => label + topic);
    if (lines.length > 0) printLines(context, `Following ${kind} topics are not found, skipping them`, ...lines);
  };
  printMissing('input', inputTopics, 'Topic: ');
  printMissing('intermediate', intermediateTopics, 'Topic:');
}

async function resetOffsets(
  context: GroupsContext,
  request: ApplicationResetOptions,
  existing: readonly string[],
): Promise<PlannedOffset[]> {
  const { applicationId: group, inputTopics, intermediateTopics } = request;
  const isTable = context.io.terminal.stdout;
  const plan = async (
    names: readonly string[],
    scenario: ResetScenario,
    title: string,
    lineOf: (planned: PlannedOffset) => string,
  ) => {
    const topics = existing.filter((topic) => names.includes(topic));
    if (topics.length === 0) return [];
    if (!isTable) printLines(context, `Following ${title} (for consumer group ${group})`);
    const planned = await planInputOffsets(
      context,
      group,
      inPartitionHashOrder(await partitionsOfTopics(context, topics)),
      scenario,
    );
    if (!isTable) printLines(context, planned.map(lineOf).join('\n'));
    return planned;
  };
  const inputs = await plan(
    inputTopics,
    request.scenario,
    'input topics offsets will be reset to',
    ({ topic, partition, offset }) => `Topic: ${topic} Partition: ${partition} Offset: ${offset}`,
  );
  const intermediates = await plan(
    intermediateTopics.filter((topic) => !inputTopics.includes(topic)),
    { kind: 'to-latest' },
    'intermediate topics offsets will be reset to end',
    ({ topic }) => `Topic: ${topic}`,
  );
  const offsets = [...inputs, ...intermediates].sort(comparePartitions);
  if (isTable) {
    const previousOffsets = await currentOffsets(context, group);
    await printPlans(context, { exportCsv: false, groupOptions: [group] }, [{ group, previousOffsets, offsets }]);
  }
  if (!request.isDryRun) await setOffsets(context, group, offsets);
  printLines(context, 'Done.');
  return offsets;
}

async function deleteTopicsOf(
  context: GroupsContext,
  { internalTopics, isDryRun }: ApplicationResetOptions,
  inferred: readonly string[],
): Promise<readonly string[]> {
  const { io } = context;
  if (internalTopics.some((topic) => !inferred.includes(topic))) throw illegalArgument(INVALID_INTERNAL_TOPICS);
  const [kind, topics] = internalTopics.length > 0 ? ['specified', internalTopics] : ['inferred', inferred];
  printLines(context, `Deleting ${kind} internal topics [${topics.join(', ')}]`);
  const failures = isDryRun ? [] : await deleteInternalTopics(context, topics);
  for (const { topic, error } of failures) {
    io.stderr.write(
      `ERROR: deleting topic ${topic}\n${io.terminal.stderr ? error.message : javaTrace(futureException(error))}\n`,
    );
  }
  if (failures.length > 0)
    throw new JavaException('java.lang.RuntimeException', 'Encountered an error deleting one or more topics');
  printLines(context, 'Done.');
  return topics;
}
