import { join, win32 } from 'node:path';

/**
 * The folder `ottla` among the user's settings: in $XDG_CONFIG_HOME, by default ~/.config; on Windows in %APPDATA%. Undefined when no
 * variable names such a folder.
 */
export function configFolder(
  env: Readonly<Record<string, string | undefined>>,
  platform: NodeJS.Platform = process.platform,
): string | undefined {
  const xdg = env['XDG_CONFIG_HOME'];
  // The XDG specification requires that relative paths are ignored.
  if (xdg?.startsWith('/') || (platform === 'win32' && xdg && win32.isAbsolute(xdg))) return join(xdg, 'ottla');
  if (platform === 'win32' && env['APPDATA']) return join(env['APPDATA'], 'ottla');
  return env['HOME'] ? join(env['HOME'], '.config', 'ottla') : undefined;
}
