/**
 * Prints a schema in the layout of Confluent's registry, which has it from Square's Wire: declarations by kind, and blank lines
 * between the kinds. Clients read this text back, and the same schema must always give the same text.
 */

import { InvalidSchemaError, MAX_TEXT_LENGTH } from '../../../types.ts';
import {
  decodeByteString,
  type Enum,
  type Extend,
  encodeByteString,
  MAX_ENUM_NUMBER,
  MAX_FIELD_NUMBER,
  type Message,
  type Method,
  type NumberRange,
  type Oneof,
  type OptionEntry,
  type OptionNamePart,
  type OptionValue,
  type ProtoField,
  type ProtoFile,
  type ProtoOption,
  type Service,
} from './model.ts';

const IMPORT_KINDS = ['plain', 'public', 'weak', 'option'] as const;

export function printProtoFile(file: ProtoFile): string {
  const head = [
    file.syntax === undefined ? '' : `syntax = "${file.syntax}";\n`,
    file.edition === undefined ? '' : `edition = "${file.edition}";\n`,
    file.package === '' ? '' : `package ${file.package};\n`,
  ];
  const imports = IMPORT_KINDS.flatMap((kind) =>
    file.imports
      .filter((one) => one.kind === kind)
      .map(({ path }) => `import ${kind === 'plain' ? '' : `${kind} `}${quote(encodeByteString(path))};\n`),
  );
  const sections = [
    imports,
    file.options.map(printOptionStatement),
    [...file.messages.map(printMessage), ...file.enums.map(printEnum)],
    file.extends.map(printExtend),
    file.services.map(printService),
  ];
  return head.join('') + sections.map((section) => (section.length > 0 ? `\n${section.join('')}` : '')).join('');
}

/** Indents every line. Blank lines get spaces, too: Confluent's texts have them within nested messages. */
function indent(text: string): string {
  if (text.length > MAX_TEXT_LENGTH)
    throw new InvalidSchemaError(`The schema has more than ${MAX_TEXT_LENGTH} characters as it is stored`);
  const indented = `  ${text.replaceAll('\n', '\n  ')}`;
  return text === '' || text.endsWith('\n') ? indented.slice(0, -2) : indented;
}

function printBlock(head: string, sections: readonly (readonly string[])[]): string {
  const filled = sections.filter((section) => section.length > 0);
  if (filled.length === 0) return `${head} {}\n`;
  return `${head} {\n${filled.map((section) => indent(section.join(''))).join('\n')}}\n`;
}

function printMessage(message: Message): string {
  return printBlock(`${printVisibility(message)}message ${message.name}`, messageSections(message));
}

function messageSections(message: Message): string[][] {
  return [
    message.reserved.map(printReserved),
    message.options.map(printOptionStatement),
    message.fields.filter(({ group }) => !group).map(printField),
    message.oneofs.map(printOneof),
    message.fields.filter(({ group }) => group).map(printField),
    message.extends.map(printExtend),
    message.extensions.map(
      ({ ranges, options }) =>
        `extensions ${ranges.map((range) => printRange(range, MAX_FIELD_NUMBER)).join(', ')}${printBracketOptions(options)};\n`,
    ),
    [...message.messages.map(printMessage), ...message.enums.map(printEnum)],
  ];
}

function printField(field: ProtoField): string {
  const label = field.label === undefined ? '' : `${field.label} `;
  const options = printBracketOptions(field.options);
  if (field.group) {
    return printBlock(`${label}group ${field.type} = ${field.number}${options}`, messageSections(field.group));
  }
  const type = field.mapKey === undefined ? field.type : `map<${field.mapKey}, ${field.type}>`;
  return `${label}${type} ${field.name} = ${field.number}${options};\n`;
}

function printOneof({ name, options, fields }: Oneof): string {
  return printBlock(`oneof ${name}`, [options.map(printOptionStatement), fields.map(printField)]);
}

function printExtend({ type, fields }: Extend): string {
  return printBlock(`extend ${type}`, [fields.map(printField)]);
}

const printVisibility = ({ visibility }: Message | Enum): string => (visibility === undefined ? '' : `${visibility} `);

function printEnum(declaration: Enum): string {
  const { name, reserved, options, values } = declaration;
  const lines = values.map((value) => `${value.name} = ${value.number}${printBracketOptions(value.options)};\n`);
  return printBlock(`${printVisibility(declaration)}enum ${name}`, [
    [...reserved.map(printReservedValues), ...options.map(printOptionStatement), ...lines],
  ]);
}

function printService({ name, options, methods }: Service): string {
  return printBlock(`service ${name}`, [options.map(printOptionStatement), methods.map(printMethod)]);
}

function printMethod(method: Method): string {
  const request = `${method.isRequestStream ? 'stream ' : ''}${method.request}`;
  const response = `${method.isResponseStream ? 'stream ' : ''}${method.response}`;
  const options = method.options.length > 0 ? ` {\n${indent(method.options.map(printOptionStatement).join(''))}}` : '';
  return `rpc ${method.name} (${request}) returns (${response})${options};\n`;
}

function printReserved(items: readonly (NumberRange | string)[]): string {
  return printReservedItems(items, MAX_FIELD_NUMBER);
}

function printReservedValues(items: readonly (NumberRange | string)[]): string {
  return printReservedItems(items, MAX_ENUM_NUMBER);
}

function printReservedItems(items: readonly (NumberRange | string)[], max: number): string {
  return `reserved ${items.map((item) => (typeof item === 'string' ? `"${item}"` : printRange(item, max))).join(', ')};\n`;
}

function printRange({ first, last }: NumberRange, max: number): string {
  if (first === last) return `${first}`;
  return `${first} to ${last === max ? 'max' : last}`;
}

function printOptionStatement(option: ProtoOption): string {
  return `option ${printOption(option)};\n`;
}

function printBracketOptions(options: readonly ProtoOption[]): string {
  const [first] = options;
  if (!first) return '';
  if (options.length === 1) return ` [${printOption(first)}]`;
  return ` [\n${indent(options.map(printOption).join(',\n'))}\n]`;
}

function printOption({ name, value }: ProtoOption): string {
  return `${printOptionName(name)} = ${printOptionValue(value)}`;
}

function printOptionName(name: readonly OptionNamePart[]): string {
  return name.map((part) => (part.isExtension ? `(${part.name})` : part.name)).join('.');
}

function printOptionValue(value: OptionValue): string {
  if (value.kind === 'string') return quote(value.bytes);
  if (value.kind === 'word') return value.word;
  if (value.kind === 'list') return `[\n${indent(value.values.map(printOptionValue).join(',\n'))}\n]`;
  return `{\n${indent(value.entries.map(printEntry).join(',\n'))}\n}`;
}

function printEntry({ name, value }: OptionEntry): string {
  return `${name.isExtension ? `[${name.name}]` : name.name}: ${printOptionValue(value)}`;
}

const ESCAPES: Readonly<Record<string, string>> = { '"': '\\"', '\\': '\\\\', '\n': '\\n', '\r': '\\r', '\t': '\\t' };

function quote(bytes: string): string {
  const text = decodeByteString(bytes);
  const isText = encodeByteString(text) === bytes;
  const escaped = (isText ? text : bytes).replace(/["\\\p{Cc}\u0080-\u00ff]/gu, (character) => {
    if (isText && character > '\x7f') return character;
    return ESCAPES[character] ?? `\\${character.charCodeAt(0).toString(8).padStart(3, '0')}`;
  });
  return `"${escaped}"`;
}
