import { basename, dirname } from 'node:path';
import { attempt } from '../common/base/errors.ts';
import { defaultDirectory } from '../common/base/system/files/user-directories.ts';
import { suggestedCommand } from '../common/base/text/suggested-command.ts';
import { DEFAULT_CLUSTER } from './instance.ts';
import { selectedProfile } from './profile-directory.ts';
import { EXEC_DIRECTORY_VARIABLE } from './running-nodes.ts';
/** An `ottla cluster` command line for the cluster in a directory. */
export function clusterCommand(directory: string, args: readonly string[], env: NodeJS.ProcessEnv): string {
  if (directory === env[EXEC_DIRECTORY_VARIABLE]) return suggestedCommand('ottla cluster', args);
  const isDefault = directory === defaultDirectory('cluster', env);
  // A command without a name is ambiguous while another instance is selected.
  const selected = attempt(() => selectedProfile(env)) || DEFAULT_CLUSTER;
  if (isDefault && selected === DEFAULT_CLUSTER && !env[EXEC_DIRECTORY_VARIABLE])
    return suggestedCommand('ottla cluster', args);
  const isNamed = isDefault || dirname(directory) === defaultDirectory('clusters', env);
  return suggestedCommand('ottla cluster', [
    ...args,
    ...(isNamed ? ['--name', basename(directory)] : ['--data-dir', directory]),
  ]);
}
