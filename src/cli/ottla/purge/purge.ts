import { join } from 'node:path';
import { attempt } from '../../../common/base/errors.ts';
import { remainingFilesMessage } from '../../../common/base/system/files/safe-removal.ts';
import { pluralize, shortList } from '../../../common/base/text/counts.ts';
import { safeLine } from '../../../common/base/text/escape.ts';
import { hintText, joinMessages, type Message } from '../../../common/base/text/hint.ts';
import type { LocalInstance } from '../../../instances/instance.ts';
import { instanceLabel, withNamedNodes } from '../../../instances/instance.ts';
import { purgeInstance } from '../../../instances/lifecycle/purge.ts';
import { savedProfile } from '../../../instances/profile-directory.ts';
import { isAbandoned, syncInstances, unregisterInstances } from '../../../instances/registry.ts';
import type { CommandContext } from '../../framework/context.ts';
import { usageError } from '../../framework/error.ts';
import { type CommandResult, printResult } from '../../framework/render.ts';
import { chooseInstances, forEachInstance, noInstanceError } from '../../instances/choose-instance.ts';
import { instancesFor } from '../../instances/instance-lookup.ts';
import { createLifecycleContext } from '../../instances/lifecycle-context.ts';
import { canPrompt, confirmDeletion } from '../../terminal/terminal.ts';

export interface RemovedEvent {
  readonly event: 'removed';
  readonly name: string;
  readonly kind: LocalInstance['kind'];
  readonly dataDirs: readonly string[];
  /** The files that stay, because ottla did not create them. */
  readonly keptFiles: readonly string[];
}

/** A pipe keeps its released line. */
function stillSelectedText({ terminal }: CommandContext): Message {
  const deselect = 'ottla profile use --none';
  return hintText`is still selected, until you run${terminal.stdout ? hintText`: [[${deselect}]]` : ` "${deselect}"`}`;
}

async function confirm(verb: string, description: string, io: CommandContext): Promise<void> {
  if (!canPrompt(io)) throw usageError(`this removes ${description}`, 'Confirm with --yes.');
  await confirmDeletion(io, `${verb} ${description}?`);
}

async function purgeOne(instance: LocalInstance, io: CommandContext): Promise<CommandResult<RemovedEvent>> {
  const { name, kind, dataDirs } = instance;
  const retained = [...(await purgeInstance(instance, createLifecycleContext(io)))];
  const missing =
    instance.isMissing && retained.length === 0
      ? [`its directory ${safeLine(instance.directory)} is missing, so no data was deleted there`]
      : [];
  const text = [
    `Removed ${instanceLabel(instance)}`,
    ...missing,
    ...(attempt(() => savedProfile(io.env)) === name ? [hintText`its name ${stillSelectedText(io)}`] : []),
    ...retained.flatMap(([path, files]) => remainingFilesMessage(path, files) ?? []),
  ];
  const keptFiles = retained.flatMap(([path, files]) => files.map((file) => join(path, file)));
  return { json: { event: 'removed', name, kind, dataDirs, keptFiles }, text: hintText`${joinMessages(text, '; ')}.` };
}

export async function purge(names: readonly string[], yes: boolean, io: CommandContext): Promise<CommandResult<never>> {
  const all = names.length > 0 ? instancesFor(names, io.env) : syncInstances(io.env);
  const chosen = await chooseInstances(
    { names, all, candidates: all, question: 'Select an instance to remove', isDestructive: true },
    io,
  );
  if (chosen.length === 0) throw noInstanceError();
  // A script whose variable for the name is empty must not remove whatever is there.
  if (names.length === 0 && yes)
    throw usageError('--yes needs a name', hintText`Run: [[${io.name} ${chosen[0]?.name ?? 'NAME'} --yes]]`);
  if (yes) return forEachInstance(chosen, io, purgeOne);
  const texts = chosen.map(
    (instance) =>
      `${instanceLabel(instance)}${instance.isMissing ? ', whose data is missing from' : ' with all its data in'} ${instance.dataDirs.join(', ')}`,
  );
  const count = chosen.length > 1 ? `${chosen.length} instances: ` : '';
  const verb = chosen.some(({ isRunning }) => isRunning) ? 'Stop and remove' : 'Remove';
  await confirm(verb, count + safeLine(texts.join(', and ')), io);
  // A broker may have been started or stopped during the prompt.
  const current = syncInstances(io.env, { names: chosen.map(({ name }) => name) }).filter(({ name, directory }) =>
    chosen.some((instance) => instance.name === name && instance.directory === directory),
  );
  return forEachInstance(current, io, purgeOne);
}

function abandonedText(instances: readonly LocalInstance[]): string {
  return `${pluralize(instances.length, 'instance')} whose data is gone (${shortList(
    instances.map(({ name }) => name),
    3,
  )})`;
}

/** Removes only records and logs, so it touches no data directory. */
export async function purgeMissing(
  names: readonly string[],
  yes: boolean,
  io: CommandContext,
): Promise<CommandResult<never>> {
  if (names.length > 0) throw usageError('name instances or add --missing, but not both');
  const find = (): LocalInstance[] => syncInstances(io.env).filter((instance) => isAbandoned(instance, io.env));
  let chosen = find();
  if (chosen.length > 0 && !yes) {
    await confirm(
      'Remove',
      `${abandonedText(chosen)} from ottla ps, with their options and log files; an unmounted disk counts as gone`,
      io,
    );
    // An instance may have been started, or its disk mounted, during the prompt.
    const confirmed = new Set(chosen.map(({ directory }) => directory));
    chosen = find().filter(({ directory }) => confirmed.has(directory));
  }
  const records = chosen.flatMap(({ name, nodes }) =>
    nodes.map(({ directory, entry }) => ({ name: entry?.name ?? name, directory, node: entry })),
  );
  unregisterInstances(records, io.env);
  const saved = attempt(() => savedProfile(io.env));
  const isSelected = withNamedNodes(chosen).some(({ name }) => name === saved);
  const text = hintText`Removed ${abandonedText(chosen)}${isSelected ? hintText`; "${saved ?? ''}" ${stillSelectedText(io)}` : ''}.`;
  if (io.output === 'text')
    await printResult(io, { text: chosen.length > 0 ? text : 'No stopped instance has lost all its data.' });
  else
    for (const { name, kind, dataDirs } of chosen)
      await printResult(io, { json: { event: 'removed', name, kind, dataDirs, keptFiles: [] } satisfies RemovedEvent });
  return {};
}
