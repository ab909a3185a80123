import { messageOf } from '../../../common/base/errors.ts';
import { parseObject } from '../../../common/base/json-object.ts';
import { AS_WRITTEN, type LosslessJson, printJson } from '../../../common/base/text/json-values.ts';
import { getStringField } from '../../json.ts';
import { runToCompletion, type SteppedTask } from '../../time-slicer.ts';
import type {
  ComparisonOptions,
  ConsoleOptions,
  ParsedSchema,
  ReferencedSchema,
  SampleOptions,
  SchemaFormat,
  ValueShape,
} from '../../types.ts';
import { parseRecordJson, parseSchemaJson } from '../json-text.ts';
import { breakingChanges } from './compatibility.ts';
import { describeChange } from './descriptions.ts';
import type { SchemaNode } from './nodes.ts';
import { readSchema } from './reader.ts';
import { RefResolver } from './ref-resolver.ts';
import { JsonSchemaValidator } from './validator.ts';

export const jsonSchemaFormat: SchemaFormat = {
  type: 'JSON',

  parse(text, references) {
    return runToCompletion(this.parseInSteps(text, references));
  },

  *parseInSteps(text: string, references: readonly ReferencedSchema[]): SteppedTask<ParsedSchema> {
    const json = parseSchemaJson(text);
    yield;
    const resolver = new RefResolver(json);
    for (const reference of references) {
      yield;
      resolver.add(reference.name, parseSchemaJson(reference.text));
    }
    yield;
    const root = yield* readSchema(resolver);
    yield;
    return new JsonSchema(resolver, root);
  },
};

class JsonSchema implements ParsedSchema {
  readonly type = 'JSON';
  readonly canonicalText: string;
  readonly #resolver: RefResolver;
  readonly #root: SchemaNode;
  #cachedValidator: JsonSchemaValidator | undefined;

  constructor(resolver: RefResolver, root: SchemaNode) {
    this.#resolver = resolver;
    this.#root = root;
    this.canonicalText = printJson(resolver.root.json, { number: printDecimal });
  }

  get normalizedText(): string {
    return printJson(this.#resolver.root.json, { number: printDecimal, sorted: true });
  }

  get fieldNames(): string[] {
    const { json } = this.#resolver.root;
    const properties = json instanceof Map ? json.get('properties') : undefined;
    return properties instanceof Map ? [...properties.keys()] : [];
  }

  formatted(): string {
    return this.canonicalText;
  }

  findReadIncompatibilities(
    writer: ParsedSchema,
    reader: 'new' | 'old' = 'new',
    { isLenient = false }: ComparisonOptions = {},
  ): string[] {
    if (!(writer instanceof JsonSchema)) return ['Incompatible because of different schema type'];
    try {
      return breakingChanges(writer.#root, this.#root, isLenient).map((change) => describeChange(change, reader));
    } catch (error) {
      return [`Unexpected exception during compatibility check: ${messageOf(error)}`];
    }
  }

  /** The payload is JSON already. It is returned unchanged, because JavaScript would round large numbers. */
  toJson(payload: Buffer): string {
    const text = new TextDecoder('utf-8', { fatal: true }).decode(payload);
    JSON.parse(text);
    return text;
  }

  fromJson(text: string): Buffer {
    this.#validator().validate(parseRecordJson(text));
    return Buffer.from(text);
  }

  toConsoleJson(payload: Buffer, options: ConsoleOptions): string {
    return this.#compact(this.toJson(payload), options);
  }

  fromConsoleJson(text: string, options: ConsoleOptions): Buffer {
    return Buffer.from(this.#compact(text, options));
  }

  #compact(text: string, { skipsValidation }: ConsoleOptions): string {
    const value = parseRecordJson(text);
    if (!skipsValidation) this.#validator().validate(value);
    return printJson(value, AS_WRITTEN);
  }

  async sample(options: SampleOptions): Promise<LosslessJson> {
    const { sampleOf } = await import('./sample.ts');
    return sampleOf(this.#validator(), options.nowMs);
  }

  get recordName(): string | undefined {
    return getStringField(parseObject(this.canonicalText) ?? {}, 'title');
  }

  get shapes(): ReadonlySet<ValueShape> {
    return this.#validator().shapes;
  }

  #validator(): JsonSchemaValidator {
    this.#cachedValidator ??= new JsonSchemaValidator(this.#resolver);
    return this.#cachedValidator;
  }
}

/** Writes a number like Java's BigDecimal.toString, which keeps all digits: 1.50 stays 1.50, and 1e2 is 1E+2. */
function printDecimal(text: string): string {
  const [mantissa = '', exponentText] = text.toLowerCase().split('e');
  const [integerPart = '', fraction = ''] = mantissa.replace('-', '').split('.');
  // A plain integer keeps its text.
  if (exponentText === undefined && !mantissa.includes('.')) return text === '-0' ? '0' : text;
  const digits = `${integerPart}${fraction}`.replace(/^0+(?=.)/, '');
  const sign = text.startsWith('-') && !/^0+$/.test(digits) ? '-' : '';
  const scale = fraction.length - Number(exponentText ?? 0);
  const exponent = digits.length - 1 - scale;
  if (scale >= 0 && exponent >= -6) {
    const padded = digits.padStart(scale + 1, '0');
    return `${sign}${padded.slice(0, padded.length - scale)}${scale > 0 ? '.' : ''}${padded.slice(padded.length - scale)}`;
  }
  const fractionPart = digits.length > 1 ? `.${digits.slice(1)}` : '';
  return `${sign}${digits[0]}${fractionPart}E${exponent > 0 ? '+' : ''}${exponent}`;
}
