/** Commands that a person pastes into a shell. */

/** The kinds of shell whose quoting differs. */
export type Shell = 'sh' | 'cmd' | 'powershell';

/** The user's shell. On Windows, Git Bash sets MSYSTEM, and cmd sets PROMPT; npm's commands start cmd, so PowerShell is told first. */
export function userShell(
  env: Readonly<Record<string, string | undefined>> = process.env,
  platform: NodeJS.Platform = process.platform,
): Shell {
  if (platform !== 'win32' || env['MSYSTEM']) return 'sh';
  // PowerShell adds a folder in the user's documents to the system's folders of modules.
  const isPowerShell = /[\\/]Documents[\\/](?:Windows)?PowerShell[\\/]/i.test(env['PSModulePath'] ?? '');
  return !isPowerShell && env['PROMPT'] ? 'cmd' : 'powershell';
}

function quoted(text: string, shell: Shell): string {
  if (shell === 'sh') return `'${text.replaceAll("'", "'\\''")}'`;
  // Both shells of Windows understand double quotes, but PowerShell replaces variables in them.
  if (shell === 'powershell' && /["$`]/.test(text)) return `'${text.replaceAll("'", "''")}'`;
  return `"${text.replaceAll('"', '""')}"`;
}

/** Quotes a text, if it needs quotes. */
export function shellWord(text: string, shell: Shell = userShell()): string {
  const plain = shell === 'sh' ? /^[\w@%+=:,./-]+$/ : /^[\w+=:./\\-]+$/;
  return plain.test(text) ? text : quoted(text, shell);
}

/** The command that sets an environment variable. */
export function setVariableLine(name: string, value: string, shell: Shell = userShell()): string {
  if (shell === 'sh') return `export ${name}=${shellWord(value, shell)}`;
  return shell === 'cmd' ? `set "${name}=${value}"` : `$env:${name} = ${quoted(value, shell)}`;
}
