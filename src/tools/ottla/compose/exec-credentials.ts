/** Chooses the credentials of a tool that `ottla compose exec` runs. */

import { mkdtempSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { nodeFileSystem } from '../../../base/system/files/file-system.ts';
import { OWNER_ONLY } from '../../../base/system/files/safe-removal.ts';
import type { Cluster } from '../../../cluster/cluster.ts';
import { pathHere } from '../../../cluster/compose/document/mounts.ts';
import { propertiesText } from '../../../configs/properties.ts';
import { clientFilesIn } from '../../../security/setup/client-settings.ts';
import { readSettingsFile } from '../../targeting/command-config.ts';
import { printNotes } from '../cluster/print.ts';
import type { ComposeContext } from './context.ts';

export const CONFIG_OPTION = /^--?(?:command-config|(?:producer|consumer)[.-]config)$/;

export interface Credentials {
  /** The tool's arguments, with the client config option pointing to a file on the host, or removed. */
  readonly words: readonly string[];
  /**
   * True when the tool connects to a listener of the compose file with its own config; false when it authenticates as
   * the launcher's super user.
   */
  readonly isOwn: boolean;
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
  readonly isServed: boolean;
}

/**
 * A tool keeps the credentials in its arguments if its listener is exposed on the host. Otherwise it runs as a super
 * user.
 */
export function credentialsOf(
  words: readonly string[],
  { context, service, cluster, isServed }: ExecTarget,
): Credentials {
  const { io, file } = context;
  const at = words.findIndex((word) => CONFIG_OPTION.test(word));
  const named = at < 0 ? undefined : words[at + 1];
  const container = file?.services.find(({ name }) => name === service);
  const here = (path: string): string | undefined =>
    [container && pathHere(container, path), resolve(io.cwd, path)].find(
      (found) => found && nodeFileSystem.exists(found),
    );
  const path = named && here(named);
  const isSecured = cluster.spec.security !== undefined;
  const hasCredentials = path !== undefined || words.some((word) => word.startsWith('security.protocol='));
  const isOwn = !isSecured || (hasCredentials && isServed);
  if (!isOwn && (hasCredentials || named !== undefined)) {
    const why = hasCredentials ? 'its listener has no published port' : `${named} is not mounted from this machine`;
    printNotes(io, `the tool runs as a super user, because ${why}`);
  }
  const commandConfig = isOwn ? '' : clientFilesIn(cluster.layout.directory).commandConfig;
  if (!path || !isOwn) {
    return { words: named === undefined ? words : words.toSpliced(at, 2), isOwn, commandConfig, remove: () => {} };
  }
  const settings = readSettingsFile(path, io);
  for (const [name, value] of settings) {
    if (name.endsWith('.location')) settings.set(name, here(value) ?? value);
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
  return { words: words.with(at + 1, copy), isOwn, commandConfig, remove };
}
