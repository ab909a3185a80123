import type { FileSystem } from '../../../base/system/file-system.ts';
import { type Environment, interpolate } from './interpolation.ts';

/** `NAME=`, `NAME:` or only `NAME`, with the prefixes that Docker allows. */
const NAME = /[ \t]*(?:export[ \t]+)?([A-Za-z_][\w.-]*)[ \t]*(?:([=:])[ \t]*)?/y;
const SINGLE_QUOTED = /'([^']*)'[^\n]*/y;
const DOUBLE_QUOTED = /"((?:[^"\\]|\\.)*)"[^\n]*/sy;
const REST_OF_LINE = /[^\n]*/y;

const ESCAPES: Readonly<Record<string, string>> = { n: '\n', r: '\r', t: '\t' };

/**
 * Reads a file of `NAME=value` lines as `docker compose` does. An unquoted value ends at ` #`. Variables are replaced, except
 * in single quotes. A quoted value may have several lines. A name without a value gets its value from `variables`. A missing
 * file has no variables.
 */
export function readEnvFile(path: string, fileSystem: FileSystem, variables: Environment = {}): Record<string, string> {
  if (!fileSystem.exists(path)) return {};
  return parseEnvFile(fileSystem.readFile(path).toString().replaceAll('\r\n', '\n'), path, variables);
}

function parseEnvFile(text: string, path: string, variables: Environment): Record<string, string> {
  const found: Record<string, string> = {};
  let at = 0;
  const readToken = (pattern: RegExp): RegExpExecArray | null => {
    pattern.lastIndex = at;
    const match = pattern.exec(text);
    if (match !== null) at += match[0].length;
    return match;
  };
  const expand = (value: string): string => String(interpolate(value, { ...found, ...variables }, path));
  while (at < text.length) {
    const [, name, separator] = readToken(NAME) ?? [];
    if (name !== undefined && separator !== undefined) {
      const single = readToken(SINGLE_QUOTED);
      const double = single === null ? readToken(DOUBLE_QUOTED) : null;
      if (single !== null) found[name] = single[1] ?? '';
      else if (double !== null) found[name] = expand(unescaped(double[1] ?? ''));
      else found[name] = expand((readToken(REST_OF_LINE)?.[0] ?? '').replace(/(?:^|\s)#.*$/, '').trim());
    } else if (name !== undefined && variables[name] !== undefined) {
      found[name] = variables[name];
    }
    // The rest of the line is a comment, or it cannot be parsed.
    readToken(REST_OF_LINE);
    at += 1;
  }
  return found;
}

function unescaped(text: string): string {
  return text.replaceAll(/\\(.)/gs, (_, letter: string) => (letter === '$' ? '$$' : (ESCAPES[letter] ?? letter)));
}
