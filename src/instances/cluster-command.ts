import { basename, dirname } from 'node:path';
import { attempt } from '../common/base/errors.ts';
import { defaultDirectory } from '../common/base/system/files/user-directories.ts';
import { suggestedCommand } from '../common/base/text/suggested-command.ts';
import { DEFAULT_CLUSTER, isManagedCluster } from './instance.ts';
import { localInstances } from './instances.ts';
import { selectedProfile } from './profile-directory.ts';
import { EXEC_DIRECTORY_VARIABLE } from './running-nodes.ts';

/** Without a node, these subcommands have a top-level command of the same name. */
const WHOLE_CLUSTER = /^(start|stop|status)(?: -d)?$/;

/** The command line for a subcommand of `ottla cluster` on the cluster in a directory. */
export function clusterCommand(directory: string, args: readonly string[], env: NodeJS.ProcessEnv): string {
  if (directory === env[EXEC_DIRECTORY_VARIABLE]) return suggestedCommand('ottla cluster', args);
  const [, command] = WHOLE_CLUSTER.exec(args.join(' ')) ?? [];
  const instance =
    command &&
    localInstances(env, { directories: [directory] }).find(
      (each) => isManagedCluster(each) && each.dataDirs[0] === directory,
    );
  if (instance) return suggestedCommand('ottla', [command, instance.name]);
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
