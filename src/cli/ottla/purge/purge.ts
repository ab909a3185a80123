import { join } from 'node:path';
import { attempt } from '../../../common/base/errors.ts';
import { remainingFilesMessage } from '../../../common/base/system/files/safe-removal.ts';
import { safeLine } from '../../../common/base/text/escape.ts';
import { hintText, joinMessages } from '../../../common/base/text/hint.ts';
import type { LocalInstance } from '../../../instances/instance.ts';
import { instanceLabel } from '../../../instances/instance.ts';
import { purgeInstance } from '../../../instances/lifecycle/purge.ts';
import { savedProfile } from '../../../instances/profile-directory.ts';
import { syncInstances } from '../../../instances/registry.ts';
import type { CommandContext } from '../../framework/context.ts';
import { usageError } from '../../framework/error.ts';
import type { CommandResult } from '../../framework/render.ts';
import { chooseInstances, forEachInstance, noInstanceError } from '../../instances/choose-instance.ts';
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

async function purgeOne(instance: LocalInstance, io: CommandContext): Promise<CommandResult<RemovedEvent>> {
  const { name, kind, dataDirs } = instance;
  const retained = [...(await purgeInstance(instance, createLifecycleContext(io)))];
  const missing =
    instance.isMissing && retained.length === 0
      ? [`its directory ${safeLine(instance.directory)} is missing, so no data was deleted there`]
      : [];
  // A pipe keeps its released line.
  const deselect = 'ottla profile use --none';
  const stillSelected = hintText`its name is still selected, until you run${io.terminal.stdout ? hintText`: [[${deselect}]]` : ` "${deselect}"`}`;
  const text = [
    `Removed ${instanceLabel(instance)}`,
    ...missing,
    ...(attempt(() => savedProfile(io.env)) === name ? [stillSelected] : []),
    ...retained.flatMap(([path, files]) => remainingFilesMessage(path, files) ?? []),
  ];
  const keptFiles = retained.flatMap(([path, files]) => files.map((file) => join(path, file)));
  return { json: { event: 'removed', name, kind, dataDirs, keptFiles }, text: hintText`${joinMessages(text, '; ')}.` };
}

export async function purge(names: readonly string[], yes: boolean, io: CommandContext): Promise<CommandResult<never>> {
  const all = syncInstances(io.env);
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
  const description = count + safeLine(texts.join(', and '));
  if (!canPrompt(io)) throw usageError(`this removes ${description}`, 'Confirm with --yes.');
  await confirmDeletion(
    io,
    `${chosen.some(({ isRunning }) => isRunning) ? 'Stop and remove' : 'Remove'} ${description}?`,
  );
  // A broker may have been started or stopped during the prompt.
  const current = syncInstances(io.env).filter(({ name, directory }) =>
    chosen.some((instance) => instance.name === name && instance.directory === directory),
  );
  return forEachInstance(current, io, purgeOne);
}
