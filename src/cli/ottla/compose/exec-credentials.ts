/** Chooses the credentials of a tool that `ottla compose exec` runs. */

import { propertiesText } from '../../../common/configs/properties.ts';
import { clientFilesIn } from '../../../common/security/setup/client-settings.ts';
import type { Cluster } from '../../../local/cluster/cluster.ts';
import type { CommandContext } from '../../framework/context.ts';
import { readSettingsFile } from '../../targeting/command-config.ts';
import { printNotes } from '../cluster/print.ts';
import { CONFIG_OPTION, type ToolFiles } from './exec-files.ts';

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
}

interface ExecTarget {
  readonly io: CommandContext;
  readonly files: ToolFiles;
  readonly cluster: Cluster;
  /** False when the tool targets a listener that is not exposed on the host. */
  readonly isExposed: boolean;
}

/**
 * A tool keeps the credentials in its arguments if its listener is exposed on the host. Otherwise it runs as a super
 * user.
 */
export function credentialsOf(args: readonly string[], { io, files, cluster, isExposed }: ExecTarget): ToolCredentials {
  const optionIndex = args.findIndex((arg) => CONFIG_OPTION.test(arg));
  const configArg = optionIndex < 0 ? undefined : args[optionIndex + 1];
  const path = configArg && files.find(configArg);
  const isSecured = cluster.spec.security !== undefined;
  const hasCredentials = path !== undefined || args.some((arg) => arg.startsWith('security.protocol='));
  const usesOwnConfig = !isSecured || (hasCredentials && isExposed);
  if (!usesOwnConfig && (hasCredentials || configArg !== undefined)) {
    const reason = hasCredentials
      ? 'its listener has no published port'
      : `${configArg} is not mounted from this machine`;
    printNotes(io, `the tool runs as a super user, because ${reason}`);
  } else if (configArg !== undefined && !path) {
    printNotes(io, `the tool runs without ${configArg}, which is not mounted from this machine`);
  }
  const commandConfig = usesOwnConfig ? '' : clientFilesIn(cluster.layout.directory).commandConfig;
  if (!path || !usesOwnConfig) {
    return {
      args: configArg === undefined ? args : args.toSpliced(optionIndex, 2),
      usesOwnConfig,
      commandConfig,
    };
  }
  const settings = readSettingsFile(path, io);
  for (const [name, value] of settings) {
    if (name.endsWith('.location'))
      settings.set(name, isSecured ? files.translate(value, true) : (files.find(value, true) ?? value));
    // An unsecured cluster has no authentication, even if the compose file configures it for the tool's listener.
    if (!isSecured && name === 'security.protocol') settings.delete(name);
  }
  // The certificate names a container, and the tool connects to localhost. Its signature is still checked.
  settings.set('ssl.endpoint.identification.algorithm', '');
  const copy = files.write('client.properties', propertiesText(Object.fromEntries(settings)));
  return { args: args.with(optionIndex + 1, copy), usesOwnConfig, commandConfig };
}
