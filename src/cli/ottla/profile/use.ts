/** `ottla profile use` and `ottla profile remove`. Both change which cluster a command without an address gets. */
import { nodeFileSystem } from '../../../common/base/system/files/file-system.ts';
import { OWNER_ONLY } from '../../../common/base/system/files/safe-removal.ts';
import { hintText } from '../../../common/base/text/hint.ts';
import {
  profileDirectory,
  profileNames,
  profilePath,
  savedProfile,
  savedProfilePath,
} from '../../../instances/profile-directory.ts';
import type { CommandContext } from '../../framework/context.ts';
import { defineCommand } from '../../framework/declaration.ts';
import { CommandError, usageError } from '../../framework/error.ts';
import { option } from '../../framework/options/option.ts';
import { clusterNamesOf, unknownProfile } from '../../targeting/named-cluster.ts';
import { clearSavedClusterId } from '../../targeting/profile-file.ts';
import { canPrompt, promptName } from '../../terminal/terminal.ts';
import { makeProfileDirectory, warnOfEnvOverride } from './profiles.ts';

const NONE_IN_USE = 'No profile is in use. Commands use the local broker.';

function clearSelection({ env }: CommandContext): void {
  const directory = profileDirectory(env);
  if (directory !== undefined) nodeFileSystem.remove(savedProfilePath(directory));
}

function notFound(name: string, names: readonly string[]): CommandError {
  const { message, hint } = unknownProfile(name, names);
  return new CommandError('NOT_FOUND', message, { hint });
}

async function selectName(nameArg: string | undefined, io: CommandContext): Promise<string> {
  const names = clusterNamesOf(io.env);
  if (nameArg === undefined && canPrompt(io) && names.length > 0) return promptName('Select a cluster:', names);
  if (nameArg === undefined) throw usageError('the name is missing', 'Name a profile, or add --none.');
  if (!names.includes(nameArg)) throw notFound(nameArg, names);
  return nameArg;
}

export const use = defineCommand({
  name: 'use',
  summary: 'Select the cluster for later commands',
  keywords: 'switch select checkout',
  arguments: { '[profile]': 'Profile, or instance from ottla ps' },
  options: () => [option('--none', 'Clear the selection, and use the local broker')],
  examples: { 'ottla profile use staging': 'Use a profile from now on', 'ottla profile use --none': 'Stop using it' },
  json: 'document',
  async run([nameArg], { none }: { readonly none?: true }, io) {
    if (none && nameArg !== undefined) throw usageError('name a profile or add --none, but not both');
    const name = none ? undefined : await selectName(nameArg, io);
    if (name === undefined) clearSelection(io);
    else nodeFileSystem.writeFileAtomically(savedProfilePath(makeProfileDirectory(io)), `${name}\n`, OWNER_ONLY);
    await warnOfEnvOverride(io);
    const text =
      name === undefined ? NONE_IN_USE : hintText`Commands now use ${name}. To go back: [[ottla profile use --none]]`;
    return { json: { current: name ?? null }, text };
  },
});

export const remove = defineCommand({
  name: 'remove',
  aliases: ['rm', 'delete'],
  summary: 'Remove a profile; its cluster stays',
  arguments: { '<profile>': 'Profile to remove' },
  examples: { 'ottla profile remove staging': 'Remove a profile' },
  json: 'document',
  async run([name = ''], _options, io) {
    const names = profileNames(io.env);
    if (!names.includes(name)) {
      if (!clusterNamesOf(io.env).includes(name)) throw notFound(name, names);
      const hint = hintText`To delete its data: [[ottla purge ${name}]]`;
      throw new CommandError('NOT_FOUND', `${name} is a local instance, not a profile`, { hint });
    }
    const wasCurrent = savedProfile(io.env) === name;
    if (wasCurrent) clearSelection(io);
    clearSavedClusterId(name, io.env);
    nodeFileSystem.remove(profilePath(profileDirectory(io.env) ?? '', name));
    const text = `Removed the profile ${name}.${wasCurrent ? ` ${NONE_IN_USE}` : ''}`;
    return { json: { removed: name, current: savedProfile(io.env) ?? null }, text };
  },
});
