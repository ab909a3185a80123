import { basename, dirname } from 'node:path';
import { attempt } from '../base/errors.ts';
import { defaultDirectory } from '../base/system/files/user-directories.ts';
import { offeredCommand } from '../base/text/offered-command.ts';
import { DEFAULT_CLUSTER } from './instance.ts';
import { selectedProfile } from './profile-directory.ts';
import { EXEC_DIRECTORY_VARIABLE } from './running-nodes.ts';
/** An `ottla cluster` command line for the cluster in a directory. */
export function clusterCommand(directory: string, words: readonly string[], env: NodeJS.ProcessEnv): string {
  if (directory === env[EXEC_DIRECTORY_VARIABLE]) return offeredCommand('ottla cluster', words);
  const isUsual = directory === defaultDirectory('cluster', env);
  // A command without a name is ambiguous while another instance is selected.
  const selected = attempt(() => selectedProfile(env)) || DEFAULT_CLUSTER;
  if (isUsual && selected === DEFAULT_CLUSTER && !env[EXEC_DIRECTORY_VARIABLE])
    return offeredCommand('ottla cluster', words);
  const isNamed = isUsual || dirname(directory) === defaultDirectory('clusters', env);
  return offeredCommand('ottla cluster', [
    ...words,
    ...(isNamed ? ['--name', basename(directory)] : ['--data-dir', directory]),
  ]);
}
