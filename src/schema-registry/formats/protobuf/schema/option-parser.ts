/** Options of a `.proto` text: `option name = value;` and `[name = value]`. */

import type { OptionNamePart, OptionValue, ProtoOption } from './model.ts';
import type { Tokenizer } from './tokenizer.ts';

const MAX_VALUE_DEPTH = 32;

/** The statement after the word `option`. */
export function parseOptionStatement(tokens: Tokenizer): ProtoOption {
  const option = parseOption(tokens);
  tokens.expect(';');
  return option;
}

export function parseBracketOptions(tokens: Tokenizer): ProtoOption[] {
  const options: ProtoOption[] = [];
  if (!tokens.takeIf('[')) return options;
  do options.push(parseOption(tokens));
  while (tokens.takeIf(','));
  tokens.expect(']');
  return options;
}

function parseOption(tokens: Tokenizer): ProtoOption {
  const name: OptionNamePart[] = [];
  do name.push(parseNamePart(tokens));
  while (tokens.takeIf('.'));
  tokens.expect('=');
  return { name, value: parseValue(tokens, 0) };
}

function parseNamePart(tokens: Tokenizer): OptionNamePart {
  if (!tokens.takeIf('(')) return { name: tokens.takeName('the name of an option'), isExtension: false };
  const name = tokens.takeFullName('the name of an option');
  tokens.expect(')');
  return { name, isExtension: true };
}

function parseValue(tokens: Tokenizer, depth: number): OptionValue {
  if (depth > MAX_VALUE_DEPTH) tokens.fail(`the value of an option has more than ${MAX_VALUE_DEPTH} levels`);
  const { kind } = tokens.next;
  if (kind === 'string') return { kind: 'string', bytes: tokens.takeString('a string') };
  if (tokens.takeIf('{')) return parseMessage(tokens, '}', depth);
  if (tokens.takeIf('<')) return parseMessage(tokens, '>', depth);
  if (tokens.takeIf('[')) return parseList(tokens, depth);
  const sign = tokens.takeIf('-') ? '-' : '';
  if (sign === '') tokens.takeIf('+');
  if (tokens.next.kind !== 'name' && tokens.next.kind !== 'number') tokens.fail('expected the value of an option');
  return {
    kind: 'word',
    word: sign + (tokens.next.kind === 'name' ? tokens.takeFullName('a name') : tokens.take().text),
  };
}

/**
 * Protobuf's text format: separators are optional, and so is the colon before a message. A name that comes again adds to the list of
 * its values.
 */
function parseMessage(tokens: Tokenizer, end: string, depth: number): OptionValue {
  const entries = new Map<string, { name: OptionNamePart; isList: boolean; values: OptionValue[] }>();
  while (!tokens.takeIf(end)) {
    const name = parseEntryName(tokens);
    const hasColon = tokens.takeIf(':');
    const { text, kind } = tokens.next;
    if (!hasColon && (kind !== 'symbol' || !'{<['.includes(text))) tokens.fail('expected ":"');
    const value = parseValue(tokens, depth + 1);
    const key = name.isExtension ? `[${name.name}]` : name.name;
    const entry = entries.get(key) ?? { name, isList: value.kind === 'list', values: [] };
    entries.set(key, entry);
    if (value.kind === 'list') for (const one of value.values) entry.values.push(one);
    else entry.values.push(value);
    if (!tokens.takeIf(',')) tokens.takeIf(';');
  }
  return {
    kind: 'message',
    entries: [...entries.values()].map(({ name, isList, values }) => ({ name, value: mergeValues(values, isList) })),
  };
}

function mergeValues(values: readonly OptionValue[], isList: boolean): OptionValue {
  const [first] = values;
  return first && values.length === 1 && !isList ? first : { kind: 'list', values };
}

function parseEntryName(tokens: Tokenizer): OptionNamePart {
  if (!tokens.takeIf('[')) return { name: tokens.takeFullName('the name of a field'), isExtension: false };
  let name = tokens.takeFullName('the name of an extension');
  // The type of an Any: [type.googleapis.com/google.protobuf.Duration].
  if (tokens.takeIf('/')) name += `/${tokens.takeFullName('the name of a type')}`;
  tokens.expect(']');
  return { name, isExtension: true };
}

function parseList(tokens: Tokenizer, depth: number): OptionValue {
  const values: OptionValue[] = [];
  if (tokens.takeIf(']')) return { kind: 'list', values };
  do values.push(parseValue(tokens, depth + 1));
  while (tokens.takeIf(',') && (tokens.next.kind !== 'symbol' || tokens.next.text !== ']'));
  tokens.expect(']');
  return { kind: 'list', values };
}
