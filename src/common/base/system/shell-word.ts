/** Commands that a person pastes into a shell. */
import { byteEscape, safeLine } from '../text/escape.ts';

/** The kinds of shell whose quoting differs. */
export type Shell = 'sh' | 'cmd' | 'powershell';

/**
 * The user's shell. On Windows, Git Bash sets MSYSTEM, and cmd sets PROMPT; npm's shims start cmd, so PowerShell is
 * checked first.
 */
export function userShell(
  env: Readonly<Record<string, string | undefined>> = process.env,
  platform: NodeJS.Platform = process.platform,
): Shell {
  if (platform !== 'win32' || env['MSYSTEM']) return 'sh';
  // PowerShell adds a directory in the user's documents to the system's directories of modules.
  const isPowerShell = /[\\/]Documents[\\/](?:Windows)?PowerShell[\\/]/i.test(env['PSModulePath'] ?? '');
  return !isPowerShell && env['PROMPT'] ? 'cmd' : 'powershell';
}

const hasControlChars = (text: string): boolean => safeLine(text) !== text;

/** `$'one\ntwo'`. It holds no raw quote, so a shell without this form still sees one word. */
function dollarQuoted(text: string): string {
  const escaped = (character: string): string => Buffer.from(character).toString('latin1').replace(/./gs, byteEscape);
  return `$'${[...text].map((character) => (hasControlChars(character) || /['\\!]/.test(character) ? escaped(character) : character)).join('')}'`;
}

function quoted(text: string, shell: Shell): string {
  if (shell === 'sh') {
    if (hasControlChars(text)) return dollarQuoted(text);
    // Inside quotes, fish reads a backslash before a quote or a backslash as an escape.
    return `'${text.replaceAll(/'|\\(?=['\\]|$)/g, "'\\$&'")}'`;
  }
  // Both shells of Windows understand double quotes, but PowerShell replaces variables in them, and knows typographic quotes.
  if (shell === 'powershell' && /["$`\u201c-\u201e]/.test(text))
    return `'${text.replaceAll(/['\u2018-\u201b]/g, '$&$&')}'`;
  return `"${text.replaceAll('"', '""')}"`;
}

/**
 * False for a string that a shell cannot pass to a program unchanged. No argument can contain a NUL. On Windows every
 * npm command may pass through cmd, which cannot quote a control character or a variable, and PowerShell passes quotes
 * on unescaped.
 */
export function canBeShellWord(text: string, shell: Shell = userShell()): boolean {
  if (shell === 'sh') return !text.includes('\0');
  if (hasControlChars(text) || /%.*%|\\"|\\$/.test(text)) return false;
  return shell === 'cmd' || !/[&|<>^]/.test(text) || (text.includes(' ') && !text.includes('"'));
}

/** Quotes a string if necessary. For a client-supplied string, use `suggestedCommand`. */
export function shellWord(text: string, shell: Shell = userShell()): string {
  // zsh replaces a word that begins with = by the path of a program.
  const plain = shell === 'sh' ? /^(?!=)[\w@%+=:,./-]+$/ : /^[\w+=:./\\-]+$/;
  return plain.test(text) ? text : quoted(text, shell);
}

/** The command that sets an environment variable. */
export function setVariableLine(name: string, value: string, shell: Shell = userShell()): string {
  if (shell === 'sh') return `export ${name}=${shellWord(value, shell)}`;
  return shell === 'cmd' ? `set "${name}=${value}"` : `$env:${name} = ${quoted(value, shell)}`;
}
