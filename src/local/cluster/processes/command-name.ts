import { existsSync, realpathSync } from 'node:fs';
import { delimiter, dirname, join, relative, sep } from 'node:path';
import { shellWord } from '../../../common/base/system/shell-word.ts';
import { ottlaCommand } from './ottla-command.ts';

function isSameFile(path: string, other: string): boolean {
  try {
    return existsSync(path) && realpathSync(path) === realpathSync(other);
  } catch {
    return false;
  }
}

/** True when the `node_modules` in `directory` has this launcher's package. */
function hasPackage(directory: string, launcher: string): boolean {
  return isSameFile(join(directory, 'node_modules', 'ottla', 'bin', 'ottla'), launcher);
}

/**
 * Returns the command that runs this package's `ottla` in another terminal in the directory `cwd`: `ottla` when it is on the PATH,
 * else a path. It never uses npx: in the wrong directory, npx would run whatever a registry has under this name.
 */
export function commandName(
  env: Readonly<Record<string, string | undefined>>,
  cwd: string,
  launcher = ottlaCommand().args[0] ?? '',
): string {
  // The package for Python has a command of its own, because its users have no Node in PATH.
  if (env['OTTLA_COMMAND_NAME']) return shellWord(env['OTTLA_COMMAND_NAME']);
  // npm adds node_modules directories to PATH that other terminals do not have.
  const directories = (env['PATH'] ?? '').split(delimiter).filter((directory) => !directory.includes('node_modules'));
  // A global command is a symlink to the launcher; on Windows it is a script beside npm's node_modules.
  const isGlobal = (directory: string): boolean =>
    isSameFile(join(directory, 'ottla'), launcher) ||
    (existsSync(join(directory, 'ottla.cmd')) && hasPackage(directory, launcher));
  if (directories.some(isGlobal)) return 'ottla';
  // Only Yarn can run a file in its archives.
  if (launcher.includes(`.zip${sep}node_modules${sep}`)) return 'yarn ottla';
  for (let directory = cwd, last = ''; directory !== last; last = directory, directory = dirname(directory)) {
    const command = join(directory, 'node_modules', '.bin', 'ottla');
    if (hasPackage(directory, launcher) && existsSync(command)) return relative(cwd, command);
  }
  const isInClone = isSameFile(join(cwd, 'bin', 'ottla'), launcher);
  // Windows does not support shebang lines.
  if (sep === '\\') return isInClone ? 'node bin/ottla' : `node "${launcher}"`;
  return isInClone ? 'bin/ottla' : shellWord(launcher);
}
