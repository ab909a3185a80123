import type { FileSystem } from '../base/system/files/file-system.ts';
import { type DecodedText, decodeTextWithEncoding, readUserFile, TextError } from '../base/text/decode.ts';
import { characterName, safeLine, unicodeEscape } from '../base/text/escape.ts';
import { isSecretProperty } from '../base/text/secret-names.ts';

/** The entries of a Java .properties file. A later entry replaces an earlier one with the same name. */
export type Properties = Map<string, string>;

export const MAX_PROPERTIES_BYTES = 4 * 1024 * 1024;
const NOT_ASCII = /\P{ASCII}/u;
const WHITESPACE = /[ \t\f]/;
const ESCAPES: Readonly<Record<string, string>> = { n: '\n', t: '\t', r: '\r', f: '\f' };
/** A line that looks empty or like a comment, although it begins with an invisible character. */
const BLANK_OR_COMMENT = /^[\s\p{Cf}\p{Cc}]*(?:[#!]|$)/u;
/** Characters that turn a name into another one without being seen: other spaces, and the wide forms of `:` and `=`. */
const CONFUSABLE_CHARACTER = /(?![ \t\f])[\p{Z}\p{Cf}\p{Cc}\uff1a\uff1d]/u;

/** An entry as it is written, with its escapes. */
interface Entry {
  readonly name: string;
  readonly value: string;
  readonly line: number;
}

function endsWithOddBackslashes(line: string): boolean {
  let count = 0;
  for (let i = line.length - 1; i >= 0 && line[i] === '\\'; i--) count++;
  return count % 2 === 1;
}

function entryOf(text: string, line: number): Entry {
  let end = 0;
  while (end < text.length && !' \t\f=:'.includes(text.charAt(end))) {
    end += text[end] === '\\' ? 2 : 1;
  }
  let start = end;
  while (WHITESPACE.test(text[start] ?? '')) start++;
  if (text[start] === '=' || text[start] === ':') start++;
  while (WHITESPACE.test(text[start] ?? '')) start++;
  return { name: text.slice(0, end), value: text.slice(start), line };
}

/** Joins the lines that end in an unescaped backslash with the next one, and removes comments and empty lines. */
function entriesOf(text: string): Entry[] {
  const entries: Entry[] = [];
  let joined = '';
  let firstLine = 0;
  for (const [index, rawLine] of text.split(/\r\n|\n|\r/).entries()) {
    const line = rawLine.replace(/^[ \t\f]+/, '');
    if (joined === '') {
      if (line === '' || line.startsWith('#') || line.startsWith('!')) continue;
      firstLine = index + 1;
    }
    const continues = endsWithOddBackslashes(line);
    joined += continues ? line.slice(0, -1) : line;
    if (continues) continue;
    entries.push(entryOf(joined, firstLine));
    joined = '';
  }
  if (joined !== '') entries.push(entryOf(joined, firstLine));
  return entries;
}

function propertiesOf(entries: readonly Entry[], file: string): Properties {
  const unescaped = (text: string, line: number): string =>
    text.replace(/\\(?:u([0-9a-fA-F]{4})|([\s\S]))/g, (_, hex: string | undefined, char = '') => {
      if (hex !== undefined) return String.fromCharCode(Number.parseInt(hex, 16));
      if (char !== 'u') return ESCAPES[char] ?? char;
      const hint = 'write each backslash of a path or a password twice';
      throw new TextError(file, 'malformed', `has a malformed \\uxxxx encoding in line ${line}; ${hint}`);
    });
  return new Map(entries.map(({ name, value, line }) => [unescaped(name, line), unescaped(value, line)]));
}

/**
 * Parses a string like java.util.Properties: comments, escapes, continuation lines, and `=`, `:` or spaces after a
 * name. Throws TextError where Java throws.
 */
export function parseProperties(text: string, file = 'The properties file'): Properties {
  return propertiesOf(entriesOf(text), file);
}

/**
 * Parses the entries, and rejects a setting that looks right but would be ignored because of an invisible character.
 */
function validatedEntries(text: string, file: string): Entry[] {
  // Plain ASCII hides nothing, and the patterns below take long to compile.
  if (!/[^\n\r -~]/.test(text) && !text.includes('\\')) return entriesOf(text);
  const bomIndex = text.indexOf('\ufeff');
  if (bomIndex >= 0) {
    const line = text.slice(0, bomIndex).split(/\r\n|\n|\r/).length;
    const reason = `has a byte order mark inside line ${line}; two files were joined there without a line break`;
    throw new TextError(file, 'malformed', reason);
  }
  const entries = entriesOf(text).filter(({ name, value }) => !BLANK_OR_COMMENT.test(name + value) || name === '');
  for (const { name, line } of entries) {
    const hidden = CONFUSABLE_CHARACTER.exec(name)?.[0];
    if (hidden === undefined) continue;
    throw new TextError(file, 'malformed', `has ${characterName(hidden)} in the name in line ${line}; type it again`);
  }
  return entries;
}

/** Says how Apache Kafka, which reads the bytes as ISO 8859-1, would misread a file; undefined when it would not. */
function encodingWarning(bytes: Buffer, decoded: DecodedText, properties: Properties): string | undefined {
  if (decoded.encoding.startsWith('UTF-16')) return 'is in UTF-16, which Apache Kafka cannot read; save it as UTF-8';
  const text = bytes.toString('latin1');
  if (text === decoded.text) return undefined;
  let inKafka: Properties;
  try {
    inKafka = parseProperties(text);
  } catch {
    return 'has a comment that Apache Kafka takes for a setting, because an invisible character comes first';
  }
  const misread = [...properties].filter(([name, value]) => inKafka.get(name) !== value);
  const notAscii = misread.find(([name, value]) => NOT_ASCII.test(name + value));
  const bomAffected = misread.find(
    ([name, value]) => decoded.hadBom && (!inKafka.has(name) || !NOT_ASCII.test(name + value)),
  );
  const warnings: string[] = [];
  if (bomAffected !== undefined) {
    warnings.push(`has a byte order mark, so Apache Kafka would not find ${bomAffected[0]}; save it without the mark`);
  }
  if (notAscii !== undefined) {
    const [name, value] = notAscii;
    const isSecret = isSecretProperty(name);
    const character = isSecret ? 'ä' : (NOT_ASCII.exec(name + value)?.[0] ?? '');
    const [read, written] = [Buffer.from(character).toString('latin1'), character.replace(/./gs, unicodeEscape)];
    const example = `${isSecret ? 'for example ' : ''}${character} as ${read}; write ${written}`;
    warnings.push(`has UTF-8 in ${name}. Apache Kafka reads this file as ISO 8859-1, and so ${example}`);
  }
  return warnings.length === 0 ? undefined : warnings.join('. It also ');
}

export interface PropertiesOptions {
  /** Called when Apache Kafka would read the file differently. */
  readonly warn?: ((message: string) => void) | undefined;
  readonly fileSystem?: FileSystem | undefined;
}

/**
 * Decodes a user's .properties file as Java does, except that valid UTF-8 and UTF-16 are read as such and byte order
 * marks are skipped. These differences are reported to `warn`. Throws TextError.
 */
export function decodeProperties(bytes: Buffer, file: string, { warn }: PropertiesOptions = {}): Properties {
  const decoded = decodeTextWithEncoding(bytes, { name: file, invalidUtf8: 'latin1' });
  const properties = propertiesOf(validatedEntries(decoded.text, file), file);
  const warning = warn && encodingWarning(bytes, decoded, properties);
  if (warning !== undefined) warn?.(safeLine(`${file} ${warning}`));
  return properties;
}

/**
 * Reads a user's .properties file, see {@link decodeProperties}. Throws TextError.
 * @param cwd the directory for relative paths
 */
export function readPropertiesFile(path: string, cwd: string, options: PropertiesOptions = {}): Properties {
  const bytes = readUserFile(path, { cwd, maxBytes: MAX_PROPERTIES_BYTES, fileSystem: options.fileSystem });
  return decodeProperties(bytes, path, options);
}

/**
 * Parses `key=value` options such as `--command-property`. The first `=` separates key and value. Without `=` the value
 * is empty. A later option replaces an earlier one.
 */
export function parseKeyValues(pairs: readonly string[]): Properties {
  const properties: Properties = new Map();
  for (const text of pairs) {
    const at = text.indexOf('=');
    properties.set(at < 0 ? text : text.slice(0, at), at < 0 ? '' : text.slice(at + 1));
  }
  return properties;
}

/** Writes the text of a Java properties file. It is all ASCII, because Java does not read such a file as UTF-8. */
export function propertiesText(properties: Readonly<Record<string, string>>): string {
  const escaped = (text: string, special: RegExp): string =>
    text
      .replaceAll(special, '\\$&')
      .replaceAll('\n', '\\n')
      .replaceAll(/[^ -~]/g, unicodeEscape);
  return Object.entries(properties)
    .map(([name, value]) => `${escaped(name, /[\\ =:]|^[#!]/g)}=${escaped(value, /\\|^ /g)}\n`)
    .join('');
}

/** The elements of a property that is a list with commas. Empty ones are left out. */
export function listOf(text: string | undefined): string[] {
  return (text ?? '').split(',').flatMap((part) => part.trim() || []);
}

/**
 * Converts an environment variable name to a property name, as Kafka's Docker images do. One underscore is a dot, two
 * are an underscore, three are a dash.
 */
export function propertyOfVariable(name: string): string {
  const replacements: Record<string, string> = { ___: '-', __: '_', _: '.' };
  return name.toLowerCase().replaceAll(/_{1,3}/g, (underscores) => replacements[underscores] ?? underscores);
}
