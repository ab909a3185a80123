import { join } from 'node:path';
import { attempt } from '../../../base/errors.ts';
import { leftAlone } from '../../../base/system/files/safe-removal.ts';
import { safeLine } from '../../../base/text/escape.ts';
import type { LocalInstance } from '../../../instances/instance.ts';
import { titleOf } from '../../../instances/instance.ts';
import { purgeInstance } from '../../../instances/lifecycle/purge.ts';
import { rememberedProfile } from '../../../instances/profile-directory.ts';
import { syncInstances } from '../../../instances/registry.ts';
import type { CommandContext } from '../../framework/context.ts';
import { usageError } from '../../framework/error.ts';
import type { Result } from '../../framework/render.ts';
import { chooseInstances, forEachInstance, noInstanceError } from '../../instances/choose-instance.ts';
import { lifecycleOf } from '../../instances/lifecycle-context.ts';
import { askBeforeDeletion, canAsk } from '../../terminal/terminal.ts';

export interface RemovedEvent {
  readonly event: 'removed';
  readonly name: string;
  readonly kind: LocalInstance['kind'];
  readonly dataDirs: readonly string[];
  /** The files that stay, because ottla did not create them. */
  readonly keptFiles: readonly string[];
}

async function purgeOne(instance: LocalInstance, io: CommandContext): Promise<Result<RemovedEvent>> {
  const { name, kind, dataDirs } = instance;
  const kept = [...(await purgeInstance(instance, lifecycleOf(io)))];
  const missing =
    instance.isMissing && kept.length === 0
      ? [`its directory ${safeLine(instance.directory)} is missing, so no data was deleted there`]
      : [];
  const text = [
    `Removed ${titleOf(instance)}`,
    ...missing,
    ...(attempt(() => rememberedProfile(io.env)) === name
      ? ['its name is still selected, until you run "ottla profile use --none"']
      : []),
    ...kept.flatMap(([path, files]) => leftAlone(path, files) ?? []),
  ];
  const keptFiles = kept.flatMap(([path, files]) => files.map((file) => join(path, file)));
  return { json: { event: 'removed', name, kind, dataDirs, keptFiles }, text: `${text.join('; ')}.` };
}

export async function purge(names: readonly string[], yes: boolean, io: CommandContext): Promise<Result<never>> {
  const all = syncInstances(io.env);
  const chosen = await chooseInstances(
    { names, all, candidates: all, question: 'Select an instance to remove', isDestructive: true },
    io,
  );
  if (chosen.length === 0) throw noInstanceError();
  // A script whose variable for the name is empty must not remove whatever is there.
  if (names.length === 0 && yes) throw usageError('--yes needs a name', `Run ${io.name} ${chosen[0]?.name} --yes`);
  if (yes) return forEachInstance(chosen, io, purgeOne);
  const texts = chosen.map(
    (one) =>
      `${titleOf(one)}${one.isMissing ? ', whose data is missing from' : ' with all its data in'} ${one.dataDirs.join(', ')}`,
  );
  const what = safeLine(texts.join(', and '));
  if (!canAsk(io)) throw usageError(`this removes ${what}`, 'Confirm with --yes.');
  await askBeforeDeletion(io, `${chosen.some(({ isRunning }) => isRunning) ? 'Stop and remove' : 'Remove'} ${what}?`);
  // A broker may have been started or stopped during the prompt.
  const now = syncInstances(io.env).filter(({ name, directory }) =>
    chosen.some((one) => one.name === name && one.directory === directory),
  );
  return forEachInstance(now, io, purgeOne);
}
