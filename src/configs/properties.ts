import { readFileSync } from 'node:fs';
import { resolve } from 'node:path';

/** The entries of a Java .properties file. A later entry replaces an earlier one with the same name. */
export type Properties = Map<string, string>;

const BLANK = /[ \t\f]/;
const ESCAPES: Readonly<Record<string, string>> = { n: '\n', t: '\t', r: '\r', f: '\f' };

function endsWithOddBackslashes(line: string): boolean {
  let count = 0;
  for (let i = line.length - 1; i >= 0 && line[i] === '\\'; i--) count++;
  return count % 2 === 1;
}

/** Joins the lines that end in an unescaped backslash with the next one, and removes comments and empty lines. */
function logicalLines(text: string): string[] {
  const lines: string[] = [];
  let unfinished: string | undefined;
  for (const rawLine of text.split(/\r\n|\n|\r/)) {
    const line = rawLine.replace(/^[ \t\f]+/, '');
    if (unfinished === undefined && (line === '' || line.startsWith('#') || line.startsWith('!'))) continue;
    const joined = (unfinished ?? '') + line;
    if (endsWithOddBackslashes(line)) unfinished = joined.slice(0, -1);
    else {
      lines.push(joined);
      unfinished = undefined;
    }
  }
  if (unfinished !== undefined) lines.push(unfinished);
  return lines;
}

function unescaped(text: string): string {
  return text.replace(/\\(?:u([0-9a-fA-F]{4})|([\s\S]))/g, (_, hex: string | undefined, char: string | undefined) => {
    if (hex !== undefined) return String.fromCharCode(Number.parseInt(hex, 16));
    return ESCAPES[char ?? ''] ?? char ?? '';
  });
}

/** Parses a Java .properties file: comments, escapes, continuation lines, and `=`, `:` or spaces after a name. */
export function parseProperties(text: string): Properties {
  const properties: Properties = new Map();
  for (const line of logicalLines(text)) {
    let end = 0;
    while (end < line.length && !BLANK.test(line[end] ?? '') && line[end] !== '=' && line[end] !== ':') {
      end += line[end] === '\\' ? 2 : 1;
    }
    let start = end;
    while (BLANK.test(line[start] ?? '')) start++;
    if (line[start] === '=' || line[start] === ':') start++;
    while (BLANK.test(line[start] ?? '')) start++;
    properties.set(unescaped(line.slice(0, end)), unescaped(line.slice(start)));
  }
  return properties;
}

/**
 * Reads a .properties file. Throws Node's system errors with the original `path`, because Kafka prints it.
 * @param cwd the folder for relative paths
 */
export function readPropertiesFile(path: string, cwd: string): Properties {
  try {
    return parseProperties(readFileSync(resolve(cwd, path), 'utf8'));
  } catch (error) {
    if (error instanceof Error) Object.assign(error, { path });
    throw error;
  }
}

/**
 * Parses `key=value` options such as `--command-property`. The first `=` separates key and value. Without `=` the value
 * is empty. A later option replaces an earlier one.
 */
export function parseKeyValues(texts: readonly string[]): Properties {
  const properties: Properties = new Map();
  for (const text of texts) {
    const at = text.indexOf('=');
    properties.set(at < 0 ? text : text.slice(0, at), at < 0 ? '' : text.slice(at + 1));
  }
  return properties;
}

/** Writes the text of a Java properties file. It is all ASCII, because Java does not read such a file as UTF-8. */
export function propertiesText(properties: Readonly<Record<string, string>>): string {
  const escaped = (value: string): string =>
    value
      .replaceAll(/\\|^ /g, '\\$&')
      .replaceAll('\n', '\\n')
      .replaceAll(/[^ -~]/g, (char) => `\\u${char.charCodeAt(0).toString(16).padStart(4, '0')}`);
  return Object.entries(properties)
    .map(([name, value]) => `${name}=${escaped(value)}\n`)
    .join('');
}

/** True when the value of a property must not be shown. */
export function isSecretProperty(name: string): boolean {
  return /password|passphrase|secret|jaas\.config$|keystore\.key$|master\.key$/.test(name);
}
