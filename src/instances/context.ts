import type { Clock } from '../common/base/clock.ts';
import type { Random } from '../common/base/random.ts';
import { nodeFileSystem } from '../common/base/system/files/file-system.ts';
import type { Message } from '../common/base/text/hint.ts';
import type { ClusterEnvironment } from '../local/cluster/cluster.ts';
import { ottlaCommand } from '../local/cluster/processes/ottla-command.ts';
import type { StopListener } from '../local/cluster/processes/termination.ts';
import type { StartFlags, StartOptions } from '../node/options/table.ts';
import { clusterCommand } from './cluster-command.ts';
import { canonicalDirectory } from './instance-records.ts';
import { checkNotReserved } from './ports.ts';
/** The dependencies of the instance lifecycle code, which never prints or prompts by itself. */
export interface LifecycleContext {
  readonly env: NodeJS.ProcessEnv;
  /** The variables of `--unset`, which a start must not take from an earlier one. `env` lacks them. */
  readonly unsetVariables?: readonly string[] | undefined;
  readonly cwd: string;
  readonly clock: Clock;
  readonly random: Random;
  readonly stopListener?: StopListener | undefined;
  /** Shows a notice to the user. */
  report(message: Message): void;
  warn(message: Message): void;
  /** Shows the warnings of a start that is about to throw. */
  reportWithError(messages: readonly Message[]): void;
  /**
   * Resolves the options that need files or passwords. `directory` is the data directory, which may be seeded already.
   */
  resolveOptions(flags: StartFlags, directory?: () => string | undefined): Promise<StartOptions>;
  /** Returns the function that removes the hook. */
  onInterrupt(run: (signal: NodeJS.Signals) => void, waitsFor?: string): () => void;
}

export function clusterEnvironment({
  env,
  clock,
  random,
  unsetVariables,
  stopListener,
}: Pick<LifecycleContext, 'env' | 'clock' | 'random' | 'unsetVariables' | 'stopListener'>): ClusterEnvironment {
  return {
    fileSystem: nodeFileSystem,
    clock,
    random,
    command: ottlaCommand(),
    shell: env,
    unsetVariables,
    stopListener,
    formatCommand: (directory, args) => clusterCommand(directory, args, env),
    checkPorts: (ports, path) => checkNotReserved(ports, { directory: canonicalDirectory(path, env) }, env),
  };
}
