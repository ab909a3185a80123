/** The parser of `.proto` files. It checks the syntax; the linker resolves names. */

import {
  decodeByteString,
  type Enum,
  type EnumValue,
  type Extend,
  type ExtensionRanges,
  type Import,
  type Label,
  MAX_ENUM_NUMBER,
  MAX_FIELD_NUMBER,
  type Message,
  type Method,
  type NumberRange,
  type Oneof,
  type ProtoField,
  type ProtoFile,
  type ProtoOption,
  type Service,
  VISIBILITIES,
} from './model.ts';
import { parseBracketOptions, parseOptionStatement } from './option-parser.ts';
import { Tokenizer } from './tokenizer.ts';

const MAX_MESSAGE_DEPTH = 30;
const LABELS: readonly string[] = ['optional', 'required', 'repeated'] satisfies Label[];

const LAST_OPTIONS: readonly string[] = ['default', 'json_name'];

type Mutable<T> = { -readonly [K in keyof T]: T[K] extends readonly (infer E)[] ? E[] : T[K] };

/** Receives an import or a declaration, and the position in the text where it begins. */
type OnDeclaration = (declaration: object, position: number) => void;

export function parseProtoFile(text: string, onDeclaration?: OnDeclaration): ProtoFile {
  return new Parser(text, onDeclaration).parseFile();
}

/** Confluent's registry prints `default` and `json_name` last. */
function orderFieldOptions(options: readonly ProtoOption[]): ProtoOption[] {
  const rank = ({ name }: ProtoOption) =>
    name.length === 1 && !name[0]?.isExtension ? LAST_OPTIONS.indexOf(name[0]?.name ?? '') : -1;
  return [...options].sort((a, b) => rank(a) - rank(b));
}

class Parser {
  readonly #tokens: Tokenizer;
  readonly #onDeclaration: OnDeclaration | undefined;
  #isProto3 = false;
  #hasEdition = false;
  /** True from edition 2024 on, which has `export`, `local` and `import option`. */
  #hasVisibility = false;

  constructor(text: string, onDeclaration: OnDeclaration | undefined) {
    this.#tokens = new Tokenizer(text);
    this.#onDeclaration = onDeclaration;
  }

  #withPosition<T extends object>(parse: () => T): T {
    const { position } = this.#tokens.next;
    const declaration = parse();
    this.#onDeclaration?.(declaration, position);
    return declaration;
  }

  parseFile(): ProtoFile {
    const tokens = this.#tokens;
    const file: Mutable<ProtoFile> = {
      ...this.#parseSyntax(),
      package: '',
      imports: [],
      options: [],
      messages: [],
      enums: [],
      extends: [],
      services: [],
    };
    while (tokens.next.kind !== 'end') {
      const start = tokens.next;
      if (tokens.takeIf(';')) continue;
      if (tokens.takeIf('package')) {
        if (file.package !== '') tokens.failAtToken('a file has one package', start);
        file.package = tokens.takeFullName('the name of a package');
        tokens.expect(';');
      } else if (tokens.takeIf('import')) file.imports.push(this.#withPosition(() => this.#parseImport()));
      else if (tokens.takeIf('option')) file.options.push(parseOptionStatement(tokens));
      else if (tokens.takeIf('service')) file.services.push(this.#parseService());
      else if (!this.#parseType(file, 0)) tokens.fail('expected a declaration, e.g. "message"');
    }
    return file;
  }

  #parseSyntax(): Pick<ProtoFile, 'syntax' | 'edition'> {
    const tokens: Tokenizer = this.#tokens;
    if (tokens.takeIf('edition')) {
      tokens.expect('=');
      const edition = tokens.takeString('the year of an edition');
      tokens.expect(';');
      this.#hasEdition = true;
      this.#hasVisibility = edition !== '2023';
      return { syntax: undefined, edition };
    }
    if (!tokens.takeIf('syntax')) return { syntax: undefined, edition: undefined };
    tokens.expect('=');
    const start = tokens.next;
    const syntax = tokens.takeString('"proto2" or "proto3"');
    if (syntax !== 'proto2' && syntax !== 'proto3') tokens.failAtToken(`unknown syntax "${syntax}"`, start);
    tokens.expect(';');
    this.#isProto3 = syntax === 'proto3';
    return { syntax, edition: undefined };
  }

  #parseImport(): Import {
    const tokens = this.#tokens;
    if (tokens.next.text === 'option' && !this.#hasVisibility)
      tokens.failAtToken('"import option" needs edition 2024', tokens.next);
    const kind = (['public', 'weak', 'option'] as const).find((word) => tokens.takeIf(word)) ?? 'plain';
    const path = decodeByteString(tokens.takeString('the path of a file'));
    tokens.expect(';');
    return { path, kind };
  }

  /** Parses a message, an enum or an extend block if one comes next. */
  #parseType(parent: { messages: Message[]; enums: Enum[]; extends: Extend[] }, depth: number): boolean {
    const tokens = this.#tokens;
    const visibility = this.#hasVisibility ? VISIBILITIES.find((word) => tokens.takeIf(word)) : undefined;
    if (tokens.takeIf('message')) {
      const parse = () => this.#parseMessageBody(tokens.takeName('the name of a message'), depth + 1);
      parent.messages.push(this.#withPosition(() => ({ ...parse(), visibility })));
    } else if (tokens.takeIf('enum'))
      parent.enums.push(this.#withPosition(() => ({ ...this.#parseEnum(), visibility })));
    else if (visibility !== undefined) tokens.fail(`expected "message" or "enum" after "${visibility}"`);
    else if (tokens.takeIf('extend')) parent.extends.push(this.#withPosition(() => this.#parseExtend(depth)));
    else return false;
    return true;
  }

  #parseMessageBody(name: string, depth: number): Message {
    const tokens = this.#tokens;
    if (depth > MAX_MESSAGE_DEPTH) tokens.fail(`messages can be nested in ${MAX_MESSAGE_DEPTH} levels`);
    const message: Mutable<Message> = {
      name,
      options: [],
      reserved: [],
      fields: [],
      oneofs: [],
      extensions: [],
      messages: [],
      enums: [],
      extends: [],
    };
    tokens.expect('{');
    while (!tokens.takeIf('}')) {
      if (tokens.takeIf(';')) continue;
      if (this.#parseType(message, depth)) continue;
      if (tokens.takeIf('option')) message.options.push(parseOptionStatement(tokens));
      else if (tokens.takeIf('oneof')) message.oneofs.push(this.#parseOneof(depth));
      else if (tokens.takeIf('reserved')) message.reserved.push(this.#parseReserved(MAX_FIELD_NUMBER));
      else if (tokens.takeIf('extensions')) message.extensions.push(this.#parseExtensions());
      else message.fields.push(this.#withPosition(() => this.#parseField(depth, false)));
    }
    return message;
  }

  #parseOneof(depth: number): Oneof {
    const tokens = this.#tokens;
    const name = tokens.takeName('the name of a oneof');
    const options: ProtoOption[] = [];
    const fields: ProtoField[] = [];
    tokens.expect('{');
    while (!tokens.takeIf('}')) {
      if (tokens.takeIf(';')) continue;
      if (tokens.takeIf('option')) options.push(parseOptionStatement(tokens));
      else fields.push(this.#withPosition(() => this.#parseField(depth, true)));
    }
    return { name, options, fields };
  }

  #parseExtend(depth: number): Extend {
    const tokens = this.#tokens;
    const type = tokens.takeFullName('the name of a message');
    const fields: ProtoField[] = [];
    tokens.expect('{');
    while (!tokens.takeIf('}'))
      if (!tokens.takeIf(';')) fields.push(this.#withPosition(() => this.#parseField(depth, false)));
    return { type, fields };
  }

  #parseField(depth: number, isInOneof: boolean): ProtoField {
    const tokens = this.#tokens;
    const start = tokens.next;
    const label = this.#parseLabel(isInOneof);
    if (tokens.next.text === 'group' && tokens.next.kind === 'name') return this.#parseGroup(label, depth);
    let type = tokens.takeFullName('the type of a field');
    let mapKey: string | undefined;
    if (type === 'map' && tokens.takeIf('<')) {
      if (label !== undefined || isInOneof) tokens.failAtToken('a map has no label and is not part of a oneof', start);
      mapKey = tokens.takeName('the type of the keys');
      tokens.expect(',');
      type = tokens.takeFullName('the type of the values');
      tokens.expect('>');
    } else if (label === undefined && !isInOneof && !this.#isProto3 && !this.#hasEdition) {
      tokens.failAtToken('a field of proto2 needs "optional", "required" or "repeated"', start);
    }
    const name = tokens.takeName('the name of a field');
    const number = this.#parseFieldNumber();
    const options = parseBracketOptions(tokens);
    tokens.expect(';');
    return { label, type, mapKey, group: undefined, name, number, options: orderFieldOptions(options) };
  }

  #parseLabel(isInOneof: boolean): Label | undefined {
    const { next } = this.#tokens;
    if (next.kind !== 'name' || !LABELS.includes(next.text)) return undefined;
    this.#tokens.take();
    if (isInOneof) this.#tokens.failAtToken(`a field of a oneof cannot be "${next.text}"`, next);
    if (next.text === 'required' && this.#isProto3) this.#tokens.failAtToken('proto3 has no "required" fields', next);
    return next.text as Label;
  }

  #parseGroup(label: Label | undefined, depth: number): ProtoField {
    const tokens = this.#tokens;
    const start = tokens.take();
    if (this.#isProto3 || this.#hasEdition) tokens.failAtToken('only proto2 has groups', start);
    const type = tokens.takeName('the name of a group');
    const number = this.#parseFieldNumber();
    const options = parseBracketOptions(tokens);
    const group = this.#parseMessageBody(type, depth + 1);
    return { label, type, mapKey: undefined, group, name: type.toLowerCase(), number, options };
  }

  #parseFieldNumber(): number {
    const tokens = this.#tokens;
    tokens.expect('=');
    const start = tokens.next;
    const number = tokens.takeInteger('the number of a field');
    if (number < 1 || number > MAX_FIELD_NUMBER)
      tokens.failAtToken(`field numbers go from 1 to ${MAX_FIELD_NUMBER}`, start);
    return number;
  }

  #parseRange(max: number): NumberRange {
    const tokens = this.#tokens;
    const first = tokens.takeInteger('a number');
    if (!tokens.takeIf('to')) return { first, last: first };
    return { first, last: tokens.takeIf('max') ? max : tokens.takeInteger('a number or "max"') };
  }

  #parseReserved(max: number): (NumberRange | string)[] {
    const tokens = this.#tokens;
    const items: (NumberRange | string)[] = [];
    do {
      if (tokens.next.kind === 'string') items.push(decodeByteString(tokens.takeString('a name')));
      else if (tokens.next.kind === 'name') items.push(tokens.take().text);
      else items.push(this.#parseRange(max));
    } while (tokens.takeIf(','));
    tokens.expect(';');
    return items;
  }

  #parseExtensions(): ExtensionRanges {
    const ranges: NumberRange[] = [];
    do ranges.push(this.#parseRange(MAX_FIELD_NUMBER));
    while (this.#tokens.takeIf(','));
    const options = parseBracketOptions(this.#tokens);
    this.#tokens.expect(';');
    return { ranges, options };
  }

  #parseEnum(): Enum {
    const tokens = this.#tokens;
    const result: Mutable<Enum> = {
      name: tokens.takeName('the name of an enum'),
      options: [],
      reserved: [],
      values: [],
    };
    tokens.expect('{');
    while (!tokens.takeIf('}')) {
      if (tokens.takeIf(';')) continue;
      if (tokens.takeIf('option')) result.options.push(parseOptionStatement(tokens));
      else if (tokens.takeIf('reserved')) result.reserved.push(this.#parseReserved(MAX_ENUM_NUMBER));
      else result.values.push(this.#withPosition(() => this.#parseEnumValue()));
    }
    return result;
  }

  #parseEnumValue(): EnumValue {
    const tokens = this.#tokens;
    const name = tokens.takeName('the name of a value');
    tokens.expect('=');
    const start = tokens.next;
    const number = tokens.takeInteger('the number of a value');
    if ((number | 0) !== number) tokens.failAtToken('the number of a value has more than 32 bits', start);
    const options = parseBracketOptions(tokens);
    tokens.expect(';');
    return { name, number, options };
  }

  #parseService(): Service {
    const tokens = this.#tokens;
    const service: Mutable<Service> = { name: tokens.takeName('the name of a service'), options: [], methods: [] };
    tokens.expect('{');
    while (!tokens.takeIf('}')) {
      if (tokens.takeIf(';')) continue;
      if (tokens.takeIf('option')) service.options.push(parseOptionStatement(tokens));
      else if (tokens.takeIf('rpc')) service.methods.push(this.#withPosition(() => this.#parseMethod()));
      else tokens.fail('expected "rpc"');
    }
    return service;
  }

  #parseMethod(): Method {
    const tokens = this.#tokens;
    const name = tokens.takeName('the name of a method');
    const request = this.#parseMethodType();
    tokens.expect('returns');
    const response = this.#parseMethodType();
    const options: ProtoOption[] = [];
    if (tokens.takeIf('{')) {
      while (!tokens.takeIf('}')) {
        if (tokens.takeIf(';')) continue;
        tokens.expect('option');
        options.push(parseOptionStatement(tokens));
      }
    } else tokens.expect(';');
    return {
      name,
      request: request.type,
      response: response.type,
      isRequestStream: request.isStream,
      isResponseStream: response.isStream,
      options,
    };
  }

  #parseMethodType(): { type: string; isStream: boolean } {
    const tokens = this.#tokens;
    tokens.expect('(');
    const isStream = tokens.takeIf('stream');
    const type = tokens.takeFullName('the name of a message');
    tokens.expect(')');
    return { type, isStream };
  }
}
