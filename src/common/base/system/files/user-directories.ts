import { lstatSync, type Stats } from 'node:fs';
import { tmpdir, userInfo } from 'node:os';
import { join, win32 } from 'node:path';

type Environment = Readonly<Record<string, string | undefined>>;

/** The message for a user without a home directory, when a default directory is needed. */
export const NO_HOME_TEXT = 'this user has no home directory for the data; set HOME or use --data-dir';

/** The user's home directory. Undefined when the user has none, as a container's user without an entry in /etc/passwd. */
export function homeDirectory(env: Environment, platform: NodeJS.Platform = process.platform): string | undefined {
  const fromEnv = (platform === 'win32' && env['USERPROFILE']) || env['HOME'];
  try {
    return fromEnv || userInfo().homedir || undefined;
  } catch {
    return undefined;
  }
}

/** The XDG specification requires that relative paths are ignored. */
export function isXdgPath(value: string | undefined, platform: NodeJS.Platform): value is string {
  return value !== undefined && (platform === 'win32' ? win32.isAbsolute(value) : value.startsWith('/'));
}

/**
 * The path of `ottla/NAME` in the user's data directory: $XDG_DATA_HOME, by default ~/.local/share; on Windows %LOCALAPPDATA%.
 * Undefined when the user has no such directory.
 */
export function defaultDirectory(
  name: 'broker' | 'brokers' | 'cluster' | 'clusters' | 'compose' | 'instances' | 'logs' | 'run',
  env: Environment,
  platform: NodeJS.Platform = process.platform,
): string | undefined {
  const xdg = env['XDG_DATA_HOME'];
  // Releases have ignored a path such as C:\data here. Accepting it would hide the data that they have stored in %LOCALAPPDATA%.
  if (xdg?.startsWith('/')) return join(xdg, 'ottla', name);
  const local = env['LOCALAPPDATA'];
  if (platform === 'win32' && local) return join(local, 'ottla', name);
  const home = env['HOME'] || homeDirectory(env, platform);
  return home === undefined ? undefined : join(home, '.local', 'share', 'ottla', name);
}

/** The path of a temporary directory that is named after this user. On Windows each user has a temporary directory already. */
export function userTemporaryDirectory(kind: string, env: Environment): string {
  return join(env['TMPDIR'] || tmpdir(), `ottla-${kind}-${process.getuid?.() ?? 'brokers'}`);
}

/** True when a path is a directory into which only this user can write. */
export function isPrivateDirectory(directory: string): boolean {
  const found = lstatSync(directory, { throwIfNoEntry: false });
  return found?.isDirectory() === true && isPrivate(found);
}

/**
 * True when only this user can write to a file or a directory. Always true on Windows, whose user directories are
 * private.
 */
export function isPrivate({ uid, mode }: Stats): boolean {
  return process.getuid === undefined || (uid === process.getuid() && (mode & 0o022) === 0);
}

/**
 * The directory `ottla` among the user's settings: in $XDG_CONFIG_HOME, by default ~/.config; on Windows in %APPDATA%. Undefined when no
 * variable names such a directory.
 */
export function configDirectory(env: Environment, platform: NodeJS.Platform = process.platform): string | undefined {
  const xdg = env['XDG_CONFIG_HOME'];
  if (isXdgPath(xdg, platform)) return join(xdg, 'ottla');
  if (platform === 'win32' && env['APPDATA']) return join(env['APPDATA'], 'ottla');
  return env['HOME'] ? join(env['HOME'], '.config', 'ottla') : undefined;
}
