/** Chooses the credentials of a tool that `ottla compose exec` runs. */

import { mkdtempSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { nodeFileSystem } from '../../../common/base/system/files/file-system.ts';
import { OWNER_ONLY } from '../../../common/base/system/files/safe-removal.ts';
import { propertiesText } from '../../../common/configs/properties.ts';
import { clientFilesIn } from '../../../common/security/setup/client-settings.ts';
import type { Cluster } from '../../../local/cluster/cluster.ts';
import { hostPathOf } from '../../../local/compose/document/mounts.ts';
import { readSettingsFile } from '../../targeting/command-config.ts';
import { printNotes } from '../cluster/print.ts';
import type { ComposeContext } from './context.ts';

export const CONFIG_OPTION = /^--?(?:command-config|(?:producer|consumer)[.-]config)$/;

export interface ToolCredentials {
  /** The tool's arguments, with the client config option pointing to a file on the host, or removed. */
  readonly args: readonly string[];
  /**
   * True when the tool connects to a listener of the compose file with its own config; false when it authenticates as
   * the super user with which ottla manages the cluster.
   */
  readonly usesOwnConfig: boolean;
  /** The value of OTTLA_COMMAND_CONFIG. */
  readonly commandConfig: string;
  /** Removes the temporary file. */
  remove(): void;
}

interface ExecTarget {
  readonly context: ComposeContext;
  readonly service: string;
  readonly cluster: Cluster;
  /** False when the tool targets a listener that is not exposed on the host. */
  readonly isExposed: boolean;
}

/**
 * A tool keeps the credentials in its arguments if its listener is exposed on the host. Otherwise it runs as a super
 * user.
 */
export function credentialsOf(
  args: readonly string[],
  { context, service, cluster, isExposed }: ExecTarget,
): ToolCredentials {
  const { io, file } = context;
  const optionIndex = args.findIndex((arg) => CONFIG_OPTION.test(arg));
  const configArg = optionIndex < 0 ? undefined : args[optionIndex + 1];
  const container = file?.services.find(({ name }) => name === service);
  const findOnHost = (path: string): string | undefined =>
    [container && hostPathOf(container, path), resolve(io.cwd, path)].find(
      (found) => found && nodeFileSystem.exists(found),
    );
  const path = configArg && findOnHost(configArg);
  const isSecured = cluster.spec.security !== undefined;
  const hasCredentials = path !== undefined || args.some((arg) => arg.startsWith('security.protocol='));
  const usesOwnConfig = !isSecured || (hasCredentials && isExposed);
  if (!usesOwnConfig && (hasCredentials || configArg !== undefined)) {
    const reason = hasCredentials
      ? 'its listener has no published port'
      : `${configArg} is not mounted from this machine`;
    printNotes(io, `the tool runs as a super user, because ${reason}`);
  }
  const commandConfig = usesOwnConfig ? '' : clientFilesIn(cluster.layout.directory).commandConfig;
  if (!path || !usesOwnConfig) {
    return {
      args: configArg === undefined ? args : args.toSpliced(optionIndex, 2),
      usesOwnConfig,
      commandConfig,
      remove: () => {},
    };
  }
  const settings = readSettingsFile(path, io);
  for (const [name, value] of settings) {
    if (name.endsWith('.location')) settings.set(name, findOnHost(value) ?? value);
    // An unsecured cluster has no authentication, even if the compose file configures it for the tool's listener.
    if (!isSecured && name === 'security.protocol') settings.delete(name);
  }
  // The certificate names a container, and the tool connects to localhost. Its signature is still checked.
  settings.set('ssl.endpoint.identification.algorithm', '');
  const directory = mkdtempSync(join(tmpdir(), 'ottla-exec-'));
  const copy = join(directory, 'client.properties');
  nodeFileSystem.writeFileAtomically(copy, propertiesText(Object.fromEntries(settings)), OWNER_ONLY);
  const remove = (): void => {
    nodeFileSystem.remove(copy);
    nodeFileSystem.removeDirectory(directory);
  };
  return { args: args.with(optionIndex + 1, copy), usesOwnConfig, commandConfig, remove };
}
