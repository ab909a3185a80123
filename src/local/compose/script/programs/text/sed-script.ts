/** Parses a script of GNU sed. */
import { reject } from '../../bash/rejected-forms.ts';
import { Regex } from './regex.ts';
import { byteCharacter, CONTROL_ESCAPES, fail } from './tool.ts';

/** `last` stands for the empty expression, which repeats the one used last. */
export type Pattern = Regex | 'last';
/** A string is `$`, `N`, `FIRST~STEP`, or as the end of a range `+N` or `~N`. */
export type Address = { pattern: Pattern } | string;

export interface SedCommand {
  readonly name: string;
  readonly from: Address | undefined;
  readonly to: Address | undefined;
  readonly isNegated: boolean;
  /** A label, file, exit code, text or replacement. */
  text: string;
  /** The index of the command at the label, or at the end of the block. */
  target?: number;
  pattern?: Pattern;
  flags?: string;
  /** The file of `s///w`. */
  file?: string | undefined;
  mapping?: Map<string, string | undefined>;
}

const withoutEscapes = (text: string): string =>
  text.replaceAll(/\\(x[\da-fA-F]{1,2}|.|$)/gs, (_, name: string) =>
    /^x./.test(name) ? byteCharacter(Number(`0${name}`)) : (CONTROL_ESCAPES[name] ?? name),
  );

/** Expands `&`, groups, escapes, and the case conversions `\U`, `\L`, `\E`, `\u` and `\l`. */
export function replacementOf(template: string, match: RegExpExecArray): string {
  let [result, lasting, once] = ['', 'E', 'E'];
  const convert = (text: string, mode: string): string =>
    /u/i.test(mode) ? text.toUpperCase() : /l/i.test(mode) ? text.toLowerCase() : text;
  for (const token of template.match(/\\x[\da-fA-F]{1,2}|\\.|&|[^\\&]+/gs) ?? []) {
    if (/^\\[ULE]/.test(token)) lasting = token;
    else if (/^\\[ul]/.test(token)) once = token;
    else {
      const group = token === '&' ? 0 : /^\\\d/.test(token) ? Number(token[1]) : undefined;
      if (group !== undefined && group >= match.length) fail(`invalid reference ${token}`);
      const text = convert(group === undefined ? withoutEscapes(token) : (match[group] ?? ''), lasting);
      result += convert(text.slice(0, 1), once) + text.slice(1);
      if (text !== '') once = 'E';
    }
  }
  return result;
}

export function parseSed(script: string, syntax: 'basic' | 'extended'): SedCommand[] {
  let rest = script;
  const invalid = (): never => reject('sed', script);
  const take = (pattern: RegExp): string | undefined => {
    const found = pattern.exec(rest)?.[0];
    rest = rest.slice(found?.length);
    return found;
  };
  const until = (delimiter: string, isRegex: boolean): string => {
    for (let text = ''; ;) {
      const token = (isRegex && take(/^\[\^?\]?(?:\[:\w+:\]|[^\]\n])*\]/)) || (take(/^(?:\\.|[^\n])/su) ?? invalid());
      if (token === delimiter) return text;
      text += token === `\\${delimiter}` && (isRegex || delimiter !== '&') ? delimiter : token;
    }
  };
  const patternOf = (source: string, flags: string): Pattern =>
    source
      ? new Regex(source, { syntax, escapes: 'sed', ignoresCase: /i/i.test(flags), isMultiline: /m/i.test(flags) })
      : 'last';
  const address = (plain: RegExp): Address | undefined => {
    const delimiter = take(/^(?:\/|\\.)/)?.at(-1);
    return delimiter ? { pattern: patternOf(until(delimiter, true), take(/^[IM]*/) ?? '') } : take(plain);
  };
  const commands: SedCommand[] = [];
  const blocks: SedCommand[] = [];
  while (take(/^(?:[\s;]|#.*)*/) !== undefined && rest !== '') {
    const from = address(/^(?:\$|\d+(?:~\d+)?)/);
    const to = from && take(/^ *, */) ? (address(/^(?:\$|[+~]?\d+)/) ?? invalid()) : undefined;
    const isNegated = take(/^[ \t]*(?:![ \t]*)?/)?.includes('!') === true;
    const name = take(/^[{}=:abcdDFgGhHilnNpPqQrstTvwxyz]/) ?? invalid();
    if (from === '0' && typeof to !== 'object') fail('invalid usage of line address 0');
    if (to && /[qQ]/.test(name)) fail('command only uses one address');
    const command: SedCommand = { name, from, to, isNegated, text: '' };
    commands.push(command);
    if (name === '{') blocks.push(command);
    else if (name === '}') (blocks.pop() ?? invalid()).target = commands.length - 1;
    else if (/[:btTv]/.test(name)) command.text = take(/^[ \t]*[^\s;}]*/)?.trim() ?? '';
    else if (/[qQ]/.test(name)) command.text = take(/^ *\d*/) ?? '';
    else if (/[rw]/.test(name)) command.text = take(/^.+/)?.trimStart() ?? invalid();
    else if (/[aic]/.test(name)) {
      take(/^[ \t]*(?:\\\n?)?/);
      command.text = `${withoutEscapes(take(/^(?:\\.|[^\n])+/s) ?? invalid())}\n`;
    } else if (/[sy]/.test(name)) {
      const delimiter = take(/^[^\n\\]/u) ?? invalid();
      const source = until(delimiter, name === 's');
      command.text = until(delimiter, false);
      if (name === 'y') {
        const [keys, values] = [[...withoutEscapes(source)], [...withoutEscapes(command.text)]];
        command.mapping = keys.length === values.length ? new Map(keys.map((key, i) => [key, values[i]])) : invalid();
      } else {
        if (command.text.match(/\\(?:[do]\d|.)/g)?.some((each) => /^\\(?:[do]\d|c)/.test(each))) invalid();
        command.flags = take(/^[gpiImM\d ]*/) ?? '';
        command.pattern = patternOf(source, command.flags);
        command.file = take(/^w.+/)?.slice(1).trimStart();
      }
    }
    if (name !== '{' && name !== ':' && !/^[ \t]*(?:[\n;}#]|$)/.test(rest)) invalid();
  }
  if (blocks.length > 0) invalid();
  for (const command of commands.filter(({ name }) => /[btT]/.test(name))) {
    const label = commands.findIndex(({ name, text }) => name === ':' && text === command.text);
    command.target = command.text === '' ? commands.length : label >= 0 ? label : invalid();
  }
  return commands;
}
